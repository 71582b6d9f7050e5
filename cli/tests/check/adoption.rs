//! `atomfix test` on a suite that fails today, and that has its own conventions and suppressions.

use crate::check::sandbox::{BOUNDED, Sandbox, compiled};
use crate::check::suites::statuses;
use crate::check::verdicts::built;

const COUNTS: &str = "#include <assert.h>
#include <pthread.h>
static _Atomic int hits, misses;
static void *count(void *unused) { hits = hits + 1; misses++; return unused; }
int main(void) {
  pthread_t thread; pthread_create(&thread, 0, count, 0); count(0); pthread_join(thread, 0);
  assert(hits == 2);
  assert(misses == 2);
}
";

#[test]
fn a_known_failure_survives_edits_and_hides_no_new_one() {
    let sandbox = compiled(COUNTS);
    let test = |more: &str| sandbox.shell(&format!("atomfix test ./app {BOUNDED} --json out.json --known-failures known.toml {more}"));
    test("").has(2, &["known.toml: cannot read", "--record-failures"]);
    sandbox.write("known.toml", "# Ours.");
    test("").has(1, &["FAIL"]);
    test("--record-failures").has(0, &["KNOWN", "1 known to fail"]);
    test("--record-failures").has(0, &[]);
    assert_eq!(
        sandbox.read("known.toml"),
        "# Ours.\n[[failure]]\ntest = \"app\"\nkind = \"assert\"\nfile = \"app.c\"\nsource = \"assert(hits == 2);\"\n"
    );

    sandbox.compile("app.c", &COUNTS.replace("  assert(hits == 2)", "\n\n\tassert(hits==2)"), &[]);
    test("").has(0, &[]);
    assert_eq!(statuses(&sandbox), ["app known"]);
    sandbox.compile("app.c", &COUNTS.replace("misses++", "misses = misses + 1"), &[]);
    test("").has(1, &["FAIL", "misses == 2"]);
    sandbox.compile("app.c", &COUNTS.replace("hits = hits + 1", "hits++"), &[]);
    test("").has(0, &["PASS", "its known failure was not found"]);

    for (text, error) in [("[[failure]]\ntset = 'app'\n", "known.toml:2"), ("[[failure]]\n", "neither a test nor a file")] {
        sandbox.write("known.toml", text);
        test("--record-failures").has(2, &[error]);
        assert_eq!(sandbox.read("known.toml"), text);
    }
}

#[test]
fn a_known_race_hides_no_new_one() {
    let source = COUNTS
        .replace("_Atomic int hits, misses", "volatile int hits; _Atomic int misses")
        .replace("assert(", "(void)(")
        .replace(" misses++", "\nmisses++");
    let sandbox = compiled(&source);
    let test = |more: &str| sandbox.shell(&format!("atomfix test ./app {BOUNDED} --races --known-failures known.toml {more}"));
    test("--record-failures").has(0, &["KNOWN"]);
    test("--seed 7").has(0, &["KNOWN"]);
    sandbox.compile("app.c", &source.replace("_Atomic", "volatile"), &[]);
    test("").has(1, &["data-race at app.c:5"]);
}

#[test]
fn a_stored_failure_that_no_longer_replays_is_sought_and_reported_once() {
    let sandbox = compiled(COUNTS);
    let test = || sandbox.shell(&format!("atomfix test ./app {BOUNDED}"));
    test().has(1, &[]);
    sandbox.compile("app.c", &COUNTS.replace("hits = hits + 1; misses++", "misses += 2; misses--; hits = hits + 1"), &[]);
    test().has(1, &["the stored assert at app.c:7 no longer replays, but a similar schedule fails"]);
    sandbox.shell("atomfix replay app.atomfix/tests/*/*.schedule").has(1, &["reproduced: the same failure"]);
    sandbox.compile("app.c", &COUNTS.replace("hits = hits + 1", "hits++"), &[]);
    test().has(0, &["no longer replays, and 300 schedules similar to it did not fail"]);
    assert!(!test().has(0, &["PASS"]).out.contains("stored"));
}

#[test]
fn the_search_near_a_stored_failure_forgets_what_it_has_learned_of_the_older_program() {
    let habits = |sandbox: &Sandbox, text: &str| {
        sandbox.shell(&format!("atomfix test ./app {BOUNDED}")).has(1, &[text]);
        sandbox.shell("grep -h ^habits app.atomfix/tests/*/*.schedule").has(0, &[]).out
    };
    let sandbox = compiled(&COUNTS.replace("count(0);", "pthread_cancel(thread); count(0);"));
    let (older, fresh) = (habits(&sandbox, "FAIL"), habits(&compiled(COUNTS), "FAIL"));
    assert_ne!(older, fresh);
    sandbox.compile("app.c", COUNTS, &[]);
    assert_eq!(habits(&sandbox, "a similar schedule fails"), fresh);
}

