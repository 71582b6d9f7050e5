//! One seed gives one result, because searches are bounded by executions.

use crate::check::sandbox::compiled;

/// Loses an update, and has too many schedules to search them all.
const MANY_SCHEDULES: &str = "#include <assert.h>\n#include <pthread.h>\nint n;\n_Atomic int last;
void *work(void *p) {\n  n++;\n  for (int i = 0; i < 8; i++)\n    last = i;\n  return p;\n}
int main(void) {\n  pthread_t t[3];\n  for (int i = 0; i < 3; i++) pthread_create(&t[i], 0, work, 0);
  for (int i = 0; i < 3; i++) pthread_join(t[i], 0);\n  assert(n == 3);\n}\n";

#[test]
fn a_patch_with_its_count_of_schedules_does_not_depend_on_the_time_limit() {
    let [first, second] = [120, 1200].map(|seconds| {
        let sandbox = compiled(MANY_SCHEDULES);
        let said = sandbox.shell(&format!("atomfix fix ./app --patch app.patch --seed 7 --timeout {seconds}")).has(0, &["Make n atomic"]);
        assert!(!said.err.contains("time limit"), "{}", said.err);
        sandbox.read("app.patch")
    });
    assert!(first.replace('\n', " ").contains("an incomplete search"), "{first}");
    assert_eq!(first, second);
}

#[test]
fn a_time_limit_that_ends_a_search_is_reported() {
    let said = compiled(MANY_SCHEDULES).shell("atomfix fix ./app -o fixed --max-schedules 1000000000 --timeout 2");
    assert_eq!(said.err.matches("a search hit its time limit").count(), 1, "{said:?}");
}

#[test]
fn one_profile_gives_one_plan() {
    let sandbox = compiled(MANY_SCHEDULES);
    let script = "atomfix profile ./app --seed 1; for n in 1 2; do atomfix harden ./app -o hard$n; mv app.atomfix/plan.toml plan$n; done";
    sandbox.shell(&format!("{script}; cmp plan1 plan2; cmp hard1 hard2")).has(0, &["always on"]);
}
