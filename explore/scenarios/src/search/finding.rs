//! A failing scenario, made as small as it gets, and the operation at fault.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::alone::uniform;
use super::engine::{Engine, Mode};
use super::generator::LONGEST_FILL;
use super::oracle::{Symptom, Verdict, judge};
use crate::calls::{Api, Domain, OperationId};
use crate::declarations::Language;
use crate::scenario::{Call, Lane, Scenario};

/// A bug.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finding {
    /// No call of it can be left out.
    pub scenario: Scenario,
    /// What one of its schedules does.
    pub symptom: Symptom,
    /// The results of its sequential orders.
    pub expected: BTreeSet<Vec<String>>,
    /// The operation at fault.
    pub suspect: OperationId,
}

impl Finding {
    /// The finding of a scenario as it is. `None` unless the verdict is a failure.
    #[must_use]
    pub fn of(api: &Api, scenario: Scenario, verdict: Verdict) -> Option<Self> {
        let Verdict::Failed { symptom, interrupted, expected } = verdict else { return None };
        let suspect = suspect(api, &scenario, &symptom, interrupted)?;
        Some(Self { scenario, symptom, expected, suspect })
    }

    /// Whether it only shows that a C header, which has nothing private, declares a helper. The library calls the suspect itself, and that
    /// takes no lock against the object's own threads, so no client can ever call it safely.
    #[must_use]
    pub fn is_of_helper(&self, api: &Api) -> bool {
        let is_called = api
            .numbered()
            .any(|(id, other)| other.set_up().is_none() && other.name != api[self.suspect].name && api.involves(id, self.suspect));
        let has_threads = api[self.scenario.make.operation].reach.starts_threads;
        api.language == Language::C && has_threads && is_called && !api[self.suspect].reach.synchronizes
    }

    /// The one concurrent call whose result no order gives, if there is such a call.
    pub(super) fn witness(&self, api: &Api) -> Option<OperationId> {
        let Symptom::Results(seen) = &self.symptom else { return None };
        let steps = self.scenario.plan(api)?.steps;
        let mut wrong = steps.iter().enumerate().filter(|(at, _)| self.expected.iter().all(|results| results[*at] != seen[*at]));
        let (_, step) = wrong.next()?;
        (wrong.next().is_none() && matches!(step.lane, Lane::Thread(_))).then_some(step.call.operation)
    }

    /// The suspect, and what the threads call.
    pub(super) fn operations(&self) -> BTreeSet<OperationId> {
        self.scenario.concurrent().map(|call| call.operation).chain([self.suspect]).collect()
    }

    /// Whether these operations involve all of its own.
    pub(super) fn is_within(&self, api: &Api, operations: &BTreeSet<OperationId>) -> bool {
        self.operations().into_iter().all(|own| operations.iter().any(|id| api.involves(*id, own)))
    }
}

/// Removes calls while the scenario fails in the same way. `concurrent` is what threads may call. `None` unless the verdict is a failure.
pub fn minimize(
    api: &Api,
    concurrent: &[OperationId],
    mut scenario: Scenario,
    mut verdict: Verdict,
    engine: &mut dyn Engine,
) -> Option<Finding> {
    let class = |verdict: &Verdict| {
        if let Verdict::Failed { symptom, .. } = verdict { Some((symptom.is_hang(), matches!(symptom, Symptom::Results(_)))) } else { None }
    };
    let wanted = Some(class(&verdict)?);
    let mut try_out =
        |scenario: Scenario, mode| Some((judge(api, &scenario, mode, engine), scenario)).filter(|(verdict, _)| class(verdict) == wanted);
    while let Some(found) = smaller(api, concurrent, &scenario).into_iter().find_map(|smaller| try_out(smaller, Mode::Concurrent)) {
        (verdict, scenario) = found;
    }
    // Only a preemption that the failure needs says something about its cause.
    let verdict = try_out(scenario.clone(), Mode::FewestPreemptions).map_or(verdict, |(verdict, _)| verdict);
    Finding::of(api, scenario, verdict)
}

