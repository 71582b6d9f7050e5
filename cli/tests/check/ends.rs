//! Steps that end the process while others could go on: what only happens if those go first is found too, and what only shows
//! if somebody is stopped right before.

use crate::check::sandbox::Sandbox;

/// What a search says has all words, however many processes or machines explore.
fn check(source: &str, words: &[&str]) {
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", source, &[]);
    for strategy in ["portfolio", "dfs", "sleep", "dpor"] {
        explore(&sandbox, words, &["--strategy", strategy]);
        explore(&sandbox, words, &["--strategy", strategy, "-j", "2"]);
        let files: Vec<String> = (1..=2).map(|index| format!("{strategy}-{index}")).collect();
        for (shard, file) in ["1/2", "2/2"].iter().zip(&files) {
            sandbox.atomfix(&["check", "./app", "--outcomes", "--strategy", strategy, "--shard", shard, "--checkpoint", file]);
        }
        explore(&sandbox, words, &["--merge", &files[0], &files[1]]);
    }
}

fn explore(sandbox: &Sandbox, words: &[&str], options: &[&str]) {
    let said = sandbox.atomfix(&[&["check", "./app", "--outcomes"][..], options].concat());
    assert!(said.out.contains("covering all sequentially consistent schedules"), "{options:?}: {}{}", said.out, said.err);
    for word in words {
        assert!(said.out.contains(word), "{options:?}, {word}: {}{}", said.out, said.err);
    }
}

/// One thread writes and ends the process; `exit` of another one shows how far it was.
const SHOWS: &str = r#"#include <assert.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>
static int a, b;
static int *volatile nowhere;
static void show(void) { printf("%d%d", a, b); }
static void *leave(void *p) { exit(0); return p; }
static void *end(void *p) {
  __atomic_store_n(&a, 2, __ATOMIC_SEQ_CST);
  b = 1;
  END;
  return p;
}
int main(void) {
  pthread_t t[2];
  atexit(show);
  pthread_create(&t[0], 0, leave, 0);
  pthread_create(&t[1], 0, end, &t);
  pthread_join(t[0], 0);
}
"#;

#[test]
fn an_exit_shows_what_a_thread_did_right_before_it_failed() {
    check(&SHOWS.replace("END;", "assert(!p);"), &["printed \"00\"", "printed \"20\"", "printed \"21\"", "failure: assert"]);
}

#[test]
fn an_exit_shows_what_a_thread_did_right_before_any_end() {
    let sandbox = Sandbox::new();
    for (end, word) in [
        ("abort()", "failure: assert: the program called abort"),
        ("*nowhere = 1", "failure: signal: SIGSEGV at a null pointer"),
        ("__builtin_trap()", "failure: signal: SIGILL"),
        ("raise(SIGTERM)", "failure: signal: SIGTERM"),
        ("kill(getpid(), SIGKILL)", "failure: signal: SIGKILL"),
        ("_exit(0)", "printed \"\""),
        ("quick_exit(7)", "failure: exit-status: the program ended with exit status 7"),
        ("syscall(SYS_exit_group, 4)", "failure: exit-status: the program ended with exit status 4"),
        ("execl(\"/bin/true\", \"true\", (char *)0)", "printed \"\""),
    ] {
        sandbox.compile("app.c", &SHOWS.replace("END", end), &[]);
        for options in [
            ["--strategy", "dpor", "--driver", "auto"],
            ["--strategy", "dfs", "--driver", "fork"],
            ["--strategy", "dpor", "--driver", "exec"],
        ] {
            explore(&sandbox, &["printed \"00\"", "printed \"20\"", "printed \"21\"", word], &options);
        }
    }
}

