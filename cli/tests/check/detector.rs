//! What `atomfix test` lists of a test that passes: the reports for which a project runs ThreadSanitizer.

use crate::check::sandbox::{BOUNDED, Sandbox};
use crate::check::verdicts::built;

/// The case of a program that its argument selects passes, and nothing is listed.
#[track_caller]
fn lists_nothing(sandbox: &Sandbox, name: &str) {
    sandbox.test(&format!("./app -- {name}")).has(0, &["1 passed; 0 distinct bugs\n"]);
}

#[test]
fn races_are_listed_exactly_where_nothing_orders_the_threads() {
    for level in ["-O0", "-O2"] {
        let sandbox = built("handovers.cpp", &["-w", level]);
        for name in ["pipe", "copy", "event", "sockets", "poll", "end", "flock", "annotated", "reopens", "writer", "joins-in-derived"] {
            lists_nothing(&sandbox, name);
        }
        for (name, text) in [
            ("other-pipe", "data race on data"),
            ("readers", "data race on data"),
            ("closes", "data race on a file descriptor"),
            ("closes-set", "data race on a file descriptor"),
            ("closes-member", "data race on a file descriptor"),
            ("closes-awaited", "data race on a file descriptor"),
            ("initializes", "in first at handovers.cpp:35"),
            ("destroys", "in second at handovers.cpp:51"),
            ("joins-in-base", "in Base::~Base at handovers.cpp:27"),
        ] {
            sandbox.test(&format!("./app -- {name}")).has(0, &["PASS", "data race", text]);
        }
        let said = sandbox.test("./app -- destructor").has(0, &["data race on data"]);
        assert!(!said.out.contains("in main::"), "{}", said.out);
    }
}

#[test]
fn wrong_uses_of_mutexes_and_threads_are_listed_with_their_stacks() {
    let sandbox = built("misused.c", &[]);
    ["right", "checked", "alive", "detaches"].into_iter().for_each(|name| lists_nothing(&sandbox, name));
    for (arguments, kind, frame) in [
        ("-- foreign", "bad-unlock", "in work at misused.c:12"),
        ("--races -- unlocked", "bad-unlock", "in main at misused.c:23"),
        ("-- destroys", "destroys-locked", "in work at misused.c:14"),
        ("-- leaks", "thread-leak", "in main at misused.c:25"),
    ] {
        sandbox.test(&format!("./app --json out.json {arguments}")).has(0, &["PASS", "; 1 warning", frame]);
        let report: serde_json::Value = serde_json::from_str(&sandbox.read("out.json")).expect("JSON");
        assert_eq!(report["tests"][0]["warnings"][0]["kind"], kind);
    }
    sandbox.write("known", "mutex:^work$\nthread:^start$\n");
    for (name, end) in [("foreign", "0 distinct bugs\n"), ("leaks", "0 distinct bugs\n"), ("unlocked", "; 1 warning")] {
        sandbox.shell(&format!("TSAN_OPTIONS=suppressions=known atomfix test ./app {BOUNDED} -- {name}")).has(0, &[end]);
    }
}

#[test]
fn a_suppressed_report_hides_no_other() {
    let sandbox = built("suppressed.c", &[]);
    sandbox.write("known", "race:^known$\nmutex:^known$\n");
    // This stores a schedule, which must not fail once its race is suppressed.
    sandbox.test("./app --races -- nothing").has(1, &["in known at"]);
    for (arguments, code, text) in [
        ("-- nothing", 0, "1 passed; 0 distinct bugs\n"),
        ("--races -- nothing", 0, "1 passed; 0 distinct bugs\n"),
        ("-- adds", 0, "in other at suppressed.c:19"),
        ("-- unlocks", 0, "in other at suppressed.c:21"),
        ("--races -- adds", 1, "in other at suppressed.c:19"),
        ("--races -- many", 1, "in other at suppressed.c:20"),
    ] {
        let said = sandbox.shell(&format!("TSAN_OPTIONS=suppressions=known atomfix test ./app {BOUNDED} {arguments}")).has(code, &[text]);
        assert!(!said.out.contains("in known at"), "{}", said.out);
    }
}

#[test]
fn the_detector_follows_a_long_test_to_its_end_and_its_schedules_replay() {
    let sandbox = built("coarse.c", &[]);
    for (arguments, text) in [("--races -- late", "in work at coarse.c:21"), ("-- loses", "assert at coarse.c:44")] {
        sandbox.shell(&format!("rm -rf app.atomfix/tests; atomfix test ./app {BOUNDED} {arguments}")).has(1, &["data race on total", text]);
        sandbox.shell("atomfix replay app.atomfix/tests/*/original-1-*.schedule").has(1, &["reproduced: the same failure"]);
    }
}

#[test]
fn a_thread_that_polls_in_a_long_test_sees_the_writes_that_are_no_steps() {
    let sandbox = built("coarse.c", &[]);
    for (name, text) in [("spins", "data race on flag"), ("counts", "data race on flag"), ("polls", "0 distinct bugs\n")] {
        sandbox.shell(&format!("atomfix test ./app --max-schedules 5 --timeout 250 -- {name}")).has(0, &["PASS", text]);
    }
}

#[test]
fn a_race_is_listed_that_comes_after_a_timer_which_an_idle_machine_does_not_reach() {
    let sandbox = built("after_timer.c", &[]);
    for name in ["outlive", "stress"] {
        sandbox
            .shell(&format!("atomfix test ./app --max-schedules 4 --timeout 15 -- {name}"))
            .has(0, &["data race on stop", &format!("in {name} at")]);
    }
}
