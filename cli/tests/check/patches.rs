//! Source patches: each has the expected mechanism, applies, compiles, and passes `check` without any injected lock.

use std::path::Path;

use serde_json::Value;

use crate::check::proposed::cases;
use crate::check::renaming::Renaming;
use crate::check::sandbox::{LOST_UPDATE, Sandbox, compiled};

/// Makes a patch, from the arguments that compile a program and those that it runs with.
pub(super) type Patcher = fn(&Sandbox, &str, &str) -> String;

/// The patch for the failure that `check` finds, which must repair the program.
#[track_caller]
pub(super) fn repaired(sandbox: &Sandbox, compile: &str, arguments: &str) -> String {
    let script = format!(
        "atomfix {compile} -g -O1 -pthread -o app; atomfix check ./app --until-failure -- {arguments} || :; atomfix report ./app -o app.patch
        patch --binary -p1 <app.patch; atomfix {compile} -Wall -Werror -pthread -o patched; atomfix check ./patched -- {arguments}"
    );
    sandbox.shell(&script).has(0, &["verified patches for 1 of 1 bug", "./patched: no failure found (complete search)"]);
    sandbox.read("app.patch")
}

/// The patch for some files of a sandbox, of which the first is compiled. Its title and diff must be those in `tests/patches/expected`.
///
/// `ATOMFIX_BLESS=1` writes those from the program as it is. Otherwise the program gets misleading names first.
#[track_caller]
pub(super) fn repaired_whatever_the_names(sandbox: &Sandbox, files: &[&str], arguments: &str, patcher: Patcher) -> String {
    let is_blessing = std::env::var_os("ATOMFIX_BLESS").is_some();
    let renaming = if is_blessing { Renaming::default() } else { Renaming::apply(sandbox, files) };
    let compile = format!("{} {}", if files[0].ends_with(".c") { "cc" } else { "c++" }, files[0]);
    let patch = renaming.undo(&patcher(sandbox, &compile, arguments));
    let (message, diff) = patch.split_at(patch.find("\n--- ").expect("a diff"));
    let essence = format!("{}{diff}", message.lines().next().unwrap_or_default());
    let golden = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/patches/expected/{}.diff", files[0]));
    if is_blessing {
        std::fs::write(&golden, &essence).expect("a writable folder");
    }
    assert!(essence == std::fs::read_to_string(&golden).unwrap_or_default(), "{} differs from:\n{patch}", golden.display());
    format!("{}{diff}", message.replace('\n', " "))
}

/// Two threads call `add(1)`, and `total()` must then be 2.
const MAIN: &str = "#include <assert.h>\n#include <pthread.h>\nvoid add(int);\nint total(void);
static void *run(void *p) { add(1); return p; }
int main(void) {\n  pthread_t t;\n  pthread_create(&t, 0, run, 0);\n  add(1);\n  pthread_join(t, 0);\n  assert(total() == 2);\n}\n";

#[test]
fn each_shape_of_c_gets_its_mechanism_with_the_line_ends_and_byte_order_mark_of_its_file() {
    let mutex = "static pthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER;\n#define TAKE(x) pthread_mutex_lock(&x)\n#define DROP(x) pthread_mutex_unlock(&x)";
    for (declared, body, expected) in [
        ("", "n += k;", "+static _Atomic int n;\r\n"),
        ("", "if (k)\n    n = n * 1 + k; // counted\n  else\n    return;", "+  if (k) {\r\n+    pthread_mutex_lock(&n_lock);\r\n"),
        ("", "if (k)\n    n = n * 1 + k;\n  else\n    n--;", "     n--;\r\n+  pthread_mutex_unlock(&n_lock);\r\n"),
        ("", "int old = n;\n  if (old > 5)\n    return;\n  n = old + k;", "+    pthread_mutex_unlock(&n_lock);\r\n     return;"),
        (
            "",
            "switch (k) {\n  case 1:\n    n = n * 1 + k;\n    break;\n  case 2:\n    return;\n  }",
            "+    pthread_mutex_unlock(&n_lock);\r\n     break;",
        ),
        ("", "switch (k) { case 1: if (++n) break; case 2: return; }", "+static _Atomic int n;\r\n"),
        ("#define STORE_AND_LEAVE(v) n = v; return", "int old = n;\n  STORE_AND_LEAVE(old + k);", "+  add_locked(k);\r\n"),
        (mutex, "TAKE(m);\n  int old = n;\n  DROP(m);\n  n = old + k;", "+  n = old + k;\r\n   DROP(m);\r\n"),
    ] {
        let sandbox = Sandbox::new();
        sandbox.write("main.c", MAIN);
        let source = format!(
            "\u{feff}#include <pthread.h>\nstatic int n;\n{declared}\nint total(void) {{ return n; }}\nvoid add(int k) {{\n  {body}\n}}\n"
        );
        sandbox.write("add one.c", source.replace('\n', "\r\n"));
        let patch = repaired(&sandbox, "cc main.c 'add one.c'", "");
        assert!(patch.contains(expected), "{patch}");
        assert!(sandbox.read("add one.c").starts_with('\u{feff}'), "the byte-order mark stays first");
    }
}

