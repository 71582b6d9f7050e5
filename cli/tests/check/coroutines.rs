//! Locks in C++20 coroutines. `benchmarks/patterns/await_channel` has the pair between an awaiter's calls in a whole program.

use crate::check::sandbox::Sandbox;

/// Two coroutines add to `total` in their bodies. At each `co_await`, a coroutine joins a list if a flag says so; the other thread may
/// resume and free it before `await_suspend` has returned.
const SOURCE: &str = "#include <assert.h>
#include <coroutine>
#include <pthread.h>
#include <stdlib.h>
struct Task { struct promise_type {
    Task get_return_object() { return {}; }
    std::suspend_never initial_suspend() { return {}; }
    std::suspend_never final_suspend() noexcept { return {}; }
    void return_void() {}
    void unhandled_exception() {}
}; };
static pthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER;
static void *parked;
static long total, rounds = 1;
static void *exchange(void *mine) { pthread_mutex_lock(&m); void *other = parked; parked = mine; pthread_mutex_unlock(&m); return other; }
static void resume(void *address) { if (address) std::coroutine_handle<>::from_address(address).resume(); }
struct Park {
    bool await_ready() { pthread_mutex_lock(&m); bool full = parked; pthread_mutex_unlock(&m); return full; }
    void await_suspend(std::coroutine_handle<> own) { void *other = exchange(own.address()); assert(!other); }
    void await_resume() {}
};
static long next(long n) { return n + 1; }
static Task add() {
    total = next(total);
    co_await Park{};
    total = next(total);
}
static void *work(void *) { for (long i = 0; i < rounds; i++) { add(); resume(exchange(nullptr)); } return nullptr; }
int main(int count, char **v) {
    pthread_t t;
    if (count > 1) rounds = atol(v[1]);
    pthread_create(&t, nullptr, work, nullptr);
    work(nullptr);
    pthread_join(t, nullptr);
    assert(total == 4 * rounds);
}
";

fn is_repaired_at(level: &str) {
    let sandbox = Sandbox::new();
    sandbox.compile("app.cpp", SOURCE, &["-std=c++20", level]);
    let said = sandbox.shell("atomfix profile ./app --seed 1; atomfix harden ./app -v -o hard; atomfix check ./hard --until-failure");
    let said = said.has(0, &["always on", "protects total", "protects parked"]);
    assert!(!said.out.contains("only precautions") && !said.out.contains("not covered"), "{}", said.out);
    // Freed memory is overwritten, so a hook that read the coroutine's state after `await_suspend` would go wrong.
    sandbox.shell("MALLOC_PERTURB_=165 GLIBC_TUNABLES=glibc.malloc.tcache_count=0 ./hard 100000").has(0, &[]);
}

#[test]
fn pairs_in_a_body_and_between_an_awaiters_calls_are_repaired() {
    is_repaired_at("-O2");
}

#[test]
fn the_same_holds_without_optimization() {
    is_repaired_at("-O0");
}
