//! Which variables are taken for correlated, and how the pairs of a set and those of its variables come under one lock.

use std::collections::{BTreeMap, BTreeSet};

use crate::support::{Case, infer_checked, operations, parse, place, seen_pair, site};
use inference::Thresholds;
use inference::paper::correlate::{Subject, candidates};
use model::correlation::{CorrelatedSet, Joint};
use model::pair::Atomicity;
use model::profile::{PairKey, SetEvidence};

/// f reads x, then y, then z; g writes them. Each ran ten times.
const THREE: &str = "fn f
   1: read x -> 2
   2: read y -> 3
   3: read z -> 4
   4: return
 fn g
   1: write x -> 2
   2: write y -> 3
   3: write z -> 4
   4: return
";

/// Two nodes of functions, and how often they ran near each other.
type Met = (&'static str, u32, &'static str, u32, u64);

fn seen_near(case: &mut Case, met: &[Met]) {
    for &(f, n, g, m, count) in met {
        let (first, second) = (site(f, n), site(g, m));
        case.evidence.joint.insert((first, second), Joint { seen: count, apart: 0, aligned: count });
        // Each execution was looked at.
        for looked in [first, second] {
            let seen = case.evidence.sites[&looked].seen;
            case.evidence.joint.insert((looked, looked), Joint { seen, apart: 0, aligned: 0 });
        }
    }
}

#[track_caller]
fn check_candidates(text: &str, met: &[Met], expected: &[&str]) {
    let mut case = parse(text);
    seen_near(&mut case, met);
    let found = candidates(&Subject::of(&case.program), &case.evidence, &Thresholds::default());
    assert_eq!(found.sets.iter().map(ToString::to_string).collect::<Vec<_>>(), expected, "{met:?}");
    assert_eq!(found.watched.is_empty(), expected.is_empty());
}

#[test]
fn variables_are_correlated_from_three_times_and_sixty_per_cent_on() {
    check_candidates(THREE, &[("f", 1, "f", 2, 9)], &["{x, y}"]);
    check_candidates(THREE, &[("f", 1, "f", 2, 6)], &["{x, y}"]);
    check_candidates(THREE, &[("f", 1, "f", 2, 5)], &[]);
    check_candidates(&format!("{THREE} ran f 1 2\n ran f 2 2"), &[("f", 1, "f", 2, 2)], &[]);
    check_candidates(THREE, &[], &[]);
}

#[test]
fn both_must_seldom_be_seen_without_the_other() {
    check_candidates(&format!("{THREE} ran f 2 100"), &[("f", 1, "f", 2, 9)], &[]);
    check_candidates(&format!("{THREE} ran f 1 100"), &[("f", 1, "f", 2, 9)], &[]);
}

#[test]
fn reads_count_with_reads_and_writes_with_writes() {
    check_candidates(THREE, &[("g", 1, "g", 2, 9)], &["{x, y}"]);
    check_candidates(THREE, &[("f", 1, "g", 2, 9)], &[]);
}

#[test]
fn in_a_set_every_two_variables_are_correlated() {
    let all = [("f", 1, "f", 2, 9), ("f", 2, "f", 3, 9), ("f", 1, "f", 3, 9)];
    check_candidates(THREE, &all, &["{x, y, z}"]);
    check_candidates(THREE, &all[..2], &["{x, y}"]);
}

#[test]
fn variables_that_nobody_could_interfere_with_are_no_candidates() {
    check_candidates(&format!("{THREE} ordered g 2"), &[("f", 1, "f", 2, 9)], &[]);
}

/// The set {x, y} was watched, and one instance of it seen with these pairs in f.
fn watched(text: &str, pairs: &[(u32, u32, Atomicity)]) -> Case {
    let mut case = parse(text);
    seen_near(&mut case, &[("f", 1, "f", 2, 9), ("f", 2, "f", 3, 9)]);
    let pair = |&(head, tail, atomicity): &(u32, u32, Atomicity)| {
        let (head, tail) = (site("f", head), site("f", tail));
        (PairKey { head, tail, first: head, second: tail }, (seen_pair(atomicity), 1))
    };
    let pairs: BTreeMap<_, _> = pairs.iter().map(pair).collect();
    case.evidence.sets.insert(CorrelatedSet(BTreeSet::from([place("x"), place("y")])), SetEvidence { runs: 1, pairs });
    case
}

/// As above, with x read twice.
const TWICE: &str = "fn f
   1: read x -> 2
   2: read y -> 3
   3: read x -> 4
   4: return
 fn g
   1: write x -> 2
   2: write y -> 3
   3: return
 pair f 1 3 X";

#[test]
fn one_lock_keeps_the_pairs_of_a_set_and_those_of_its_variables() {
    let case = watched(TWICE, &[(1, 2, Atomicity::Exclusive)]);
    let plan = infer_checked(&case).plan;
    assert_eq!(plan.locks.iter().map(|lock| (lock.variable.as_str(), lock.pairs.len())).collect::<Vec<_>>(), [("{x, y}", 2)]);
    let lines = operations(&case, &plan);
    assert!(
        lines.contains(&"f before 1: {x, y} acquire X".to_owned()) && lines.contains(&"f 3->4: {x, y} release 1".to_owned()),
        "{lines:?}"
    );
    assert!(lines.contains(&"g before 1: {x, y} acquire X".to_owned()), "{lines:?}");
}

