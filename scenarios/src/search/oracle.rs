//! The verdict on one scenario.
//!
//! A scenario is a legal use of the type if every sequential order of it runs to its end. Then no schedule may crash or hang, and each must
//! give the results of some order. Orders are run only until they explain what was seen.
//!
//! An order may also end with blocked calls that would return if they began only then. That is a lost wake-up, and no misuse.

use std::collections::BTreeSet;

use model::report::FailureKind;
use serde::{Deserialize, Serialize};

use super::engine::{Engine, Mode, Outcome, Pace, is_hang};
use crate::calls::Api;
use crate::rules::Mark;
use crate::scenario::{Lane, Plan, Scenario};

/// What a schedule does and no sequential order does.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Symptom {
    /// It crashes or hangs.
    Fault {
        /// How.
        kind: FailureKind,
        /// The steps that did not return.
        open: Vec<usize>,
        /// Of a failed assertion: where it stands.
        assertion: Option<String>,
    },
    /// It gives these results, one for each step.
    Results(Vec<String>),
}

impl Symptom {
    /// Whether it is a hang.
    #[must_use]
    pub fn is_hang(&self) -> bool {
        matches!(self, Self::Fault { kind, .. } if is_hang(*kind))
    }
}

/// The verdict.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// It fails or blocks without concurrency, so it says nothing.
    Illegal,
    /// No explored schedule is wrong.
    Passed,
    /// One is.
    Failed {
        /// What it does.
        symptom: Symptom,
        /// The first step during which another began.
        interrupted: Option<usize>,
        /// The results of the sequential orders. Those that depend on the time are empty.
        expected: BTreeSet<Vec<String>>,
    },
}

/// Explores a scenario in this mode.
pub fn judge(api: &Api, scenario: &Scenario, mode: Mode<'_>, engine: &mut dyn Engine) -> Verdict {
    scenario.plan(api).and_then(|plan| verdict(api, scenario, &plan, mode, engine)).unwrap_or(Verdict::Illegal)
}

fn verdict(api: &Api, scenario: &Scenario, plan: &Plan, mode: Mode<'_>, engine: &mut dyn Engine) -> Option<Verdict> {
    let orders = scenario.orders();
    let (mut waiting, mut expected) = (orders.iter(), BTreeSet::new());
    // Most illegal scenarios show it in any order, which is cheaper than an exploration.
    while expected.is_empty() {
        expected.extend(settled(plan, waiting.next()?, engine)?);
    }
    let run = engine.run(plan, mode);
    // A call that fails when it finds the lock taken has an effect that no order shows, and the others see that.
    let is_loose = |call: &crate::scenario::Call| api.is(call.operation, Mark::NotAtomic) || api[call.operation].reach.only_tries;
    let is_atomic = !scenario.concurrent().chain(&scenario.nested).any(is_loose) && scenario.nested.is_none();
    let fault = run.fault.filter(|fault| !scenario.concurrent().any(is_loose) || !awaits_a_call(fault.kind));
    let mut unexplained: Vec<Outcome> = if is_atomic { run.outcomes } else { Vec::new() };
    loop {
        unexplained.retain(|outcome| !expected.contains(&outcome.results));
        if unexplained.is_empty() && fault.is_none() {
            return Some(Verdict::Passed);
        }
        let Some(order) = waiting.next() else { break };
        expected.extend(settled(plan, order, engine)?);
    }
    if let Some(fault) = fault {
        if awaits_a_call(fault.kind) && run.has_own_threads && !is_robust(plan, &orders, engine) {
            return None;
        }
        return Some(Verdict::Failed {
            symptom: Symptom::Fault { kind: fault.kind, open: fault.open, assertion: fault.assertion },
            interrupted: fault.interrupted,
            expected,
        });
    }
    let mut timed = BTreeSet::new();
    for order in &orders {
        let eager = engine.run(plan, Mode::Ordered(order, Pace::Eager));
        expected.extend(eager.outcomes.into_iter().map(|outcome| outcome.results));
        unexplained.retain(|outcome| !expected.contains(&outcome.results));
        // What was not explored may explain the rest.
        if unexplained.is_empty() || (!eager.is_complete && eager.fault.is_none()) {
            return Some(Verdict::Passed);
        }
        let [settled, late] = [Pace::Settled, Pace::Late].map(|pace| ordered(plan, order, pace, engine));
        for (settled, late) in settled?.iter().zip(&late?) {
            timed.extend((0..settled.len()).filter(|&step| settled.get(step) != late.get(step)));
        }
    }
    let masked = |results: &Vec<String>| -> Vec<String> {
        results.iter().enumerate().map(|(step, result)| if timed.contains(&step) { String::new() } else { result.clone() }).collect()
    };
    let expected: BTreeSet<_> = expected.iter().map(masked).collect();
    Some(match unexplained.into_iter().find(|outcome| !expected.contains(&masked(&outcome.results))) {
        Some(outcome) => {
            Verdict::Failed { symptom: Symptom::Results(masked(&outcome.results)), interrupted: outcome.interrupted, expected }
        }
        None => Verdict::Passed,
    })
}

/// Whether a hang of this kind may be a call that rightly waits for another one.
fn awaits_a_call(kind: FailureKind) -> bool {
    matches!(kind, FailureKind::DeadlockCondition | FailureKind::LostWakeUp | FailureKind::Livelock)
}

/// Whether the orders also end if the object's own threads lag behind. If not, the scenario may rely on their speed, as one does that
/// queues a job, pauses the pool and awaits the job. One call at a time cannot rely on that.
fn is_robust(plan: &Plan, orders: &[Vec<u8>], engine: &mut dyn Engine) -> bool {
    let operations: BTreeSet<_> = plan.steps.iter().skip(1).map(|step| step.call.operation).collect();
    operations.len() <= 2 || orders.iter().all(|order| engine.run(plan, Mode::Ordered(order, Pace::Eager)).passes())
}

/// As [`ordered`], but an order that loses a wake-up only has no results.
fn settled(plan: &Plan, order: &[u8], engine: &mut dyn Engine) -> Option<Vec<Vec<String>>> {
    let run = engine.run(plan, Mode::Ordered(order, Pace::Settled));
    if run.passes() {
        return Some(run.outcomes.into_iter().map(|outcome| outcome.results).collect());
    }
    let has_returned = |turn: &usize| {
        let (lane, earlier) = (Lane::Thread(order[*turn].into()), order[..*turn].iter().filter(|thread| **thread == order[*turn]).count());
        (0..plan.steps.len()).filter(|at| plan.steps[*at].lane == lane).take(earlier + 1).all(|at| !run.blocked.contains(&at))
    };
    let (returned, blocked): (Vec<usize>, Vec<usize>) = (0..order.len()).partition(has_returned);
    let late: Vec<u8> = returned.into_iter().chain(blocked).map(|turn| order[turn]).collect();
    (run.fault.is_none() && late != order && !ordered(plan, &late, Pace::Settled, engine)?.is_empty()).then(Vec::new)
}

/// `None` if the order fails or gets stuck.
fn ordered(plan: &Plan, order: &[u8], pace: Pace, engine: &mut dyn Engine) -> Option<Vec<Vec<String>>> {
    let run = engine.run(plan, Mode::Ordered(order, pace));
    run.passes().then(|| run.outcomes.into_iter().map(|outcome| outcome.results).collect())
}
