//! Which holds of a repair become one.

use crate::support::observed::{repair, run};
use crate::support::{operations, parse, site};
use inference::Options;

/// The acquisitions in `g`, when a failure has made a repair of two writes in `f`, so that every access of `x` takes its lock.
#[track_caller]
fn check(g: &str, expected: &[&str]) {
    let case = parse(&format!("fn f\n1: write x -> 2\n2: write x -> 3\n3: return\npair f 1 2 X\nfn g\n{g}"));
    let options = Options { implicated: [[site("f", 1), site("f", 2)]].into(), ..Options::default() };
    let all = operations(&case, &repair(&case, &[run(&case)], &options));
    let own = all.iter().filter_map(|one| one.strip_prefix("g before ")).map(|one| one.replace(": x acquire", ""));
    assert_eq!(Vec::from_iter(own), expected);
}

#[test]
fn accesses_that_follow_each_other_share_one_hold() {
    check("1: read x -> 2\n2: read y -> 3\n3: read x -> 4\n4: return", &["1 R"]);
    check("1: read x -> 2\n2: - -> 3\n3: write x -> 4\n4: read x -> 5\n5: return", &["1 X"]);
}

#[test]
fn a_reader_that_may_not_write_stays_a_reader() {
    check("1: read x -> 2\n2: - -> 3 4\n3: write x -> 4\n4: return", &["1 R", "3 X"]);
    check("1: - -> 2 3\n2: write x -> 3\n3: read x -> 4\n4: return", &["2 X", "3 R"]);
}

#[test]
fn a_walk_over_the_data_of_a_repair_locks_once_unless_it_calls_back() {
    for (step, expected) in [("-", "g before 1: x[] acquire R"), ("icall t", "g before 3: x[] acquire R")] {
        let walk = format!("fn g\n1: read n -> 2\n2: - -> 3 5\n3: read x[] -> 4\n4: {step} -> 2\n5: return\nran g 3 100000000");
        let case = parse(&format!("fn f\n1: write x[] -> 2\n2: write x[] -> 3\n3: return\npair f 1 2 X\n{walk}"));
        let options = Options { implicated: [[site("f", 1), site("f", 2)]].into(), ..Options::default() };
        let all = operations(&case, &repair(&case, &[run(&case)], &options));
        assert_eq!(Vec::from_iter(all.iter().filter(|one| one.starts_with("g before"))), [expected]);
    }
}

#[test]
fn no_hold_is_kept_over_a_wait_a_callback_a_mutex_or_a_loop() {
    for between in ["sleep -> 3\n3: - -> 4", "icall t -> 3\n3: - -> 4", "lock m -> 3\n3: unlock m -> 4", "- -> 3\n3: read y -> 2 4"] {
        check(&format!("1: write x -> 2\n2: {between}\n4: write x -> 5\n5: return"), &["1 X", "4 X"]);
    }
}
