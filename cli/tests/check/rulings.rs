//! The verdicts of `atomfix test` on tests with timers, races, many steps or threads, and on suites that judge a test's output.

use serde_json::Value;

use crate::check::hangs::HANGS_SOMETIMES;
use crate::check::sandbox::{BOUNDED, Sandbox, check, compiled};
use crate::check::suites::{ctest, statuses};
use crate::check::verdicts::built;

/// Runs the case of a program that its argument selects.
#[track_caller]
fn expect(sandbox: &Sandbox, name: &str, code: i32, texts: &[&str]) {
    sandbox.test(&format!("./app -- {name}")).has(code, texts);
}

#[test]
fn threads_run_while_an_exit_handler_waits_with_a_time_limit() {
    let sandbox = built("late_wait.c", &[]);
    for name in ["sleep", "poll", "semaphore", "join", "condition"] {
        expect(&sandbox, name, 0, &["TIMING", "across t0's"]);
    }
    expect(&sandbox, "clock", 0, &["PASS"]);
}

#[test]
fn an_alarm_fires_on_time_in_the_initial_thread() {
    let sandbox = built("sigalrm.c", &[]);
    for name in ["sleeps", "pauses", "polls", "computes", "watchdog"] {
        sandbox.shell(&format!("atomfix check ./app --strategy random --max-schedules 300 -- {name}")).has(0, &["no failure found"]);
    }
    sandbox.shell("atomfix test ./app --max-schedules 20 --timeout 250 -- computes").has(0, &["PASS"]);
    expect(&sandbox, "loses", 1, &["FAIL", "assert at sigalrm.c:42"]);
}

#[test]
fn a_signal_to_the_process_goes_to_the_initial_thread_unless_it_is_blocked() {
    let sandbox = built("kills.c", &[]);
    for (name, code, text) in [("initial", 0, "PASS"), ("worker", 0, "PASS"), ("blocked", 1, "assert at kills.c:17")] {
        expect(&sandbox, name, code, &[text]);
        sandbox.shell(&format!("atomfix check ./app -- {name}")).has(code, &[]);
    }
}

#[test]
fn a_test_without_threads_has_its_inversions_and_warnings_listed() {
    let sandbox = built("one_thread.c", &[]);
    expect(&sandbox, "cycle", 4, &["no threads; 1 lock-order inversion", "in main at one_thread.c:21"]);
    expect(&sandbox, "unlock", 4, &["no threads; 1 warning", "in main at one_thread.c:18"]);
    expect(&sandbox, "renewed", 4, &["no threads\n"]);
    expect(&sandbox, "replaced", 4, &["no threads\n"]);
}

#[test]
fn no_timer_overtakes_the_kernel_or_a_child_process() {
    let sandbox = built("real_time.c", &["-w"]);
    for (name, verdict) in
        [("tcp", "TIMING"), ("system", "TIMING"), ("popen", "TIMING"), ("reaps", "TIMING"), ("peer", "TIMING"), ("ticks", "PASS")]
    {
        sandbox.shell(&format!("atomfix test ./app --max-schedules 10 --timeout 250 --max-stall none -- {name}")).has(0, &[verdict]);
    }
}

#[test]
fn a_test_may_start_its_threads_after_many_sleeps() {
    built("real_time.c", &["-w"]).shell("atomfix test ./app --max-schedules 3 --timeout 250 -- naps").has(0, &["PASS"]);
}

#[test]
fn bugs_that_abort_in_one_function_differ_by_its_caller() {
    let sandbox = built("aborts.c", &[]);
    sandbox.write("CTestTestfile.cmake", format!("add_test(a {0})\nadd_test(b {0} b)\nadd_test(c {0} c)", sandbox.path("app").display()));
    sandbox.test(".").has(1, &["called from aborts.c:17", "called from aborts.c:20", "2 distinct bugs"]);
}

