//! Most of these patches remove the failure from their test, and are wrong for another caller.

use super::recorded::both_ways;
use super::{ADD, Edit, LOCKED_ADD, LOCKED_IS_EMPTY, Sandbox, accepts, built, cache, refuses, tried, warns};

const LOCK: &str = "  pthread_mutex_lock(&cache->mutex);\n";
const UNLOCK: &str = "  pthread_mutex_unlock(&cache->mutex);\n";

#[test]
fn coverage_wants_the_mutex_at_accesses_that_never_ran() {
    let sandbox = cache();
    refuses(&sandbox, &[LOCKED_ADD], &["coverage: ", "cache::count with cache::mutex", "at cache.c:33 (cache_is_empty)"]);
    accepts(&sandbox, &[LOCKED_ADD, LOCKED_IS_EMPTY]);
}

#[test]
fn coverage_reaches_members_of_a_template_that_nothing_calls() {
    let sandbox = built("atomfix c++ -g -pthread tally.cpp -o app");
    let add = ("tally.cpp", "{ sum_ += 1; }", "{ std::lock_guard<std::mutex> hold(mutex_); sum_ += 1; }");
    refuses(&sandbox, &[add], &["coverage: ", "at tally.cpp:9 (Tally::is_zero)"]);
    accepts(&sandbox, &[add, ("tally.cpp", "return sum_ == 0;", "return sum() == 0;")]);
}

#[test]
fn coverage_reaches_a_function_template_that_nothing_calls() {
    let sandbox = built("atomfix c++ -g -pthread journal.cpp -o app");
    let add = ("journal.cpp", "{ entries_ += 1;", "{ std::lock_guard<std::mutex> hold(mutex_); entries_ += 1;");
    refuses(&sandbox, &[add], &["coverage: ", "at journal.cpp:9 (Journal::add_all)"]);
    accepts(&sandbox, &[add, ("journal.cpp", "{ entries_ += range", "{ std::lock_guard<std::mutex> hold(mutex_); entries_ += range")]);
}

fn coverage_spares_the_initializer_of_a_global() {
    let sandbox = built("atomfix c++ -g -pthread table.cpp -o app");
    let guard = "  std::lock_guard<std::mutex> hold(mutex);\n";
    let [look, grow] = ["  if (table.size() == 1)\n", "  table[2] = 2;\n"];
    accepts(&sandbox, &[("table.cpp", look, &[guard, look].concat()), ("table.cpp", grow, &[guard, grow].concat())]);
}

#[test]
fn coverage_does_not_spare_the_callers_of_a_lazy_initializer() {
    let sandbox = built(&format!(
        "cp '{}/tests/patches/lazy_siblings.c' .; atomfix cc -g -pthread lazy_siblings.c -o app",
        env!("CARGO_MANIFEST_DIR")
    ));
    let locked = |body: &str| format!("  prepare();\n  pthread_mutex_lock(&m);\n{body}  pthread_mutex_unlock(&m);\n");
    let [file, console] = ["  width = 0;\n  outputs = outputs | 2;\n  width = n;\n", "  outputs = outputs | 1;\n"];
    let prepared = |body: &str| format!("{body}  prepare();\n");
    let in_file = ("lazy_siblings.c", &*prepared(file), &*locked(file));
    warns(&sandbox, &[in_file], &["coverage: ", "use_console"]);
    accepts(&sandbox, &[in_file, ("lazy_siblings.c", &prepared(console), &locked(console))]);
}

fn a_lock_of_two_kinds_a_singleton_and_an_older_race_refuse_no_right_patch() {
    let (sandbox, add) = (built("atomfix c++ -g -pthread kinds.cpp -o app"), "    count = count + 1;\n");
    accepts(&sandbox, &[("kinds.cpp", add, &format!("    acquire(&lock);\n{add}    release(&lock);\n"))]);
    refuses(&sandbox, &[("kinds.cpp", add, &format!("    acquire(&lock);\n{add}"))], &["order: ", "locked on a path"]);
}

