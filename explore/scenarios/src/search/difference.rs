//! Checks whether a patch changes the behavior of one scenario.
//!
//! The unpatched code is the specification. Scenarios in which it fails are ignored, as are results that it gives only by chance.

use std::collections::BTreeSet;

use model::report::FailureKind;

use super::engine::{Engine, Mode, Pace, Run};
use super::finding::{Finding, smaller, suspect};
use super::oracle::{Symptom, Verdict, judge};
use crate::calls::{Api, Domain};
use crate::scenario::{Lane, NAMES, Plan, REENTERS, Scenario};

/// The result of a call that throws, as `support.h` writes it.
const THROWS: &str = "throws";

/// One of two builds that are compared.
pub trait Version: Engine {
    /// Sets whether a data race is a fault in later runs.
    fn count_races(&mut self, are_faults: bool);
}

/// What a scenario does only with the patch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Difference {
    pub finding: Finding,
    pub plan: Plan,
    /// Whether it shows with one call at a time. The finding's `expected` are then the original's results.
    pub is_ordered: bool,
}

/// How a scenario compares.
#[expect(clippy::large_enum_variant, reason = "none is stored")]
pub(super) enum Compared {
    /// The original fails or blocks with one call at a time.
    Illegal,
    Same,
    /// Some schedule fails in both. The patched build has this data race, and this other failure.
    Left {
        race: Option<Difference>,
        other: Option<Difference>,
    },
    New(Difference),
}

/// The original and the patched build.
pub(super) struct Pair<'a> {
    pub(super) api: &'a Api,
    /// The share of the budget that is used; infinite once the time is over.
    pub(super) spent: &'a dyn Fn() -> f64,
    pub(super) before: &'a mut dyn Version,
    pub(super) after: &'a mut dyn Version,
}

impl Difference {
    fn hits_limit(&self) -> bool {
        kind(&self.finding.symptom) == Some(FailureKind::StepLimit)
    }

    /// Whether it may rest on a misuse: an object that was made up or left null, a handle that an earlier call may have given back, or a call for which
    /// the original throws. A limit proves nothing either.
    pub(super) fn is_doubtful(&self, api: &Api) -> bool {
        let mut arguments = self.plan.steps.iter().flat_map(|step| api[step.call.operation].arguments.iter().zip(&step.call.values));
        let mut used = BTreeSet::new();
        let crashes = kind(&self.finding.symptom) == Some(FailureKind::Signal);
        api.is_guess(self.finding.scenario.make.operation)
            || self.hits_limit()
            || arguments.any(|(argument, value)| {
                argument.is_made_up(*value)
                    || (crashes && argument.is_null(*value))
                    || (matches!(argument.domain, Domain::Handle(_)) && !used.insert(value))
            })
            || (self.is_ordered && self.finding.expected.iter().flatten().any(|result| result.ends_with(THROWS)))
    }
}

/// Here a nested call goes to the callback's own object, and every callback makes it.
pub(super) fn plan(api: &Api, scenario: &Scenario) -> Option<Plan> {
    let mut plan = scenario.plan(api)?;
    for step in plan.steps.iter_mut().filter(|step| scenario.nested.is_some() && step.lane != Lane::Nested) {
        let arguments = step.call.values.iter_mut().zip(&api[step.call.operation].arguments);
        arguments
            .filter(|(_, argument)| argument.domain == Domain::Callback)
            .for_each(|(value, _)| *value = REENTERS + i64::from(step.call.object));
    }
    Some(plan)
}

