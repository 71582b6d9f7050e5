//! `atomfix fix` on what `harden` cannot repair, and on what nothing can.

use crate::check::sandbox::{LOST_UPDATE, Sandbox};

const HEAD: &str = "#include <assert.h>\n#include <pthread.h>\n#include <semaphore.h>\n#include <stdio.h>\n#include <unistd.h>\n";
/// So long that no search of a test is cut short.
const FIX: &str = "atomfix fix ./app -o fixed";
const REPAIRED: &str = "fixed: no failure found (complete search)";

fn kernel(name: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    let source = std::fs::read_to_string(benchmarks::expect::programs().join(name).join("main.c")).expect("a kernel");
    sandbox.compile("app.c", &source.replace("6000000", "60000"), &[]);
    sandbox
}

/// Two threads, `one` and `two`, with a profile in which neither runs: every lock must come from `fix`.
fn unprofiled(code: &str, end: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    let main = "int main(int count, char **v) { if (v[1]) return 0; pthread_t t; pthread_create(&t, 0, run, 0); two(); pthread_join(t, 0);";
    sandbox.compile("app.c", &format!("{HEAD}{code}\nvoid *run(void *p) {{ one(); return p; }}\n{main} {end} }}"), &[]);
    sandbox.shell("atomfix profile ./app --seed 1 --runs 1 -- skip").has(0, &[]);
    sandbox
}

#[test]
fn order_violations_and_crossed_semaphores_are_repaired() {
    for (name, constraint) in [
        ("thread_id", "(serve) waits for"),
        ("late_bandwidth", "(pulse) waits for app.c:39"),
        ("late_options", "(deepen) waits for"),
        ("wiped_stats", "(log_events) waits for"),
        ("queue_teardown", "(delete_queue) waits until all threads are past"),
        ("freed_slots", "app.c:44 (main) waits until all threads are past"),
        ("crossed_locks", "one lock around app.c:16 .. app.c:17 (both)"),
    ] {
        kernel(name).shell(&format!("{FIX}; ./fixed")).has(0, &[REPAIRED, constraint]);
    }
}

#[test]
fn an_injected_order_holds_on_real_threads() {
    let sandbox = unprofiled("int ready; void one(void) { usleep(200000); ready = 1; }\nvoid two(void) { assert(ready); }", "");
    sandbox.shell(&format!("{FIX}; ./fixed")).has(0, &["(two) waits for"]);
}

#[test]
fn constraints_are_pruned_stored_with_a_schedule_and_kept_by_harden() {
    let sandbox = kernel("queue_teardown");
    sandbox.shell(FIX).has(0, &["the 1 added constraint"]);
    sandbox.shell("atomfix replay app.atomfix/schedules/fixed-*").has(1, &["reproduced"]);
    sandbox.shell("atomfix harden ./app -o later; cmp later fixed").has(0, &[]);
    assert!(!sandbox.shell(FIX).has(0, &[REPAIRED]).out.contains("added"));

    sandbox.compile("app.c", &sandbox.read("app.c").replace("queue.mutex = NULL;", ""), &[]);
    sandbox.shell("atomfix harden ./app -o later").has(2, &["would lose these repairs", "app.atomfix/constraints.toml"]);
    sandbox.shell(FIX).has(0, &[REPAIRED]);
    assert_eq!(sandbox.read("app.atomfix/constraints.toml").matches("[[constraint]]").count(), 1);
}

#[test]
fn regions_that_no_profile_shows_are_locked() {
    let locked = "pthread_mutex_t m; int x;
        int get(void) { pthread_mutex_lock(&m); int v = x; pthread_mutex_unlock(&m); return v; }
        void set(int v) { pthread_mutex_lock(&m); x = v; pthread_mutex_unlock(&m); }";
    for (code, end) in [
        ("int x, y; void one(void) { x = 1; y = 1; } void two(void) { assert(x == y); }", ""),
        ("int v, *p = &v; void one(void) { p = 0; } void two(void) { if (p) assert(p); }", ""),
        (&format!("{locked} void one(void) {{ set(get() + 1); }} void two(void) {{ set(10); }}"), "assert(x >= 10);"),
        (
            "int a[3] = {1}; void one(void) { a[0]--; a[2]++; } void two(void) { int s = 0; for (int i = 0; i < 3; i++) s += a[i]; assert(s == 1); }",
            "",
        ),
    ] {
        let said = unprofiled(code, end).shell(FIX).has(0, &[REPAIRED, "added: one lock around"]);
        assert!(!said.out.contains("waits"), "{}", said.out);
    }
}

