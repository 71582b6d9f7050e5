//! The comparison with the original, and what the verdict says of it. No rule about code refuses these patches.

use super::diffs::result;
use super::{Edit, Sandbox, accepts, built, refuses, tried, warns, write_diff};

const BUILD: &str = "atomfix cc -g -pthread -ffunction-sections -Wl,--gc-sections tray.c";
const WAKES: Edit<'_> = ("tray.c", "  length--;\n", "  length--;\n  pthread_cond_signal(&has_room);\n");

fn tray() -> Sandbox {
    built(&format!("{BUILD} tray_test.c -o app"))
}

#[test]
fn results_on_one_thread_stay_also_behind_pointers() {
    let sandbox = tray();
    refuses(&sandbox, &[WAKES, ("tray.c", "  notes[0] = notes[1];\n", "")], &["behavior: ", "tray_take gives another result"]);
    refuses(
        &sandbox,
        &[WAKES, ("tray.c", "\"idle\"", "\"free\"")],
        &["behavior: ", "tray_state() -> pointer to free", "(pointer to idle)"],
    );
}

#[test]
fn a_second_waiter_shows_a_wake_up_that_is_newly_lost_or_still_lost() {
    let sandbox = tray();
    let first_only = ("tray.c", "pthread_cond_broadcast(&has_note)", "if (length == 1) pthread_cond_signal(&has_note)");
    refuses(&sandbox, &[WAKES, first_only], &["other-clients: ", "tray_take hangs", "never returns"]);
    let when_full = ("tray.c", WAKES.1, "  if (length-- == 2) pthread_cond_signal(&has_room);\n");
    refuses(&sandbox, &[when_full], &["failure: the patch leaves the bug for other callers", "tray_put hangs"]);
}

#[test]
fn an_argument_that_was_made_up_refuses_nothing() {
    let trusting = ("tray.c", "sink->write ? sink->write(tray_length()) : 0", "sink->write(tray_length())");
    warns(&tray(), &[WAKES, trusting], &["behavior: ", "may misuse the API", "tray_report({}) did not return"]);
}

#[test]
fn the_verdict_names_the_clients_and_the_lines_that_none_ran() {
    let sandbox = tray();
    write_diff(&sandbox, &[WAKES, ("tray.c", "int seen = length;", "int seen = +length;"), ("tray.c", "dump(1)", "dump(2)")]);
    let said = sandbox.atomfix(&["fix", "./app", "--try", "my.patch", "--json", "out.json"]);
    said.has(
        0,
        &["scenarios of tray.h on one thread", "Of 3 changed lines, 2 ran; no test or scenario was seen to run tray.c:44 (tray_dump)"],
    );
    let shown = &result(&sandbox)["tried"]["shown"];
    let all = |list: &str, field: &str| shown[list].as_array().expect("a list").iter().map(|own| own[field].clone()).collect::<Vec<_>>();
    assert_eq!(all("lines_run", "function"), ["tray_take", "tray_length"]);
    assert_eq!(all("lines_not_run", "line"), [44]);
    assert_eq!(all("clients", "kind"), ["test", "sequential", "concurrent", "overlapped"]);
}

#[test]
fn no_data_race_is_new_whatever_the_patch_protects() {
    let sandbox = built("atomfix cc -g -pthread estimate.c -o app");
    let [lock, unlock] = ["lock", "unlock"].map(|call| format!("    pthread_mutex_{call}(&totals_lock); /* dropped */\n"));
    refuses(
        &sandbox,
        &[("estimate.c", &lock, ""), ("estimate.c", &unlock, "")],
        &["failure: the patch adds a data race on", "(expected_bytes)"],
    );
}

#[test]
fn a_test_without_threads_prints_the_same_but_for_numbers_of_lines() {
    let sandbox = built(r#"printf 'add_test(app "app")\nadd_test(dumps "dumps")\n' > CTestTestfile.cmake"#);
    sandbox.write(
        "dumps.c",
        "#include <stdio.h>\n#include \"tray.h\"\nvoid dump(int n) { printf(\"%d\\n\", n); }\nint main(void) { tray_dump(); }\n",
    );
    let build = format!("{BUILD} tray_test.c -o app; {BUILD} dumps.c -o dumps");
    sandbox.shell(&build).has(0, &[]);
    refuses(
        &sandbox,
        &[WAKES, ("tray.c", "dump(1)", "dump(2)")],
        &["behavior: the patch changes the output of the single-threaded test dumps"],
    );
    let endless = ("tray.c", "dump(1)", "for (long turn = 0; turn >= 0; turn++) sched_yield()");
    refuses(&sandbox, &[WAKES, endless], &["not-judged: ", "the test dumps ends only without it"]);
    sandbox.shell(&format!("sed -i 's/dump(1)/dump(__LINE__)/' tray.c; {build}")).has(0, &[]);
    tried(&sandbox, &[WAKES]).has(0, &["It also passes 1 other test."]);
}

#[test]
fn the_projects_own_spin_lock_adds_no_race() {
    let (sandbox, add) = (built("atomfix cc -g -pthread spinning.c -o app"), "  count = count + 1;\n");
    accepts(&sandbox, &[("spinning.c", add, &format!("  lock();\n{add}  unlock();\n"))]);
    let peeking = format!("  if (is_taken) sched_yield();\n  lock();\n{add}  unlock();\n");
    refuses(&sandbox, &[("spinning.c", add, &peeking)], &["data race", "is_taken"]);
}

#[test]
fn a_new_endless_loop_is_not_verified() {
    let (sandbox, add) = (built("atomfix cc -g -pthread spinning.c -o app"), "  count = count + 1;\n");
    let waits_if_late = "  static _Atomic long inside, turns;\n  if (inside++) for (;;) turns++;\n";
    let endless = format!("{waits_if_late}  lock();\n{add}  unlock();\n  inside--;\n");
    write_diff(&sandbox, &[("spinning.c", add, &endless)]);
    // Each execution that meets the loop runs up to the step limit.
    let said = sandbox.shell("atomfix fix ./app --try my.patch --max-schedules 30");
    said.has(1, &["my.patch: not verified", "not-judged: ", "it may add an endless loop"]);
}

#[test]
fn an_execution_that_only_starves_a_thread_refuses_nothing() {
    let (sandbox, add) = (built("atomfix cc -g -pthread spinning.c -o app"), "  count = count + 1;\n");
    let polls = "  static _Atomic int is_busy, turns;\n  for (; is_busy++; usleep(1))\n    for (int i = 0; i < 1000; i++) turns++;\n";
    let include = ("spinning.c", "<pthread.h>\n", "<pthread.h>\n#include <unistd.h>\n");
    write_diff(&sandbox, &[include, ("spinning.c", add, &[polls, add, "  turns++, is_busy = 0;\n"].concat())]);
    // The depth-first searches, which starve threads, begin after 1,000 schedules.
    sandbox.shell("atomfix fix ./app --try my.patch --max-schedules 1300").has(0, &["my.patch: verified", "hit the step limit"]);
}

#[test]
fn scenarios_are_of_the_type_behind_a_helper_and_null_refuses_nothing() {
    let (sandbox, add) = (built("atomfix cc -g -pthread meter.c -o app"), "  meter->sum += 1;\n");
    let locked = format!("  pthread_mutex_lock(&meter->owner->mutex);\n{add}  pthread_mutex_unlock(&meter->owner->mutex);\n");
    let said = tried(&sandbox, &[("meter.h", add, &locked)]);
    said.has(0, &["scenarios of meter on one thread", "may misuse the API: meter_add fails (signal)"]);
}
