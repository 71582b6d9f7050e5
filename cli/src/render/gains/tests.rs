//! Tests of `gains`.

use super::*;

#[test]
fn a_plan_without_locks_says_so_first() {
    assert!(gains(&[], &Plan::default(), &[])[0].1.starts_with("NOTHING IS PROTECTED"));
}

#[test]
fn pairs_are_counted_by_evidence_and_the_strongest_comes_first() {
    let risks = [Some(Risk::UnrunWrite), Some(Risk::Race), None, Some(Risk::Implicated), Some(Risk::Required)];
    let expected = [
        "2 regions with a failure or a [[require]] entry",
        "1 region with a data race",
        "1 region with inconsistent locking",
        "1 region with no known fault",
    ];
    assert_eq!(by_evidence(risks.into_iter()), expected);
}
