//! Where the scheduler's model of the system could differ from a plain run, and so blame a correct test.

use crate::check::sandbox::BOUNDED;
use crate::check::suites::statuses;
use crate::check::verdicts::built;

#[test]
fn what_passes_on_linux_passes_in_every_schedule() {
    let sandbox = built("corners.c", &["-w"]);
    let source = sandbox.read("corners.c");
    let names: Vec<_> = source.lines().filter_map(|line| line.strip_prefix("  CASE(")?.split(')').next()).collect();
    sandbox.write("CTestTestfile.cmake", names.iter().map(|name| format!("add_test({name} app {name})")).collect::<Vec<_>>().join("\n"));
    sandbox.shell(&format!("ctest && atomfix test . {BOUNDED} --json out.json")).has(0, &["100% tests passed"]);
    assert_eq!(statuses(&sandbox), names.iter().map(|name| format!("{name} passed")).collect::<Vec<_>>());
}

#[test]
fn the_time_stamps_of_files_follow_a_tests_sleeps() {
    let sandbox = built("file_times.c", &[]);
    sandbox.test("./app -- sleeps").has(0, &["PASS"]);
    sandbox.test("./app -- hurries").has(1, &["FAIL", "assert at file_times.c:28"]);
}

#[test]
fn a_hang_that_something_unmodeled_may_end_fails_no_test() {
    built("requeue.c", &[]).test("./app").has(4, &["INCONCLUSIVE", "does not model futex operations"]);
    built("early_worker.c", &[]).test("./app").has(4, &["INCONCLUSIVE", "threads start before main"]);
}

#[test]
fn a_cycle_of_mutexes_fails_beside_a_thread_that_started_before_main() {
    built("early_worker_cycle.c", &[]).test("./app").has(1, &["FAIL", "deadlock"]);
}

#[test]
fn a_busy_thread_that_started_before_main_does_not_disturb_the_search() {
    built("early_worker_busy.c", &[]).shell("atomfix check ./app --max-schedules 20").has(0, &["20 schedules", "it is not controlled"]);
}

#[test]
fn the_child_process_of_a_failed_execution_spoils_no_other() {
    let sandbox = built("orphan.c", &[]);
    sandbox.test("./app").has(1, &["FAIL", "assert at orphan.c:25"]);
    sandbox.shell("flock -n orphan.c true").has(0, &[]);
}

#[test]
fn no_timeout_overtakes_the_answer_to_a_connect() {
    built("real_time.c", &["-w"]).shell("atomfix test ./app --max-schedules 5 --timeout 250 -- reconnects").has(0, &["PASS"]);
}