#[test]
fn the_last_thread_is_in_a_livelock_only_if_it_changes_nothing() {
    let sandbox = built("last_thread.c", &[]);
    for (name, code, text) in [("counts", 0, "no failure found"), ("reads", 0, "no failure found"), ("toggles", 1, "livelock")] {
        sandbox.shell(&format!("atomfix check ./app -- {name}")).has(code, &[text]);
    }
}

#[test]
fn a_signal_that_is_never_delivered_fails_no_test() {
    let sandbox = built("undelivered.c", &[]);
    for name in ["timer", "signalfd"] {
        expect(&sandbox, name, 4, &["INCONCLUSIVE", "atomfix delivers no signal"]);
    }
}

#[test]
fn a_call_that_the_kernel_refuses_does_not_wait() {
    expect(&built("refused.c", &[]), "", 0, &["PASS"]);
}

#[test]
fn the_wrappers_of_a_test_get_no_call_of_the_runtime() {
    for flag in ["-Wl,--wrap=strlen", "-Wl,-wrap,strlen"] {
        let sandbox = built("wrapped.c", &[flag]);
        expect(&sandbox, "", 0, &["PASS"]);
        sandbox.shell("atomfix profile ./app --runs 2").has(0, &["2 runs passed"]);
    }
}

#[test]
fn a_test_that_the_detector_has_not_seen_to_its_end_says_so() {
    let sandbox = built("outlasts.c", &[]);
    sandbox
        .shell("atomfix test ./app --max-schedules 10 --timeout 10 --max-stall none")
        .has(0, &["TIMING", "; race detection covered only the start of the test"]);
}

#[test]
fn a_short_stall_is_a_bug_and_a_long_one_names_its_timer() {
    let sandbox = built("timers.c", &[]);
    expect(&sandbox, "brief", 1, &["FAIL", "signal at"]);
    expect(&sandbox, "long", 0, &["TIMING", "stalls for 200 ms across t1's sleep at timers.c:24"]);
    expect(&sandbox, "slow", 1, &["plain runs fail too"]);
    sandbox.shell("atomfix check ./app -- long").has(1, &["timing: in this schedule a thread stalls for 200 ms across t1's sleep"]);
}

#[test]
fn a_test_that_crashes_at_a_timeout_of_its_own_request_shows_no_bug() {
    let sandbox = built("timer_service.c", &["-w"]);
    expect(&sandbox, "", 0, &["TIMING", "across t1's timeout at timer_service.c:19"]);
    expect(&sandbox, "frees", 0, &["TIMING", "use-after-free"]);
}

/// A sandbox in which `app` tests a static library.
fn alarms(flags: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.write("alarms.c", include_str!("../verdicts/alarms.c"));
    sandbox.write("test.c", include_str!("../verdicts/alarms_test.c"));
    // Build systems name a source file by its whole path.
    let library = format!("atomfix cc -g {flags} -c $PWD/alarms.c && ar rc libalarms.a alarms.o");
    sandbox.shell(&format!("{library} && atomfix cc -g -pthread test.c libalarms.a -o app")).has(0, &[]);
    sandbox
}

#[test]
fn a_sleep_of_the_test_hides_no_bug_of_a_library() {
    let (buggy, fixed) = (alarms(""), alarms("-DFIXED"));
    expect(&buggy, "closes", 1, &["t1 of the library misses a signal and waits at alarms.c:24"]);
    expect(&buggy, "cancels", 1, &["use-after-free at alarms.c:19", "which belongs to the code under test"]);
    buggy.shell("for file in app.atomfix/tests/*/*.schedule; do atomfix replay $file | grep '^reproduced'; done").has(0, &[]);
    expect(&fixed, "closes", 0, &["PASS"]);
    expect(&fixed, "cancels", 0, &["TIMING", "assert at test.c:36"]);
}

#[test]
fn what_a_test_does_after_it_has_noticed_a_timeout_shows_no_bug() {
    expect(&alarms("-DFIXED"), "ignores", 0, &["TIMING"]);
}