#[test]
fn a_stack_without_room_is_an_end_like_others_and_comes_again() {
    // Noticed by a hook; by the kernel in code without hooks; and far below the last place that was sound.
    let small = "static volatile int turns;\nstatic int deep(int n) { turns++; return deep(n + 1) + turns; }\nstatic void *end";
    let unseen = "static int deep(int n) { __asm__ volatile(\"\" : \"+r\"(n)); n = deep(n + 1); __asm__ volatile(\"\" : \"+r\"(n)); return n; }\nstatic void *end";
    let large = "static int deep(int n) { volatile char all[300000]; all[n % 4096] = 1; return deep(n + 1) + all[0]; }\nstatic void *end";
    let sandbox = Sandbox::new();
    for deep in [small, unseen, large] {
        sandbox.compile("app.c", &SHOWS.replace("static void *end", deep).replace("END", "deep(0)"), &[]);
        let shown = ["printed \"00\"", "printed \"20\"", "printed \"21\"", "failure: signal: SIGSEGV: the thread's stack has no room left"];
        for options in [["--strategy", "dpor", "--driver", "auto"], ["--strategy", "dpor", "--driver", "exec"]] {
            explore(&sandbox, &shown, &options);
        }
        let [schedule] = &sandbox.schedules()[..] else { panic!("one failure") };
        for _ in 0..5 {
            let again = sandbox.atomfix(&["replay", schedule]);
            assert!(again.out.starts_with("reproduced: "), "{}{}", again.out, again.err);
        }
    }
}

#[test]
fn a_failure_that_another_thread_averts_leaves_what_comes_after_it() {
    let source = "#include <assert.h>
#include <pthread.h>
#include <semaphore.h>
static int x;
static sem_t never;
static pthread_cond_t nobody = PTHREAD_COND_INITIALIZER;
static void *look(void *p) {
  pthread_cond_broadcast(&nobody);
  assert(x);
  return p;
}
static void *stay(void *p) {
  x = 1;
  sem_wait(&never);
  return p;
}
int main(void) {
  pthread_t t[2];
  sem_init(&never, 0, 0);
  pthread_create(&t[0], 0, look, 0);
  pthread_create(&t[1], 0, stay, 0);
  pthread_join(t[0], 0);
  pthread_join(t[1], 0);
}
";
    check(source, &["failure: assert", "failure: deadlock"]);
}

#[test]
fn handlers_run_at_the_end_of_the_last_thread_as_they_do_natively() {
    let source = r#"#define _GNU_SOURCE
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
static pthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER;
static int x;
static void *work(void *p) { pthread_mutex_lock(&m); x++; pthread_mutex_unlock(&m); return p; }
static void plain(void) {
  work(0);
  printf("plain %d\n", x);
}
static void knowing(int status, void *name) { printf("%s %d\n", (char *)name, status); }
int main(int count, char **arguments) {
  pthread_t t[2];
  on_exit(knowing, "first");
  atexit(plain);
  on_exit(knowing, "last");
  printf("main\n");
  for (int i = 0; i < 2; i++) pthread_create(&t[i], 0, work, 0);
  if (count > 1) pthread_detach(t[1]), pthread_exit(0);
  for (int i = 0; i < 2; i++) pthread_join(t[i], 0);
  return 0;
}
"#;
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", source, &[]);
    for arguments in [&[][..], &["leave"]] {
        let native = std::process::Command::new(sandbox.path("app")).args(arguments).output().expect("it runs");
        let printed = format!("printed {:?}", String::from_utf8_lossy(&native.stdout));
        for options in [["dpor", "auto"], ["dfs", "auto"], ["dpor", "fork"], ["dpor", "exec"]] {
            let options = ["--strategy", options[0], "--driver", options[1], "--races", "--"];
            explore(&sandbox, &[&printed, "no failure found"], &[&options[..], arguments].concat());
        }
    }
}