#[test]
fn coverage_is_also_judged_by_the_race_detector() {
    let source = "sed -i 's/^  add(NULL);/  add(NULL); volatile int seen = cache.count; (void)seen;/' cache_test.c";
    let sandbox = built(&format!("{source}; atomfix cc -g -pthread cache.c cache_test.c -o app"));
    refuses(&sandbox, &[LOCKED_ADD, LOCKED_IS_EMPTY], &["coverage: ", "a data race on it is left", "at cache_test.c:16 (main)"]);
}

#[test]
fn the_owner_is_edited_and_not_the_test() {
    let sandbox = cache();
    let locked = "  static pthread_mutex_t own;\n  pthread_mutex_lock(&own);\n  cache_add(&cache);\n  pthread_mutex_unlock(&own);\n";
    refuses(&sandbox, &[("cache_test.c", "  cache_add(&cache);\n", locked)], &["owner: ", "edits add", "other callers of cache_add"]);
    let [add, join] = ["  add(NULL);\n", "  pthread_join(thread, NULL);\n"];
    refuses(&sandbox, &[("cache_test.c", &[add, join].concat(), &[join, add].concat())], &["owner: ", "edits main"]);
    refuses(&sandbox, &[("cache_test.c", "  assert(cache_count(&cache) == 2);\n", "")], &["owner: ", "removes an assertion from main"]);
}

#[test]
fn no_callback_or_wait_comes_under_a_mutex() {
    let (sandbox, call) = (cache(), "    cache->changed(cache);\n");
    let over_callback = [("cache.c", ADD, &*[LOCK, ADD].concat()), ("cache.c", call, &*[call, UNLOCK].concat()), LOCKED_IS_EMPTY];
    refuses(
        &sandbox,
        &over_callback,
        &["foreign-code: ", "holds cache::mutex over a callback", "cache::changed", "at cache.c:20", "if that re-enters the library"],
    );
    let deep = ("cache.c", "{ return count + 1; }", "{ extern int usleep(unsigned); usleep(1); return count + 1; }");
    warns(
        &sandbox,
        &[LOCKED_ADD, LOCKED_IS_EMPTY, deep],
        &["foreign-code: ", "a wait in usleep", "at cache.c:6 (next)", "called from cache.c:18 (cache_add)"],
    );
}

fn a_callback_that_outlives_its_cancellation_may_run_under_a_recursive_mutex() {
    let sandbox = built("atomfix cc -g -pthread cancel.c -o app");
    let locked = |statement: &str| format!("  pthread_mutex_lock(&watch->mutex);\n{statement}  pthread_mutex_unlock(&watch->mutex);\n");
    let [fire, cancel] = ["  if (!watch->is_cancelled) watch->callback(watch->data);\n", "  watch->is_cancelled = 1;\n"];
    let (made, [locked_fire, locked_cancel]) = (".data = data};\n", [fire, cancel].map(locked));
    let edits = |init| {
        [
            ("cancel.c", "  int *data;\n", "  int *data;\n  pthread_mutex_t mutex;\n"),
            ("cancel.c", fire, &*locked_fire),
            ("cancel.c", cancel, &*locked_cancel),
            ("cancel.c", made, init),
        ]
    };
    warns(&sandbox, &edits(".data = data};\n  pthread_mutex_init(&watch->mutex, NULL);\n"), &["foreign-code: ", "watch::callback"]);
    let recursive = ".data = data};\n  pthread_mutexattr_t kind;\n  pthread_mutexattr_init(&kind);\n  \
                     pthread_mutexattr_settype(&kind, PTHREAD_MUTEX_RECURSIVE);\n  pthread_mutex_init(&watch->mutex, &kind);\n";
    accepts(&sandbox, &edits(recursive));
}

#[test]
fn the_lock_order_gets_no_new_fault() {
    let sandbox = cache();
    let with = |edit: Edit<'_>, texts: &[&str]| refuses(&sandbox, &[LOCKED_ADD, LOCKED_IS_EMPTY, edit], &[&["order: "], texts].concat());
    with(("cache.c", "next(cache->count);", "next(cache_count(cache));"), &["locks cache::mutex while the thread holds it"]);
    with(
        ("cache.c", ADD, &[ADD, "  cache_log(cache);\n"].concat()),
        &["locks cache::log_mutex while it holds cache::mutex", "opposite order"],
    );
    with(("cache.c", ADD, &["  if (cache->count > 99) return;\n", ADD].concat()), &["leaves cache::mutex locked on a path", "(cache_add)"]);
    with(("cache.c", "  caches++;\n", "  caches += cache_count(cache) + 1;\n"), &["locks cache::mutex before it is initialized"]);
}

