//! Memory orders: data races that they cause, searches in the C11 model, and their repair.

use std::collections::BTreeSet;

use simulator::litmus::{Litmus, allowed, catalog, source};

use crate::check::sandbox::{Sandbox, check, compiled};

const FLAG: &str = "#include <pthread.h>
#include <stdatomic.h>
static int payload; static atomic_int flag;
static void *post(void *p) { payload = 42;
  atomic_store_explicit(&flag, 1, memory_order_relaxed); return p; }
int main(void) {
  pthread_t t; pthread_create(&t, 0, post, 0);
  int seen = atomic_load_explicit(&flag, memory_order_relaxed) ? payload : 42;
  pthread_join(t, 0);
  return seen != 42;
}
";

const BUFFERING: &str = "#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>
static atomic_int x, y; static int a;
static void *one(void *p) { x = 1; a = y; return p; }
int main(void) {
  pthread_t t; pthread_create(&t, 0, one, 0);
  atomic_store_explicit(&y, 1, memory_order_release);
  int b = x;
  pthread_join(t, 0);
  assert(a || b);
}
";

#[test]
fn compiled_litmus_tests_have_the_outcomes_and_races_of_the_axioms() {
    let tests: Vec<Litmus> = catalog().iter().map(|test| Litmus::parse(test.text)).collect();
    let sandbox = compiled(&source(&tests));
    for (number, (test, named)) in tests.iter().zip(catalog()).enumerate() {
        let result = check(&sandbox, &format!("--memory-model c11 --races --outcomes --strategy dpor -- {number}"));
        let (expected, found) = (allowed(test), result.outcomes.into_iter().map(|outcome| outcome.text).collect::<BTreeSet<_>>());
        assert_eq!(found, expected.outcomes.iter().map(|outcome| format!("{outcome:?}")).collect(), "{}", named.name);
        assert_eq!((result.complete, !result.failures.is_empty()), (true, expected.races), "{}", named.name);
    }
}

#[test]
fn a_race_names_the_orders_that_are_too_weak_and_fix_strengthens_them() {
    let sandbox = compiled(FLAG);
    let named = ["relaxed store at app.c:5:3 does not release", "relaxed load at app.c:8:14 does not acquire"];
    sandbox.shell("atomfix check ./app --races --memory-model sc").has(1, &named);
    sandbox.shell("atomfix fix ./app --patch app.patch && patch -p1 <app.patch").has(0, &["a complete search"]);
    assert_eq!(sandbox.read("app.c"), FLAG.replacen("relaxed", "release", 1).replacen("relaxed", "acquire", 1));
}

#[test]
fn a_fence_that_is_too_weak_is_named() {
    let sandbox = compiled(&FLAG.replace("42;\n  atomic_store", "42; atomic_thread_fence(memory_order_acquire);\n  atomic_store"));
    sandbox.shell("atomfix check ./app --races --memory-model sc").has(1, &["the acquire fence at app.c:4:"]);
}

#[test]
fn store_buffering_is_found_by_default_and_replayed_with_the_store_that_it_misses() {
    let sandbox = compiled(BUFFERING);
    sandbox.shell("atomfix check ./app --memory-model sc").has(0, &["(complete search)", "all sequentially consistent schedules"]);
    sandbox.shell("atomfix check ./app --memory-model tso").has(2, &["there are sc and c11"]);
    sandbox.shell("atomfix check ./app --memory-model c11 --strategy predict").has(2, &["assumes sequential consistency"]);
    sandbox.shell("atomfix test ./app --memory-model sc").has(0, &[]);
    sandbox.shell("atomfix test ./app").has(1, &["assert at app.c:11"]);
    let searches = ["--strategy dfs", "--strategy pct:2", "--strategy dpor -j 2", "--driver fork", "--driver exec --strategy dpor"];
    for options in searches.map(|search| format!("--memory-model c11 {search}")).iter().map(String::as_str).chain(["-j 2", ""]) {
        sandbox
            .shell(&format!("atomfix check ./app {options}"))
            .has(1, &["memory model c11: no load buffering", "reads the initial value 0 and misses"]);
    }
    let replay = format!("atomfix replay {}", sandbox.schedules()[0]);
    sandbox.shell(&replay).has(1, &["reproduced", "^ t", "store of 1 at app.c:"]);
    sandbox.shell(&format!("{replay} --memory-model sc")).has(2, &["a schedule of the C11 memory model"]);
}

#[test]
fn fix_strengthens_the_binary_and_harden_keeps_that() {
    let sandbox = compiled(BUFFERING);
    sandbox.shell("atomfix fix ./app -o fixed").has(0, &["1 failure gone", "the store at app.c:8:3 from release to seq_cst"]);
    sandbox
        .shell("atomfix harden ./app -o again && ./again && atomfix check ./again --memory-model c11")
        .has(0, &["1 failure gone", "all C11 executions"]);
}