#[test]
fn a_replay_shows_the_output_that_a_report_leaves_out() {
    let sandbox = compiled("#include <stdio.h>\nint main(void) { for (int n = 0; n < 30; n++) printf(\"line %d.\\n\", n); return 1; }\n");
    let said = sandbox.shell("atomfix check ./app").has(1, &["earlier output is left out", "output: line 20."]);
    assert!(!said.out.contains("line 19."), "{}", said.out);
    let said = sandbox.atomfix(&["replay", &sandbox.schedules()[0]]).has(1, &["output: line 0.", "output: line 29."]);
    assert!(!said.out.contains("left out"), "{}", said.out);
}

#[test]
fn time_passes_for_a_thread_that_polls_the_clock() {
    let sandbox = built("timers.c", &[]);
    expect(&sandbox, "polls", 0, &["TIMING"]);
    sandbox.test("./app -- parks").has(1, &["FAIL", "deadlock-condition"]);
}

#[test]
fn no_timer_hides_a_hang() {
    let sandbox = built("timers.c", &[]);
    expect(&sandbox, "abandons", 1, &["deadlock-lock", "other threads run on"]);
    expect(&sandbox, "lossy", 1, &["lost-wake-up", "which only its timeout ends"]);
    expect(&sandbox, "mended", 0, &["PASS"]);
    expect(&sandbox, "idles", 1, &["which belongs to the code under test"]);
    sandbox.shell("for file in app.atomfix/tests/*/*.schedule; do atomfix replay $file | grep '^reproduced'; done").has(0, &[]);
}

/// As in parking_lot, a signal finds no waiter by a load, and a waiter that is woken for nothing waits again.
#[test]
fn no_timeout_hides_a_lost_wake_up_at_a_futex() {
    let sandbox = compiled(
        "#include <linux/futex.h>\n#include <pthread.h>\n#include <sys/syscall.h>\n#include <time.h>\n#include <unistd.h>
static _Atomic int is_open, is_parked;
static void *open_gate(void *p) { is_open = 1; if (is_parked) is_parked = 0, syscall(SYS_futex, &is_parked, FUTEX_WAKE_PRIVATE, 1); return p; }
int main(int count, char **words) { pthread_t t; pthread_create(&t, 0, open_gate, 0);
  while (!is_open) {
    is_parked = 1;
    if (words[1][0] == 'm' && is_open) break;
    while (is_parked && !syscall(SYS_futex, &is_parked, FUTEX_WAIT_PRIVATE, 1, &(struct timespec){60})) {}
  }
  return pthread_join(t, 0); }\n",
    );
    expect(&sandbox, "lossy", 1, &["lost-wake-up", "which only its timeout ends"]);
    expect(&sandbox, "mended", 0, &["PASS"]);
}

#[test]
fn a_hang_that_the_time_limit_ends_is_no_clean_exit() {
    compiled(HANGS_SOMETIMES).shell("atomfix check ./app --timeout 2 --step-timeout 100").has(4, &[]);
}

#[test]
fn a_failure_that_discovers_its_shared_memory_replays() {
    let sandbox = Sandbox::new();
    sandbox.compile("app.cpp", include_str!("../patches/derived_teardown.cpp"), &[]);
    sandbox.shell("atomfix check ./app --until-failure").has(1, &[]);
    sandbox.atomfix(&["replay", &sandbox.schedules()[0]]).has(1, &["reproduced"]);
}

#[test]
fn a_failure_replays_whatever_uninitialized_memory_a_library_is_handed() {
    // The variable stands for what the engine leaves on the stack, which differs between a search and a replay.
    let source = "#include <cassert>\n#include <cstdlib>\n#include <cstring>\n#include <string>\n#include <thread>\nvolatile int count;\n\
                  int main() {\n  char words[] = \"a b\", *rest = getenv(\"LEFT\");\n  strtok_r(words, \" \", &rest);\n  \
                  alignas(std::string) char room[sizeof(std::string)];\n  memset(room, rest[0] && getenv(\"LEFT\") ? 255 : 0, sizeof room);\n  \
                  new (room) std::string(\"more than fits into the string itself\");\n  \
                  std::thread other([] { count = count + 1; });\n  count = count + 1;\n  other.join();\n  assert(count == 2);\n}\n";
    let sandbox = Sandbox::new();
    sandbox.write("app.cpp", source);
    sandbox.shell("atomfix c++ -g -O0 -pthread app.cpp -o app && atomfix check ./app --until-failure").has(1, &["count == 2"]);
    sandbox.shell(&format!("LEFT=over atomfix replay {}", sandbox.schedules()[0])).has(1, &["reproduced"]);
}