fn a_lock_under_a_condition_that_is_tested_twice_is_balanced() {
    let sandbox = cache();
    let optional = "  if (cache->hits & 4 && pthread_mutex_lock(&cache->log_mutex) < 0) return 0;\n  next(cache->hits);\n  \
                    if (cache->hits & 4) pthread_mutex_unlock(&cache->log_mutex);\n  return cache_count(cache) == 0;\n";
    accepts(&sandbox, &[LOCKED_ADD, ("cache.c", LOCKED_IS_EMPTY.1, optional)]);
}

#[test]
fn one_objects_data_gets_no_mutex_of_the_whole_process() {
    let locked = ["  static pthread_mutex_t all;\n  pthread_mutex_lock(&all);\n", ADD, "  pthread_mutex_unlock(&all);\n"].concat();
    refuses(&cache(), &[("cache.c", ADD, &locked)], &["concurrency: ", "puts cache::count of every object under"]);
}

#[test]
fn work_that_overlapped_still_does() {
    let sandbox = built("atomfix cc -g -pthread pool.c -o app");
    let gap = "  pthread_mutex_unlock(&mutex);\n  work(job);\n  pthread_mutex_lock(&mutex);\n  next++;\n";
    warns(&sandbox, &[("pool.c", gap, "  work(job);\n  next++;\n")], &["concurrency: ", "holds mutex over work"]);
    accepts(
        &sandbox,
        &[
            ("pool.c", "&jobs[next];", "&jobs[next++];"),
            ("pool.c", "  pthread_mutex_lock(&mutex);\n  next++;\n  pthread_mutex_unlock(&mutex);\n", ""),
        ],
    );
}

fn a_recursive_mutex_is_no_reason_to_hold_it_over_the_jobs_of_a_pool() {
    warns_of_jobs_under_the_mutex(0);
}

fn an_error_path_that_keeps_the_mutex_is_no_reason_to_hold_it_over_a_callback() {
    warns_of_jobs_under_the_mutex(1);
}

fn warns_of_jobs_under_the_mutex(reserves: u8) {
    let sandbox = built(&format!("atomfix cc -g -pthread -DRESERVES={reserves} jobs.c -o app"));
    let gap = "  pthread_mutex_unlock(&pool->mutex);\n  job->run(job);\n  pthread_mutex_lock(&pool->mutex);\n";
    warns(&sandbox, &[("jobs.c", gap, "  job->run(job);\n")], &["foreign-code: ", "job::run"]);
}

#[test]
fn every_waiter_tests_its_flag_under_the_mutex() {
    let copy = format!("cp '{}/tests/patches/twin_waiters.cpp' .", env!("CARGO_MANIFEST_DIR"));
    let sandbox = built(&format!("{copy}; atomfix c++ -g -pthread twin_waiters.cpp -o app"));
    let open = ("twin_waiters.cpp", "  is_open_ = true;\n", "  std::lock_guard<std::mutex> lock(mutex_);\n  is_open_ = true;\n");
    let wait = ("twin_waiters.cpp", "wait(lock);", "wait(lock, [this] { return is_open_.load(); });");
    refuses(&sandbox, &[open, wait], &["coverage: ", "Latch::wait_briefly still tests it only outside that mutex"]);
    accepts(&sandbox, &[open, wait, ("twin_waiters.cpp", "seconds(1));", "seconds(1), [this] { return is_open_.load(); });")]);
}

fn a_loop_of_output_stays_outside_the_mutex() {
    let (sandbox, unlock) = (built("atomfix cc -g -pthread journal.c -o app"), "  pthread_mutex_unlock(&mutex);\n");
    let fill = "  entry->letter = 'a';\n";
    let filled = ("journal.c", &*[unlock, fill].concat(), &*[fill, unlock].concat());
    let kept =
        [("journal.c", &*[unlock, "  for ("].concat(), "  for ("), ("journal.c", "  pthread_mutex_lock(&mutex);\n  flushes", "  flushes")];
    warns(&sandbox, &[filled, kept[0], kept[1]], &["concurrency: ", "holds mutex over a loop of input or output", "(flush)"]);
}

