//! What the judge reads from the code alone. No header declares the faulty functions, so no generated client runs them.

use super::recorded::both_ways;
use super::{Edit, LOCKED_ADD, LOCKED_IS_EMPTY, Sandbox, built, refuses, tried};

/// Verified, and no rule has anything to say.
#[track_caller]
fn clears(sandbox: &Sandbox, edits: &[Edit<'_>]) {
    let said = tried(sandbox, edits).has(0, &["my.patch: verified"]);
    let all = [said.out.as_str(), &said.err].concat();
    assert!(["foreign-code", "order:", "coverage:"].iter().all(|rule| !all.contains(rule)), "{all}");
}

/// Whatever the verdict is.
#[track_caller]
fn remarks(sandbox: &Sandbox, edits: &[Edit<'_>], text: &str) {
    let said = tried(sandbox, edits);
    assert!(said.out.contains(text) || said.err.contains(text), "{}{}", said.out, said.err);
}

fn cache_with(code: &str) -> Sandbox {
    let sandbox = built(":");
    sandbox.write("cache.c", sandbox.read("cache.c") + code);
    sandbox.shell("atomfix cc -g -O1 -pthread cache.c cache_test.c -o app").has(0, &[]);
    sandbox
}

#[test]
fn data_is_claimed_though_as_many_accesses_hold_the_mutex_as_before() {
    let local = ("note.c", "note->size = strlen", "size_t size = strlen");
    let stored = ("note.c", "memcpy(note->text, text, note->size);", "memcpy(note->text, text, size);\n    note->size = size;");
    refuses(&built("atomfix cc -g -pthread note.c -o app"), &[local, stored], &["coverage: ", "note_set_number still writes it"]);
}

fn a_lock_through_a_table_of_functions_is_followed() {
    let sandbox = built("atomfix cc -g -O2 -pthread hooks.c -o app");
    let lock = ("hooks.c", "int amount) {\n", "int amount) {\n    tally_locking.lock(&tally->mutex);\n");
    let unlock = ("hooks.c", "tally->sum = sum;\n", "tally->sum = sum;\n    tally_locking.unlock(&tally->mutex);\n");
    refuses(&sandbox, &[lock, unlock], &["order: ", "leaves tally::mutex locked on a path"]);
    clears(&sandbox, &[lock, unlock, ("hooks.c", "return -1;", "return tally_locking.unlock(&tally->mutex), -1;")]);
}

fn a_virtual_call_is_foreign_only_if_a_client_can_choose_the_object() {
    let build = "atomfix c++ -g -O2 -pthread gauge.cpp -o app";
    let guard = ("gauge.cpp", "        int before", "        std::lock_guard<std::mutex> lock(mutex_);\n        int before");
    clears(&built(build), &[guard]);
    let setter = "sed -i 's/^  private:/    void use(Smoother *own) { smoother_.reset(own); }\\n&/; s/^    std::thread a/    gauge.use(new Plain);\\n&/' gauge.cpp";
    remarks(&built(&format!("{setter}; {build}")), &[guard], "over a callback or virtual call through Gauge::smoother_");
}

fn a_call_through_a_table_is_foreign_only_if_a_client_can_change_the_table() {
    let code = "int (*steps[])(int) = {next, is_odd};\nint cache_step(struct cache *cache, int n) {\n  n = steps[n](n);\n  return n;\n}\n";
    let locked = "  pthread_mutex_lock(&cache->mutex);\n  n = steps[n](n);\n  pthread_mutex_unlock(&cache->mutex);\n";
    let edits = [LOCKED_ADD, LOCKED_IS_EMPTY, ("cache.c", "  n = steps[n](n);\n", locked)];
    clears(&cache_with(&format!("static {code}")), &edits);
    remarks(&cache_with(code), &edits, "over a callback or virtual call through steps");
}

fn a_guard_that_only_tries_to_lock_leaves_nothing_locked() {
    let guard = "std::unique_lock<std::mutex> lock(mutex_, std::try_to_lock);\n        if (!lock) return false;\n        int at";
    clears(&built("atomfix c++ -g -O2 -pthread inbox.cpp -o app"), &[("inbox.cpp", "int at", guard)]);
}

#[test]
fn a_jump_out_of_a_scope_hides_no_lost_unlock_and_no_lost_lock() {
    let (lock, unlock) = ("  pthread_mutex_lock(&own->log_mutex);\n", "  pthread_mutex_unlock(&own->log_mutex);\n");
    let early = "pthread_mutex_unlock(&own->log_mutex); return;";
    let body = format!("  for (int i = 0; i < n; i++) {{\n    int left = --own->logged;\n    if (!left) {{ {early} }}\n  }}\n");
    let sandbox = cache_with(&format!("void cache_drain(struct cache *own, int n) {{\n{lock}{body}{unlock}}}\n"));
    let leak = [LOCKED_ADD, LOCKED_IS_EMPTY, ("cache.c", early, "return;")];
    refuses(&sandbox, &leak, &["order: ", "leaves cache::log_mutex locked on a path"]);
    let bare = [&leak[..], &[("cache.c", lock, ""), ("cache.c", unlock, "")]].concat();
    refuses(&sandbox, &bare, &["coverage: ", "lets cache_drain", "cache::logged without cache::log_mutex"]);
}

#[test]
fn a_client_does_not_take_the_mutex_of_a_class() {
    let sandbox = built("atomfix c++ -g -pthread widget.cpp -o app");
    let edits = [
        ("widget.cpp", "#include <memory>\n", "#include <memory>\n#include <mutex>\nstd::mutex themes;\n"),
        ("widget.cpp", "::color() const {\n", "::color() const {\n    std::lock_guard<std::mutex> hold(themes);\n"),
        ("widget.cpp", "{ theme.reset();", "{ std::lock_guard<std::mutex> hold(themes); theme.reset();"),
    ];
    remarks(&sandbox, &edits, "a client; other clients still have the bug");
}

both_ways! {
    a_lock_through_a_table_of_functions_is_followed,
    a_virtual_call_is_foreign_only_if_a_client_can_choose_the_object,
    a_call_through_a_table_is_foreign_only_if_a_client_can_change_the_table,
    a_guard_that_only_tries_to_lock_leaves_nothing_locked,
}