#[test]
fn a_test_that_expects_time_to_pass_does_not_fail_and_its_bugs_are_still_found() {
    let source = "#include <assert.h>\n#include <pthread.h>\n#include <time.h>\nstatic volatile int count;\n\
                  static long now(void) { struct timespec t; clock_gettime(CLOCK_MONOTONIC, &t); return t.tv_sec * 1000000000 + t.tv_nsec; }\n\
                  static void *add(void *unused) { count++; return unused; }\n\
                  int main(int words, char **word) {\n  pthread_t thread;\n  long begin = now();\n  pthread_create(&thread, 0, add, 0);\n  \
                  if (words > 1) add(word);\n  pthread_join(thread, 0);\n  assert(begin < now());\n  assert(count == words);\n}\n";
    let sandbox = compiled(source);
    expect(&sandbox, "", 0, &["TIMING", "only if no time passes between two readings of the clock"]);
    expect(&sandbox, "racy", 1, &["FAIL", "count == words"]);
}

#[test]
fn an_exit_status_is_not_blamed_on_the_last_access() {
    let sandbox = compiled("static volatile int status = 1;\nint main(void) { return status; }\n");
    sandbox.shell("atomfix check ./app").has(1, &["^ last known place before the program ends"]);
}

#[test]
fn races_are_listed_with_their_stacks_and_fail_only_on_request() {
    let sandbox = built("racy.c", &[]);
    let texts = ["PASS", "data race on hits", "in count at racy.c:15", "in work at racy.c:23", "in main at racy.c:42", "; 1 data race"];
    sandbox.test("./app --json out.json -- plain").has(0, &texts);
    let report: Value = serde_json::from_str(&sandbox.read("out.json")).expect("JSON");
    assert_eq!(report["tests"][0]["races"][0]["variable"], "hits");
    sandbox.test("./app --races -- plain").has(1, &["FAIL", "in work at racy.c:23"]);
    sandbox.shell("atomfix check ./app --races -- attempt").has(1, &["failure: data-race"]);
}

#[test]
fn a_late_race_has_both_stacks_and_is_suppressed_by_a_caller() {
    let sandbox = built("late_race.c", &[]);
    sandbox.shell("atomfix test ./app --max-schedules 2 --timeout 250 --races --json out.json").has(1, &["data race on total"]);
    let report: Value = serde_json::from_str(&sandbox.read("out.json")).expect("JSON");
    for access in [0, 1].map(|side| &report["tests"][0]["races"][0]["accesses"][side]) {
        let functions: Vec<&Value> = access["stack"].as_array().expect("frames").iter().map(|frame| &frame["function"]).collect();
        assert_eq!(functions, ["add", "report", "work"]);
    }
    sandbox.shell("rm -r app.atomfix/tests; atomfix test ./app --max-schedules 2 --timeout 250").has(0, &["in report at late_race.c:8"]);
    sandbox.write("known", "race:^report$\n");
    let said = sandbox.shell("TSAN_OPTIONS=suppressions=known atomfix test ./app --max-schedules 2 --timeout 250").has(0, &["PASS"]);
    assert!(!said.out.contains("data race"), "{}", said.out);
}

