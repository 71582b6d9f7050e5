//! Tests of `exploration`.

use super::*;

#[test]
fn an_execution_that_hit_a_limit_does_not_explain_the_death_of_the_engine() {
    let died_after = |kind| {
        let mut explored = explorer::parts::total::nothing();
        (explored.ending, explored.counts.schedules) = (Ending::Died(ExitStatusExt::from_raw(libc::SIGSEGV)), 5);
        let (thread, site, location, message, details, steps, minimized, critical, comes_out, first) = Default::default();
        let found = FoundFailure { kind, thread, site, location, message, details, steps, minimized, critical, comes_out, count: 1, first };
        explored.found.failures.push(found);
        judge("app", explored)
    };
    assert!(died_after(FailureKind::StepLimit).is_err_and(|failure| failure.what.contains("the engine died")));
    assert!(died_after(FailureKind::Assert).is_ok_and(|explored| fails(&explored)));
}