#[test]
fn a_woken_thread_sees_the_stores_before_the_signal() {
    let source = "#include <pthread.h>
#include <stdatomic.h>
static pthread_mutex_t m; static pthread_cond_t c; static atomic_int flag;
static void *post(void *p) {
  pthread_mutex_lock(&m); pthread_mutex_unlock(&m);
  atomic_store_explicit(&flag, 1, memory_order_relaxed);
  pthread_cond_signal(&c); return p; }
int main(void) {
  pthread_t t; pthread_mutex_lock(&m); pthread_create(&t, 0, post, 0);
  while (!atomic_load_explicit(&flag, memory_order_relaxed)) pthread_cond_wait(&c, &m);
  pthread_mutex_unlock(&m); return pthread_join(t, 0);
}
";
    for source in [source, &source.replace("signal", "broadcast")] {
        compiled(source).shell("atomfix check ./app --memory-model c11").has(0, &["no failure found (complete search)"]);
    }
}

#[test]
fn a_checkpoint_keeps_its_memory_model() {
    let (sandbox, search) = (compiled(&BUFFERING.replace("release", "seq_cst")), "atomfix check ./app --strategy dpor --checkpoint kept");
    let weak = format!("{search} --memory-model c11");
    for line in [&weak, &weak, "atomfix check ./app --merge kept"] {
        sandbox.shell(line).has(0, &["all C11 executions"]);
    }
    sandbox.shell(search).has(2, &["other options: `--memory-model c11`, which is not asked for here"]);
}

#[test]
fn an_order_that_is_a_parameter_is_patched_where_it_is_passed() {
    let put = "static void put(memory_order order) { atomic_store_explicit(&y, 1, order); }\nint main";
    let source = BUFFERING.replace("atomic_store_explicit(&y, 1, ", "put(").replace("int main", put);
    let sandbox = compiled(&source);
    sandbox.shell("atomfix fix ./app --patch app.patch && patch -p1 <app.patch").has(0, &["a complete search"]);
    assert_eq!(sandbox.read("app.c"), source.replace("release", "seq_cst"));
}

#[test]
fn an_order_that_std_atomic_gets_at_run_time_is_repaired() {
    let source = "#include <atomic>\n#include <cassert>\n#include <thread>\nstd::atomic<int> data, ready;\n\
                  void put(std::memory_order order) { ready.store(1, order); }\n\
                  int main() {\n  std::thread writer([] { data.store(1, std::memory_order_relaxed); put(std::memory_order_relaxed); });\n\
                  if (ready.load(std::memory_order_acquire)) assert(data.load(std::memory_order_relaxed));\n  writer.join();\n}\n";
    let sandbox = Sandbox::new();
    sandbox.compile("app.cpp", source, &[]);
    sandbox.shell("atomfix fix ./app -o fixed --patch app.patch && patch -p1 <app.patch").has(0, &["1 failure gone"]);
    assert_eq!(sandbox.read("app.cpp"), source.replace("put(std::memory_order_relaxed)", "put(std::memory_order_release)"));
}

#[test]
fn a_patch_names_a_change_once_for_all_instances_of_a_template() {
    let sandbox = Sandbox::new();
    sandbox.compile("app.cpp", include_str!("../orders/instances.cpp"), &[]);
    sandbox.shell("atomfix fix ./app -o fixed --patch app.patch").has(0, &["1 memory order strengthened"]);
    let patch = sandbox.read("app.patch").replace('\n', " ");
    assert_eq!(patch.matches("from relaxed to release").count(), 1, "{patch}");
}

#[test]
fn the_library_stays_right_and_a_call_of_std_atomic_is_repaired() {
    let (sandbox, source) = (Sandbox::new(), include_str!("../orders/library.cpp"));
    sandbox.compile("app.cpp", source, &["-std=c++20", "-O0"]);
    for case in 0..8 {
        let result = check(&sandbox, &format!("--memory-model c11 --races --strategy dpor -- {case}"));
        assert!(result.failures.is_empty() && result.coverage.is_complete(), "{case}: {result:?}");
        assert!(!result.notes.iter().any(|note| note.contains("cannot follow")), "{case}: {result:?}");
    }
    sandbox.shell("atomfix check ./app -- 5").has(0, &["(complete search)", "with `--memory-model c11`, and found no failure"]);
    sandbox.shell("atomfix fix ./app -o fixed --patch app.patch -- 8 && patch -p1 <app.patch").has(0, &["1 failure gone"]);
    assert_eq!(sandbox.read("app.cpp"), source.replace("y.store(1, std::memory_order_relaxed)", "y.store(1, std::memory_order_release)"));
}

#[test]
fn what_the_model_cannot_follow_is_named_and_fails_nothing() {
    let sandbox = Sandbox::new();
    sandbox.write("post.c", "static _Atomic int flag; void library_post(void) { flag = 1; } int library_poll(void) { return flag; }");
    let is_named = |way: &str, what: &str| {
        sandbox.shell(&format!("atomfix check ./app --memory-model c11 -- {way}")).has(0, &["(incomplete search)", "cannot follow", what]);
    };
    sandbox.compile("app.c", include_str!("../orders/unfollowed.c"), &["post.c"]);
    is_named("mixed", "mixed-size access at");
    is_named("assembly", "assembly at app.c:17");
    sandbox.shell("atomfix check ./app -- mixed").has(0, &["(complete search)"]);
    sandbox.shell("clang-22 -shared -fPIC post.c -o libpost.so && atomfix cc -g app.c -o app -L. -lpost -Wl,-rpath,$PWD").has(0, &[]);
    is_named("library", "uninstrumented code at");
}