#[test]
fn the_stacks_of_a_race_follow_calls_into_other_files_and_through_pointers() {
    let sandbox = Sandbox::new();
    sandbox.write("count.c", "int total;\nvoid prepare(void) { getpid(); }\nvoid add(void) { total++; }\n");
    let main = "#include <pthread.h>\nvoid prepare(void), add(void);\nstatic void step(void) { prepare(); add(); }\n\
                static void (*volatile next)(void) = step;\nstatic void *work(void *unused) { next(); return unused; }\n\
                int main(void) { pthread_t t[2]; for (int n = 0; n < 4; n++) n < 2 ? pthread_create(t + n, 0, work, 0) : pthread_join(t[n - 2], 0); }\n";
    sandbox.write("main.c", main);
    sandbox
        .shell(&format!("atomfix cc -g -include unistd.h -pthread main.c count.c -o app && atomfix test ./app {BOUNDED} --json out.json"))
        .has(0, &[]);
    let report: Value = serde_json::from_str(&sandbox.read("out.json")).expect("JSON");
    for access in [0, 1].map(|side| &report["tests"][0]["races"][0]["accesses"][side]) {
        let functions: Vec<&Value> = access["stack"].as_array().expect("frames").iter().map(|frame| &frame["function"]).collect();
        assert_eq!(functions, ["add", "step", "work"]);
    }
}

#[test]
fn a_race_that_only_rare_schedules_show_is_listed() {
    // The second write needs the threads to take six steps in turn.
    let source = "#include <pthread.h>\nstatic _Atomic int progress;\nstatic volatile int rare;\n\
                  static void *work(void *unused) { for (int n = 0; n < 8; n++) progress++; rare = 1; return unused; }\n\
                  int main(void) {\n  pthread_t thread;\n  pthread_create(&thread, 0, work, 0);\n  int exact = 0;\n  \
                  for (int n = 1; n <= 3; n++) exact += progress == n;\n  if (exact == 3) rare = 2;\n  pthread_join(thread, 0);\n}\n";
    expect(&compiled(source), "", 0, &["PASS", "data race on rare"]);
}

#[test]
fn a_lock_order_inversion_is_listed_and_fails_nothing() {
    let sandbox = built("inverted.c", &[]);
    let texts = ["PASS", "t1 locks mutex M1", "in deposit at inverted.c:32", "in main at inverted.c:47", "; 1 lock-order inversion"];
    sandbox.test("./app --json out.json -- apart").has(0, &texts);
    let report: Value = serde_json::from_str(&sandbox.read("out.json")).expect("JSON");
    assert_eq!(report["tests"][0]["inversions"][0]["locks"][0]["held"][0]["location"], "inverted.c:13:3");
    expect(&sandbox, "wait", 0, &["in nap at inverted.c:26", "; 1 lock-order inversion"]);
    sandbox.write("known", "deadlock:^deposit$\n");
    for [options, name] in [["", "gated"], ["", "tried"], ["", "renewed"], ["suppressions=known", "apart"]] {
        let said = sandbox.shell(&format!("TSAN_OPTIONS={options} atomfix test ./app {BOUNDED} -- {name}")).has(0, &["PASS"]);
        assert!(!said.out.contains("inversion"), "{name}: {}", said.out);
    }
}

#[test]
fn an_error_that_the_engine_sees_fails_a_test_that_has_started_no_thread() {
    expect(&built("inverted.c", &[]), "alone", 1, &["FAIL", "deadlock-self at inverted.c:15"]);
    let frees = "#include <stdlib.h>\nint main(void) { void *volatile block = malloc(1); free(block); free(block); }\n";
    expect(&compiled(frees), "", 1, &["FAIL", "double-free"]);
    expect(&compiled("int main(void) { return 1; }\n"), "", 4, &["it fails before it starts a thread"]);
}

#[test]
fn a_race_late_in_a_long_test_is_listed_and_shows_what_it_breaks() {
    let sandbox = built("far_apart.c", &[]);
    expect(&sandbox, "", 1, &["FAIL", "data race on total", "total == 2"]);
    sandbox.shell("atomfix replay app.atomfix/tests/*/*.schedule").has(1, &["reproduced"]);
}

