//! Judges one scenario by comparing its concurrent runs with the sequential orders of its calls.
//!
//! A scenario is a legal use of the type if every sequential order of it runs to its end. Then no schedule may crash or hang, and each must
//! give the results of some order. Orders are run only until they explain what was seen.
//!
//! An order may also end with a blocked call that would return if it were started afresh. That is a lost wake-up, not an illegal use.
//!
//! Threads that the object itself starts may be slow, but must not stay asleep while a task that it has accepted is pending.

use std::collections::BTreeSet;

use model::report::FailureKind;
use serde::{Deserialize, Serialize};

use super::engine::{Engine, Mode, Outcome, Pace};
use crate::calls::{Api, Domain};
use crate::rules::Mark;
use crate::scenario::{Lane, Plan, Scenario, Step};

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
        matches!(self, Self::Fault { kind, .. } if kind.is_hang())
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
        if awaits_a_call(fault.kind) && run.has_own_threads && !is_robust(api, plan, (&fault.open, &orders), engine) {
            return None;
        }
        return Some(Verdict::Failed {
            symptom: Symptom::Fault { kind: fault.kind, open: fault.open, assertion: fault.assertion },
            interrupted: fault.interrupted,
            expected,
        });
    }
    if let Some(outcome) = unexplained.iter().find(|outcome| loses_callback(api, scenario, &outcome.results, &expected, engine)) {
        return Some(Verdict::Failed { symptom: Symptom::Results(outcome.results.clone()), interrupted: outcome.interrupted, expected });
    }
    let mut ignored = given_back(api, plan);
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
            ignored.extend((0..settled.len()).filter(|&step| settled.get(step) != late.get(step)));
        }
    }
    let masked = |results: &Vec<String>| -> Vec<String> {
        let results = results.iter().enumerate().map(|(step, result)| if ignored.contains(&step) { String::new() } else { result.clone() });
        Outcome { results: results.collect(), interrupted: None }.numbered().results
    };
    let expected: BTreeSet<_> = expected.iter().map(masked).collect();
    Some(match unexplained.into_iter().find(|outcome| !expected.contains(&masked(&outcome.results))) {
        Some(outcome) => {
            Verdict::Failed { symptom: Symptom::Results(masked(&outcome.results)), interrupted: outcome.interrupted, expected }
        }
        None => Verdict::Passed,
    })
}

/// The steps whose pointer a later call may free. Which other result has its address then is the allocator's choice.
fn given_back(api: &Api, plan: &Plan) -> BTreeSet<usize> {
    let arguments = plan.steps.iter().flat_map(|step| api[step.call.operation].arguments.iter().zip(&step.call.values));
    let freed = arguments.filter(|(own, _)| matches!(&own.domain, Domain::Handle(of) if of.ends_with('*')) && !own.is_shared());
    freed.filter_map(|(_, giver)| usize::try_from(*giver).ok()).collect()
}

/// Whether the last call has the callback `g` run in every order, and here gives the same result but never has it run.
fn loses_callback(api: &Api, scenario: &Scenario, seen: &[String], expected: &BTreeSet<Vec<String>>, engine: &mut dyn Engine) -> bool {
    let is_last = matches!(&scenario.observers[..], [only] if api[only.operation].awaits_callback())
        && scenario.destroy.is_none()
        && scenario.concurrent().collect::<BTreeSet<_>>().len() == 1;
    let Some((answer, rest)) = seen.split_last().filter(|(answer, _)| is_last && *answer == "0") else { return false };
    let without = Scenario { threads: Vec::new(), ..scenario.clone() };
    expected.iter().any(|results| results.starts_with(rest))
        && without.plan(api).and_then(|plan| ordered(&plan, &[], Pace::Settled, engine)?.pop()?.pop()).as_ref() == Some(answer)
}

/// Whether a hang of this kind may be a call that rightly waits for another one.
fn awaits_a_call(kind: FailureKind) -> bool {
    matches!(kind, FailureKind::DeadlockCondition | FailureKind::LostWakeUp | FailureKind::Livelock)
}

