//! The two proofs that a static variable may be copied for each call: that of the passes, and that of the checker.

use std::fs;

use model::ids::LockId;
use model::plan::{Key, Lock, Mechanism, PLAN_SCHEMA, Plan};
use model::program::Program;

use crate::sandbox::run;

/// Which proofs fail.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Refused {
    No,
    /// It takes bytes or types to see the fault.
    ByPasses,
    ByBoth,
    ByChecker,
}

const HEAD: &str = "#include <pthread.h>\n#include <stdio.h>\n#include <stdlib.h>\n#include <string.h>
extern pthread_mutex_t mutex; extern _Atomic int flag; extern char *kept; void unknown(void), take(char *);\n";

/// Each is the body of a function with the parameters `int n, char *s, void (*callback)(void)`, and has the variable `v`. `self` is that function.
fn compile(bodies: &[&str]) -> Vec<u8> {
    let folder = crate::fixture::folder();
    let define = |(n, body): (usize, &&str)| {
        format!("char *f{n}(int n, char *s, void (*callback)(void)) {{ {} }}\n", body.replace("self", &format!("f{n}")))
    };
    fs::write(folder.path().join("lib.c"), HEAD.to_owned() + &String::from_iter(bodies.iter().enumerate().map(define))).expect("written");
    run(folder.path(), "clang-22 -w -Wno-int-conversion -O2 -c -emit-llvm -Xclang -disable-llvm-passes lib.c -o lib.bc").good();
    fs::read(folder.path().join("lib.bc")).expect("bitcode")
}

fn copying(variables: Vec<String>) -> (Plan, LockId) {
    let (mut plan, lock) = (Plan::default(), LockId::new(0));
    plan.schema = PLAN_SCHEMA;
    plan.locks.push(Lock::empty(lock, Key::Type));
    let own = &mut plan.locks[lock.index()];
    (own.mechanism, own.copied) = (Mechanism::Copies, variables);
    (plan, lock)
}

fn check(expected: Refused, bodies: &[&str]) {
    let bitcode = compile(bodies);
    let program = Program::link(vec![passes::extract::extract(&bitcode).expect("a module")]);
    for (n, body) in bodies.iter().enumerate() {
        let (plan, lock) = copying(vec![format!("f{n}.v@lib.c")]);
        let (by_passes, by_checker) = (
            passes::transform(&bitcode, &passes::Transform { plan: Some(&plan), hooks: None, own: &std::collections::BTreeSet::new() })
                .err(),
            inference::check::unproven(&program, &plan),
        );
        let found = match (by_passes.is_some(), by_checker.contains_key(&lock)) {
            (false, false) => Refused::No,
            (true, false) => Refused::ByPasses,
            (true, true) => Refused::ByBoth,
            (false, true) => Refused::ByChecker,
        };
        assert_eq!(found, expected, "{body}\n{by_passes:?} {by_checker:?}");
    }
}

#[test]
fn a_variable_that_each_call_writes_before_it_reads_is_copied() {
    check(
        Refused::No,
        &[
            "static int v; v = n; return v * v;",
            "static struct { int a; long b; } v; v.a = n; if (n) v.b = 1; else v.b = 2; return v.a + v.b;",
            "static char v[16]; sprintf(v, \"%d\", n); return atoi(v);",
            "static char v[64]; snprintf(v, sizeof v, \"%s\", s); return strstr(v, \"/.\") != 0;",
            "static char v[64]; v[0] = 0; while (n--) strcat(v, s); return (long)strdup(v);",
            "static char v[64]; strcpy(v, s); char *end = strrchr(v, '/'); if (end) *end = 0; return sprintf(s, \"<%s>\", v);",
            "static char v[64]; int k = sprintf(v, \"%d\", n); sprintf(v + k, \"%d\", k); return strlen(v);",
            "static int v[256]; memset(v, 0, sizeof v); while (*s) v[*s++ & 255]++; return v[n];",
            "static char v[64]; snprintf(v, 64, s, n); long k = strlen(v); callback(); return n ? k + self(n - 1, s, callback) : k;",
            "static char v[8]; strncpy(v, s, 7); v[7] = 0; return strlen(v);",
            "static char v[16]; pthread_mutex_lock(&mutex); strcpy(v, s); n = strlen(v); pthread_mutex_unlock(&mutex); return n;",
        ],
    );
}