#[test]
fn a_source_that_cannot_be_read_hides_no_new_failure() {
    let sandbox = compiled(COUNTS);
    let test = |more: &str| sandbox.shell(&format!("rm -f app.c; atomfix test ./app {BOUNDED} --known-failures known.toml {more}"));
    sandbox.write("known.toml", "[[failure]]\ntest = 'app'\nfile = 'app.c'\nsource = 'assert(misses == 2);'\n");
    test("").has(1, &["FAIL", "its source is missing"]);
    test("--record-failures").has(0, &["KNOWN"]);
    assert!(sandbox.read("known.toml").contains("source = \"line 7\""));
}

#[test]
fn a_known_failure_hides_no_hang() {
    let source = COUNTS.replace("misses++", "misses = misses + 1").replace("assert(misses == 2);", "if (misses != 2) for (;;) {}");
    let sandbox = compiled(&source);
    sandbox.write("known.toml", "[[failure]]\ntest = 'app'\nkind = 'assert'\n");
    let said = sandbox.shell(&format!("atomfix test ./app {BOUNDED} --step-timeout 0.5 --known-failures known.toml"));
    said.has(4, &["INCONCLUSIVE", "an execution hung; known to fail: assert"]);
}

#[test]
fn a_stored_failure_of_a_larger_stall_is_named() {
    let sandbox = compiled(COUNTS);
    sandbox.shell(&format!("atomfix test ./app {BOUNDED} --max-stall 20")).has(1, &[]);
    sandbox.compile("app.c", &COUNTS.replace("hits = hits + 1", "hits++"), &[]);
    sandbox.shell(&format!("atomfix test ./app {BOUNDED}")).has(0, &["the stored assert at app.c:7 is replayed only with --max-stall 20"]);
}

#[test]
fn tests_are_excluded_skipped_and_ordered_as_their_suite_says() {
    let sandbox = built("conventions.c", &[]);
    let tests = "add_test(skips app skips)
add_test(make touch made.txt)
add_test(uses app uses)
add_test(setup app setup)
set_tests_properties(skips PROPERTIES SKIP_REGULAR_EXPRESSION \"no device\")
set_tests_properties(uses PROPERTIES DEPENDS make)";
    sandbox.write("CTestTestfile.cmake", tests);
    sandbox.shell("atomfix test . --exclude set --exclude typo --json out.json").has(0, &["--exclude typo: no selected test"]);
    let mut found = statuses(&sandbox);
    found.sort();
    assert_eq!(found, ["make skipped", "setup skipped", "skips skipped", "uses passed"]);

    let tests = "project('p')
app = find_program('app')
add_test_setup('usual', is_default: true, env: ['WANTED=1'], exclude_suites: ['manual'])
test('wipe', app, args: 'wipe', suite: 'manual')
foreach name : ['setup', 'progress', 'lost']
  test(name, app, args: name, protocol: name == 'setup' ? 'exitcode' : 'tap')
endforeach";
    sandbox.write("meson.build", tests);
    sandbox.shell("meson setup build; atomfix test build --json out.json").has(1, &[]);
    assert_eq!(statuses(&sandbox), ["wipe skipped", "setup passed", "progress passed", "lost failed"]);
    let damaged = "rm build/meson-private/meson_test_setup.dat; atomfix test build --filter progress";
    sandbox.shell(damaged).has(0, &["Meson's own data cannot be read"]);
}

#[test]
fn suppressions_match_what_thread_sanitizer_shows_and_no_call_that_has_returned() {
    let sandbox = Sandbox::new();
    sandbox.write("stats.cpp", "int total;\nvoid add(int amount) { total += amount; }\n");
    sandbox.write("runner.cpp", "void run(void (*set_up)(), void (*body)()) { set_up(); body(); }\n");
    let main = "#include <pthread.h>\n#include <stdio.h>\nvoid add(int), run(void (*)(), void (*)());\n\
                void say() { puts(\"ready\"); }\nvoid set_up() { say(); }\nvoid *work(void *) { add(1); return 0; }\n\
                void body() { pthread_t t; pthread_create(&t, 0, work, 0); add(2); pthread_join(t, 0); }\nint main() { run(set_up, body); }\n";
    sandbox.write("main.cpp", main);
    let build = "mkdir bin vendor && mv stats.cpp vendor && atomfix c++ -g -fPIC -shared vendor/stats.cpp -o bin/libstats.so && \
                 c++ -c runner.cpp && atomfix c++ -g -pthread main.cpp runner.o -Lbin -lstats -Wl,-rpath,$PWD/bin -o bin/app";
    sandbox.shell(build).has(0, &[]);
    for (pattern, code) in [("libstats.so", 0), ("^add(int)$", 0), ("^/*/vendor/*", 0), ("^say", 1), ("^set_up", 1)] {
        sandbox.write("bin/list", [&b"# Ren\xe9\nrace:"[..], pattern.as_bytes()].concat());
        sandbox.shell(&format!("TSAN_OPTIONS=suppressions=list atomfix test bin/app --races {BOUNDED}")).has(code, &[]);
    }
}
