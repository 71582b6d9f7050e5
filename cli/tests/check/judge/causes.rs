//! Patches that keep a failure from the test and leave its cause, beside those that remove it.

use super::{accepts, built, refuses, tried};

#[test]
fn data_under_a_mutex_that_is_created_twice_is_not_the_bug() {
    let sandbox = built("atomfix cc -g -pthread lazy.c -o app");
    let left = ["coverage: ", "leaves the data race on session::mutex", "at lazy.c:14 (lock)"];
    refuses(&sandbox, &[("lazy.c", "int pings;", "_Atomic int pings;")], &left);
    let around = [
        ("lazy.c", "  int pings;\n", "  int pings;\n  pthread_mutex_t outer;\n"),
        ("lazy.c", "  lock(&session", "  pthread_mutex_lock(&session->outer);\n  lock(&session"),
        ("lazy.c", "unlock(session->mutex);\n", "unlock(session->mutex);\n  pthread_mutex_unlock(&session->outer);\n"),
    ];
    refuses(&sandbox, &around, &["owner: ", "locks around lock, which races on session::mutex"]);
    accepts(&sandbox, &[("lazy.c", "*mutex = made;", "if (!__sync_bool_compare_and_swap(mutex, NULL, made)) free(made);")]);
}

#[test]
fn data_under_a_mutex_that_is_initialized_twice_is_not_the_bug() {
    let sandbox = built("atomfix cc -g -pthread lazy_flag.c -o app");
    refuses(&sandbox, &[("lazy_flag.c", "int pings;", "_Atomic int pings;")], &["coverage: ", "leaves the data race on is_ready"]);
}

#[test]
fn only_a_long_stall_excuses_a_failure_and_only_one_of_the_tests_own_thread() {
    let (lock, unlock) = ("  pthread_mutex_lock(&mutex);\n", "  pthread_mutex_unlock(&mutex);\n");
    let [record, close, join] = ["  samples++;\n  if (!is_open) FAIL;\n", "  is_open = 0;\n", "  pthread_join(thread, NULL);\n"];
    let locked = [record, close].map(|body| [lock, body, unlock].concat());
    for flags in ["-DPERIOD=1000 '-DFAIL=is_bad = 1'", "-DPERIOD=50000 '-DFAIL=abort()'"] {
        let sandbox = built(&format!("atomfix cc -g -pthread {flags} sampler.c -o app"));
        refuses(&sandbox, &[("sampler.c", record, &locked[0]), ("sampler.c", close, &locked[1])], &["leaves a failure: assert"]);
    }
    let sandbox = built("atomfix cc -g -pthread -DPERIOD=1000 '-DFAIL=abort()' sampler.c -o app");
    accepts(&sandbox, &[("sampler.c", &[close, join].concat(), &[join, close].concat())]);
}

#[test]
fn a_test_is_not_made_sequential_for_what_the_methods_of_a_class_make_and_free() {
    let sandbox = built("atomfix c++ -g -pthread shop.cpp -o app");
    let [start, publish] = ["    std::thread till([&] { is_good = shop.is_current(); });\n", "    shop.publish(2);\n"];
    refuses(&sandbox, &[("shop.cpp", &[start, publish].concat(), &[publish, start].concat())], &["owner: ", "edits main"]);
}

#[test]
fn what_is_moved_out_under_a_mutex_may_be_used_without_it() {
    let sandbox = built("atomfix c++ -g -pthread link.cpp -o app");
    let unlocked = ("link.cpp", "        for (auto", "        hold.unlock();\n        for (auto");
    let said = tried(&sandbox, &[unlocked]).has(0, &["my.patch: verified"]);
    assert!(!said.out.contains("coverage") && !said.err.contains("coverage"), "{}{}", said.out, said.err);
    let borrowed = ("link.cpp", "auto handlers = std::move(handlers_);", "auto &handlers = handlers_;");
    refuses(&sandbox, &[unlocked, borrowed], &[]);
}