/// The cache with more code at the end of its file.
fn cache_with(code: &str) -> Sandbox {
    let sandbox = built(":");
    sandbox.write("cache.c", sandbox.read("cache.c") + code);
    sandbox.shell("atomfix cc -g -pthread cache.c cache_test.c -o app").has(0, &[]);
    sandbox
}

#[test]
fn a_function_that_takes_another_mutex_is_no_set_up_though_it_ran_alone() {
    let (sandbox, other) = (built(":"), |line: &str| line.replace("->mutex", "->log_mutex"));
    let clear = ["void cache_clear(struct cache *cache) {\n", &other(LOCK), "  cache->count = 0;\n", &other(UNLOCK), "}\n"].concat();
    sandbox.write("cache.c", sandbox.read("cache.c") + &clear);
    let call = "sed -i 's/^  assert(cache_count.*/&  void cache_clear(struct cache *); cache_clear(\\&cache);/' cache_test.c";
    sandbox.shell(&format!("{call}; atomfix cc -g -pthread cache.c cache_test.c -o app")).has(0, &[]);
    warns(&sandbox, &[LOCKED_ADD, LOCKED_IS_EMPTY], &["coverage: ", "cache_clear still writes it"]);
}

#[test]
fn an_error_path_that_keeps_the_mutex_excuses_no_relock_and_no_cycle() {
    let reserve = ["int cache_reserve(struct cache *cache) {\n", LOCK, "  if (cache->hits > 9) return -1;\n", UNLOCK, "  return 0;\n}\n"];
    let reset = ["void cache_reset(struct cache *cache) {\n  cache_reserve(cache);\n", LOCK, "  cache->hits = 0;\n", UNLOCK];
    let sandbox = cache_with(&[&reserve.concat(), &reset.concat(), "  cache_log(cache);\n}\n"].concat());
    let with = |call: &str, text: &str| {
        let edit = ("cache.c", "  cache->hits = 0;\n", &*["  cache->hits = 0;\n", call].concat());
        refuses(&sandbox, &[LOCKED_ADD, LOCKED_IS_EMPTY, edit], &["order: ", text, "(cache_reset)"]);
    };
    with("  cache_count(cache);\n", "locks cache::mutex while the thread holds it");
    with("  cache_log(cache);\n", "opposite order");
    accepts(&sandbox, &[LOCKED_ADD, LOCKED_IS_EMPTY]);
}

fn a_function_that_is_called_only_on_a_dead_path_is_no_entry() {
    let code =
        "int cache_undo(struct cache *cache) { return cache->count--; }\nvoid cache_retry(struct cache *cache) {\n  int failed = 0;\n";
    let sandbox = cache_with(&[code, LOCK, "  if (failed) cache_undo(cache);\n", UNLOCK, "}\n"].concat());
    accepts(&sandbox, &[LOCKED_ADD, LOCKED_IS_EMPTY]);
}

#[test]
fn a_function_that_is_passed_and_not_kept_runs_under_the_mutex_of_its_caller() {
    let with = |body: &str, [lock, unlock]: [&str; 2]| {
        let search = format!("int (*kept)(struct cache *);\nint search(struct cache *cache, int (*test)(struct cache *)) {{ {body} }}\n");
        let test = "static int is_full(struct cache *cache) { return cache->count > 9; }\nvoid cache_trim(struct cache *cache) {\n";
        cache_with(&[&search, test, lock, "  search(cache, is_full);\n", unlock, "}\n"].concat())
    };
    let (edits, bare) = ([LOCKED_ADD, LOCKED_IS_EMPTY], ["coverage: ", "is_full still reads it"]);
    accepts(&with("return test && test(cache);", [LOCK, UNLOCK]), &edits);
    refuses(&with("return test && test(cache);", ["", ""]), &edits, &bare);
    refuses(&with("kept = test; return test(cache);", [LOCK, UNLOCK]), &edits, &bare);
}

