//! `atomfix test` on the build directories of CMake, Meson and Automake, and on the programs of test frameworks.

use serde_json::Value;

use crate::check::sandbox::{BOUNDED, Sandbox, compiled};
use crate::check::verdicts::built;

/// The status of each test in a JSON report.
pub(crate) fn statuses(sandbox: &Sandbox) -> Vec<String> {
    let report: Value = serde_json::from_str(&sandbox.read("out.json")).expect("JSON");
    let status = |test: &Value| format!("{} {}", test["name"], test["status"]).replace('"', "");
    report["tests"].as_array().expect("tests").iter().map(status).collect()
}

/// A build directory of CTest with a test of each of these names.
pub(crate) fn ctest(names: &[&str], more: &str) -> Sandbox {
    let sandbox = built("suite.c", &[]);
    let tests: String = names.iter().map(|name| format!("add_test({name} {} {name})\n", sandbox.path("app").display())).collect();
    sandbox.write("CTestTestfile.cmake", tests + more);
    sandbox
}

#[test]
fn each_test_gets_its_own_verdict_and_each_bug_is_told_once() {
    let more = "add_test(script /bin/true)\nadd_test(unbuilt /nowhere)\n\
                set_tests_properties(placed-loses PROPERTIES WORKING_DIRECTORY inner ENVIRONMENT \"GREETING=a b\")";
    let sandbox = ctest(&["alone", "skips", "joins", "placed-loses", "loses-late", "placed"], more);
    let script = "mkdir inner; touch inner/data; atomfix test . -j 2 --json out.json --junit out.xml --sarif out.sarif --html out.html";
    let said =
        sandbox.shell(script).has(1, &["alone: no threads", "; output: no data", "found by: placed-loses, loses-late", "1 distinct bug"]);
    let expected = "alone skipped, skips skipped, joins passed, placed-loses failed, loses-late failed, placed inconclusive, script skipped, unbuilt skipped";
    assert_eq!(statuses(&sandbox).join(", "), expected);
    assert!(sandbox.read("out.xml").contains(r#"tests="8" failures="2""#));
    let sarif = sandbox.read("out.sarif");
    let rules: Vec<&str> = sarif.split(r#""ruleId""#).skip(1).filter_map(|rest| rest.split('"').nth(1)).collect();
    assert_eq!(rules, ["assert", "listed-data-race"]);
    assert!(sandbox.read("out.html").contains("count = seen + 1"));
    let replay = said.out.lines().find_map(|line| line.strip_prefix("  to reproduce: ")).expect("a command");
    sandbox.shell(replay).has(1, &["reproduced: the same failure"]);
    sandbox.test(". --filter placed-loses").has(1, &["in 1 of 1 schedules"]);
}

#[test]
fn a_bug_is_patched_in_the_folder_and_environment_of_its_test() {
    let more = "set_tests_properties(placed-loses PROPERTIES WORKING_DIRECTORY inner ENVIRONMENT \"GREETING=a b\")";
    let sandbox = ctest(&["joins", "placed-loses"], more);
    sandbox
        .shell("mkdir inner; touch inner/data; atomfix test . --fix")
        .has(1, &["  PATCHED placed-loses: app.atomfix/tests/placed_loses-"]);
    sandbox.shell("cat app.atomfix/tests/placed_loses-*.patch").has(0, &["Verified by atomfix", "count"]);
}

#[test]
fn a_test_that_relies_on_a_sleep_is_reported_apart() {
    let sandbox = ctest(&["sleeps"], "");
    sandbox.test(".").has(0, &["TIMING", "only if a thread stalls for 50 ms across t0's sleep at suite.c:54:57: assert at"]);
    sandbox.test(". --fail-on-timing").has(1, &["FAIL"]);
}

#[test]
fn a_livelock_that_needs_threads_to_keep_in_step_is_reported_apart() {
    let sandbox = compiled(include_str!("../ui/deadlock/in_step.c"));
    sandbox.test("./app").has(0, &["TIMING", "only if threads keep retrying in lockstep: livelock at"]);
    sandbox.test("./app --fail-on-timing").has(1, &["FAIL"]);
}

#[test]
fn a_small_test_is_done_after_the_schedules_of_dpor() {
    let sandbox = compiled(
        "#include <pthread.h>\nstatic pthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER; static int n;
         static void *add(void *p) { for (int i = 0; i < 2; i++) { pthread_mutex_lock(&m); n++; pthread_mutex_unlock(&m); } return p; }
         int main(void) { pthread_t t; pthread_create(&t, 0, add, 0); add(0); pthread_join(t, 0); return n != 4; }",
    );
    sandbox.test("./app").has(0, &["app: 6 schedules, complete"]);
}

#[test]
fn a_hang_costs_only_its_test_and_an_interrupt_keeps_the_results() {
    let sandbox = ctest(&["hangs", "joins", "churns"], "");
    let script = "atomfix test . --step-timeout 1 --timeout 600 -j 3 --json out.json >out &
                  until grep -q joins out; do sleep 0.1; done; kill -TERM $!; wait $!";
    sandbox.shell(script).has(130, &[]);
    assert_eq!(statuses(&sandbox)[..2], ["hangs inconclusive", "joins passed"]);
}

#[test]
fn a_test_that_corrupts_the_engine_forks_or_misses_a_file_costs_only_itself() {
    let sandbox = ctest(&["corrupts", "forks", "forks-alone", "misses", "joins"], "");
    let reasons = ["it overwrote the engine's memory", "its child processes are not explored", "plain runs fail too"];
    sandbox.test(". --step-timeout 1 -j 5 --json out.json").has(1, &reasons);
    assert_eq!(statuses(&sandbox), ["corrupts inconclusive", "forks passed", "forks-alone skipped", "misses failed", "joins passed"]);
}

#[test]
fn a_failure_that_comes_of_an_earlier_run_is_not_believed() {
    let sandbox = ctest(&["consumes", "stumbles"], "");
    let reasons = ["a schedule that passed fails now", "does not reproduce when its schedule is replayed"];
    sandbox.shell(&format!("touch token first second; atomfix test . {BOUNDED} --no-sandbox --json out.json")).has(4, &reasons);
    assert_eq!(statuses(&sandbox), ["consumes inconclusive", "stumbles inconclusive"]);
    // In the sandbox each run is the first.
    sandbox.shell(&format!("touch token first second; atomfix test . {BOUNDED} --json out.json")).has(0, &[]);
    assert_eq!(statuses(&sandbox), ["consumes passed", "stumbles passed"]);
}

#[test]
fn a_failure_of_every_schedule_is_not_believed_without_a_plain_run_and_that_costs_no_other_test_its_time() {
    let sandbox = ctest(&["lingers", "joins"], "");
    sandbox.shell("atomfix test . --timeout 9 --json out.json").has(0, &["a plain run did not confirm that in time"]);
    assert_eq!(statuses(&sandbox), ["lingers inconclusive", "joins passed"]);
}

#[test]
fn ctrl_c_keeps_the_results() {
    let sandbox = ctest(&["joins", "churns"], "");
    // A shell has its background jobs ignore SIGINT, so the one in the background sends it.
    let script = "(until grep -qs joins out; do sleep 0.1; done; kill -INT $$) &
                  exec atomfix test . --timeout 600 --json out.json >out";
    sandbox.shell(script).has(130, &[]);
    assert_eq!(statuses(&sandbox)[0], "joins passed");
}

#[test]
fn programs_of_one_tree_share_the_work_on_their_library() {
    let sandbox = Sandbox::new();
    sandbox.write("lib.c", "int count; void *add(void *p) { count++; return p; }");
    sandbox.write(
        "app.c",
        "#include <pthread.h>\nextern int count; void *add(void *);
         int main(void) { pthread_t t; pthread_create(&t, 0, add, 0); add(0); pthread_join(t, 0); return count < LEAST; }",
    );
    sandbox.write("CTestTestfile.cmake", "add_test(one one)\nadd_test(two two)");
    let script = "atomfix cc -g -c lib.c; atomfix cc -g -DLEAST=1 app.c lib.o -o one; atomfix cc -g -DLEAST=2 app.c lib.o -o two
                  entries() { ls build-tree.atomfix/build/units | wc -l; }
                  atomfix test . --filter one; before=$(entries); rm -r build-tree.atomfix one.atomfix
                  atomfix test . --json out.json || test $(entries) -lt $((2 * before))";
    sandbox.shell(script).has(0, &[]);
    assert_eq!(statuses(&sandbox), ["one passed", "two failed"]);
}

#[test]
fn meson_and_automake_give_each_test_its_folder_and_environment() {
    let sandbox = built("suite.c", &[]);
    sandbox.write(
        "meson.build",
        "project('p')\ntest('one', find_program('app'), args: 'placed', env: {'GREETING': 'a'}, workdir: meson.source_root())",
    );
    sandbox
        .shell(&format!("touch data; meson setup build; atomfix test build {BOUNDED} --require-complete"))
        .has(0, &["one: ", "1 passed"]);
    sandbox.shell("mkdir unbuilt").has(0, &[]);
    sandbox.write("unbuilt/meson.build", "project('p', 'c')\ntest('two', executable('two', 'two.c'))");
    sandbox
        .shell(&format!("cd unbuilt; touch two.c; meson setup build; atomfix test build {BOUNDED}"))
        .has(4, &["SKIP", "its program is not built", "exit code 4: no test was explored"]);
    sandbox.write("Makefile", "# Makefile.in generated by automake 1.16\nSUBDIRS = . inner\n");
    let inner = "# Makefile.in generated by automake 1.16\nEXEEXT =\nTESTS = placed$(EXEEXT) \\\n  loses\nXFAIL_TESTS = loses\n\
                 AM_TESTS_ENVIRONMENT = GREETING=a; export GREETING;\n";
    sandbox.write("inner.mk", inner);
    sandbox
        .shell(&format!(
            "mkdir inner; mv inner.mk inner/Makefile; mv data inner; cp app inner/placed; atomfix test . {BOUNDED} --json out.json"
        ))
        .has(0, &[]);
    assert_eq!(statuses(&sandbox), ["inner/placed passed", "inner/loses skipped"]);
}

#[test]
fn the_cases_of_googletest_are_tests_of_their_own() {
    let source = "#include <gtest/gtest.h>
#include <pthread.h>
static int n;
static void *add(void *unused) { n++; return unused; }
TEST(Count, Alone) { add(nullptr); }
TEST(Count, Together) { pthread_t t; pthread_create(&t, nullptr, add, nullptr); add(nullptr); pthread_join(t, nullptr); EXPECT_EQ(n, 2); }
";
    let sandbox = Sandbox::new();
    sandbox.compile("app.cpp", source, &["-O0", "-lgtest_main", "-lgtest"]);
    sandbox.test("./app --json out.json").has(1, &["an expectation of test Count.Together failed"]);
    assert_eq!(statuses(&sandbox), ["app Count.Alone skipped", "app Count.Together failed"]);
    sandbox.shell(&format!("GTEST_TOTAL_SHARDS=2 GTEST_SHARD_INDEX=1 atomfix test ./app {BOUNDED} --json out.json")).has(1, &[]);
    assert_eq!(statuses(&sandbox), ["app Count.Together failed"]);
}

#[test]
fn a_failed_expectation_names_the_store_that_was_missed() {
    let source = "#include <gtest/gtest.h>
#include <atomic>
#include <thread>
static std::atomic<int> data, ready;
constexpr auto relaxed = std::memory_order_relaxed;
TEST(Message, Arrives) {
  std::thread sender([] { data.store(1, relaxed); ready.store(1, relaxed); });
  if (ready.load(relaxed)) { EXPECT_EQ(data.load(relaxed), 1); }
  sender.join();
}
";
    let sandbox = Sandbox::new();
    sandbox.compile("app.cpp", source, &["-O2", "-lgtest_main", "-lgtest"]);
    sandbox.test("./app").has(1, &["an expectation of test", "weak memory: t0 at app.cpp:8"]);
}

#[test]
fn what_is_no_suite_is_refused() {
    let sandbox = Sandbox::new();
    sandbox.shell("atomfix test .").has(2, &["not a build directory"]);
    sandbox.shell("atomfix test missing").has(2, &["missing: No such file"]);
    sandbox.shell("cp /bin/true plain; atomfix test plain").has(2, &["atomfix cc"]);
    sandbox.shell("touch CTestTestfile.cmake; atomfix test .").has(2, &["it has no tests"]);
}
