//! Public items that the search no longer uses, kept for compatibility with earlier releases.

use model::report::FailureKind;

use super::engine::{Engine, Mode, Pace};
use super::finding::{Finding, minimize};
use super::oracle::{Symptom, Verdict, judge};
use crate::calls::Api;
use crate::scenario::Scenario;

/// How a scenario that passes `before` fails `after`, if it does.
///
/// A call that newly waits is no failure, since that may be the repair. Neither is a deadlock of callbacks that call another object.
pub fn regression(api: &Api, scenario: &Scenario, before: &mut dyn Engine, after: &mut dyn Engine) -> Option<Finding> {
    let (plan, order) = (scenario.plan(api).filter(|_| scenario.nested.is_none())?, scenario.orders().into_iter().next()?);
    let verdict = judge(api, scenario, Mode::Concurrent, after);
    let finding = if verdict == Verdict::Illegal {
        let fault = after.run(&plan, Mode::Ordered(&order, Pace::Settled)).fault?;
        let is_broken = !matches!(fault.kind, FailureKind::DeadlockCondition | FailureKind::LostWakeUp | FailureKind::Livelock);
        let suspect = plan.steps.get(*fault.open.first().filter(|_| is_broken)?)?.call.operation;
        let symptom = Symptom::Fault { kind: fault.kind, open: fault.open, assertion: fault.assertion };
        Finding { scenario: scenario.clone(), symptom, expected: [].into(), suspect }
    } else {
        minimize(api, &[], scenario.clone(), verdict, after)?
    };
    // A search that is not complete may have missed the same failure.
    let plan = finding.scenario.plan(api)?;
    let is_sound = judge(api, &finding.scenario, Mode::FewestPreemptions, before) == Verdict::Passed;
    let is_proven = [Mode::Concurrent, Mode::FewestPreemptions].into_iter().any(|mode| before.run(&plan, mode).is_complete);
    (is_sound && is_proven && judge(api, &finding.scenario, Mode::Concurrent, before) == Verdict::Passed).then_some(finding)
}