/// `Add` checks and acts in two critical sections.
const COUNTER: &str = "#pragma once
#include <pthread.h>
#define API __attribute__((visibility(\"default\")))
struct API Mutex {
  pthread_mutex_t raw = PTHREAD_MUTEX_INITIALIZER;
};
struct MutexLock {
  explicit MutexLock(Mutex* mu) : mu_(mu) { pthread_mutex_lock(&mu_->raw); }
  ~MutexLock() { pthread_mutex_unlock(&mu_->raw); }
  Mutex* mu_;
};
template <class T> class API Counter {
 public:
  T Get();
  void Set(T value) {
    MutexLock l(&mu_);
    value_ = value;
  }
  void Add(T by) {
    Set(Get() + by);
  }
 private:
  Mutex mu_;
  T value_ = 0;
};
template <class T> T Counter<T>::Get() {
  MutexLock l(&mu_);
  return value_;
}
";

#[test]
fn a_template_in_a_header_is_patched_with_the_projects_own_guard() {
    let sandbox = Sandbox::new();
    sandbox.write("counter.h", COUNTER);
    let uses = "Counter<int> n;\nvoid add(int k) { n.Add(k); }\nint total() { return n.Get(); }\n";
    sandbox.write("main.cpp", format!("#include \"counter.h\"\n{MAIN}{uses}"));
    let patch = repaired(&sandbox, "c++ main.cpp", "");
    assert!(patch.contains("+    MutexLock l(&mu_);\n+    SetLocked(value_ + by);\n") && !patch.contains("a/main.cpp"), "{patch}");
}

#[test]
fn a_lost_wake_up_gets_the_conditions_mutex_around_the_store() {
    let sandbox = Sandbox::new();
    let source = "#include <pthread.h>\npthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER;\npthread_cond_t c = PTHREAD_COND_INITIALIZER;\n_Atomic int stop;
void *work(void *p) {\n  pthread_mutex_lock(&m);\n  while (!stop)\n    pthread_cond_wait(&c, &m);\n  pthread_mutex_unlock(&m);\n  return p;\n}
int main(void) {\n  pthread_t t;\n  pthread_create(&t, 0, work, 0);\n  stop = 1;\n  pthread_cond_signal(&c);\n  pthread_join(t, 0);\n}\n";
    sandbox.write("app.c", source);
    assert!(repaired(&sandbox, "cc app.c", "").contains("+  pthread_mutex_lock(&m);\n   stop = 1;\n+  pthread_mutex_unlock(&m);\n"));
}