#[test]
fn what_has_too_much_to_do_is_told_apart_from_what_fails() {
    let sandbox = Sandbox::new();
    let source = "#include <pthread.h>
static _Atomic int n;
static void *count(void *more) {
  for (int i = 0; i < 300000; i++) n++;
  return more;
}
int main(void) {
  pthread_t t;
  pthread_create(&t, NULL, count, NULL);
  count(NULL);
  pthread_join(t, NULL);
}
";
    sandbox.compile("main.c", source, &[]);
    let said = sandbox.atomfix(&["check", "./app", "--strategy", "random", "--max-schedules", "3"]);
    assert!(said.out.contains("note: every schedule hit a limit: the program never ends, or runs too long"), "{}", said.out);
    assert!(!said.out.contains("hit `--max-steps`"), "{}", said.out);
    let [schedule] = &sandbox.schedules()[..] else { panic!("one failure") };
    let again = sandbox.atomfix(&["replay", schedule]);
    assert!(again.out.starts_with("reproduced: "), "{}{}", again.out, again.err);
}

#[test]
fn programs_with_long_schedules_come_to_their_end() {
    let sandbox = Sandbox::new();
    let source = "#include <assert.h>
#include <pthread.h>
static int cells[30], found;
static pthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER;
static void *fill(void *more) {
  for (int i = 0; i < 200; i++) {
    pthread_mutex_lock(&m);
    for (int j = 0; j < 30; j++) cells[j]++;
    pthread_mutex_unlock(&m);
  }
  found++;
  return more;
}
int main(void) {
  pthread_t t, u;
  pthread_create(&t, NULL, fill, NULL);
  pthread_create(&u, NULL, fill, NULL);
  pthread_join(t, NULL);
  pthread_join(u, NULL);
  assert(found == 2);
}
";
    sandbox.compile("main.c", source, &[]);
    let check = |strategy: &str, schedules: &str, more: &[&str]| {
        let said = sandbox.atomfix(&[&["check", "./app", "--strategy", strategy, "--max-schedules", schedules], more].concat());
        said.out.contains("found == 2") && !said.out.contains("inconclusive: ")
    };
    for (strategy, schedules) in [("dpor", "2"), ("pairs", "10"), ("portfolio", "20")] {
        assert!(check(strategy, schedules, &[]), "{strategy}");
        assert!(check(strategy, schedules, &["-j", "2"]), "{strategy}");
        assert!(!check(strategy, schedules, &["--max-steps", "20000"]), "{strategy}");
    }
}

#[test]
fn a_schedule_that_was_cut_is_cut_there_again() {
    let sandbox = Sandbox::new();
    // It ends, soon after the cut.
    let source = "#include <pthread.h>
static _Atomic int n;
static void *count(void *more) {
  for (int i = 0; i < 100; i++) n++;
  return more;
}
int main(void) {
  pthread_t t;
  pthread_create(&t, NULL, count, NULL);
  n++;
  pthread_join(t, NULL);
}
";
    sandbox.compile("main.c", source, &[]);
    sandbox.atomfix(&["check", "./app", "--strategy", "random", "--max-schedules", "3", "--max-steps", "50"]);
    let [schedule] = &sandbox.schedules()[..] else { panic!("one failure") };
    let again = sandbox.atomfix(&["replay", schedule]);
    assert!(again.out.starts_with("reproduced: "), "{}{}", again.out, again.err);
}

#[test]
fn a_static_destructor_beside_a_running_thread_leaves_the_search_incomplete() {
    for object in ["std::vector<int> table(1);", "struct T { int v; int at(int) { return v; } ~T() { v = 1; } } table;"] {
        for (end, code, text) in [("detach", 4, "a static destructor or exit handler"), ("join", 0, "(complete search)")] {
            let (sandbox, main) = (Sandbox::new(), format!("int main() {{ std::thread([] {{ return table.at(0); }}).{end}(); }}"));
            sandbox.compile("app.cpp", &format!("#include <thread>\n#include <vector>\n{object}\n{main}"), &[]);
            sandbox.shell("atomfix check ./app --require-complete").has(code, &[text]);
        }
    }
}
