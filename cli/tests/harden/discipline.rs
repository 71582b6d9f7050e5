//! Repairs that the program's own locks call for, although its test runs one worker only and so shows no race.

use crate::check::sandbox::Sandbox;

/// `app WORKERS ROUNDS`. The main thread first works alone. `CODE` defines `operation` and `is_right`.
const PROGRAM: &str = "#include <pthread.h>
#include <stdlib.h>
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static long rounds;
CODE
static void *work(void *unused) {
    for (long round = 0; round < rounds; round++) operation(round);
    return unused;
}
int main(int count, char **words) {
    pthread_t threads[2];
    int workers = atoi(words[1]);
    rounds = atol(words[2]);
    work(0);
    for (int n = 0; n < workers; n++) pthread_create(&threads[n], 0, work, 0);
    for (int n = 0; n < workers; n++) pthread_join(threads[n], 0);
    return !is_right((workers + 1) * rounds);
}
";

const STACK: &str = "static long depth, slots[4];
static void push_locked(long value) { slots[depth] = value; depth++; }
static void pop_locked(void) { depth--; slots[depth] = 0; }
static void push(long value) { pthread_mutex_lock(&mutex); push_locked(value); pthread_mutex_unlock(&mutex); }
static void pop(void) { pop_locked(); }
void clear(void) { pthread_mutex_lock(&mutex); while (depth) pop_locked(); pthread_mutex_unlock(&mutex); }
static void operation(long round) { push(1); pop(); }
static int is_right(long operations) { return depth == 0 && slots[0] + slots[1] == 0; }";

const STRIPES: &str = "static pthread_mutex_t stripes[4];
static struct entry { long uses, sum; } entries[8];
static void enter(long key) { pthread_mutex_lock(&stripes[key % 4]); }
static void leave(long key) { pthread_mutex_unlock(&stripes[key % 4]); }
static void use(struct entry *entry) { entry->uses++; entry->sum += entry->uses; }
static void get(long key) { use(&entries[key]); }
static void touch(long key) { enter(key); use(&entries[key]); leave(key); }
static void operation(long round) { get(5); touch(5); }
static int is_right(long n) { return entries[5].uses == 2 * n && entries[5].sum == n * (2 * n + 1); }";

const SPLIT: &str = "static long total;
static void operation(long round) {
    pthread_mutex_lock(&mutex);
    long before = total;
    pthread_mutex_unlock(&mutex);
    before++;
    pthread_mutex_lock(&mutex);
    total = before;
    pthread_mutex_unlock(&mutex);
}
static int is_right(long operations) { return total == operations; }";

/// What `harden` says of a program that was profiled with one worker.
fn hardened(code: &str) -> (Sandbox, String) {
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", &PROGRAM.replace("CODE", code), &[]);
    let said = sandbox.shell("atomfix profile ./app --runs 3 --no-experiments -- 1 2 && atomfix harden ./app -o app.hard").has(0, &[]);
    (sandbox, said.out)
}

/// With two workers the original fails in some schedule, and the hardened file in none and not under load.
fn is_repaired(code: &str, repair: &str) {
    let (sandbox, summary) = hardened(code);
    assert!(summary.contains(repair) && summary.contains("1 repair, always on"), "{summary}");
    sandbox.shell("atomfix check ./app.hard -- 2 1").has(0, &["no failure found (complete search)", " gone"]);
    sandbox.shell("./app.hard 2 100000").has(0, &[]);
}

#[test]
fn a_call_that_lacks_the_mutex_of_its_callee_takes_it() {
    is_repaired(STACK, "which is locked elsewhere, by taking the program's mutex");
}

#[test]
fn a_call_that_lacks_a_stripe_excludes_the_holders_of_all_stripes() {
    is_repaired(STRIPES, "which is locked elsewhere;");
}

#[test]
fn a_section_that_is_split_for_nothing_is_joined() {
    is_repaired(SPLIT, "a split critical section, by keeping the program's mutex");
}

#[test]
fn an_initialization_and_a_private_use_in_several_functions_are_no_faults() {
    let code = "struct list { long length; };
        static struct list shared;
        static void add(struct list *list) { list->length++; }
        static void reset(struct list *list) { list->length = 0; }
        static long one(void) { struct list own; reset(&own); add(&own); return own.length; }
        static long two(void) { struct list own; reset(&own); add(&own); add(&own); return own.length; }
        static void operation(long round) { if (one() < two()) { pthread_mutex_lock(&mutex); add(&shared); pthread_mutex_unlock(&mutex); } }
        static int is_right(long operations) { return shared.length == operations; }";
    for code in [code.to_owned(), code.replace("add(&own);", "").replace("one() < two()", "one() == 0")] {
        let (_, summary) = hardened(&code);
        assert!(!summary.contains("always on"), "{summary}");
    }
}

#[test]
fn a_gap_in_which_a_loop_waits_for_another_thread_stays_open() {
    let code = "static long arrived, needed;
        static void let_in(void) { pthread_mutex_unlock(&mutex); pthread_mutex_lock(&mutex); }
        static void operation(long round) {
            pthread_mutex_lock(&mutex);
            arrived++;
            while (arrived > rounds && arrived < 2 * rounds - 1) { WAIT }
            pthread_mutex_unlock(&mutex);
        }
        static int is_right(long operations) { return arrived == operations; }";
    for wait in ["pthread_mutex_unlock(&mutex); pthread_mutex_lock(&mutex);", "let_in();"] {
        let (sandbox, summary) = hardened(&code.replace("WAIT", wait));
        assert!(!summary.contains("split critical section"), "{summary}");
        sandbox.shell("./app.hard 2 3").has(0, &[]);
    }
}
