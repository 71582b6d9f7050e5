//! `report LIBRARY -o FILE.patch`: a witness gets a source patch by the search and the judge of any other failure.

use super::{HARDEN, PROFILE, written};

const REPORT: &str = "atomfix report build/libpart.so -o part.patch 2>&1";

/// A new mutex from the read to the write would make a cycle with the library's own.
const IDS: &str = "static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static long last;
long next(void) {
    pthread_mutex_lock(&mutex);
    long id = last + 1;
    pthread_mutex_unlock(&mutex);
    pthread_mutex_lock(&mutex);
    last = id;
    pthread_mutex_unlock(&mutex);
    return id;
}";

const CLIENT: &str = "#include <pthread.h>
long next(void);
static void *take(void *p) { next(); next(); return p; }
int main(void) { pthread_t t; pthread_create(&t, 0, take, 0); take(0); pthread_join(t, 0); return next() != 5; }
";

#[test]
fn a_library_gets_a_verified_patch_or_none() {
    let sandbox = written(IDS, "long next(void); int main(void) { return next() != 1 || next() != 2; }");
    sandbox.shell(&format!("{PROFILE}; {HARDEN}; mv build/test build/moved")).has(0, &["1 repair, always on"]);
    sandbox.shell(REPORT).has(0, &["part.patch is empty: no patch was verified", "there is no such program"]);
    sandbox.shell(&format!("mv build/moved build/test; {REPORT}")).has(0, &["verified patches for 1 of 1 bug"]);
    sandbox.shell(&format!("mv part.patch kept.patch; rm -r build/libpart.so.atomfix/build; {REPORT}")).has(2, &["no patch was written"]);
    assert!(!sandbox.path("part.patch").exists());
    sandbox.write("client.c", CLIENT);
    sandbox
        .shell("patch -p1 <kept.patch; atomfix cc -pthread lib.c client.c -o client; atomfix check ./client --require-complete")
        .has(0, &[]);
}
