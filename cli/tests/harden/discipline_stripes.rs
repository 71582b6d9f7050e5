//! Functions that lack one of an array of mutexes (lock striping).

use super::discipline::{PROGRAM, is_protected};
use crate::check::sandbox::Sandbox;

const STRIPES: &str = "static pthread_mutex_t stripes[4];
static struct entry { long uses, sum; } entries[8];
static void enter(long key) { pthread_mutex_lock(&stripes[key % 4]); }
static void leave(long key) { pthread_mutex_unlock(&stripes[key % 4]); }
static void use(struct entry *entry) { entry->uses++; entry->sum += entry->uses; }
static void get(long key) { use(&entries[key]); }
static void touch(long key) { enter(key); use(&entries[key]); leave(key); }
static void operation(long round) { get(5); touch(5); }
static int is_right(long n) { return entries[5].uses == 2 * n && entries[5].sum == n * (2 * n + 1); }";

#[test]
fn a_call_that_lacks_a_stripe_excludes_the_holders_of_all_stripes() {
    is_protected(STRIPES, "which is locked elsewhere;");
}

#[test]
fn a_function_whose_race_the_runs_show_excludes_the_holders_although_another_lacks_the_stripe_too() {
    let others = "void restore(long key) { use(&entries[key]); }\nvoid warm(long key) { enter(key); use(&entries[key]); leave(key); }";
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", &PROGRAM.replace("CODE", &format!("{STRIPES}\n{others}")).replace("!is_right", "count > 3 && !is_right"), &[]);
    let said = sandbox.shell("atomfix profile ./app --runs 3 --no-experiments -- 2 20 && atomfix harden ./app -v -o app.hard");
    said.has(0, &["always on", "which is locked elsewhere", "(get)"]);
    sandbox.shell("./app.hard 2 200000 judged").has(0, &[]);
}

#[test]
fn no_stripe_is_taken_in_place_of_another() {
    let code = "static struct table { long uses[4]; pthread_mutex_t FIELD; } *table = &(struct table){{0}, MUTEXES};
        static void get(struct table *table, long key) { table->uses[key]++; }
        static void touch(struct table *table, long key) { pthread_mutex_lock(STRIPE); table->uses[key]++; pthread_mutex_unlock(STRIPE); }
        static void operation(long round) { get(table, 1); touch(table, 1); }
        static int is_right(long operations) { return table->uses[1] == 2 * operations; }";
    for (field, mutexes, stripe) in [
        ("stripes[4]", "{0}", "&table->stripes[key]"),
        ("*stripes", "(pthread_mutex_t[4]){0}", "&table->stripes[key]"),
        ("*stripes[2]", "{&(pthread_mutex_t){0}, &mutex}", "table->stripes[key]"),
    ] {
        is_protected(&code.replace("FIELD", field).replace("MUTEXES", mutexes).replace("STRIPE", stripe), "which is locked elsewhere;");
    }
}
