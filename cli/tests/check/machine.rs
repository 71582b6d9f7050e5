//! `check`, `test` and `fix` simulate one machine, and so give one ruling.

use crate::check::sandbox::{BOUNDED, Sandbox};
use crate::check::verdicts::built;

#[test]
fn all_commands_find_the_same_failure_or_none() {
    let sandbox = built("machine.c", &[]);
    let correct =
        ["signal", "patient", "watchdog", "tests-again", "unrelated", "beating patient", "beating unrelated"].map(|name| (name, None));
    let buggy = [("patient-racy", "assert"), ("naps", "assert"), ("tests-early", "lost-wake-up")].map(|(name, kind)| (name, Some(kind)));
    for (name, kind) in correct.into_iter().chain(buggy) {
        for (command, failures) in [("check", "/results/0/failures"), ("test", "/bugs"), ("fix --patch out.patch", "/results/0/bugs")] {
            let said = sandbox.shell(&format!(
                "rm -rf out.json app.atomfix/tests app.atomfix/schedules; atomfix {command} ./app {BOUNDED} --json out.json -- {name}"
            ));
            let report: serde_json::Value = serde_json::from_str(&sandbox.read("out.json")).expect("JSON");
            assert_eq!(report.pointer(failures).expect("a list")[0]["kind"].as_str(), kind, "{command} {name}: {said:?}");
            if kind.is_none() {
                said.has(0, if command == "test" { &["PASS"] } else { &[] });
            }
        }
    }
}

#[test]
fn the_limit_of_stalls_is_an_option_and_reports_name_the_timer() {
    let sandbox = built("machine.c", &[]);
    let run = |command: &str, name: &str| sandbox.shell(&format!("atomfix {command} ./app {BOUNDED} -- {name}"));
    run("check", "sleeps").has(1, &["stalls for 200 ms across t0's sleep at machine.c:57"]);
    run("test", "naps").has(1, &["stalls for 2 ms across t0's sleep at machine.c:57"]);
    run("test --max-stall 0.1", "sleeps").has(0, &["PASS"]);
    run("check --max-stall none", "patient").has(1, &["stalls for 3600.0 s across t0's timeout"]);
    run("check --max-stall 0", "patient").has(2, &["from 0.01 to 3600"]);
    for options in ["--strategy dpor", "--strategy dfs", "--strategy predict", "--driver fork", "-j 2"] {
        let said = run(&format!("check -v {options}"), "patient").has(0, &[]);
        assert!(!said.out.contains("not deterministic"), "{said:?}");
    }
    run("check --checkpoint saved", "patient").has(0, &["beyond `--max-stall`"]);
    run("check --checkpoint saved --max-stall 1", "patient").has(2, &["`--max-stall 10`, not `--max-stall 1`"]);
}

#[test]
fn a_failure_beside_a_long_timer_is_found_and_replays() {
    let sandbox = built("machine.c", &[]);
    for name in ["patient-racy", "stress", "tests-early", "beating tests-early"] {
        sandbox.shell(&format!("rm -rf app.atomfix/schedules; atomfix check ./app {BOUNDED} --until-failure -- {name}")).has(1, &[]);
        sandbox.atomfix(&["replay", &sandbox.schedules()[0]]).has(1, &["reproduced: the same failure"]);
    }
}

#[test]
fn time_does_not_run_out_for_threads_that_get_on() {
    built("many_polls.cpp", &[]).shell("atomfix test ./app --max-schedules 30 --timeout 100").has(0, &["PASS"]);
}

#[test]
fn a_pass_needs_an_execution_that_has_ended() {
    built("guests.c", &[]).shell("atomfix test ./app --max-schedules 3 --timeout 100").has(4, &["INCONCLUSIVE", "256 threads"]);
}

#[test]
fn sleeps_hide_no_weak_memory_bug() {
    built("mailbox.c", &[]).shell("atomfix test ./app --max-schedules 3000 --timeout 100").has(1, &["FAIL", "weak memory: "]);
}

#[test]
fn a_library_answers_for_what_it_frees_after_its_own_timeout() {
    let sandbox = Sandbox::new();
    sandbox.write("pump.c", include_str!("../verdicts/pump.c"));
    sandbox.write("main.c", include_str!("../verdicts/pump_test.c"));
    for (form, code, text) in [("FIXED", 0, "PASS"), ("BROKEN", 1, "which belongs to the code under test")] {
        let build = format!("atomfix cc -g -D{form} -c pump.c && ar rc pump.a pump.o && atomfix cc -g -pthread main.c pump.a -o app");
        sandbox.shell(&format!("{build} && atomfix test ./app {BOUNDED}")).has(code, &[text]);
    }
}

#[test]
fn a_test_answers_for_what_it_frees_after_a_sleep_in_a_library() {
    let sandbox = Sandbox::new();
    sandbox.write(
        "util.c",
        "#include <stdlib.h>\n#include <unistd.h>\nvoid drop(void *p) { free(p); }\nvoid nap(void) { usleep(200000); drop(malloc(4)); }\n",
    );
    let test = "#include <pthread.h>\n#include <stdlib.h>\nvoid drop(void *), nap(void);\nstatic void *set(void *p) { *(int *)p = 1; return p; }\n\
                int main(void) { pthread_t t; void *p = malloc(4); pthread_create(&t, 0, set, p); nap(); drop(p); pthread_join(t, 0); }\n";
    sandbox.write("main.c", test);
    let build = "atomfix cc -g -c util.c && ar rc util.a util.o && atomfix cc -g -pthread main.c util.a -o app";
    sandbox.shell(&format!("{build} && atomfix test ./app {BOUNDED}")).has(0, &["TIMING"]);
}

#[test]
fn reports_show_the_lines_to_edit() {
    let holds = ["t0 took shop.till_lock, which t1 waits for, at shop.c:29", "t1 took shop.stock_lock, which t0 waits for, at shop.c:18"];
    let sandbox = built("shop.c", &[]);
    sandbox.shell("atomfix check ./app").has(1, &holds);
    sandbox.test("./app").has(1, &["stack of t1 when it took the lock\n    in sell at shop.c:18"]);
    built("ring_count.c", &[]).shell("atomfix check ./app | grep 'interleaved pair'").has(0, &["ring.in_use"]);
}
