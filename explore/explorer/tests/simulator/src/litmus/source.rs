//! Litmus tests as one C program.

use super::program::{Does, LOCATIONS, Litmus, Operation, PLAIN};

const HEAD: &str = r#"#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
static atomic_int x, y, z;
static volatile int d;
static struct log { int count, last, values[16]; } logs[8];
static void note(struct log *log, int value) { log->last = log->values[log->count++] = value; }
"#;

const MAIN: &str = r#"int main(int argc, char **argv) {
    void *(**routines)(void *) = tests[atoi(argv[argc - 1])];
    pthread_t threads[8];
    int count = 0;
    for (; routines[count]; count++) pthread_create(&threads[count], 0, routines[count], &logs[count]);
    for (int t = 0; t < count; t++) pthread_join(threads[t], 0);
    printf("[");
    for (int t = 0; t < count; t++) {
        printf("[");
        for (int n = 0; n < logs[t].count; n++) printf(n ? ", %d" : "%d", logs[t].values[n]);
        printf("], ");
    }
    printf("[%d, %d, %d]]", x, y, z);
}
"#;

/// A program that runs the test whose number is its argument, and prints the outcome as `{:?}` would.
#[must_use]
pub fn source(tests: &[Litmus]) -> String {
    let (mut text, mut table) = (String::from(HEAD), String::new());
    for (number, test) in tests.iter().enumerate() {
        table += "    {";
        for (thread, operations) in test.threads.iter().enumerate() {
            let body: String = operations.iter().map(statement).collect();
            text += &format!("static void *t{number}_{thread}(void *own) {{\n    struct log *log = own;\n{body}    return log;\n}}\n");
            table += &format!("t{number}_{thread}, ");
        }
        table += "},\n";
    }
    format!("{text}static void *(*tests[][8])(void *) = {{\n{table}}};\n{MAIN}")
}

fn statement(&Operation { does, location, orders, is_guarded }: &Operation) -> String {
    let (name, order) = (&LOCATIONS[location..=location], format!("memory_order_{}", orders.order));
    let code = match does {
        Does::Load if location == PLAIN => "(void)d;".into(),
        Does::Store(value) if location == PLAIN => format!("d = {value};"),
        Does::Load => format!("note(log, atomic_load_explicit(&{name}, {order}));"),
        Does::Store(value) => format!("atomic_store_explicit(&{name}, {value}, {order});"),
        Does::Add(value) => format!("note(log, atomic_fetch_add_explicit(&{name}, {value}, {order}));"),
        Does::Exchange(value) => format!("note(log, atomic_exchange_explicit(&{name}, {value}, {order}));"),
        Does::Compare(expected, value) => format!(
            "{{ int found = {expected}; atomic_compare_exchange_strong_explicit(&{name}, &found, {value}, {order}, memory_order_{}); note(log, found); }}",
            orders.failure
        ),
        Does::Fence => format!("atomic_thread_fence({order});"),
    };
    format!("    {}{code}\n", if is_guarded { "if (log->last) " } else { "" })
}
