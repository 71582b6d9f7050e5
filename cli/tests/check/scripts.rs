//! Tests that start their programs through a script.

use crate::check::sandbox::{Sandbox, compiled};
use crate::check::suites::statuses;

/// The program needs the file that its first argument names, and has threads if it has a second. With `SUM` it checks their result.
fn suite(scripts: &[(&str, &str)]) -> Sandbox {
    let sandbox = compiled(
        "#include <assert.h>\n#include <pthread.h>\n#include <stdlib.h>\n#include <unistd.h>
static volatile int n; static void *add(void *p) { n++; return p; }
int main(int count, char **words) { pthread_t t; if (access(words[1], F_OK)) return 1; if (count < 3) return 0;
  pthread_create(&t, 0, add, 0), usleep(5000), add(0), pthread_join(t, 0); assert(!getenv(\"SUM\") || n == 2); }\n",
    );
    scripts.iter().for_each(|(name, text)| sandbox.write(name, text));
    sandbox.write("CTestTestfile.cmake", String::from_iter(scripts.iter().map(|(name, _)| format!("add_test({name} /bin/sh {name})\n"))));
    sandbox
}

#[test]
fn each_threaded_process_is_explored_with_its_arguments_and_variables() {
    let sandbox =
        suite(&[("alone", "./app ."), ("checked", "SUM=1 ./app . 'a b'; rm alone"), ("two", "./app . a; ./app . b; ./app . b; echo done")]);
    let expects = "set_tests_properties(two PROPERTIES PASS_REGULAR_EXPRESSION done)";
    sandbox.write("CTestTestfile.cmake", sandbox.read("CTestTestfile.cmake") + expects);
    let said = sandbox.test(". --json out.json").has(1, &["explored 3 of 3"]);
    assert_eq!(statuses(&sandbox).join(", "), "alone skipped, checked failed, two #1 passed, two #2 passed");
    assert!(sandbox.path("alone").exists());
    let replay = said.out.lines().find_map(|line| line.strip_prefix("  to reproduce: ")).expect("a command");
    assert!(!said.out.contains("SUM=1") && !sandbox.read("out.json").contains("SUM=1"), "{}", said.out);
    sandbox.shell(replay).has(1, &["the same failure as recorded"]);
}

#[test]
fn a_process_that_needs_its_script_runs_there_under_thread_sanitizer() {
    let sandbox = suite(&[("prepared", "touch input; ./app input a")]);
    sandbox.test(".").has(4, &["does not pass without its script; ran once under ThreadSanitizer", "data race on n"]);
    sandbox.shell("mkdir 'a b'; TMPDIR=\"$PWD/a b\" atomfix test . --races").has(1, &["FAIL", "app.c:5:"]);
    assert!(!sandbox.path("input").exists());
}