#[test]
fn workers_still_take_turns_and_a_forbidden_outcome_is_named() {
    let code = r#"int n; char log_[5]; void work(char c) { for (int i = 0; i < 2; i++) log_[n++] = c; }
        void one(void) { work('a'); } void two(void) { work('b'); }"#;
    let sandbox = unprofiled(code, "assert(n > 2); puts(log_);");
    sandbox.shell(FIX).has(0, &[REPAIRED, "passing outcome forbidden now"]);
    let said = sandbox.shell("atomfix check ./fixed --outcomes").has(0, &[]);
    assert!(said.out.split("compared with").next().is_some_and(|hardened| hardened.contains("abab")), "{}", said.out);
}

#[test]
fn a_lock_order_deadlock_gets_a_gate_lock_that_holds_in_loops() {
    for (kind, take, give) in [("pthread_mutex_t", "pthread_mutex_lock", "pthread_mutex_unlock"), ("sem_t", "sem_wait", "sem_post")] {
        let init = if kind == "sem_t" { "sem_init(&a, 0, 1); sem_init(&b, 0, 1);" } else { "" };
        let code = format!(
            "{kind} a, b; __attribute__((constructor)) void init(void) {{ {init} }}
            void one(void) {{ for (int i = 0; i < 2; i++) {{ {take}(&a); {take}(&b); {give}(&b); {give}(&a); }} }}
            void two(void) {{ for (int i = 0; i < 2; i++) {{ {take}(&b); {take}(&a); {give}(&a); {give}(&b); }} }}"
        );
        unprofiled(&code, "").shell(&format!("{FIX}; ./fixed")).has(0, &[REPAIRED, "against deadlock-"]);
    }
}

#[test]
fn a_mutex_that_was_taken_by_a_try_lock_counts_as_held() {
    let code = "pthread_mutex_t a, b;
        void one(void) { if (pthread_mutex_trylock(&a)) return; pthread_mutex_lock(&b); pthread_mutex_unlock(&b); pthread_mutex_unlock(&a); }
        void two(void) { pthread_mutex_lock(&b); pthread_mutex_lock(&a); pthread_mutex_unlock(&a); pthread_mutex_unlock(&b); }";
    unprofiled(code, "").shell(&format!("{FIX}; ./fixed")).has(0, &[REPAIRED, "against deadlock-lock"]);
}

#[test]
fn a_lost_wake_up_is_diagnosed_and_hides_no_other_failure() {
    let code = "pthread_mutex_t m; pthread_cond_t c; int x;
        void one(void) { pthread_cond_signal(&c); x++; }
        void two(void) { pthread_mutex_lock(&m); pthread_cond_wait(&c, &m); pthread_mutex_unlock(&m); x++; }";
    unprofiled(code, "assert(x == 2);")
        .shell(FIX)
        .has(1, &["1 failure gone; 1 failure left", "not repaired: a lost wake-up needs a change"]);
}

#[test]
fn a_program_that_always_fails_is_called_so() {
    let sandbox = unprofiled("int x; void one(void) { x++; } void two(void) { x++; }", "assert(x == 3);");
    sandbox.shell(FIX).has(1, &["not repaired: the program fails in every explored schedule"]);
    sandbox.shell(&format!("rm -r fixed app.atomfix; {FIX}")).has(2, &["failed"]);
}

#[test]
fn a_known_schedule_is_a_start_and_a_foreign_one_an_error() {
    let sandbox = kernel("wiped_stats");
    sandbox.shell("atomfix check ./app || cp app.atomfix/schedules/* known").has(0, &[]);
    sandbox.shell(&format!("{FIX} --schedule known")).has(0, &[REPAIRED, "waits for"]);
    sandbox.shell("atomfix fix ./fixed -o twice").has(2, &["hardened already"]);
    sandbox.compile("app.c", LOST_UPDATE, &[]);
    sandbox.shell(&format!("rm -r app.atomfix; {FIX} --schedule known")).has(2, &["known: this schedule leads to no failure"]);
}

#[test]
fn a_time_out_or_an_interrupt_keeps_the_best_plan() {
    let code = "int ready; _Atomic int n; void spin(void) { for (int i = 0; i < 99; i++) n++; }
        void one(void) { ready = 1; spin(); } void two(void) { assert(ready); spin(); }";
    let sandbox = unprofiled(code, "");
    let stop = "until grep -q trying log; do kill -0 $!; sleep 0.1; done; kill $!; wait $! || cat log; ./fixed skip";
    sandbox.shell(&format!("atomfix fix ./app -o fixed -v >log 2>&1 & {stop}")).has(0, &["interrupted; fixed has the best plan so far"]);
    let said = sandbox.shell("rm -f fixed app.atomfix/constraints.toml; atomfix fix ./app -o fixed --timeout 0.001");
    assert!(matches!(said.code, 1 | 4) && sandbox.path("fixed").exists(), "{said:?}");
}
