//! A pass needs a run that ended and was judged, and a correct test is not blamed for what atomfix does to it.

use crate::check::generated::api;
use crate::check::sandbox::{Sandbox, compiled};
use crate::check::suites::statuses;
use crate::tidy::{check, sources};

const THREADED: &str = "#include <assert.h>\n#include <fcntl.h>\n#include <pthread.h>\n#include <signal.h>\n#include <stdlib.h>
#include <sys/signalfd.h>\n#include <sys/wait.h>\n#include <unistd.h>
static void *idle(void *no) { return no; }
static void threads(void) { pthread_t t; pthread_create(&t, 0, idle, 0), pthread_join(t, 0); }\n";

const COUNTER: &str = "#include <pthread.h>\nstatic pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;\nstatic int calls;\n";

fn with_main(body: &str) -> Sandbox {
    compiled(&format!("{THREADED}int main(int count, char **words) {{ {body} }}\n"))
}

#[test]
fn only_one_module_of_the_suite_makes_a_pass_or_a_skip() {
    let makes = |line: &str| {
        let is_made = |(at, name): (usize, &str)| {
            !line[..at].ends_with("== ") && !line[..at].ends_with("!= ") && !line[at + name.len()..].contains("=>")
        };
        !line.contains("matches!(") && line.match_indices("Status::Passed").chain(line.match_indices("Status::Skipped")).any(is_made)
    };
    let mut files = sources();
    assert!(files.remove("driver/src/suite/grounds.rs").is_some_and(|text| text.lines().any(makes)));
    files.retain(|name, text| name.starts_with("driver/src/suite/") && text.lines().any(makes));
    check("let `suite/grounds.rs` decide on a pass or a skip", &Vec::from_iter(files.into_keys()));
}

#[test]
fn a_runner_judges_what_its_child_reports_by_pipe_or_shared_memory() {
    let sandbox = compiled(include_str!("grounds/runner.c"));
    sandbox.test("./app -- pipe").has(0, &["PASS", "in fork 2; threads ran in 1 fork"]);
    for how in ["pipe", "memory"] {
        let said = sandbox.test(&format!("./app -- {how}-loses")).has(1, &["exit-status at the parent process; in fork 2"]);
        sandbox.shell(said.out.lines().find_map(|line| line.strip_prefix("  to reproduce: ")).unwrap()).has(1, &["the same failure"]);
    }
}

#[test]
fn the_death_of_a_child_is_a_failure_unless_its_runner_requires_it() {
    let sandbox = compiled(include_str!("grounds/runner.c"));
    sandbox.test("./app -- dies").has(0, &["PASS", "in fork 2"]);
    sandbox.test("./app -- dies-loses").has(1, &["exit-status at the parent process"]);
    sandbox.test("./app -- ignored-loses").has(1, &["the program called abort"]);
}

#[test]
fn a_child_that_hangs_is_no_pass() {
    compiled(include_str!("grounds/runner.c"))
        .shell("atomfix test ./app --max-schedules 6 --step-timeout 0.3 -- hangs-loses")
        .has(4, &["INCONCLUSIVE", "hung"]);
}

#[test]
fn a_runner_whose_later_forks_were_not_tried_is_no_pass() {
    compiled(include_str!("grounds/runner.c")).test("./app -- late").has(4, &["INCONCLUSIVE", "later forks were not tried"]);
}

#[test]
fn clean_overlaps_of_a_failing_test_are_no_pass() {
    let sandbox = Sandbox::new();
    let body = "for (int n = 0; n < 2; n++) pthread_mutex_lock(&mutex), calls++, pthread_mutex_unlock(&mutex);";
    sandbox.write("lib.c", format!("{COUNTER}void count(void) {{ {body} }}"));
    sandbox.write("test.c", "void count(void); int main(int words, char **all) { count(); count(); return words > 1; }");
    sandbox.shell("atomfix cc -g -fPIC -shared lib.c -o libpart.so; atomfix cc -g test.c -o app -L. -lpart -Wl,-rpath,$PWD").good();
    for (arguments, expected) in [("", "(overlapped) passed"), ("fails", "(overlapped) inconclusive")] {
        let said = sandbox.shell(&format!("atomfix test --overlap ./app --timeout 250 --json out.json -- {arguments}"));
        assert!(statuses(&sandbox).iter().any(|status| status.ends_with(expected)), "{said:?}");
    }
}

#[test]
fn scenarios_that_hang_are_no_pass() {
    let sandbox = Sandbox::new();
    sandbox.write("lib.h", "void count(void);");
    let body = "if (pthread_mutex_trylock(&mutex)) for (;;) __asm__ volatile(\"\"); calls++, pthread_mutex_unlock(&mutex);";
    sandbox.write("lib.c", format!("{COUNTER}void count(void) {{ {body} }}"));
    api(&sandbox, 1, "--step-timeout 0.3 lib.h -- lib.c").has(4, &["INCONCLUSIVE", "1 scenario had no result"]);
}

