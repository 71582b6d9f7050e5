//! Tests of `sleeps`.

use super::*;

/// A run is words of a thread, an action and a point. The main thread's sleep, from point 8 to point 9, ends after them.
fn check(runs: &[&str], expected: &str) {
    let record = |word: &str| {
        let kind = u32::try_from("pftlwbej".find(&word[1..2]).unwrap()).unwrap();
        [kind, word[..1].parse().unwrap(), word[2..].parse().unwrap_or(0)].map(u32::to_le_bytes).concat()
    };
    let log = |run| Record::decode_all(&format!("0f0 0p8 {run} 0w9").split(' ').flat_map(record).collect::<Vec<_>>()).unwrap();
    let inferred = infer(&runs.iter().map(log).collect::<Vec<_>>());
    let term = |term: &Term| match term.event {
        Event::At(point) if term.blocked => format!("[{}#{}]", point.0, term.number),
        Event::At(point) => format!("{}#{}", point.0, term.number),
        Event::End(_) => format!("end#{}", term.number),
    };
    let clauses = inferred.orderings.iter().flat_map(|ordering| &ordering.condition);
    let clauses = clauses.map(|clause| clause.iter().map(term).collect::<Vec<_>>().join("|"));
    assert_eq!(clauses.chain(inferred.kept.values().map(|why| format!("{why:?}"))).collect::<Vec<_>>().join(" "), expected);
}

#[test]
fn a_sleep_waits_for_what_all_runs_agree_on() {
    check(&["1f1 1p2 1b"], "[2#1]");
    check(&["1f1 1p2 1b", "1f1 1p2"], "2#1");
    check(&["1f1 2f1 1e 2e"], "end#2");
}

#[test]
fn racing_threads_are_interchangeable() {
    check(&["1f1 2f1 1p2 2p2 1b 2b"], "[2#1] [2#2]");
    check(&["1f1 2f1 1p2 2p2 1e 2b"], "[2#1]|[2#2] 2#2 end#1");
}

#[test]
fn other_sleeps_are_kept() {
    check(&["1f1 1e 1j"], "NothingHappens");
    check(&["1f1 1p2", "1f1 1p2 1p2"], "Unstable");
    check(&["1f1 1p8"], "Shared");
    check(&["1f1 1b 0w9 0p8 1b", "1f1 1b"], "Repeated");
}
