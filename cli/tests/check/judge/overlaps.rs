//! Calls that the test makes one after the other are overlapped, with and without a patch. The test has no header, so no scenario is generated.

use super::{Edit, built, diffs, refuses, tried, warns, write_diff};
use crate::check::sandbox::Sandbox;

const LOCKED_HIT: Edit<'_> = ("tally.c", "hits++;", "LOCKED(hits++);");

fn tally(flags: &str) -> Sandbox {
    built(&format!("atomfix cc -g -O1 -pthread {flags} tally.c tally_test.c -o app"))
}

#[test]
fn a_pair_that_was_clean_must_stay_so() {
    let split = ("tally.c", "LOCKED(own = tickets++);", "LOCKED(own = tickets); LOCKED(tickets = own + 1);");
    refuses(
        &tally(""),
        &[LOCKED_HIT, split],
        &["breaks two calls that can run concurrently in the original", "beside tally_ticket (tally_test.c:"],
    );
}

#[test]
fn a_pair_that_was_wrong_before_is_a_warning() {
    warns(&tally("-DTAKE"), &[LOCKED_HIT], &["failure: the patch leaves a failure of overlapped calls", "tally_take"]);
}

#[test]
fn a_race_beside_the_bug_counts_only_with_races() {
    let sandbox = tally("-DRACE");
    tried(&sandbox, &[LOCKED_HIT]).has(0, &["verified"]);
    sandbox.shell("atomfix fix ./app --try my.patch --races").has(1, &["leaves a failure: data-race"]);
    write_diff(&sandbox, &[LOCKED_HIT, ("tally.c", "last = who;", "LOCKED(last = who);")]);
    sandbox.shell("atomfix fix ./app --try my.patch --races").has(0, &["no data race"]);
}

#[test]
fn a_patch_is_not_judged_once_the_time_is_over() {
    let sandbox = tally("");
    write_diff(&sandbox, &[LOCKED_HIT]);
    sandbox.shell("atomfix fix ./app --try my.patch --timeout 0.001 --json out.json").has(1, &["a longer --timeout"]);
    assert!(diffs::result(&sandbox).to_string().contains("not-judged"));
}

#[test]
fn the_other_callers_that_borrow_a_pointer_are_named() {
    let edit = ("tally.c", "return strlen(name());", "int length; LOCKED(length = strlen(text)); return length;");
    tried(&tally("-DNAME"), &[LOCKED_HIT, edit]).has(0, &["Similar code", "tally_initial", "tally_number"]);
}