#[test]
fn a_run_under_thread_sanitizer_that_dies_shows_no_absence_of_threads() {
    let sandbox = with_main(
        "int status; if (count > 1) return threads(), 0;
         if (!fork()) execl(\"/proc/self/exe\", words[0], \"child\", NULL), _exit(9);
         return wait(&status), status != 0;",
    );
    // atomfix accepts a byte order mark, and ThreadSanitizer does not.
    sandbox.write("marked", "\u{feff}race:other\n");
    sandbox.shell("TSAN_OPTIONS=suppressions=marked atomfix test ./app --races").has(4, &["INCONCLUSIVE", "ThreadSanitizer itself failed"]);
    let crashes = with_main("if (!fork()) _exit(0); if (getenv(\"ATOMFIX_RACES\")) *(volatile int *)0 = 1;");
    crashes.test("./app").has(4, &["INCONCLUSIVE", "ThreadSanitizer ended with"]);
}

#[test]
fn a_script_that_fails_is_neither_skipped_nor_hidden_by_its_processes() {
    let sandbox = with_main("threads();");
    let scripts = [("early", "exit 3"), ("late", "./app; false"), ("passes", "./app"), ("skips", "exit 77")];
    scripts.iter().for_each(|(name, text)| sandbox.write(name, text));
    sandbox.write("CTestTestfile.cmake", String::from_iter(scripts.map(|(name, _)| format!("add_test({name} /bin/sh {name})\n"))));
    sandbox.test(". --json out.json --require-explored 100").has(4, &["early: its script ended with exit status: 3"]);
    assert_eq!(statuses(&sandbox).join(", "), "early inconclusive, late inconclusive, late #1 passed, passes passed, skips skipped");
}

#[test]
fn the_program_that_exec_starts_decides() {
    let sandbox = with_main("threads(), execlp(words[1], words[1], NULL); return 7;");
    sandbox.test("./app -- true").has(0, &["PASS"]);
    sandbox.test("./app -- false").has(1, &["exit status 1"]);
    sandbox.test("./app -- ./missing").has(1, &["exit status 7"]);
}

#[test]
fn a_wait_for_a_signal_that_is_never_delivered_is_no_pass() {
    let sandbox = with_main(
        "sigset_t all; struct signalfd_siginfo one; sigfillset(&all), sigprocmask(SIG_BLOCK, &all, 0), threads();
         int signals = signalfd(-1, &all, 0); raise(SIGUSR1); return read(signals, &one, sizeof one) > 0;",
    );
    sandbox.test("./app").has(4, &["INCONCLUSIVE", "does not deliver"]);
    sandbox.shell("atomfix check ./app").has(4, &["does not deliver"]);
}

#[test]
fn a_test_is_not_blamed_for_a_hard_link_that_the_sandbox_splits() {
    let sandbox = with_main(
        "char seen = 0; threads(); assert(write(open(words[1], O_WRONLY), \"n\", 1) == 1);
         assert(read(open(\"two\", O_RDONLY), &seen, 1) == 1 && seen == 'n');",
    );
    let linked = |command: &str| sandbox.shell(&format!("rm -f two; printf o >one; printf o >other; ln one two; atomfix {command}"));
    linked("test ./app -- one").has(4, &["INCONCLUSIVE", "several hard links"]);
    linked("check ./app -- one").has(2, &["several hard links"]);
    assert_eq!(sandbox.read("two"), "o");
    linked("test ./app --no-sandbox -- one").has(0, &["PASS"]);
    linked("test ./app -- other").has(1, &["FAIL"]);
}

#[test]
fn check_does_not_blame_a_program_that_passes_outside_the_sandbox() {
    let sandbox = with_main("threads(), creat(\"result\", 0600); return getenv(\"ATOMFIX_IN_SANDBOX\") ? count == 1 : count == 2;");
    sandbox.shell("atomfix check ./app").has(2, &["a plain run outside of it passes"]);
    sandbox.shell("rm result; atomfix check ./app -- reversed").has(0, &["the plain run that wrote its files failed"]);
}

#[test]
fn a_worker_that_counts_its_polls_neither_uses_up_the_search_nor_hides_what_its_count_does() {
    let sandbox = compiled(include_str!("grounds/idle_worker.c"));
    // No schedule of an idle machine ends within this time.
    let said = sandbox.shell("atomfix test ./app --max-schedules 40 --timeout 4 -- 9000000").has(0, &["PASS"]);
    assert!(!said.out.contains("weak search") && !said.out.contains("complete"), "{}", said.out);
    sandbox.shell("atomfix test ./app --max-schedules 3 -- 50000 gives-up").has(1, &["attempts < 30000"]);
}
