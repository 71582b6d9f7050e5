//! A hang in some schedules is no failure, since the program may only be slow. But it never passes.

use crate::check::sandbox::{compiled, report};
use crate::check::suites::{ctest, statuses};

/// It loops forever, without a step, if an update is lost.
pub(crate) const HANGS_SOMETIMES: &str = include_str!("golden/hang.c");

#[test]
fn a_hang_in_some_schedules_makes_check_inconclusive() {
    let sandbox = compiled(HANGS_SOMETIMES);
    for options in ["--driver restore", "--driver fork -j 2"] {
        let command = format!("atomfix check ./app --strategy dpor --step-timeout 0.2 --json out.json --junit out.xml {options}");
        sandbox.shell(&command).has(4, &["app: inconclusive: an execution hung", "to see it: atomfix replay"]);
        let result = report(&sandbox, "out.json");
        assert!(result.failures.is_empty() && !result.complete && 0 < result.cut && result.cut < result.schedules, "{result:?}");
        assert!(sandbox.read("out.xml").contains(r#"failures="0" errors="1""#));
    }
}

#[test]
fn a_hang_in_some_schedules_makes_a_suite_inconclusive_though_another_test_passes() {
    let program = compiled(HANGS_SOMETIMES);
    let sandbox = ctest(&["joins"], &format!("add_test(stalls {})\n", program.path("app").display()));
    sandbox.test(". --step-timeout 1 --json out.json").has(4, &["an execution took no step"]);
    assert_eq!(statuses(&sandbox), ["joins passed", "stalls inconclusive"]);
}

#[test]
fn a_run_of_the_race_detector_that_hung_is_no_schedule_that_ended() {
    let sandbox = compiled(
        "#include <pthread.h>
static void *work(void *unused) { for (volatile long n = 0;; n++) {} }
int main(void) { pthread_t thread; pthread_create(&thread, 0, work, 0); pthread_join(thread, 0); }
",
    );
    let said = sandbox.shell("atomfix test ./app --timeout 4").has(4, &["INCONCLUSIVE"]);
    assert!(!said.out.contains("1 schedule ended"), "{}", said.out);
}