/// Whether the orders also end if the object's own threads lag behind. If not, the scenario may rely on their speed, as one does that
/// queues a job, pauses the pool and awaits the job. Calls of one function and then of another cannot rely on that.
fn is_robust(api: &Api, plan: &Plan, (open, orders): (&[usize], &[Vec<u8>]), engine: &mut dyn Engine) -> bool {
    let has_begun = |(at, step): &(usize, &Step)| matches!(step.lane, Lane::Thread(_)) || open.last().is_none_or(|last| at <= last);
    let is_start = |step: &&Step| {
        let operation = &api[step.call.operation];
        step.lane == Lane::Prefix && operation.reach.starts_threads && !operation.takes(&Domain::Callback)
    };
    let steps = plan.steps.iter().enumerate().filter(has_begun).map(|(_, step)| step).skip(1).skip_while(is_start);
    let mut operations = Vec::from_iter(steps.map(|step| step.call.operation));
    operations.dedup();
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

#[cfg(test)]
mod tests {
    use FailureKind::{LostWakeUp, Signal};

    use super::*;
    use crate::calls::{Callee, Operation, OperationId, Role};
    use crate::declarations::Language;
    use crate::scenario::Call;
    use crate::search::engine::{Fault, Run};

    struct Fake<F>(F);

    impl<F: Fn(Mode<'_>) -> Run> Engine for Fake<F> {
        fn run(&mut self, _: &Plan, mode: Mode<'_>) -> Run {
            self.0(mode)
        }
    }

    /// Judges two threads with one call each. The engine gives `concurrent` for their schedules, and `ordered` for the order that begins with a thread.
    fn judged(concurrent: &Run, ordered: impl Fn(u8, Pace) -> Run) -> Result<Verdict, Symptom> {
        let operation = |role| Operation::new("next", "", role, Callee::Function("next".into()));
        let (operations, rules) = ([Role::Make, Role::Call].map(operation).into(), Default::default());
        let api = Api { name: "ids".into(), spelling: "ids".into(), language: Language::C, headers: Vec::new(), operations, rules };
        let [make, call] = [0, 1].map(|number| Call { operation: OperationId(number), object: 0, values: Vec::new() });
        let scenario =
            Scenario { make, prefix: Vec::new(), threads: vec![vec![call]; 2], observers: Vec::new(), nested: None, destroy: None };
        let run = |mode: Mode<'_>| if let Mode::Ordered(order, pace) = mode { ordered(order[0], pace) } else { concurrent.clone() };
        match judge(&api, &scenario, Mode::Concurrent, &mut Fake(run)) {
            Verdict::Failed { symptom, .. } => Err(symptom),
            verdict => Ok(verdict),
        }
    }

    /// A word is an outcome, with a letter for each step.
    fn gives(words: &str) -> Run {
        let outcome = |word: &str| Outcome { results: word.chars().map(String::from).collect(), interrupted: None };
        Run { outcomes: words.split(' ').map(outcome).collect(), is_complete: true, ..Run::default() }
    }

    fn fails(kind: FailureKind) -> Run {
        Run { fault: Some(Fault { kind, interrupted: None, open: vec![1], assertion: None }), ..Run::default() }
    }

    fn counter(first: u8, _: Pace) -> Run {
        gives(if first == 0 { "-12" } else { "-21" })
    }

    #[test]
    fn results_must_be_those_of_some_order() {
        assert_eq!(judged(&gives("-12 -21"), counter), Ok(Verdict::Passed));
        assert_eq!(judged(&gives("-12 -11"), counter), Err(Symptom::Results(["-", "1", "1"].map(String::from).into())));
    }

    #[test]
    fn results_that_the_clock_or_an_unexplored_schedule_may_explain_pass() {
        assert_eq!(
            judged(&gives("-11"), |first, pace| if pace == Pace::Late { gives("-89") } else { counter(first, pace) }),
            Ok(Verdict::Passed)
        );
        assert_eq!(judged(&gives("-11"), |first, pace| Run { is_complete: false, ..counter(first, pace) }), Ok(Verdict::Passed));
    }

    #[test]
    fn a_crash_counts_only_if_no_order_has_one() {
        assert!(matches!(judged(&fails(Signal), counter), Err(Symptom::Fault { kind: Signal, .. })));
        assert_eq!(
            judged(&fails(Signal), |first, pace| if first == 1 { fails(Signal) } else { counter(first, pace) }),
            Ok(Verdict::Illegal)
        );
    }

    #[test]
    fn a_blocked_call_has_lost_a_wake_up_if_it_returns_when_it_comes_last() {
        let blocked = || Run { is_stuck: true, blocked: vec![1], ..Run::default() };
        assert!(judged(&fails(LostWakeUp), |first, pace| if first == 0 { blocked() } else { counter(first, pace) }).unwrap_err().is_hang());
        assert_eq!(judged(&fails(LostWakeUp), |_, _| blocked()), Ok(Verdict::Illegal));
    }
}
