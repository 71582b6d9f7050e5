//! `--strategy mcr`: exact counts, agreement with depth-first search, and a solver that fails.

use benchmarks::agreement::outcome::of_report;
use benchmarks::prediction::equivalents::SUBJECTS;
use model::report::FailureKind;

use crate::check::prediction::equivalent;
use crate::check::sandbox::{LOST_UPDATE, Sandbox, check, compiled};

/// A program whose two threads run these statements.
fn two(first: &str, second: &str) -> Sandbox {
    compiled(&format!(
        "#include <pthread.h>
         #include <stdlib.h>
         #define L(m) pthread_mutex_lock(&m);
         #define U(m) pthread_mutex_unlock(&m);
         int x, y, *p; pthread_mutex_t a, b; pthread_cond_t c;
         void *f(void *r) {{ {first} return r; }}
         void *g(void *r) {{ {second} return r; }}
         int main(void) {{
           pthread_t s, t; p = malloc(4);
           pthread_create(&s, 0, f, 0); pthread_create(&t, 0, g, 0); pthread_join(s, 0); pthread_join(t, 0);
         }}"
    ))
}

#[test]
fn there_is_one_execution_for_each_combination_of_values_read() {
    for (first, second, schedules) in
        [("x = 1; x = 2;", "y = 1; x = 3;", 1), ("x = 1; x = 1; x = 1;", "r += x;", 2), ("x = 1; y = 1;", "r += x; r += y;", 4)]
    {
        let result = check(&two(first, second), "--strategy mcr");
        assert_eq!((result.schedules, result.complete), (schedules, true), "{first} | {second}");
    }
}

#[test]
fn deadlocks_races_and_bad_pointers_are_found_by_the_second_schedule() {
    for (first, second, options, kind) in [
        ("L(a) L(b) U(b) U(a)", "L(b) L(a) U(a) U(b)", "", FailureKind::DeadlockLock),
        ("L(a) pthread_cond_wait(&c, &a); U(a)", "pthread_cond_signal(&c);", "", FailureKind::LostWakeUp),
        ("x = 1; L(a) U(a)", "L(a) U(a) x = 2;", "--races", FailureKind::DataRace),
        ("x++; x++; *p = 1;", "x++; p = 0;", "", FailureKind::Signal),
        ("x++; x++; *p = 1;", "x++; free(p);", "", FailureKind::UseAfterFree),
    ] {
        let result = check(&two(first, second), &format!("--strategy mcr --max-schedules 2 {options}"));
        assert_eq!(Vec::from_iter(result.failures.iter().map(|failure| failure.kind)), [kind], "{first} | {second}");
    }
}

#[test]
fn the_equivalents_of_the_dissertations_subjects_fail() {
    for subject in SUBJECTS.iter().filter(|subject| ["Airline", "Lang", "figure 4.3"].contains(&subject.name)) {
        let result = check(&equivalent(subject.file, "// old"), "--strategy mcr --until-failure --max-schedules 2000");
        assert_eq!(result.failures.len(), 1, "{}", subject.name);
    }
    assert!(check(&equivalent("airline", "// new"), "--strategy mcr").complete);
}

#[test]
fn random_programs_have_the_outcomes_of_depth_first_search() {
    let sandbox = compiled(include_str!("predicted/random.c"));
    for seed in 0..24 {
        let [causal, all] = ["mcr", "sleep"].map(|strategy| check(&sandbox, &format!("--strategy {strategy} --outcomes -- {seed}")));
        assert_eq!((of_report(&causal), causal.complete), (of_report(&all), all.complete), "seed {seed}: {:?}", causal.notes);
    }
}

#[test]
fn a_solver_that_is_missing_dies_or_times_out_leaves_the_search_incomplete() {
    let sandbox = compiled(LOST_UPDATE);
    sandbox.shell("atomfix check ./app --strategy mcr").has(1, &[]);
    let with_own_solver = "atomfix=$(command -v atomfix); PATH=$PWD \"$atomfix\" check ./app --strategy mcr --require-complete";
    sandbox.shell(with_own_solver).has(3, &["cannot start z3", "apt-get install -y z3"]);
    for (answer, code, message) in [("echo unknown", 4, "made z3 time out; raise `--solver-timeout`"), ("exit", 3, "z3 stopped answering")]
    {
        sandbox
            .write("z3", format!("#!/bin/sh\nwhile read -r line; do case $line in *check-sat*) {answer};; *) echo success;; esac; done\n"));
        sandbox.shell(&format!("chmod +x z3; {with_own_solver}")).has(code, &[message, "(incomplete search)", "mcr: 1 schedule"]);
    }
}
