//! A repair holds under contention, or `harden` names its limit.

use crate::check::sandbox::Sandbox;

/// Two clerks take tickets in two critical sections, with `BETWEEN` between them. With an argument they take many, and a third thread
/// keeps the mutex busy.
const TICKETS: &str = "#include <pthread.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>
static struct board { MUTEX mutex; int next; } *board;
static int rounds = 1;
int rare;
static _Atomic int done;
static int peek(struct board *b) { LOCK(&b->mutex); int ticket = b->next; UNLOCK(&b->mutex); return ticket; }
static void advance(struct board *b, int to) { LOCK(&b->mutex); b->next = to; UNLOCK(&b->mutex); }
static void take(void) { int ticket = peek(board); BETWEEN; advance(board, ticket + 1); }
static void *clerk(void *p) { for (int i = 0; i < rounds; i++) take(); return p; }
static void *busy(void *p) { while (!done) { LOCK(&board->mutex); usleep(50); UNLOCK(&board->mutex); usleep(50); } return p; }
int main(int count, char **words) {
    pthread_t other, third;
    board = calloc(1, sizeof *board);
    SETUP;
    if (count > 1) rounds = 100000, pthread_create(&third, 0, busy, 0);
    pthread_create(&other, 0, clerk, 0), clerk(0), pthread_join(other, 0);
    done = 1;
    if (count > 1) pthread_join(third, 0);
    return board->next != 2 * rounds;
}
";
const POSIX: [&str; 3] = ["pthread_mutex_t", "pthread_mutex_lock", "pthread_mutex_unlock"];
const FIRM: &str = "locked under any load";

fn tickets([mutex, lock, unlock]: [&str; 3], setup: &str, between: &str) -> String {
    [("MUTEX", mutex), ("UNLOCK", unlock), ("LOCK", lock), ("SETUP", setup), ("BETWEEN", between)]
        .into_iter()
        .fold(TICKETS.to_owned(), |text, (name, code)| text.replace(name, code))
}

fn harden(sandbox: &Sandbox, source: &str, flags: &str) -> String {
    sandbox.write("app.c", source);
    sandbox.shell(&format!("atomfix cc -g -O2 -pthread app.c {flags} -o app; atomfix profile ./app --seed 1 --runs 5")).has(0, &[]);
    sandbox.shell("atomfix harden ./app --max-overhead 0 -o hard --json hard.json").has(0, &["repaired: exit-status"]).out
}

/// No hold ends early for any cause. Inspections are put off, since they measure the machine's load.
fn holds_under_load(sandbox: &Sandbox, source: &str, flags: &str) {
    let said = harden(sandbox, source, flags);
    assert!(said.contains(FIRM) && !said.contains("limit"), "{said}");
    let counts = sandbox.shell("ATOMFIX_OPTIONS=stats=1:inspect_ms=10000 ./hard load").has(0, &[]).err;
    assert!(counts.contains(" 0 events"), "{counts}");
}

fn has_limit(source: &str, limit: &str) {
    let sandbox = Sandbox::new();
    let said = harden(&sandbox, source, "");
    let json: serde_json::Value = serde_json::from_str(&sandbox.read("hard.json")).expect("JSON");
    let listed = json["results"][0]["limits"].as_array().expect("a list");
    let lines: Vec<&str> = said.lines().filter(|line| line.starts_with("limit: ")).collect();
    assert_eq!(listed.len(), lines.len(), "{json}");
    for (one, line) in listed.iter().zip(lines) {
        assert!(line.starts_with(&format!("limit: lock{} ", one["lock"])) && line.ends_with(one["why"].as_str().expect("text")), "{one}");
    }
    assert!(said.contains(limit) && said.contains(", within the limits below\n") && !said.contains(FIRM), "{said}");
}

#[test]
fn a_reservation_outlasts_a_contended_mutex() {
    holds_under_load(&Sandbox::new(), &tickets(POSIX, "", "if (done) return"), "");
}

#[test]
fn a_repair_outlasts_a_contended_mutex_of_glib() {
    let source = tickets(["GMutex", "g_mutex_lock", "g_mutex_unlock"], "", "");
    holds_under_load(&Sandbox::new(), &source, "-include glib.h $(pkg-config --cflags --libs glib-2.0)");
}

#[test]
fn a_repair_outlasts_a_contended_mutex_that_the_user_names() {
    let sandbox = Sandbox::new();
    sandbox.write("atomfix.toml", "[[mutex]]\nlock = 'enter'\nunlock = 'leave'\n");
    let latch = "#include <linux/futex.h>\n#include <sys/syscall.h>\n#include <unistd.h>
        void enter(int *word) { for (int mark = 1; __atomic_fetch_or(word, mark, 5) & 1; mark = 3) syscall(SYS_futex, word, FUTEX_WAIT, 3, 0); }
        void leave(int *word) { if (__atomic_exchange_n(word, 0, 5) == 3) syscall(SYS_futex, word, FUTEX_WAKE, 1); }";
    sandbox.write("latch.c", latch);
    sandbox.shell("cc -O1 -shared -fPIC latch.c -o liblatch.so").has(0, &[]);
    let source = "void enter(int *), leave(int *);\n".to_owned() + &tickets(["int", "enter", "leave"], "", "");
    holds_under_load(&sandbox, &source, "-L. -llatch -Wl,-rpath,$PWD");
}

#[test]
fn memory_that_processes_may_share_is_a_limit() {
    let setup = "pthread_mutexattr_t kind;
        board = mmap(0, sizeof *board, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
        pthread_mutexattr_init(&kind), pthread_mutexattr_setpshared(&kind, PTHREAD_PROCESS_SHARED), pthread_mutex_init(&board->mutex, &kind)";
    has_limit(&tickets(POSIX, setup, "if (done) return"), "may not keep other processes out");
}

#[test]
fn output_that_may_fill_a_pipe_is_a_limit() {
    has_limit(&tickets(POSIX, "", "if (rare) puts(\"taken\")"), "is released early if puts waits");
}

#[test]
fn an_initializer_that_another_thread_may_run_is_a_limit() {
    has_limit(&tickets(POSIX, "", "static pthread_once_t once; if (rare) pthread_once(&once, sync)"), "if pthread_once waits");
}

#[test]
fn a_wait_on_a_path_that_no_run_took_is_a_limit() {
    has_limit(&tickets(POSIX, "", "if (rare) usleep(1)"), "is released early");
}

#[test]
fn a_loop_over_any_number_of_mutexes_is_a_limit() {
    has_limit(&tickets(POSIX, "", "for (int i = 0; i < rare; i++) peek(board + i)"), "keeps only the last 16");
}
