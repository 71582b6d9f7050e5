//! The short forms of the benchmarks that also judge results. They use the `atomfix` beside `atomfix-bench`, so test with `--workspace`.

use std::time::Duration;

use benchmarks::child::Child;

fn check(arguments: &str) {
    let child = Child::new(env!("CARGO_BIN_EXE_atomfix-bench"), Duration::from_secs(1800)).args(arguments.split(' '));
    let end = child.run().expect("atomfix-bench starts");
    assert!(end.status.success(), "{}{}", end.stdout, end.stderr);
}

#[test]
fn random_plans_change_no_result() {
    check("campaign --short");
}

#[test]
fn searches_agree_with_brute_force_on_random_programs() {
    check("random-programs --count 100 --compiled 3");
}

#[test]
fn pbzip2_goes_through_the_whole_chain() {
    check("real --short --rounds 1 pbzip2");
}

#[test]
fn memcached_goes_through_the_whole_chain() {
    check("real --short --rounds 1 memcached");
}
