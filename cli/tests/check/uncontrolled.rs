//! The one run under ThreadSanitizer of a test that the gate cannot see to its end.

use crate::check::cargo;
use crate::check::sandbox::{Sandbox, compiled};
use crate::check::suites::statuses;

/// Two threads of a grandchild, which the gate does not follow, call `work`. Both are alive at both calls: on a busy machine,
/// the run under ThreadSanitizer can miss the race of a thread that ends at once.
fn forking(work: &str) -> String {
    format!(
        "{work}\n#include <pthread.h>\n#include <sys/wait.h>\n#include <unistd.h>
static int turn; static void advance(int to) {{ __atomic_store_n(&turn, to, __ATOMIC_RELAXED); }}
static void await(int wanted) {{ while (__atomic_load_n(&turn, __ATOMIC_RELAXED) < wanted) usleep(100); }}
static void *start(void *no) {{ await(1), work(1), advance(2), await(3); return no; }}
int main(void) {{ pthread_t t; int status; if (fork() || fork()) return wait(&status), status != 0;
  pthread_create(&t, 0, start, 0), advance(1), await(2), work(0), advance(3), pthread_join(t, 0); }}\n"
    )
}

const RACY: &str = "void work(int first) { static volatile int hits; hits++; }";

#[test]
fn a_race_in_a_child_process_is_listed_fails_on_request_and_can_be_known_or_suppressed() {
    let sandbox = compiled(&forking(RACY));
    sandbox.test("./app").has(4, &["INCONCLUSIVE", "ran once under ThreadSanitizer", "data race on work.hits", "in work at", ".c:1:"]);
    sandbox.test("./app --races --junit out.xml").has(1, &["FAIL", "no schedule to replay"]);
    assert!(sandbox.read("out.xml").contains("<failure"));
    sandbox.test("./app --races --known-failures known.toml --record-failures").has(0, &["KNOWN"]);
    sandbox.test("./app --races --known-failures known.toml").has(0, &["KNOWN"]);
    sandbox.write("ignored", "race:work\n");
    let said = sandbox.shell("TSAN_OPTIONS=suppressions=ignored atomfix test ./app --races").has(4, &["ran once under ThreadSanitizer"]);
    assert!(!said.out.contains("data race"), "{}", said.out);
}

#[test]
fn a_race_that_fences_may_order_fails_nothing() {
    let work = "void work(int first) { static volatile int hits; __sync_synchronize(), hits++, __sync_synchronize(); }";
    compiled(&forking(work)).test("./app --races").has(4, &["fences or assembly", "1 data race"]);
}

#[test]
fn a_function_that_is_not_to_be_sanitized_has_no_race() {
    let sandbox = compiled(&forking(&format!("__attribute__((no_sanitize(\"thread\"))) {RACY}")));
    let said = sandbox.test("./app --races").has(4, &["ran once under ThreadSanitizer"]);
    assert!(!said.out.contains("data race"), "{}", said.out);
}

#[test]
fn a_shared_library_of_cxx_is_instrumented_without_optimization() {
    let sandbox = Sandbox::new();
    sandbox.write("lib.cpp", "#include <vector>\nextern \"C\" void work(int n) { static std::vector<int> all; all.push_back(n); }\n");
    sandbox.write("main.c", forking("void work(int);"));
    let build = "atomfix c++ -g -fPIC -shared lib.cpp -o libpart.so; atomfix cc -g main.c -o app -L. -lpart -Wl,-rpath,$PWD";
    sandbox.shell(&format!("{build}; atomfix test ./app --races")).has(1, &["FAIL", "lib.cpp:2:"]);
}

#[test]
fn a_rust_test_has_only_its_own_races() {
    let sandbox = cargo::unpacked(include_str!("cargo/child.txt"));
    let said = cargo::shell(&sandbox, "cargo atomfix test --races --timeout 250 --json out.json");
    said.has(1, &["ran once under ThreadSanitizer", "src/lib.rs:12:", "; 1 data race"]);
    assert_eq!(statuses(&sandbox).join(", "), "child ordered passed, child racy failed");
}
