//! No false failure, and no false "complete" or "gone". Each program of `tests/verdicts` opens with what is right for it.

use std::path::Path;

use crate::check::sandbox::{LOST_UPDATE, Sandbox, check, compiled};

const COMPLETE: &str = "no failure found (complete search)";

pub(crate) fn built(name: &str, flags: &[&str]) -> Sandbox {
    let (sandbox, path) = (Sandbox::new(), Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/verdicts").join(name));
    sandbox.compile(name, &std::fs::read_to_string(path).expect("a program"), flags);
    sandbox
}

#[test]
fn a_failure_is_stored_with_the_scheduling_points_of_its_search() {
    let script = "atomfix check ./app --until-failure --strategy pos || atomfix replay app.atomfix/schedules/*.schedule";
    let sandbox = built("late_habit.c", &[]);
    sandbox.shell(script).has(1, &["reproduced: the same failure"]);
    // With a habit that only a later run has shown, its accesses would have other numbers.
    assert!(
        sandbox.read(&sandbox.schedules()[0]).contains(&format!("\nhabits {}\n", explorer::protocol::machine::Machine::default().habits()))
    );
}

#[test]
fn a_string_that_is_being_built_has_no_text_to_misuse() {
    built("growing_string.cpp", &["-O0"]).shell("atomfix check ./app --races").has(0, &["no failure found"]);
}

#[test]
fn a_new_object_at_an_old_address_is_new() {
    built("overwritten.c", &[]).shell("./app; atomfix check ./app").has(0, &[COMPLETE]);
    built("promise_reused_address.cpp", &[]).shell("atomfix check ./app --max-schedules 300").has(0, &["no failure found"]);
}

#[test]
fn a_constructor_that_wipes_a_condition_variable_loses_its_waiter() {
    built("wiped_condition.cpp", &[]).shell("atomfix check ./app --until-failure").has(1, &["t1 waits on condition"]);
}

#[test]
fn an_aligned_block_is_live_at_the_address_of_a_freed_one() {
    built("aligned_reuse.c", &[]).shell("atomfix check ./app").has(0, &[COMPLETE]);
}

#[test]
fn other_threads_run_while_an_exit_handler_polls_for_them() {
    for wait in ["-DWAIT={}", "-DWAIT=usleep(10)", "-DWAIT=sched_yield()"] {
        let result = check(&built("polls_at_exit.cpp", &[wait]), "--max-schedules 500");
        assert!(result.failures.is_empty() && result.cut == 0, "{wait}: {result:?}");
    }
}

#[test]
fn code_that_the_linker_discards_may_use_undefined_symbols() {
    let sandbox = Sandbox::new();
    sandbox.write("app.c", format!("{LOST_UPDATE}\nvoid missing(void);\nvoid dead(void) {{ missing(); }}\n"));
    sandbox
        .shell("atomfix cc -g -pthread -ffunction-sections -Wl,--gc-sections app.c -o app; atomfix check ./app")
        .has(1, &["1 failure found"]);
}

#[test]
fn reference_counts_and_local_statics_are_no_races() {
    for name in ["refcount.c", "local_static.cpp"] {
        built(name, &[]).shell("atomfix check ./app --races").has(0, &["no failure found"]);
    }
}

#[test]
fn to_run_out_of_time_is_inconclusive() {
    let endless = built("endless.c", &[]);
    for (sandbox, limit) in [(&endless, "--timeout 0.3"), (&built("long_test.cpp", &[]), "--step-timeout 0.1 --max-schedules 1")] {
        sandbox.shell(&format!("atomfix check ./app {limit} --junit out.xml")).has(4, &["no result: no schedule ran to its end"]);
        assert!(sandbox.read("out.xml").contains(r#"failures="0" errors="1""#));
    }
}

#[test]
fn time_passes_for_a_loop_that_counts_while_it_polls_the_clock() {
    let source = "#include <pthread.h>
#include <time.h>
volatile long turns;
static long now(void) {
  struct timespec t;
  clock_gettime(CLOCK_MONOTONIC, &t);
  return t.tv_sec * 1000000000 + t.tv_nsec;
}
static void *poll_clock(void *unused) {
  for (long end = now() + 1000000; now() < end;) turns++;
  return unused;
}
int main(void) {
  for (time_t end = time(0) + 2; time(0) < end;) turns++;
  pthread_t t;
  pthread_create(&t, 0, poll_clock, 0);
  turns = 0;
  pthread_join(t, 0);
}";
    let result = check(&compiled(source), "--max-schedules 20");
    assert!(result.schedules > 0 && result.cut == 0 && result.failures.is_empty() && !result.complete, "{result:?}");
}

#[test]
fn no_sampler_starves_the_thread_that_a_retry_loop_waits_for() {
    let sandbox = built("counted_retries.c", &[]);
    for strategy in ["pct:1", "pairs", "surw", "coverage"] {
        let result = check(&sandbox, &format!("--strategy {strategy} --max-schedules 10 --max-steps 20000"));
        assert!(result.schedules > 0 && result.cut == 0, "{result:?}");
    }
}

#[test]
fn the_model_is_doubted_if_only_plain_runs_pass() {
    const DOUBT: &str = "may be at fault";
    let source = |end: &str| format!("#include <time.h>\nint main(void) {{ return {end}; }}");
    // Virtual time begins in 2023.
    compiled(&source("time(0) < 1710000000")).shell("atomfix check ./app").has(1, &[DOUBT]);
    assert!(!compiled(&source("1")).shell("atomfix check ./app").has(1, &[]).out.contains(DOUBT));
    // Every random schedule loses a tick, but the one without preemption does not, and plain runs are much like it.
    let ticks = r"#include <assert.h>
#include <pthread.h>
static _Atomic int ticks;
static void *tick(void *unused) {
  for (int i = 0; i < 200; i++) ticks = ticks + 1;
  return unused;
}
int main(void) {
  pthread_t thread;
  pthread_create(&thread, 0, tick, 0);
  tick(0);
  pthread_join(thread, 0);
  assert(ticks == 400);
}
";
    let said = compiled(ticks).shell("atomfix check ./app --strategy random --max-schedules 20").has(1, &["in 20 of 20 schedules"]);
    assert!(!said.out.contains(DOUBT), "{}", said.out);
}

#[test]
fn what_hides_schedules_is_named() {
    let hidden = |sandbox: Sandbox, note: &str| drop(sandbox.shell("atomfix check ./app --require-complete").has(4, &[note]));
    hidden(built("timestamp_order.c", &["-DNDEBUG"]), "the order of their time stamps is not explored");
    built("timestamp_order.c", &[]).shell("atomfix check ./app").has(1, &["now >= last"]);
    for call in ["-DSTRSEP", "-DSTRTOK_R", "-DRAND_R"] {
        hidden(built("libc_update.c", &[call]), "lost updates inside it are not explored");
    }
}

#[test]
fn state_of_the_whole_process_is_explored_or_named() {
    const FAILS: (i32, &str) = (1, "failure: assert");
    let explored = "environment zone umask folder signal kernel-signal limit descriptor getopt static-buffer tokens conversion stream atexit \
                    initialization";
    let named = [
        ("locale", "`setlocale` affects other library functions"),
        ("random", "threads share a generator"),
        ("static-text", "`ctermid` returns shared static storage"),
        ("environ", "environment: a thread writes its memory"),
        ("flush", "`fflush(NULL)`"),
        ("residence", "aliased memory"),
        ("proc", "from `/proc`"),
        ("priority", "per-thread kernel state"),
        ("alarm", "timers that send signals"),
        ("semaphores", "`IPC_NOWAIT`"),
    ];
    let expect = |sandbox: &Sandbox, name: &str, (code, text): (i32, &str)| {
        sandbox.shell(&format!("echo {name}; atomfix check ./app --require-complete --until-failure -- {name}")).has(code, &[text]);
    };
    let (sandbox, loading) = (built("process_state.c", &["-w"]), built("process_state.c", &["-w", "-DLOADS"]));
    expect(&sandbox, "nothing", (0, COMPLETE));
    explored.split(' ').for_each(|name| expect(&sandbox, name, FAILS));
    named.into_iter().for_each(|(name, note)| expect(&sandbox, name, (4, note)));
    expect(&loading, "libraries", FAILS);
    // Each thread has its own.
    expect(&loading, "dlerror", (4, "no failure found"));
}

#[test]
fn an_execution_that_is_given_up_leaves_no_files_for_the_next() {
    built("leaves_files.c", &[]).shell("echo kept >old; atomfix check ./app; cat old").has(0, &[COMPLETE, "kept"]);
}

#[test]
fn an_execution_that_fails_loses_no_file_that_was_there_before() {
    let sandbox = built("replaces_files.c", &["-w"]);
    let in_place = ["remove-rename", "remove-create", "move-aside", "move-folder", "child"].map(|way| (way, "saved/data"));
    for (way, kept) in in_place.into_iter().chain(["link", "copy", "backup"].map(|way| (way, "saved/new"))) {
        sandbox.shell("rm -rf saved before lock; mkdir saved; echo green >saved/data").has(0, &[]);
        let said = sandbox.shell(&format!("atomfix check ./app --max-schedules 5 -- {way}")).has(1, &["status 7"]);
        assert!(!said.out.contains("O_EXCL"), "{way}: an execution met the lock file of another: {}", said.out);
        assert_eq!(std::fs::read_to_string(sandbox.path(kept)).ok().as_deref(), Some("green\n"), "{way}");
    }
}

#[test]
fn a_lock_of_a_file_that_a_child_holds_is_no_deadlock() {
    let source = r#"#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>
int main(void) {
  int held = open("app.c", O_RDONLY);
  flock(held, LOCK_EX);
  if (!fork()) _exit(usleep(100000));
  close(held);
  return flock(open("app.c", O_RDONLY), LOCK_EX);
}"#;
    compiled(source).shell("atomfix check ./app --max-schedules 2").has(0, &["no failure found"]);
}

#[test]
fn a_freed_address_is_handed_out_again() {
    let sandbox = built("address_reuse.c", &[]);
    sandbox.shell("atomfix check ./app").has(1, &["value == *config"]);
    sandbox.atomfix(&["replay", &sandbox.schedules()[0]]).has(1, &["reproduced"]);
    sandbox.shell("atomfix check ./app -j 2 --require-complete").has(4, &["getting the same address again is not explored"]);
}

#[test]
fn a_failure_is_not_gone_from_a_build_that_was_explored_with_other_input() {
    let sandbox = compiled(&LOST_UPDATE.replace("main(void) {", "main(int argc, char **argv) {\n  if (argc > 1) return 0;"));
    sandbox.write("atomfix.toml", "[[ignore]]\nvariable = 'fill'\n");
    let script = "atomfix profile ./app --seed 1 --runs 2; atomfix harden ./app -o app.hard; atomfix check ./app.hard -- alone
                  atomfix check ./app || true; atomfix report ./app.hard -o out.sarif";
    sandbox.shell(script).has(0, &[]);
    let log = sandbox.read("out.sarif");
    assert!(log.contains("fill == 2") && !log.contains("not found in the hardened build"), "{log}");
}

#[test]
fn a_failure_is_not_gone_if_a_new_one_comes_first() {
    let sandbox = Sandbox::new();
    sandbox.write("one.prop", r#"property One { event begin before call "append"; event end after call "append"; ere { (begin end)* } }"#);
    sandbox.write(
        "app.c",
        LOST_UPDATE
            .replace("pthread_create(&t, NULL, append,", "pthread_create(&t, NULL, late,")
            .replace("int main", "static void *late(void *wait) { return append(wait); }\nint main"),
    );
    let script = "atomfix cc -g app.c -o app -pthread; atomfix enforce ./app --property one.prop --report-only -o watched
                  atomfix check ./watched || atomfix report ./watched -o out.sarif";
    let said = sandbox.shell(script).has(0, &["1 failure no longer found; 1 failure new"]);
    assert!(!said.out.contains("gone") && !sandbox.read("out.sarif").contains("not found in the hardened build"), "{}", said.out);
}