/// A call that does not synchronize, beside one that locks; or else the call that another one interrupts; or else one that does not return.
pub(super) fn suspect(api: &Api, scenario: &Scenario, symptom: &Symptom, interrupted: Option<usize>) -> Option<OperationId> {
    let steps = scenario.plan(api)?.steps;
    let open = if let Symptom::Fault { open, .. } = symptom { open.first().copied() } else { None };
    let concurrent = (0..steps.len()).filter(|&at| matches!(steps[at].lane, Lane::Thread(_)));
    let last = steps.len().checked_sub(1);
    let ranked: Vec<OperationId> =
        interrupted.into_iter().chain(open).chain(concurrent).chain(last).filter_map(|at| Some(steps.get(at)?.call.operation)).collect();
    let locks = |id: &OperationId| api[*id].reach.locks;
    let is_concurrent = |id: &OperationId| scenario.concurrent().any(|call| call.operation == *id);
    let some_lock = scenario.threads.len() > 1 && scenario.concurrent().any(|call| locks(&call.operation));
    let unlocked = ranked.iter().find(|id| some_lock && is_concurrent(id) && !api[**id].reach.synchronizes);
    unlocked.or(ranked.iter().find(|id| scenario.threads.len() < 2 || is_concurrent(id))).copied()
}

/// The scenarios that are one step simpler. A wrapper may give way to an operation that it calls.
pub(super) fn smaller(api: &Api, calls_allowed: &[OperationId], scenario: &Scenario) -> Vec<Scenario> {
    let mut all = Vec::new();
    let mut add = |change: &dyn Fn(&mut Scenario)| {
        let mut changed = scenario.clone();
        change(&mut changed);
        changed.threads.retain(|calls| !calls.is_empty());
        all.extend((changed != *scenario).then_some(changed));
    };
    add(&|own| own.observers.clear());
    add(&|own| own.destroy = None);
    add(&|own| own.nested = None);
    add(&|own| own.prefix.truncate(own.prefix.len() / 2));
    add(&|own| {
        own.prefix.retain(|call| call.object == 0);
        own.threads.iter_mut().flatten().for_each(|call| call.object = 0);
    });
    for (thread, calls) in scenario.threads.iter().enumerate() {
        (0..calls.len()).for_each(|at| add(&|own| _ = own.threads[thread].remove(at)));
        add(&|own| own.prefix.push(own.threads[thread].remove(0)));
        add(&|own| own.observers.splice(..0, own.threads[thread].pop()).for_each(drop));
        for (at, call) in calls.iter().enumerate() {
            let is_inner =
                |id: &OperationId| api.involves(call.operation, *id) && !api.involves(*id, call.operation) && calls_allowed.contains(id);
            for inner in api.numbered().map(|(id, _)| id).filter(is_inner) {
                add(&|own| {
                    own.threads[thread][at] =
                        Call { object: call.object, ..uniform(api, inner, call.values.last().map_or(1, |value| (*value).max(0))) }
                });
            }
        }
        // A call that blocks can only go together with the one that releases it.
        for other in 0..thread {
            add(&|own| _ = (own.threads[thread].pop(), own.threads[other].pop()));
        }
    }
    (0..scenario.prefix.len()).rev().for_each(|at| add(&|own| remove_from_prefix(api, own, at)));
    (0..scenario.observers.len()).for_each(|at| add(&|own| _ = own.observers.remove(at)));
    // A smaller capacity fills up with one call less.
    add(&|own| {
        lower(api, &mut own.make, |value| (value - 1).min(LONGEST_FILL));
        own.prefix.pop();
    });
    add(&|own| lower(api, &mut own.make, |_| 1));
    add(&|own| own.prefix.iter_mut().chain(own.threads.iter_mut().flatten()).for_each(|call| lower(api, call, |value| value.min(2))));
    all
}

/// Changes the numbers above one.
fn lower(api: &Api, call: &mut Call, change: fn(i64) -> i64) {
    let numbers = call.values.iter_mut().zip(&api[call.operation].arguments).filter(|(_, argument)| argument.domain == Domain::Number);
    numbers.filter(|(value, _)| **value > 1).for_each(|(value, _)| *value = change(*value));
}

/// Later handles of the same type move up.
fn remove_from_prefix(api: &Api, scenario: &mut Scenario, at: usize) {
    let removed = scenario.prefix.remove(at);
    let Some(of) = api[removed.operation].gives() else { return };
    let is_alike = |call: &&Call| call.object == removed.object && api[call.operation].gives() == Some(of);
    let rank = i64::try_from(scenario.prefix[..at].iter().filter(is_alike).count()).unwrap_or(0);
    let calls = scenario.prefix.iter_mut().chain(scenario.threads.iter_mut().flatten()).chain(&mut scenario.observers);
    for call in calls.filter(|call| call.object == removed.object) {
        for (value, argument) in call.values.iter_mut().zip(&api[call.operation].arguments) {
            *value -= i64::from(matches!(&argument.domain, Domain::Handle(own) if own == of) && *value > rank);
        }
    }
}