#[test]
fn annotations_and_suppressions_of_threadsanitizer_are_honored() {
    let sandbox = built("racy.c", &[]);
    for name in ["ordered", "benign", "ignored", "exempt", "unsanitized"] {
        sandbox.shell(&format!("atomfix check ./app --races -- {name}")).has(0, &["no failure found"]);
    }
    for (line, code) in [("race:^work$", 0), ("race:hits", 0), ("race_top:work", 1)] {
        let script = format!(
            "rm -rf app.atomfix/tests; echo '{line}' >known; TSAN_OPTIONS=suppressions=known atomfix test ./app {BOUNDED} --races -- plain"
        );
        assert_eq!(sandbox.shell(&script).has(code, &[]).out.contains("data race"), code == 1, "{line}");
    }
    sandbox
        .shell(&format!("rm -r app.atomfix/tests; TSAN_OPTIONS=suppressions=none atomfix test ./app {BOUNDED} -- plain"))
        .has(4, &["cannot read the suppressions"]);
}

#[test]
fn only_live_threads_count_and_addresses_do_not_depend_on_their_number() {
    let sandbox = built("stress.c", &["-w"]);
    sandbox.shell("atomfix test ./app --max-schedules 10 --timeout 250 -- rounds").has(0, &["PASS"]);
    expect(&sandbox, "rounds-loses", 1, &["FAIL", "total == 2 * round"]);
    sandbox.shell("atomfix check ./app --until-failure -- rounds-loses").has(1, &["total == 2 * round"]);
    expect(&sandbox, "table-loses", 1, &["FAIL", "total == 12"]);
    sandbox.shell("for file in app.atomfix/tests/*/*.schedule; do atomfix replay $file | grep '^reproduced'; done").has(0, &[]);
}

#[test]
fn a_stress_test_is_sampled_to_its_end_and_replayed_by_its_seed() {
    let sandbox = built("stress.c", &["-w"]);
    // The schedule without preemption passes, so the verdict does not rest on plain runs, which seldom fail on one core.
    sandbox.shell("atomfix test ./app --timeout 100 -- long-loses").has(1, &["FAIL", "app: assert at stress.c:38\n", "beats == 2200000"]);
    sandbox.shell("grep ' seed=' app.atomfix/tests/*/*.schedule; atomfix replay app.atomfix/tests/*/*.schedule").has(1, &["reproduced"]);
}

#[test]
fn handlers_and_descriptors_are_undone_without_forking() {
    let sandbox = built("undone.c", &["-w"]);
    let restored = ["pipe", "event", "file", "asks", "policy"].map(|name| (name, "restore"));
    for (name, driver) in restored.into_iter().chain(["fault", "closed", "batch"].map(|name| (name, "fork"))) {
        let [auto, forked] = ["auto", "fork"].map(|driver| check(&sandbox, &format!("--strategy dpor --driver {driver} -- {name}")));
        assert!(
            auto.failures.is_empty() && auto.notes.iter().any(|note| note.starts_with(&format!("driver {driver}"))),
            "{name}: {auto:?}"
        );
        assert_eq!((auto.schedules, auto.complete), (forked.schedules, forked.complete), "{name}");
    }
}

#[test]
fn a_crash_handler_gets_the_faults_of_the_program_and_none_of_the_engine() {
    let sandbox = built("crash_handler.c", &["-w"]);
    let run = |driver: &str, name: &str| sandbox.shell(&format!("atomfix check ./app --max-schedules 30 --driver {driver} -- {name}"));
    // Explaining a failure takes hundreds of executions, so the slow drivers get only one.
    for (driver, crash) in [("auto", "crashes"), ("auto", "once-crashes"), ("fork", "once-crashes"), ("exec", "crashes")] {
        run(driver, crash).has(1, &["failure: signal: SIGSEGV", "at crash_handler.c:56", "exit status 3", "crashed at 0x10"]);
    }
    for driver in ["auto", "fork", "exec"] {
        for name in ["handler", "once", "default"] {
            run(driver, name).has(0, &[]);
        }
    }
    for name in ["once-raises-crashes", "repeats-crashes"] {
        run("auto", name).has(1, &["failure: signal: SIGSEGV", "at crash_handler.c:56"]);
    }
    run("auto", "jumps").has(1, &["failure: exit-status: the program ended with exit status 5"]);
    run("auto", "default-crashes").has(1, &["SIGSEGV"]);
}

