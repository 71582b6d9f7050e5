//! A repair must not serialize the program.

use std::fs;

use crate::harden::sandbox::succeed;
use crate::sandbox::run;

/// Workers check for a job and take it in two critical sections. The output says whether two were inside a job at once.
const SOURCE: &str = r#"#include <atomic>
#include <cassert>
#include <cstdio>
#include <deque>
#include <mutex>
#include <thread>

static std::mutex mutex;
static std::deque<int> jobs{1, 2, 3};
static std::atomic<int> active{0}, overlapped{0};

static bool empty() { std::lock_guard<std::mutex> lock(mutex); return jobs.empty(); }
static int take() {
    std::lock_guard<std::mutex> lock(mutex);
    assert(!jobs.empty());
    int job = jobs.front();
    jobs.pop_front();
    return job;
}
static void work(int job) {
    if (++active > 1) overlapped = 1;
    std::fprintf(stderr, "job %d\n", job);
    --active;
}
static void worker() { while (!empty()) work(take()); }

int main() {
    std::thread a(worker), b(worker);
    a.join();
    b.join();
    std::printf("overlapped %d\n", overlapped.load());
}
"#;

#[test]
fn workers_that_overlap_in_the_original_still_overlap() {
    let folder = crate::fixture::folder();
    fs::write(folder.path().join("main.cpp"), SOURCE).expect("a writable folder");
    for arguments in ["c++ -g -O1 main.cpp -o app -pthread", "profile ./app --seed 1", "harden ./app -o hard"] {
        succeed(folder.path(), arguments);
    }
    let original = run(folder.path(), "exec \"$ATOMFIX\" check ./app --outcomes");
    assert!(original.code == 1 && original.out.contains("overlapped 1"), "{original:?}");
    let hardened = succeed(folder.path(), "check ./hard --outcomes --kept --require-complete");
    assert!(hardened.contains("overlapped 1"), "{hardened}");
}