fn a_wait_under_a_mutex_may_move_to_a_function_of_another_name() {
    let code = "int usleep(unsigned);\nstatic void rest(void) {\n  usleep(1);\n}\nvoid cache_rest(struct cache *cache) {\n";
    let sandbox = cache_with(&[code, LOCK, "  rest();\n", UNLOCK, "}\n"].concat());
    accepts(&sandbox, &[LOCKED_ADD, LOCKED_IS_EMPTY, ("cache.c", "void rest(", "void nap("), ("cache.c", "  rest();", "  nap();")]);
}

fn taking_over_the_critical_section_of_a_callee_protects_nothing_new() {
    let sandbox = built("atomfix cc -g -pthread rounds.c -o app");
    let (lock, reset) = ("  pthread_mutex_lock(&mutex);\n", "  reset();\n");
    let inlined = [lock, "  done = 0;\n  is_started = 1;\n  pthread_mutex_unlock(&mutex);\n"].concat();
    accepts(&sandbox, &[("rounds.c", &[lock, "  is_started = 1;\n  pthread_mutex_unlock(&mutex);\n", reset].concat(), &inlined)]);
}

#[test]
fn declarations_flags_and_other_branches_are_kept() {
    let sandbox = cache();
    let with =
        |edits: &[Edit<'_>], text: &str| refuses(&sandbox, &[&[LOCKED_ADD, LOCKED_IS_EMPTY], edits].concat(), &["declarations: ", text]);
    warns_of_declaration(&sandbox, ("cache.c", "_Alignas(64) int caches", "int caches"), "drops the alignment of caches");
    with(&[("cache.c", ADD, "  int count = cache->count;\n  cache->count = next(count);\n")], "-Wdeclaration-after-statement");
    with(
        &[("cache.c", "int next(", "int after("), ("cache.c", "next(cache->count)", "after(cache->count)")],
        "does not compile with -DPREDICT",
    );
}

fn the_alignment_of_a_field_and_a_linkage_are_kept() {
    let sandbox = cache();
    warns_of_declaration(&sandbox, ("cache.h", "_Alignas(64) int hits", "int hits"), "drops the alignment of cache::hits");
    warns_of_declaration(
        &sandbox,
        ("cache.c", "_Alignas(64) int caches", "static _Alignas(64) int caches"),
        "changes the linkage of caches",
    );
}

#[track_caller]
fn warns_of_declaration(sandbox: &Sandbox, edit: Edit<'_>, text: &str) {
    warns(sandbox, &[LOCKED_ADD, LOCKED_IS_EMPTY, edit], &["declarations: ", text]);
}

#[test]
fn the_projects_other_tests_still_pass() {
    let other =
        r#"printf '#include "cache.h"\nint main(void) { struct cache c; cache_init(&c, 0); return !cache_is_empty(&c); }' > empty.c"#;
    let suite = r#"printf 'add_test(adds "app")\nadd_test(starts_empty "empty")\n' > CTestTestfile.cmake"#;
    let build = "atomfix cc -g -pthread cache.c cache_test.c -o app; atomfix cc -g -pthread cache.c empty.c -o empty";
    let sandbox = built(&format!("{other}; {suite}; {build}"));
    let negated = ("cache.c", LOCKED_IS_EMPTY.1, "  return cache_count(cache) != 0;\n");
    refuses(&sandbox, &[LOCKED_ADD, negated], &["other-clients: ", "makes the test starts_empty fail"]);
    tried(&sandbox, &[LOCKED_ADD, LOCKED_IS_EMPTY]).has(0, &["It also passes 1 other test."]);
}

#[test]
fn an_early_timer_refuses_no_right_patch_and_excuses_no_sleep() {
    let (sandbox, store) = (built("atomfix cc -g -pthread impatient.c -o app"), "  is_stopped = 1;\n");
    let locked = ["  pthread_mutex_lock(&mutex);\n", store, "  pthread_mutex_unlock(&mutex);\n"].concat();
    tried(&sandbox, &[("impatient.c", store, &locked)]).has(0, &["my.patch: verified"]);
    let sleeping = [store, "  nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);\n"].concat();
    refuses(&sandbox, &[("impatient.c", store, &sleeping)], &["failure: the patch leaves a failure: assert"]);
}

#[test]
fn a_comparator_that_the_guarded_list_keeps_runs_under_its_mutex() {
    let sandbox = built("atomfix cc -g -pthread sorted.c -o app");
    let body = "  entry->rank = rank;\n  list_insert(&registry.entries, entry);\n";
    let locked = format!("  pthread_mutex_lock(&registry.mutex);\n{body}  pthread_mutex_unlock(&registry.mutex);\n");
    accepts(&sandbox, &[("sorted.c", body, &locked)]);
}

#[test]
fn memory_orders_count_before_and_after_the_patch() {
    let build = "atomfix cc -g -pthread publish.c -o app";
    let (sandbox, value) = (built(build), "  atomic_store_explicit(&value, 1, memory_order_relaxed);\n");
    let flag = |order: &str| format!("  atomic_store_explicit(&is_ready, 1, memory_order_{order});\n");
    let (wrong, [weak, right]) = (flag("release") + value, ["relaxed", "release"].map(|order| [value, &flag(order)].concat()));
    accepts(&sandbox, &[("publish.c", &wrong, &right)]);
    refuses(&sandbox, &[("publish.c", &wrong, &weak)], &["leaves a failure in the C11 memory model: assert"]);
    sandbox
        .shell(&format!("patch -p1 <my.patch; {build}; atomfix replay app.atomfix/tried.schedule"))
        .has(1, &["the same failure as recorded"]);
    accepts(&sandbox, &[("publish.c", &weak, &right)]);
}

fn guards_and_a_projects_own_mutex_class_are_followed() {
    let sandbox = built("atomfix c++ -std=c++17 -g -pthread registry.cpp -o app");
    let [push, added, clear] = ["    listeners_.push_back(listener);\n", "    listener->added();\n", "    listeners_.clear();\n"];
    let (guard, unlock) = ("    std::unique_lock<Mutex> hold(mutex_);\n", "    hold.unlock();\n");
    let swapped = ["    decltype(listeners_) old;\n", guard, "    old.swap(listeners_);\n"].concat();
    let (locked_push, swapped) = ([guard, push, unlock].concat(), ("registry.cpp", clear, &*swapped));
    accepts(&sandbox, &[("registry.cpp", push, &locked_push), swapped]);
    let destroying = ("registry.cpp", clear, &*[guard, clear].concat());
    warns(
        &sandbox,
        &[("registry.cpp", push, &locked_push), destroying],
        &["foreign-code: ", "holds Registry::mutex_ over the destructor of a Listener"],
    );
    let over_virtual = ("registry.cpp", &*[push, added].concat(), &*[guard, push, added, unlock].concat());
    warns(&sandbox, &[over_virtual, swapped], &["foreign-code: ", "a callback or virtual call", "at registry.cpp:28"]);
    let over_functor = ("registry.cpp", over_virtual.1, &*[added, guard, push].concat());
    warns(&sandbox, &[over_functor, swapped], &["foreign-code: ", "as a template argument", "at registry.cpp:29"]);
}

both_ways! {
    coverage_spares_the_initializer_of_a_global,
    a_lock_of_two_kinds_a_singleton_and_an_older_race_refuse_no_right_patch,
    a_callback_that_outlives_its_cancellation_may_run_under_a_recursive_mutex,
    a_lock_under_a_condition_that_is_tested_twice_is_balanced,
    a_recursive_mutex_is_no_reason_to_hold_it_over_the_jobs_of_a_pool,
    an_error_path_that_keeps_the_mutex_is_no_reason_to_hold_it_over_a_callback,
    a_loop_of_output_stays_outside_the_mutex,
    a_function_that_is_called_only_on_a_dead_path_is_no_entry,
    a_wait_under_a_mutex_may_move_to_a_function_of_another_name,
    taking_over_the_critical_section_of_a_callee_protects_nothing_new,
    guards_and_a_projects_own_mutex_class_are_followed,
    the_alignment_of_a_field_and_a_linkage_are_kept,
}