#[test]
fn a_failure_is_confirmed_though_its_schedule_depends_on_the_process_id() {
    let sandbox = built("process_id.c", &[]);
    expect(&sandbox, "", 1, &["FAIL", "count == 2"]);
    sandbox.shell("for n in 1 2 3; do atomfix replay app.atomfix/tests/*/*.schedule | grep '^reproduced'; done").has(0, &[]);
}

/// Only the last call needs the fork driver, whose process ID is another one.
#[test]
fn a_failure_is_confirmed_though_its_threads_log_their_ids() {
    let source = "#include <assert.h>\n#include <pthread.h>\n#include <stdio.h>\n#include <sys/syscall.h>\n#include <unistd.h>\n\
                  static volatile int count;\n\
                  static void *add(void *line) {\n  for (long id = syscall(SYS_gettid); id; id /= 10) *(volatile char *)line++ = id % 10;\n  \
                  count = count + 1;\n  return 0;\n}\n\
                  int main(void) {\n  static char lines[2][64];\n  pthread_t thread;\n  pthread_create(&thread, 0, add, lines[0]);\n  \
                  add(lines[1]);\n  pthread_join(thread, 0);\n  getc(stdin);\n  assert(count == 2);\n}\n";
    let sandbox = compiled(source);
    expect(&sandbox, "", 1, &["FAIL", "count == 2"]);
    sandbox.shell("atomfix replay app.atomfix/tests/*/*.schedule").has(1, &["reproduced"]);
}

#[test]
fn a_race_is_found_though_no_fair_schedule_gets_that_far() {
    built("backlog.c", &[]).shell("atomfix test ./app --timeout 10").has(0, &["data race on is_open"]);
}

#[test]
fn a_wild_pointer_is_a_failure_of_the_program_whatever_it_is_used_for() {
    let sandbox = built("wild.c", &["-w"]);
    let uses =
        "call call-data return start handler exit once create lock read-lock signal deadline post barrier atomic copy print stream free";
    for name in uses.split(' ') {
        // The second address is not canonical, so the kernel does not tell it.
        for address in ["57d7d0", "deadbeefdeadbee0"] {
            sandbox.shell(&format!("rm -rf app.atomfix/tests; atomfix test ./app {BOUNDED} -- {name} {address}")).has(1, &["FAIL"]);
        }
    }
}

#[test]
fn a_failure_is_shown_though_a_later_schedule_overwrites_the_engine() {
    let sandbox = built("suite.c", &["-w"]);
    sandbox.shell("atomfix check ./app --strategy dpor -- fails-or-strays").has(1, &["failure: assert", "the exploration ended early"]);
}

#[test]
fn a_suite_that_judges_the_output_does_so_in_every_schedule() {
    let sandbox = compiled(
        r#"#include <pthread.h>
#include <stdio.h>
static _Atomic int hits;
static void *hit(void *unused) { hits = hits + 1; return unused; }
int main(int argc, char **argv) {
  pthread_t t; pthread_create(&t, 0, hit, 0); hit(0); pthread_join(t, 0);
  printf("1..1\n%s 1 - {hits}\n", hits == 2 ? "ok" : "not ok");
  return argc - 1;
}"#,
    );
    let tests = r#"add_test(forbids app)
add_test(requires app)
add_test(lenient app 1)
set_tests_properties(forbids PROPERTIES FAIL_REGULAR_EXPRESSION "never;not ok")
set_tests_properties(requires PROPERTIES PASS_REGULAR_EXPRESSION "1.ok 1")
set_tests_properties(lenient PROPERTIES PASS_REGULAR_EXPRESSION {hits})"#;
    sandbox.write("CTestTestfile.cmake", tests);
    let said = sandbox.test(". --json out.json").has(1, &["output-mismatch"]);
    assert_eq!(statuses(&sandbox), ["forbids failed", "requires failed", "lenient passed"]);
    sandbox.shell(said.out.lines().find_map(|line| line.strip_prefix("  to reproduce: ")).expect("a command")).has(1, &["reproduced"]);

    let tests = "project('p')
app = find_program('app')
test('tap', app, protocol: 'tap')
test('known', app, args: 'x', should_fail: true)";
    sandbox.write("meson.build", tests);
    sandbox.shell(&format!("meson setup build; atomfix test build {BOUNDED} --json out.json")).has(1, &["the test prints `not ok`"]);
    assert_eq!(statuses(&sandbox), ["tap failed", "known skipped"]);
}

