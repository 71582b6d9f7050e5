//! Builds the precautions: locks for the pairs that are not repairs. The runtime pauses those that cost too much.
//!
//! It can only pause a whole lock, and a paused lock still costs a test of its switch. So pairs get their locks in order of evidence, and a
//! lock does not grow to cover a weaker pair if its predicted overhead would then exceed the budget.

use std::collections::BTreeSet;

use model::evidence::Evidence;
use model::plan::{Key, Risk};
use predictor::ordered::{Gather, set_of};
use rayon::prelude::*;

use super::budget::allowance;
use super::grow::Locks;
use super::nesting::Nesting;
use super::order::resolve;
use super::repairs::Repairs;
use super::widen::widen;
use crate::mechanism::choose::keyed;
use crate::mechanism::group::Group;
use crate::mechanism::injected::{crosses_mutex, in_way_of_key};
use crate::policy::MOST_PLACES;
use crate::regions::refusal::Refusal;
use crate::regions::region::Region;
use crate::sources::pairs::candidate::Candidate;
use crate::sources::pairs::chains::Chain;
use crate::uses::table::Table;

/// The precautions in lock order. They come before the repairs. Candidates that are too hot are refused.
pub(super) fn precautions(
    (nesting, table): (&Nesting<'_>, &Table<'_>),
    candidates: &mut [Candidate],
    keys: &[Key],
    chains: &[Chain],
    repairs: &Repairs,
) -> Vec<Group> {
    let mut left: BTreeSet<usize> = (0..candidates.len()).filter(|&n| candidates[n].region.is_ok()).gather();
    remove_enforced(&mut left, &repairs.atomic);
    remove_enforced(&mut left, &repairs.locks);
    let mut harmful: BTreeSet<usize> = left.iter().copied().filter(|&n| candidates[n].is_harmful_race(nesting.context)).gather();
    for chain in chains {
        if !chain.is_disjoint(&harmful) {
            harmful.extend(chain);
        }
    }
    let (mut ordered, mut keys) = (repairs.locks.clone(), keys.to_vec());
    let those = |is: &dyn Fn(&Candidate) -> bool| left.iter().copied().filter(|&n| is(&candidates[n])).gather();
    for (evidence, wanted) in [
        (Evidence::OtherResult, those(&|pair| pair.is_tentative)),
        (Evidence::HarmfulRace, harmful),
        (Evidence::Publication, those(&|pair| pair.sites().all(|site| nesting.context.shared.conflicts(site).is_published))),
        (Evidence::Race, those(&|pair| pair.risk == Risk::Race)),
        (Evidence::Pair, left.clone()),
    ] {
        // A keyed lock cannot be hoisted above a lock by type that is taken within it.
        let typed = nesting.with_callers(ordered.iter().filter(|group| group.key == Key::Type).flat_map(Group::acquirers));
        for &n in left.iter().filter(|&&n| candidates[n].region.iter().flat_map(Region::points).any(|point| typed.contains(&point))) {
            keys[n] = Key::Type;
        }
        let groups = locks_of((nesting, table), candidates, &keys, (evidence, &wanted), &mut left, &ordered);
        ordered.splice(..0, groups);
    }
    ordered.truncate(ordered.len() - repairs.locks.len());
    ordered
}

/// The locks of pairs with the same evidence in lock order, to come before `inner`. The candidates that get a lock or are refused leave `left`.
fn locks_of(
    (nesting, table): (&Nesting<'_>, &Table<'_>),
    candidates: &mut [Candidate],
    keys: &[Key],
    (evidence, wanted): (Evidence, &BTreeSet<usize>),
    left: &mut BTreeSet<usize>,
    inner: &[Group],
) -> Vec<Group> {
    let (context, execution) = (nesting.context, &nesting.context.execution);
    let allowance = allowance(context, evidence);
    // A variable with so many accesses cannot fit, whatever else happens. It must not be priced again and again, nor be joined with others.
    let places = |n: usize| candidates[n].claim(context, keys[n], evidence, |_, _| false).parts.into_iter().flat_map(|part| part.accesses);
    let is_too_large = |&n: &usize| set_of(places(n).map(|site| site.point)).len() > MOST_PLACES;
    if evidence > Evidence::HarmfulRace || execution.is_closed() {
        let too_large = (wanted & left).into_par_iter().filter(is_too_large).collect();
        refuse(candidates, left, too_large, &Refusal::TooLarge);
    }
    loop {
        let (mut locks, mut hot) = (Locks::new(context, candidates, keys, evidence), Vec::new());
        // Evidence of harm gets a lock however hot the code is.
        if evidence <= Evidence::HarmfulRace {
            locks.add(&(wanted & left), left.iter().copied());
        } else {
            hot = locks.add_within(&(wanted & left), allowance);
        }
        let groups = locks.into_groups();
        let (mut groups, typed) = if evidence <= Evidence::HarmfulRace { (groups, Vec::new()) } else { keyed(context, candidates, groups) };
        let unkeyed = Vec::from_iter(typed.iter().flat_map(|group| in_way_of_key(context, candidates, keys, group)));
        if evidence != Evidence::Race && !unkeyed.is_empty() {
            refuse(candidates, left, unkeyed, &Refusal::NoObject);
            continue;
        }
        groups.extend(typed);
        widen(nesting.holds, table, candidates, &mut groups);
        let groups = resolve(nesting, groups, inner, allowance);
        // Any contention would leave these unprotected, because their lock could not be hoisted above their own mutex.
        let lacking = groups.iter().filter(|group| group.lacks_hoists).flat_map(|group| &group.candidates);
        let unhoisted: Vec<usize> = lacking.copied().filter(|&n| crosses_mutex(context, &candidates[n])).collect();
        if unhoisted.is_empty() {
            let percent = |cost: f64| 100.0 * cost / execution.cpu_ns.max(1.0);
            for (n, price) in hot {
                let is_only_large = price.is_too_large && price.whole <= allowance.ns;
                candidates[n].region = Err(if is_only_large { Refusal::TooLarge } else { Refusal::OverBudget(percent(price.whole)) });
                left.remove(&n);
            }
            remove_enforced(left, &groups);
            return groups;
        }
        refuse(candidates, left, unhoisted, &Refusal::HoistOverBudget);
    }
}

fn refuse(candidates: &mut [Candidate], left: &mut BTreeSet<usize>, refused: Vec<usize>, why: &Refusal) {
    for n in refused {
        candidates[n].region = Err(why.clone());
        left.remove(&n);
    }
}

fn remove_enforced(left: &mut BTreeSet<usize>, groups: &[Group]) {
    groups.iter().flat_map(|group| &group.candidates).for_each(|n| _ = left.remove(n));
}