#[test]
fn a_read_that_may_see_another_call_is_refused() {
    check(
        Refused::ByBoth,
        &[
            "static int v; if (n) v = n; return v;",
            "static int v; return ++v;",
            "static char v[16]; if (n >= 0) sprintf(v, \"%d\", n); return atoi(v);",
            "static char v[64]; strcat(v, s); return 0;",
            "static int v[4], ready; if (!ready) memset(v, 1, sizeof v), ready = 1; return v[n];",
            "static int v; v = n; callback(); return v;",
            "static int v; v = n; unknown(); return v;",
            "static int v; v = n; while (!flag) {} return v;",
            "static int v; pthread_mutex_lock(&mutex); v = n; pthread_mutex_unlock(&mutex); return v;",
            "static int v; v = n; long sum = 0; while (n--) sum += v, puts(s); return sum;",
        ],
    );
}

#[test]
fn an_address_that_escapes_is_refused() {
    check(
        Refused::ByBoth,
        &[
            "static char v[16]; strcpy(v, s); return v;",
            "static char v[16]; strcpy(v, s); return 3 * (long)v;",
            "static char v[16]; kept = strcpy(v, s); return 0;",
            "static char v[16]; strcpy(v, s); kept = n ? s : strchr(v, 'a'); return 0;",
            "static char v[16]; strcpy(v, s); take(v + 1); return 0;",
            "static char v[16]; strcpy(v, s); return strtol(v, &kept, 10);",
            "static char v[16]; strcpy(v, s); return (long)strtok(v, \" \");",
            "static char v[16]; static char *at = v; strcpy(v, s); return *at++;",
        ],
    );
}

#[test]
fn each_byte_that_is_read_must_be_written() {
    check(
        Refused::ByPasses,
        &[
            "static union { char head; long whole; } v; v.head = n; return v.whole;",
            "static long v[8]; v[n] = n; return v[1];",
            "static char v[16]; strcpy(v, s); return v[n];",
            "static char v[16]; strcpy(v, s); memcpy(s, v, sizeof v); return 0;",
            "static char v[16]; strcpy(v, s); v[n] = 'x'; return strlen(v);",
            "static char v[16]; strncpy(v, s, 8); return strlen(v);",
            "static char v[16]; snprintf(v, n, \"%s\", s); return strlen(v);",
            "static char v[16]; memcpy(v, s, n); return v[0];",
            "static char v[16]; strcpy(v, s); return strlen(v + 8);",
            "static char v[16]; strcpy(v, s); return sprintf(s, \"%ls\", (wchar_t *)v);",
            "static char v[16]; *(n ? v : s) = 1; v[1] = 1; return v[0];",
            "static char v[16]; strcpy(v, s); return sprintf(s, \"%p\", v);",
            "static volatile int v; v = 0; while (!v) {} return 0;",
        ],
    );
}

#[test]
fn a_format_may_call_back_and_a_large_variable_is_not_copied() {
    check(
        Refused::ByPasses,
        &[
            "static int v; v = n; sprintf(s, \"%W\", n); return v;",
            "static int v; v = n; sprintf(s, kept, n); return v;",
            "static char v[5000]; strcpy(v, s); return strlen(v);",
            "static _Alignas(65536) int v; v = n; return v;",
        ],
    );
}

#[test]
fn a_function_with_two_copies_counts_once() {
    let bitcode = compile(&["static int v, w; v = n; w = n; return v * w;"]);
    let (plan, _) = copying(vec!["f0.v@lib.c".to_owned(), "f0.w@lib.c".to_owned()]);
    assert_eq!(
        passes::transform(&bitcode, &passes::Transform { plan: Some(&plan), hooks: None, own: &std::collections::BTreeSet::new() })
            .expect("proven copies")
            .operations,
        1
    );
}
