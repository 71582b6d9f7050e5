//! A stream that the caller supplies is foreign code. One that the module opens, or a standard one, is not.

use super::recorded::both_ways;
use super::{Edit, Sandbox, built, tried, warns};

const WARNING: &str = "foreign-code: the patch holds";
const LOCK: Edit<'_> = ("trace.c", "  int number", "  pthread_mutex_lock(&mutex);\n  int number");
const UNLOCK_LAST: Edit<'_> = ("trace.c", ", number);\n", ", number);\n  pthread_mutex_unlock(&mutex);\n");
const UNLOCK_BEFORE: Edit<'_> = ("trace.c", "  fprintf(out", "  pthread_mutex_unlock(&mutex);\n  fprintf(out");

#[track_caller]
fn has_no_foreign_code(sandbox: &Sandbox, edits: &[Edit<'_>]) {
    let said = tried(sandbox, edits).has(0, &["my.patch: verified"]);
    assert!(!said.out.contains(WARNING), "{}", said.out);
}

fn a_file_that_a_caller_may_supply_is_foreign_code() {
    let sandbox = built("atomfix cc -g -O1 -pthread -DSUPPLIED trace.c -o app");
    warns(&sandbox, &[LOCK, UNLOCK_LAST], &[WARNING, "a stream in out that the caller may have supplied", "(trace_event)"]);
    has_no_foreign_code(&sandbox, &[LOCK, UNLOCK_BEFORE]);
    has_no_foreign_code(&sandbox, &[LOCK, UNLOCK_LAST, ("trace.c", "fprintf(out", "fprintf(stderr")]);
    has_no_foreign_code(&built("atomfix cc -g -O1 -pthread trace.c -o app"), &[LOCK, UNLOCK_LAST]);
}

fn an_ostream_that_a_caller_supplies_is_foreign_code() {
    let (sandbox, add) = (built("atomfix c++ -g -O1 -pthread trace.cpp -o app"), "    events_ = events_ + 1;\n");
    let printing = |stream: &str| format!("    std::lock_guard<std::mutex> hold(mutex_);\n{add}    {stream} << \"\" << \"\";\n");
    warns(&sandbox, &[("trace.cpp", add, &printing("out_"))], &[WARNING, "a stream in Trace::out_"]);
    has_no_foreign_code(&sandbox, &[("trace.cpp", add, &printing("own_"))]);
}

both_ways! {
    a_file_that_a_caller_may_supply_is_foreign_code,
    an_ostream_that_a_caller_supplies_is_foreign_code,
}

#[test]
fn atomfix_writes_no_patch_that_holds_a_mutex_over_a_callers_file_and_tries_it_last() {
    let print_between = "sed -i -e '/events = number/d' -e 's/^  fprintf(out.*/&\\n  events = number;/' trace.c";
    let sandbox = built(&format!("{print_between}; atomfix cc -g -O1 -pthread -DSUPPLIED trace.c -o app"));
    let said = sandbox.shell("atomfix fix ./app --patch app.patch --max-schedules 200");
    // The first reason follows the failure's place. An atomic type would leave the update split.
    let first = "trace.c:33: \"Hold mutex in start and trace_event\" leaves mutex locked";
    let said = said.has(1, &["app.patch is empty", first, "holds mutex over input or output on a stream in out"]);
    assert!(!said.out.contains("Make events atomic"), "{}", said.out);
}