#[test]
fn a_pair_that_comes_to_a_set_is_kept_also_on_ways_over_other_accesses_to_its_variable() {
    // As libuv's `n = 4; if (set) n = wanted; if (n == 0) …`: the write at 5 ends the pair for x alone, and does not for the set.
    let text = TWICE.replace("2: read y -> 3", "2: read y -> 5 3\n 5: write x -> 3");
    let case = watched(&text, &[(1, 2, Atomicity::Exclusive)]);
    let plan = infer_checked(&case).plan;
    assert_eq!(plan.locks.iter().map(|lock| (lock.variable.as_str(), lock.pairs.len())).collect::<Vec<_>>(), [("{x, y}", 2)]);
    assert!(plan.locks.iter().all(|lock| lock.enabled));
    let released: Vec<_> = operations(&case, &plan).into_iter().filter(|line| line.starts_with("f") && line.contains("release")).collect();
    assert_eq!(released, ["f 3->4: {x, y} release 1"]);
}

#[test]
fn a_pair_of_one_variable_keeps_its_own_lock_where_the_set_was_interleaved() {
    let case = watched(TWICE, &[(1, 2, Atomicity::Exclusive), (2, 3, Atomicity::None)]);
    let plan = infer_checked(&case).plan;
    let locks: BTreeMap<&str, usize> = plan.locks.iter().map(|lock| (lock.variable.as_str(), lock.pairs.len())).collect();
    assert_eq!(locks, BTreeMap::from([("x", 1), ("{x, y}", 1)]));
}

#[test]
fn a_set_of_which_no_pair_is_kept_takes_no_pair_from_its_variables() {
    let case = watched(TWICE, &[(1, 2, Atomicity::None)]);
    let inferred = infer_checked(&case);
    assert_eq!(inferred.plan.locks.iter().map(|lock| lock.variable.as_str()).collect::<Vec<_>>(), ["x"]);
    assert!(
        inferred.findings.iter().any(|line| line.contains("{x, y}") && line.ends_with("no pair of it needs a lock")),
        "{:?}",
        inferred.findings
    );
}

#[test]
fn a_watched_set_that_is_no_longer_correlated_is_left_and_named() {
    let mut case = watched(TWICE, &[(1, 2, Atomicity::Exclusive)]);
    case.evidence.joint.clear();
    let inferred = infer_checked(&case);
    assert_eq!(inferred.plan.locks.iter().map(|lock| lock.variable.as_str()).collect::<Vec<_>>(), ["x"]);
    assert!(inferred.findings.iter().any(|line| line.starts_with("{x, y} does not count as correlated")), "{:?}", inferred.findings);
}

/// f changes x and then y, with two reads of y between; h reads both. The program keeps y alone under a lock.
const UPDATE: &str = "fn f
   1: write x -> 2
   2: read y -> 3
   3: read y -> 4
   4: write y -> 5
   5: return
 fn h
   1: read x -> 2
   2: read y -> 3
   3: read y -> 4
   4: return
 held f 2 m
 held f 3 m
 held f 4 m
 held h 2 m
 held h 3 m
 pair f 2 3 X locks m
 pair f 3 4 R locks m
 pair h 2 3 X locks m";

/// What becomes of the operations of one function if x and y are a set that was seen with these pairs.
#[track_caller]
fn check_update(pairs: &[(&str, u32, u32, Atomicity)], function: &str, expected: &[&str]) {
    let mut case = parse(UPDATE);
    seen_near(&mut case, &[("f", 1, "f", 2, 9), ("f", 1, "f", 4, 9), ("h", 1, "h", 2, 9)]);
    let pair = |&(f, head, tail, atomicity): &(&str, u32, u32, Atomicity)| {
        let (head, tail) = (site(f, head), site(f, tail));
        (PairKey { head, tail, first: head, second: tail }, (seen_pair(atomicity), 1))
    };
    let pairs = pairs.iter().map(pair).collect();
    case.evidence.sets.insert(CorrelatedSet(BTreeSet::from([place("x"), place("y")])), SetEvidence { runs: 1, pairs });
    let lines = operations(&case, &infer_checked(&case).plan);
    let lines: Vec<&str> = lines.iter().filter(|line| line.starts_with(function)).map(String::as_str).collect();
    assert_eq!(lines, expected, "{function}");
}

#[test]
fn a_region_of_a_set_reaches_to_the_end_of_an_update() {
    use Atomicity::{Exclusive, None};
    check_update(
        &[("f", 1, 2, Exclusive), ("f", 2, 3, Exclusive), ("f", 3, 4, Exclusive)],
        "f",
        &["f before 1: {x, y} acquire X", "f 4->5: {x, y} release 1"],
    );
    // A run has shown that others may see x changed and y not: nothing is gained by holding on when y was read.
    check_update(
        &[("f", 1, 2, Exclusive), ("f", 2, 3, Exclusive), ("f", 3, 4, None)],
        "f",
        &[
            "f before 1: {x, y} acquire X",
            "f before 3: {x, y} acquire R",
            "f before 4: {x, y} acquire X",
            "f 2->3: {x, y} release 1",
            "f 3->4: {x, y} release 3",
            "f 4->5: {x, y} release 4",
        ],
    );
    // Nor when nothing is written: the program's lock keeps y as it is.
    check_update(
        &[("h", 1, 2, Exclusive), ("h", 2, 3, Exclusive)],
        "h",
        &["h before 1: {x, y} acquire X", "h before 3: {x, y} acquire R", "h 2->3: {x, y} release 1", "h 3->4: {x, y} release 3"],
    );
}
