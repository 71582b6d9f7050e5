//! A repair of a split critical section is compiled as its patch, where nothing between the parts can wait.

use crate::check::sandbox::Sandbox;

/// `app ROUNDS`. `BETWEEN` stands between the getter and the setter.
const PROGRAM: &str = "#include <atomic>
#include <cstdlib>
#include <mutex>
#include <thread>
struct Stock {
    long get() { std::lock_guard<std::mutex> hold(mutex); return count; }
    void set(long to) { std::lock_guard<std::mutex> hold(mutex); count = to; }
    std::mutex mutex;
    long count = 0;
};
std::atomic<long> seen;
long zero, *outside = &zero;
static void work(Stock *stock, long rounds) {
    for (long round = 0; round < rounds; round++) {
        long count = stock->get();
        BETWEEN
        stock->set(count + 1);
    }
}
int main(int, char **words) {
    Stock stock;
    std::thread other(work, &stock, atol(words[1]));
    work(&stock, atol(words[1]));
    other.join();
    return stock.count != 2 * atol(words[1]);
}
";

/// Hardens without precautions, and tells whether the file opens scopes of the runtime. No update may be lost under load.
fn has_scopes(between: &str) -> bool {
    let sandbox = Sandbox::new();
    sandbox.compile("app.cpp", &PROGRAM.replace("BETWEEN", between), &[]);
    let said = sandbox.shell("atomfix profile ./app --seed 1 -- 1 && atomfix harden ./app --max-overhead 0 -o app.hard");
    let said = said.has(0, &["by keeping the program's mutex", "tried under the profiled command: passes\n"]);
    assert!(!said.out.contains("never"), "{}", said.out);
    sandbox.shell("./app.hard 200000").has(0, &[]);
    // A lock that is switched off keeps no mutex, and leaves none locked.
    sandbox.shell("ATOMFIX_OPTIONS=off=1 ./app.hard 1000 || [ $? = 1 ]").has(0, &[]);
    sandbox.shell("nm app.hard").has(0, &[]).out.contains("__atomfix_scope_open")
}

#[test]
fn sections_with_straight_code_between_them_become_one() {
    assert!(!has_scopes("if (count < 0) continue;"));
}

#[test]
fn an_atomic_operation_between_them_leaves_the_mutex_to_the_runtime() {
    assert!(has_scopes("seen++;"));
}

#[test]
fn so_does_a_call_of_a_library() {
    assert!(has_scopes("if (rand() < 0) continue;"));
}

#[test]
fn so_does_memory_that_may_fault() {
    assert!(has_scopes("count += *outside;"));
}

#[test]
fn a_robust_mutex_whose_owner_died_is_still_poisoned_by_its_unlock() {
    let source = "#include <errno.h>\n#include <pthread.h>
static pthread_mutex_t mutex; static long count;
static void *add(void *unused) {
    pthread_mutex_lock(&mutex); long old = count; pthread_mutex_unlock(&mutex);
    long error = pthread_mutex_lock(&mutex);
    if (!error) count = old + 1, pthread_mutex_unlock(&mutex);
    return (void *)error;
}
static void *die(void *unused) { pthread_mutex_lock(&mutex); return 0; }
int main(int argc, char **argv) {
    pthread_t t; pthread_mutexattr_t kind;
    pthread_mutexattr_init(&kind), pthread_mutexattr_setrobust(&kind, argc > 1), pthread_mutex_init(&mutex, &kind);
    if (argc > 1) return pthread_create(&t, 0, die, 0), pthread_join(t, 0), add(0) != (void *)ENOTRECOVERABLE;
    return pthread_create(&t, 0, add, 0), add(0), pthread_join(t, 0), count != 2;
}";
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", source, &[]);
    let hardening = "atomfix profile ./app --seed 1 && atomfix harden ./app --max-overhead 0 -o app.hard";
    sandbox.shell(hardening).has(0, &["by keeping the program's mutex"]);
    sandbox.shell("./app dies && ./app.hard dies && ! nm app.hard | grep __atomfix_scope_open").good();
}

#[test]
fn an_error_checking_mutex_still_refuses_an_unlock_by_a_thread_that_does_not_hold_it() {
    let source = "#define _GNU_SOURCE\n#include <errno.h>\n#include <pthread.h>
static pthread_mutex_t mutex = PTHREAD_ERRORCHECK_MUTEX_INITIALIZER_NP; static long count;
static void *add(void *probes) {
    pthread_mutex_lock(&mutex); long old = count; pthread_mutex_unlock(&mutex);
    long error = probes ? pthread_mutex_unlock(&mutex) : 0;
    pthread_mutex_lock(&mutex), count = old + 1, pthread_mutex_unlock(&mutex);
    return (void *)error;
}
int main(int argc, char **argv) {
    pthread_t t;
    if (argc > 1) return pthread_create(&t, 0, add, 0), pthread_join(t, 0), add(argv) != (void *)EPERM;
    return pthread_create(&t, 0, add, 0), add(0), pthread_join(t, 0), count != 2;
}";
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", source, &[]);
    let hardening = "atomfix profile ./app --seed 1 && atomfix harden ./app --max-overhead 0 -o app.hard";
    sandbox.shell(hardening).has(0, &["by keeping the program's mutex"]);
    sandbox.shell("./app probes && ./app.hard probes").good();
}