impl Pair<'_> {
    /// First with one call at a time, in the first and the last order. Then in any schedule.
    pub(super) fn compare(&mut self, scenario: &Scenario) -> Compared {
        let (api, orders) = (self.api, scenario.orders());
        let Some(plan) = plan(api, scenario) else { return Compared::Illegal };
        let difference = |symptom, interrupted, expected, is_ordered| {
            let suspect = suspect(api, scenario, &symptom, interrupted).unwrap_or(scenario.make.operation);
            Difference { finding: Finding { scenario: scenario.clone(), symptom, expected, suspect }, plan: plan.clone(), is_ordered }
        };
        let mut is_legal = false;
        for order in BTreeSet::from([orders.first(), orders.last()]).into_iter().flatten() {
            let original = ordered(self.before, &plan, order, Pace::Settled);
            let Some(outcome) = original.outcomes.first().filter(|_| original.passes()) else { continue };
            is_legal = true;
            if let Some((symptom, expected)) = self.in_order(&plan, order, outcome.results.clone()) {
                return Compared::New(difference(symptom, None, [expected].into(), true));
            }
        }
        if !is_legal || scenario.threads.is_empty() {
            return if is_legal { Compared::Same } else { Compared::Illegal };
        }
        // A race that both have would hide every other failure.
        let (mut race, mut other) = (None, None);
        for counts_races in [true, false] {
            self.before.count_races(counts_races);
            self.after.count_races(counts_races);
            let Verdict::Failed { symptom, interrupted, expected } = judge(api, scenario, Mode::Concurrent, self.after) else { break };
            let found = difference(symptom, interrupted, expected, false);
            let old = match judge(api, scenario, Mode::Concurrent, self.before) {
                Verdict::Illegal => return Compared::Illegal,
                Verdict::Passed => return Compared::New(found),
                Verdict::Failed { symptom, .. } => kind(&symptom),
            };
            // Wrong results end no search, so the original has no such deadlock.
            let new = kind(&found.finding.symptom);
            if old.is_none() && matches!(new, Some(FailureKind::DeadlockLock | FailureKind::DeadlockSelf)) {
                return Compared::New(found);
            }
            *(if new == Some(FailureKind::DataRace) { &mut race } else { &mut other }) = Some(found);
            if ![old, new].contains(&Some(FailureKind::DataRace)) {
                break;
            }
        }
        if race.is_some() || other.is_some() { Compared::Left { race, other } } else { Compared::Same }
    }

    /// What the patched build does in an order for which the original gives `expected`, if that differs; with the results that count.
    fn in_order(&mut self, plan: &Plan, order: &[u8], mut expected: Vec<String>) -> Option<(Symptom, Vec<String>)> {
        let patched = ordered(self.after, plan, order, Pace::Settled);
        let mut symptom = match patched {
            Run { fault: Some(fault), .. } => Symptom::Fault { kind: fault.kind, open: fault.open, assertion: fault.assertion },
            Run { blocked, .. } if !blocked.is_empty() => {
                Symptom::Fault { kind: FailureKind::DeadlockCondition, open: blocked, assertion: None }
            }
            Run { is_stuck: true, .. } => Symptom::Fault { kind: FailureKind::StepLimit, open: Vec::new(), assertion: None },
            Run { outcomes, .. } => Symptom::Results(outcomes.into_iter().next().filter(|outcome| outcome.results != expected)?.results),
        };
        // The original runs again at another time, at other addresses, and with its woken calls and own threads at any speed.
        let moved = Plan { items: plan.items + i64::try_from(NAMES.len()).ok()?, ..plan.clone() };
        for control in [Pace::Late, Pace::Eager].map(|pace| ordered(self.before, &moved, order, pace)) {
            match &mut symptom {
                Symptom::Fault { .. } if !control.passes() => return None,
                Symptom::Fault { .. } => {}
                Symptom::Results(results) => {
                    for (at, (result, original)) in results.iter_mut().zip(&mut expected).enumerate() {
                        if control.outcomes.iter().any(|outcome| outcome.results[at] != *original) {
                            (*result, *original) = Default::default();
                        }
                    }
                }
            }
        }
        (!matches!(&symptom, Symptom::Results(results) if *results == expected)).then_some((symptom, expected))
    }

    /// Removes calls while `kept` finds a difference of the same kind.
    pub(super) fn minimized(&mut self, mut difference: Difference, kept: impl Fn(Compared) -> Option<Difference>) -> Difference {
        let api = self.api;
        while !difference.hits_limit() {
            let is_doubtful = difference.is_doubtful(api);
            let next = smaller(api, &[], &difference.finding.scenario)
                .into_iter()
                .take_while(|_| (self.spent)().is_finite())
                .find_map(|smaller| kept(self.compare(&smaller)).filter(|own| is_doubtful || !own.is_doubtful(api)));
            let Some(next) = next else { break };
            difference = next;
        }
        difference
    }
}

/// A patch may hand out a copy in place of a shared block, so pointers are not told apart.
fn ordered(version: &mut dyn Version, plan: &Plan, order: &[u8], pace: Pace) -> Run {
    let run = version.run(plan, Mode::Ordered(order, pace));
    Run { outcomes: run.outcomes.into_iter().map(|outcome| outcome.with_pointers(|_| String::new())).collect(), ..run }
}

/// `None` for wrong results.
fn kind(symptom: &Symptom) -> Option<FailureKind> {
    if let Symptom::Fault { kind, .. } = symptom { Some(*kind) } else { None }
}
