//! Tests of `wanted`.

use super::*;
use model::pair::{Meeting, Rw};
use model::profile::{LockName, PairEvidence, PairKey, SiteEvidence};

/// Sites by one letter each: capitals write.
fn key(site: char) -> SiteKey {
    SiteKey(u64::from(u32::from(site)))
}

fn order(sites: &str) -> Wanted {
    let mut sites = sites.chars().map(key);
    Wanted { between: sites.next().expect("two sites"), second: sites.next().expect("two sites") }
}

/// One pair, sites that it met, and the locks of both.
fn evidence(pair: &str, atomicity: Atomicity, met: &str, locks: [&[u32]; 2]) -> Evidence {
    let names = |locks: &[u32]| -> BTreeSet<LockName> { locks.iter().map(|&lock| LockName::Other(lock)).collect() };
    let [first, second] = [0, 1].map(|n| key(pair.chars().nth(n).expect("two sites")));
    let of_pair = PairEvidence { atomicity, seen: 1, shared: 1, near: 0, threads: 1, locks: names(locks[0]) };
    let site = |site: char| {
        let rw = if site.is_uppercase() { Rw::Write } else { Rw::Read };
        (key(site), SiteEvidence { rw, seen: 1, shared: 1, locks: Some(names(locks[1])), concurrent: true })
    };
    Evidence {
        pairs: BTreeMap::from([(PairKey { head: first, tail: second, first, second }, (of_pair, 1))]),
        sites: pair.chars().chain(met.chars()).map(site).collect(),
        met: met.chars().map(|site| ((first.min(key(site)), first.max(key(site))), Meeting::Unordered)).collect(),
        ..Evidence::default()
    }
}

#[test]
fn an_order_is_wanted_if_it_was_never_seen_and_a_lock_would_forbid_it() {
    use Atomicity::{Exclusive, None, Read};
    for (pair, atomicity, met, locks, expected) in [
        ("AB", Exclusive, "xY", [&[][..], &[]], &["xB", "YB"][..]),
        // The pair itself, in another thread.
        ("aA", Exclusive, "A", [&[], &[]], &["AA"]),
        ("ab", Exclusive, "Y", [&[], &[]], &["Yb"]),
        // Readers do not matter before the pair writes.
        ("aB", Exclusive, "xY", [&[], &[]], &["YB"]),
        ("AB", Read, "xY", [&[], &[]], &["YB"]),
        // Seen.
        ("AB", None, "xY", [&[], &[]], &[]),
        // A lock of the program keeps the pair, or does not.
        ("AB", Exclusive, "Y", [&[1, 2], &[2]], &[]),
        ("AB", Exclusive, "Y", [&[1], &[2]], &["YB"]),
        // One thread's memory.
        ("AB", Exclusive, "", [&[], &[]], &[]),
    ] {
        let found = unseen(&evidence(pair, atomicity, met, locks));
        assert_eq!(found, expected.iter().map(|sites| order(sites)).collect(), "{pair} {atomicity}, met {met}");
    }
}

#[test]
fn every_order_has_its_turn_and_none_beside_one_of_the_same_sites() {
    let all: BTreeSet<Wanted> = ["ab", "ba", "cd", "dd", "ef"].map(order).into();
    let mut search = Search::default();
    let mut turns: BTreeMap<Wanted, u32> = BTreeMap::new();
    for seed in 0..8 {
        let chosen = search.choose(&all, Seed(seed));
        let sites: BTreeSet<SiteKey> = chosen.iter().flat_map(|order| [order.between, order.second]).collect();
        assert!(chosen.len() == 3 && sites.len() >= 5, "{chosen:?}");
        search.tried(&chosen, Ending::Passed);
        chosen.iter().for_each(|order| *turns.entry(*order).or_default() += 1);
    }
    assert_eq!(turns.into_values().collect::<Vec<_>>(), [4, 4, 4, 4, 8]);
}

#[test]
fn many_orders_have_their_first_turns_by_chance() {
    let all: BTreeSet<Wanted> = ('a'..='z').zip('A'..='Z').map(|(a, b)| Wanted { between: key(a), second: key(b) }).collect();
    let first = |seed| Search::default().choose(&all, Seed(seed));
    assert_eq!((first(1).len(), first(1) == first(1), first(1) == first(2)), (MOST_WANTED, true, false));
}

#[test]
fn an_order_with_which_runs_fail_is_given_up() {
    let all: BTreeSet<Wanted> = ["ab"].map(order).into();
    let mut search = Search::default();
    let endings = [Ending::Passed, Ending::Signal(6), Ending::Passed, Ending::TimedOut, Ending::Passed];
    let chosen = endings.map(|ending| {
        let chosen = search.choose(&all, Seed(1));
        search.tried(&chosen, ending);
        chosen.len()
    });
    assert_eq!(chosen, [1, 1, 1, 1, 0]);
}

#[test]
fn no_order_is_given_up_for_what_another_did() {
    let (bad, all) = (order("ab"), BTreeSet::from(["ab", "cd", "ef"].map(order)));
    let mut search = Search::default();
    let chosen = [0; 8].map(|_| {
        let chosen = search.choose(&all, Seed(1));
        search.tried(&chosen, if chosen.contains(&bad) { Ending::Signal(6) } else { Ending::Passed });
        chosen.len()
    });
    assert_eq!(chosen, [3, 1, 1, 1, 1, 1, 1, 1]);
    assert_eq!(search.turns.values().map(|turns| (turns.all, turns.failed)).collect::<Vec<_>>(), [(2, 2), (4, 1), (4, 1)]);
}