/// Each program of `tests/patches` with the files of its folder. Its lines `// patch: TEXT` are in the patch, and no `// not: TEXT` is.
fn check_mechanism(name: &str, patcher: Patcher) {
    let (sandbox, folder) = (Sandbox::new(), Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/patches")));
    let source = std::fs::read_to_string(folder.join(name)).expect("a program");
    let (notes, code): (Vec<&str>, _) = source.lines().partition(|line| line.starts_with("// patch: ") || line.starts_with("// not: "));
    sandbox.write(name, code.join("\n") + "\n");
    let headers: Vec<&str> = code.iter().filter_map(|line| line.strip_prefix("#include \"")?.strip_suffix('"')).collect();
    for header in &headers {
        sandbox.write(header, std::fs::read(folder.join(header)).expect("a header"));
    }
    let patch = repaired_whatever_the_names(&sandbox, &[&[name], &headers[..]].concat(), "", patcher);
    assert!(!notes.is_empty());
    for (note, text) in notes.iter().filter_map(|note| note.split_once(": ")) {
        assert_eq!(patch.contains(&text.replace("\\n", "\n")), note == "// patch", "{note}: {text}\n{patch}");
    }
}

cases! {
    check_mechanism,
    whole {
        a_reference_count_in_a_c_header_gets_builtins_that_cpp_can_compile: "reference_count.c",
        guards_without_a_name_are_all_named: "unnamed_guard.cpp",
        methods_that_the_test_never_ran_get_the_guard: "siblings.cpp",
        a_sibling_is_locked_as_widely_as_the_tested_function: "reserved_slot.c",
        a_sibling_takes_the_lock_before_its_atomic_update: "atomic_index.c",
        no_guard_goes_into_a_virtual_function_that_unused_code_calls_under_the_mutex: "virtual_under_lock.cpp",
        the_lock_goes_into_the_wrapper_as_elsewhere: "wrapper_layer.c",
        a_gap_between_a_test_and_its_wait_is_closed: "gap_before_wait.c",
        a_weak_pointer_is_locked_once: "weak_pointer.cpp",
        a_write_under_a_read_lock_gets_the_write_lock: "read_lock.c",
        a_flag_that_is_tested_and_set_is_exchanged: "test_and_set.c",
        a_signal_of_c11_for_two_waiters_becomes_a_broadcast: "c11_two_waiters.c",
        a_wait_is_put_in_a_loop: "stolen_wake_up.c",
        a_wait_gets_the_predicate_that_its_notifier_establishes: "no_predicate.c",
        a_missing_notification_is_added: "no_notification.c",
        a_signal_that_the_test_never_ran_is_only_named: "twin_signals.c",
        a_waiter_that_the_test_never_ran_tests_under_the_mutex_too: "twin_waiters.cpp",
        a_store_that_the_test_never_ran_is_only_named: "twin_stores.c",
        a_lost_wake_up_is_mended_while_another_thread_polls: "polled_stop.cpp",
        a_teardown_moves_behind_the_join_that_needs_a_signal: "teardown_before_stop.c",
        a_notification_moves_under_the_mutex: "late_notification.c",
        a_number_is_drawn_under_the_mutex: "drawn_early.c",
        a_thread_member_is_declared_last: "member_order.cpp",
        two_mutexes_are_taken_in_one_order: "lock_order.c",
        two_objects_are_locked_by_address: "transfer.c",
        a_mutex_is_released_before_the_call_that_deadlocks: "call_under_lock.c",
        functions_that_share_a_static_buffer_become_reentrant: "static_buffer.c",
        no_write_comes_under_a_mutex_that_is_held_to_wait_for_it: "spin_under_lock.c",
        an_edit_that_a_later_one_makes_needless_is_dropped: "needless_edit.c",
        a_pointer_is_copied_before_the_unlock: "copied_pointer.c",
        a_flag_is_tested_again_under_the_lock: "tested_early.c",
        a_return_gets_its_unlock: "missing_unlock.c",
        a_derived_destructor_stops_the_thread: "derived_teardown.cpp",
        a_load_moves_below_its_check: "early_load.c",
        a_cancellation_in_c_waits_for_its_callback: "late_callback.c",
        a_struct_gets_a_mutex_in_each_object: "struct_member.c",
        a_twin_function_widens_its_section_too: "twin_sections.c",
    }
    further {
        of_two_mutexes_that_of_the_data_is_held_over_all_its_uses: "two_mutexes.cpp",
        a_weak_pointer_is_not_locked_before_the_test_that_makes_it_valid: "guarded_twin.cpp",
        a_block_from_an_allocator_hook_needs_no_lock: "allocator_hook.c",
        a_count_behind_a_pointer_gets_builtins: "counted_pointer.cpp",
        a_method_that_locks_is_called_on_its_object: "lock_methods.cpp",
        all_waiters_are_woken: "one_waiter.c",
        a_counter_under_two_mutexes_becomes_atomic: "split_counter.c",
        a_section_begins_after_the_initialization_of_its_mutex: "late_init.c",
        another_caller_of_a_lazy_initializer_gets_the_lock_too: "lazy_siblings.c",
        an_unlock_through_a_pointer_is_known_from_traces: "lock_table.c",
        a_mutex_is_named_through_a_member_of_a_nested_class: "nested_notifier.cpp",
        a_recursive_mutex_is_taken_earlier_though_a_caller_holds_it: "recursive.c",
        a_new_mutex_is_of_the_projects_class_though_the_test_takes_none: "own_mutex.cpp",
        a_new_global_stays_in_its_namespace: "first_in_namespace.cpp",
        a_lock_repeats_the_test_of_its_pointer: "null_pointer.c",
        a_lock_stands_under_the_flag_and_the_directive_of_the_others: "optional_lock.c",
        a_lock_behind_a_pointer_wins_over_a_new_one: "lock_pointer.c",
        the_mutex_of_the_enclosing_object_wins_over_a_new_one: "owners_mutex.c",
        branches_and_overloads_that_never_ran_get_the_guard: "other_branches.cpp",
        an_atomic_update_that_needs_no_lock_gets_none: "lone_update.c",
        the_message_names_the_field_that_races: "copied_field.c",
        a_cancellation_waits_for_its_callback: "late_callback.cpp",
        a_twin_function_notifies_under_the_mutex_too: "twin_notifier.c",
    }
}

/// Two threads update `n` around a call of `pause_here`.
const AROUND_A_WAIT: &str = "#include <assert.h>\n#include <linux/futex.h>\n#include <poll.h>\n#include <pthread.h>
#include <sys/syscall.h>\n#include <unistd.h>\nint n, word;\nvoid idle(void) { WAIT; }\nvoid (*volatile pause_here)(void) = idle;
void *work(void *p) {\n  int old = n;\n  pause_here();\n  n = old * 2 + 1;\n  return p;\n}
int main(void) {\n  pthread_t t;\n  pthread_create(&t, 0, work, 0);\n  work(0);\n  pthread_join(t, 0);\n  assert(n == 3);\n}\n";

#[test]
fn no_section_covers_a_call_that_waited() {
    for wait in ["syscall(SYS_futex, &word, FUTEX_WAIT_PRIVATE, 1, 0)", "poll(0, 0, 1)"] {
        let sandbox = compiled(&AROUND_A_WAIT.replace("WAIT;", &format!("{wait};")));
        let said = sandbox.shell("atomfix check ./app --until-failure >/dev/null || :; atomfix report ./app -o app.diff");
        said.has(0, &["app.diff is empty: no patch was verified", "leaves a failure (assert)"]);
    }
}

/// A mutex around the updates of `n` ends the lost update, but hangs in `await`, where the program can hang already when `late` comes first.
const HANGS_ALREADY: &str = "#include <assert.h>\n#include <pthread.h>\n#include <sched.h>\nint n;\n_Atomic int done, late;
void await(void) {\n  while (!done)\n    sched_yield();\n}
void *work(void *p) {\n  n = n * 2 + 1;\n  done = 1;\n  return p;\n}\nvoid *maybe(void *p) {\n  done = !late;\n  return p;\n}
void update(void) {\n  int old = n;\n  await();\n  n = old * 2 + 1;\n}
int main(void) {\n  pthread_t t;\n  pthread_create(&t, 0, work, 0);\n  update();\n  pthread_join(t, 0);\n  assert(n == 3);
  pthread_create(&t, 0, maybe, 0);\n  late = 1;\n  pthread_join(t, 0);\n  await();\n}\n";

#[test]
fn a_section_may_cover_the_initialization_of_a_local_static() {
    let source = "#include <cassert>
#include <mutex>
#include <thread>
static std::mutex mutex;
static int entries;
static int first() { static int value = rand(); return value; }
static bool has() { std::lock_guard<std::mutex> lock(mutex); return entries > 0; }
static void add(int value) { std::lock_guard<std::mutex> lock(mutex); assert(entries++ == 0 && value >= 0); }
static void ensure() {
    if (!has())
        add(first());
}
int main() { std::thread other([] { ensure(); }); ensure(); other.join(); }
";
    let sandbox = Sandbox::new();
    sandbox.compile("app.cpp", source, &[]);
    sandbox.shell("atomfix fix ./app --patch app.patch").has(0, &["verified patches for 1 of 1 bug", "ensure"]);
}

#[test]
fn a_test_that_relies_on_two_calls_being_atomic_gets_no_lock_of_its_own() {
    let sandbox = Sandbox::new();
    sandbox.write("tickets.h", include_str!("../patches/tickets.h"));
    sandbox.compile("app.c", include_str!("../patches/client_only.c"), &[]);
    sandbox
        .atomfix(&["fix", "./app", "--patch", "app.patch"])
        .has(1, &["app.patch is empty: no patch was verified", "which is only a caller"]);
}

#[test]
fn a_thread_may_take_the_lock_under_which_its_file_uses_a_plain_container_elsewhere() {
    let sandbox = Sandbox::new();
    sandbox.write("tally.h", "struct tally { int count; };\nvoid tally_add(struct tally *);\nint tally_count(struct tally *);\n");
    sandbox.write(
        "tally.c",
        "#include \"tally.h\"\nvoid tally_add(struct tally *t) { t->count++; }\nint tally_count(struct tally *t) { return t->count; }\n",
    );
    sandbox.write("app.c", include_str!("../patches/locked_by_file.c"));
    let edit = r"sed 's/tally_add(guests);/pthread_mutex_lock(\&guests_lock); & pthread_mutex_unlock(\&guests_lock);/' app.c";
    let diff = format!("{edit} | diff -u --label a/app.c --label b/app.c app.c - >app.patch || true");
    let script = format!("{diff}; atomfix cc -g -O2 -pthread app.c tally.c -o app; atomfix fix ./app --try app.patch");
    sandbox.shell(&script).has(0, &["app.patch: verified"]);
}

#[test]
fn a_new_hang_is_not_taken_for_an_old_one() {
    let sandbox = compiled(HANGS_ALREADY);
    let said = sandbox.shell("atomfix check ./app >/dev/null || :; atomfix report ./app -o app.diff");
    said.has(0, &["app.diff is empty: no patch was verified", "fails (livelock) at or under the lock that it adds"]);
}

#[test]
fn a_patch_calls_a_search_complete_only_if_check_does() {
    for (more, search) in [("", "incomplete"), ("-DNONE", "complete")] {
        let sandbox = Sandbox::new();
        sandbox.write("main.c", MAIN);
        let clock = "#include <time.h>\n#ifdef NONE\n#define time(p)\n#endif\n";
        sandbox.write(
            "add.c",
            format!("{clock}static int n;\nint total(void) {{ return n; }}\nvoid add(int k) {{\n  time(0);\n  n += k;\n}}\n"),
        );
        let compile = format!("atomfix cc -g {more} main.c add.c -pthread -o app");
        let script = format!("{compile}; atomfix fix ./app --patch app.patch; patch -p1 <app.patch; {compile}; atomfix check ./app");
        sandbox.shell(&script).has(0, &[&format!("no failure found ({search} search)")]);
        assert!(sandbox.read("app.patch").replace('\n', " ").contains(&format!(" {search} search of")), "{}", sandbox.read("app.patch"));
    }
}

/// A worker and the main thread update `n`, which the worker forgets to lock; and the semaphore is destroyed before the join.
const TWO_BUGS: &str = "#include <assert.h>\n#include <pthread.h>\n#include <semaphore.h>
pthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER;\nsem_t done, go, idle;\nint n;
void *work(void *p) {\n  n++;\n  sem_post(&done);\n  sem_wait(&go);\n  sem_post(&idle);\n  return p;\n}
int main(void) {\n  pthread_t t;\n  sem_init(&done, 0, 0);\n  sem_init(&go, 0, 0);\n  sem_init(&idle, 0, 0);\n  pthread_create(&t, 0, work, 0);
  pthread_mutex_lock(&m);\n  n++;\n  pthread_mutex_unlock(&m);\n  sem_wait(&done);\n  assert(n == 2);
  sem_post(&go);\n  sem_destroy(&idle);\n  JOIN;\n}\n";

#[test]
fn a_patch_for_a_part_of_a_function_that_still_fails_is_not_shown() {
    let called = "void *serve(void *p);\nvoid *work(void *p) { return serve(p); }\nvoid *serve(void *p) {";
    let sandbox = compiled(&TWO_BUGS.replace("JOIN", "pthread_exit(0)").replace("void *work(void *p) {", called));
    sandbox.shell("atomfix fix ./app --patch app.patch").has(1, &["no patch was verified", "would repair only a part of serve"]);
}

#[test]
fn each_bug_gets_its_patch_and_one_without_costs_no_other_its_own() {
    let both = ["verified patches for 2 of 2 bugs", "Join the thread before the teardown in main"];
    let one = ["verified patches for 1 of 2 bugs", "not patched: misuse"];
    for (join, exit, texts) in [("pthread_join(t, 0)", 0, both), ("pthread_exit(0)", 1, one)] {
        let sandbox = compiled(&TWO_BUGS.replace("JOIN", join));
        sandbox.shell("atomfix fix ./app --patch app.patch -v").has(exit, &texts);
        assert!(sandbox.read("app.patch").contains("+  pthread_mutex_lock(&m);\n   n++;\n+  pthread_mutex_unlock(&m);\n"));
    }
}

#[test]
fn call_stacks_hold_no_frame_that_has_returned_to_a_test_without_bitcode() {
    let sandbox = Sandbox::new();
    sandbox
        .write("main.c", MAIN.replace("add(1); return p;", "total(); add(1); return p;").replace("  add(1);\n", "  total();\n  add(1);\n"));
    let source = "#include <pthread.h>\nstatic pthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER;\nstatic int n;
static void lock(void) { pthread_mutex_lock(&m); }\nstatic void unlock(void) { pthread_mutex_unlock(&m); }
int total(void) {\n  lock();\n  int seen = n;\n  unlock();\n  return seen;\n}
void add(int k) {\n  lock();\n  int old = n;\n  unlock();\n  lock();\n  n = old + k;\n  unlock();\n}\n";
    sandbox.write("add.c", source);
    sandbox.shell("clang-22 -c main.c; atomfix cc -g add.c main.o -pthread -o app; atomfix fix ./app --patch app.patch").has(0, &[]);
    assert!(sandbox.read("app.patch").contains("   int old = n;\n-  unlock();\n-  lock();\n"), "{}", sandbox.read("app.patch"));
}

#[test]
fn failures_with_one_cause_are_one_bug() {
    let sandbox = compiled(
        "#include <assert.h>\n#include <pthread.h>\nint n;\nvoid *work(void *p) { n += 2; return p; }
        int main(void) {\n  pthread_t t;\n  pthread_create(&t, 0, work, 0);\n  n += 1;\n  pthread_join(t, 0);\n  assert(n != 1);\n  assert(n != 2);\n}\n",
    );
    sandbox.shell("atomfix check ./app").has(1, &["2 failures found, likely of 1 bug\n", "  likely the same bug, at app.c:1"]);
}

#[test]
fn a_read_only_file_is_patched_with_a_warning_and_stays_as_it_is() {
    let sandbox = compiled(LOST_UPDATE);
    sandbox.shell("chmod a-w app.c; atomfix fix ./app --patch app.patch 2>&1").has(0, &["app.c: read-only", "Make fill atomic"]);
    assert_eq!(sandbox.read("app.c"), LOST_UPDATE);
}

#[test]
fn fix_writes_the_patch_in_one_command_and_reports_carry_it() {
    let sandbox = Sandbox::new();
    sandbox.write("app.c", LOST_UPDATE);
    let script = "top=$PWD; mkdir .git out; cd out; atomfix cc -g $top/app.c -o app; atomfix fix ./app --patch ../app.patch
        atomfix report ./app -o ../log.sarif; atomfix report ./app -o ../page.html; patch --dry-run -p1 -d .. <../app.patch";
    sandbox.shell(script).has(0, &["Make fill atomic", "checking file app.c"]);
    assert_eq!(sandbox.read("app.c"), LOST_UPDATE);
    let log: Value = crate::check::reports::sarif(&sandbox.read("log.sarif"));
    let change = &log["runs"][0]["results"][0]["fixes"][0]["artifactChanges"][0];
    assert_eq!(
        [&change["artifactLocation"]["uri"], &change["replacements"][0]["insertedContent"]["text"]],
        ["app.c", "static _Atomic int fill;\n"]
    );
    let page = sandbox.read("page.html");
    assert!(["writes fill", "Patch: Make fill atomic", "Repairs: 1 lock"].iter().all(|text| page.contains(text)), "{page}");
    sandbox.shell("atomfix fix out/app --patch app.c").has(2, &["would overwrite"]);
}

#[test]
fn a_bug_without_a_patch_has_its_reason_and_its_lines() {
    let changed = ("\n", "echo >>app.c; touch -d '1 hour' app.c;", "newer than the program");
    for (head, then, reason) in [("// @generated\n", "", "the file is generated"), ("\n", "rm app.c;", "the file is missing"), changed] {
        let sandbox = compiled(&format!("{head}{LOST_UPDATE}"));
        let said = sandbox.shell(&format!("atomfix check ./app --until-failure >/dev/null || :; {then} atomfix report ./app -o app.diff"));
        said.has(0, &["app.diff is empty: no patch was verified", reason, "look at app.c:8"]);
    }
}

#[test]
fn a_command_without_a_patch_leaves_an_existing_file_as_it_is() {
    for (source, exit, why) in
        [("int main(void) {}".to_owned(), 0, "exploration finds no"), (format!("// @generated\n{LOST_UPDATE}"), 1, "no patch")]
    {
        let (sandbox, said) = (compiled(&source), format!("app.patch is unchanged: {why}"));
        sandbox.write("app.patch", "edited by hand\n");
        sandbox.shell("atomfix fix ./app --patch app.patch").has(exit, &[&said]);
        sandbox.shell("atomfix report ./app -o app.patch").has(0, &[&said]);
        assert_eq!(sandbox.read("app.patch"), "edited by hand\n");
    }
}

#[test]
fn an_include_goes_behind_the_byte_order_mark() {
    let sandbox = Sandbox::new();
    sandbox.write("main.c", MAIN);
    sandbox.write("add.c", "\u{feff}static int n;\nint total(void) { return n; }\nvoid add(int k) {\n  n = n * 1 + k;\n}");
    assert!(repaired(&sandbox, "cc main.c add.c", "").contains("#include <pthread.h>"));
    assert_eq!(sandbox.read("add.c").rfind('\u{feff}'), Some(0));
}

/// Loses an update, which it does not notice, and needs an argument.
const NEEDS_ARGUMENT: &str = "#include <pthread.h>\n#include <stdio.h>\nint n;\nvoid *work(void *p) {\n  n++;\n  return p;\n}
int main(int count, char **words) {\n  if (count != 3) return !!fopen(\"misused\", \"w\");
  pthread_t t;\n  pthread_create(&t, 0, work, 0);\n  work(0);\n  pthread_join(t, 0);\n}\n";

#[test]
fn a_patch_is_verified_with_the_arguments_of_the_profile_and_not_written_where_they_are_unknown() {
    let (sandbox, report) = (compiled(NEEDS_ARGUMENT), "atomfix report ./app --no-sandbox -o app.patch 2>&1");
    let script = "atomfix profile ./app --seed 1 --no-experiments -- '' 'a b'; atomfix harden ./app -o hard; mv app.atomfix/arguments .";
    sandbox.shell(&format!("{script}; {report}")).has(2, &["no patch was written", "atomfix fix ./app --patch FILE -- ARGS"]);
    assert!(!sandbox.path("app.patch").exists());
    let said = sandbox.shell(&format!("mv arguments app.atomfix; {report}; patch -p1 <app.patch"));
    said.has(0, &["verified patches for 1 of 1 bug", "patching file"]);
    assert!(!sandbox.path("misused").exists(), "the program ran without its arguments");
}