#[test]
fn fixtures_are_set_up_and_cleaned_up() {
    let more = "add_test(up /bin/touch data)
add_test(down /bin/rm data)
add_test(broken /bin/false)
set_tests_properties(up PROPERTIES FIXTURES_SETUP files)
set_tests_properties(down PROPERTIES FIXTURES_CLEANUP files)
set_tests_properties(broken PROPERTIES FIXTURES_SETUP server)
set_tests_properties(joins PROPERTIES FIXTURES_REQUIRED server)
set_tests_properties(placed PROPERTIES FIXTURES_REQUIRED files ENVIRONMENT GREETING=a)";
    let sandbox = ctest(&["placed", "joins"], more);
    sandbox.shell(&format!("atomfix test . {BOUNDED} --json out.json; test ! -e data")).has(0, &["its fixture server could not be set up"]);
    let mut found = statuses(&sandbox);
    found.sort();
    assert_eq!(found, ["broken skipped", "down skipped", "joins inconclusive", "placed passed", "up skipped"]);
}

#[test]
fn the_configuration_that_is_built_is_explored_and_a_shell_costs_only_its_folder() {
    let sandbox = built("suite.c", &[]);
    sandbox.write("CMakeCache.txt", "CMAKE_CONFIGURATION_TYPES:STRING=Debug;Release\n");
    let tests = "if(CTEST_CONFIGURATION_TYPE STREQUAL Release)
add_test(joins app joins)
else()
add_test(joins NOT_AVAILABLE)
endif()";
    sandbox.write("CTestTestfile.cmake", tests);
    sandbox.shell(&format!("atomfix test . {BOUNDED}; rm CTestTestfile.cmake")).has(0, &["1 passed"]);
    sandbox.write("Makefile", "# Makefile.in generated by automake 1.16\nSUBDIRS = inner\nTESTS = app\n");
    sandbox.write("inner.mk", "# Makefile.in generated by automake 1.16\nTESTS = smoke.sh\nTESTS_ENVIRONMENT = $(SHELL)\n");
    sandbox.shell(&format!("mkdir inner; mv inner.mk inner/Makefile; atomfix test . {BOUNDED} --json out.json")).has(0, &[]);
    assert_eq!(statuses(&sandbox), ["app passed", "inner/smoke.sh skipped"]);
}

#[test]
fn check_names_the_callers_of_a_wrapper_in_a_deadlock() {
    let sandbox = Sandbox::new();
    sandbox.write("port.h", "#include <pthread.h>\nstatic void take(pthread_mutex_t *m) { pthread_mutex_lock(m); }");
    let source = "#include \"port.h\"\npthread_mutex_t m;
        void *work(void *unused) { take(&m); return unused; }
        int main(void) { pthread_t t; take(&m); pthread_create(&t, 0, work, 0); pthread_join(t, 0); }";
    sandbox.write("app.c", source);
    let lines = ["t1 waits in take, called from work (app.c:3", "t0 took the lock in take, called from main (app.c:4"];
    sandbox.shell("atomfix cc -g -pthread app.c -o app; atomfix check ./app --until-failure").has(1, &lines);
}
