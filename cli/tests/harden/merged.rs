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
