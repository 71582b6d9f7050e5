//! Code whose locks are off or paused calls nothing of the runtime, and gets its locks back when they resume.

use crate::check::sandbox::Sandbox;

/// `note` has a data race that fails no run. With an argument, it runs until its precaution has paused twice.
const PROGRAM: &str = "#include <pthread.h>
#include <unistd.h>
extern volatile unsigned __atomfix_budget[] __attribute__((weak));
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
struct __attribute__((packed)) { char tag; long count; } totals;
struct step { long by[4]; };
__attribute__((noinline)) long note(struct step step) {
    pthread_mutex_t own = PTHREAD_MUTEX_INITIALIZER;
    if (step.by[3] > 1) pthread_mutex_lock(&own), pthread_mutex_unlock(&own);
    return totals.count += step.by[3];
}
static void *work(void *p) { note((struct step){.by[3] = 1}); return p; }
int main(int count, char **words) {
    enum { PAUSES = 46 };
    pthread_t other;
    pthread_mutex_lock(&mutex), pthread_mutex_unlock(&mutex);
    pthread_create(&other, 0, work, 0), work(0), pthread_join(other, 0);
    for (long n = note((struct step){0}); count > 1 && __atomfix_budget[PAUSES] < 2; usleep(1))
        for (int i = 0; i < 100000; i++) if (note((struct step){.by[3] = 2}) != (n += 2)) return 1;
}
";

#[test]
fn a_function_tests_its_locks_once_and_an_unlock_goes_straight_to_libc() {
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", PROGRAM, &[]);
    sandbox.shell("atomfix profile ./app --seed 1 --runs 5 --no-experiments; atomfix harden ./app -o hard").has(0, &["1 precaution,"]);
    let code = |function: &str| sandbox.shell(&format!("objdump --disassemble={function} hard")).has(0, &[]).out;
    let note = code("note");
    assert!(note.matches("<__atomfix_").count() == 1 && note.contains("<note.locked>"), "{note}");
    let locked = code("note.locked");
    assert!(locked.contains("<__atomfix_metered_acquire>") && locked.contains("<__atomfix_instead_of_pthread_mutex_lock>"), "{locked}");
    assert!(code("main").contains("<pthread_mutex_unlock@plt>"));
    sandbox.shell("./hard until-paused-twice").has(0, &[]);
}
