//! Gathers the traces from which `inference::remedy` proposes constraints.

use std::collections::BTreeSet;

use explorer::target::found::{FoundFailure, TakenStep};
use inference::remedy::{self, Execution, UserCode};
use model::constraint::{Constraint, Region};
use model::event::EventKind;
use model::trace::Record;

use super::trial::{Trial, steps};
use crate::base::error::Failure;
use crate::base::wording::{readable, span};
use crate::check::exploration::replaying;

/// Passing executions that an order must hold in, and the random schedules tried to get them.
const PASSING: usize = 16;
const SAMPLES: u64 = 128;
/// So many of the threads that a failure cut short are followed, for so many entries.
const THREADS_FOLLOWED: usize = 4;
const ENTRIES_FOLLOWED: usize = 2000;
/// A summary names no more regions.
const MOST_LISTED: usize = 5;

/// Random executions that pass.
pub(super) fn passing(original: &Trial<'_>, code: &UserCode<'_>) -> Result<Vec<Execution>, Failure> {
    original.passing(SAMPLES)?.take(PASSING).map(|trace| Ok(Execution::of_records(code, &performed(trace?)))).collect()
}

/// A failing schedule, analyzed.
pub(super) struct Traced {
    failing: Execution,
    continued: Execution,
    critical: u32,
}

impl Traced {
    pub(super) fn of(trial: &Trial<'_>, code: &UserCode<'_>, (found, habits): (&FoundFailure, u64)) -> Result<Self, Failure> {
        let (_, trace) = trial.records(&replaying(steps(found).to_vec(), Some(found.kind), habits))?;
        let critical = u32::try_from(found.critical.unwrap_or(steps(found).len() as u64)).unwrap_or(u32::MAX);
        let failing = Execution::of_records(code, &trace);
        Ok(Self { failing, continued: Execution::of_records(code, &continued(trial, steps(found), habits, trace)?), critical })
    }

    /// Whether [`Self::locks`] depends on passing executions.
    pub(super) fn may_start_early(&self) -> bool {
        !remedy::early_starts(&self.continued).is_empty()
    }

    /// The locks that would exclude it, the best first.
    pub(super) fn locks(&self, passing: &[Execution]) -> Vec<Constraint> {
        [self.exclusions(&[]), remedy::early_starts_unlike(&self.continued, passing)].concat()
    }

    /// The locks and the orders that would, each with the best first.
    pub(super) fn locks_and_orders(&self, passing: &[Execution]) -> [Vec<Constraint>; 2] {
        let (mut locks, mut orders) = (self.exclusions(passing), remedy::orders([&self.failing, &self.continued], self.critical, passing));
        // The best order costs less than a lock for each early start, if one counter for all threads will do.
        let (at, list) = if orders.is_empty() { (locks.len(), &mut locks) } else { (1, &mut orders) };
        list.splice(at..at, remedy::early_starts_unlike(&self.continued, passing));
        [locks, orders]
    }

    fn exclusions(&self, passing: &[Execution]) -> Vec<Constraint> {
        [remedy::gates(&self.failing, passing), remedy::exclusions(&self.continued, self.critical)].concat()
    }
}

/// The locks that would keep a thread of a deadlock from missing its signal.
pub(super) fn wake_ups(trial: &Trial<'_>, code: &UserCode<'_>, (found, habits): (&FoundFailure, u64)) -> Result<Vec<Constraint>, Failure> {
    let (_, trace) = trial.records(&replaying(steps(found).to_vec(), Some(found.kind), habits))?;
    Ok(remedy::wake_ups(&Execution::of_records(code, &trace)))
}

/// A failing trace, followed by what each preempted thread would have done next. A reader may fail before the writer's second access.
fn continued(trial: &Trial<'_>, steps: &[TakenStep], habits: u64, trace: Vec<Record>) -> Result<Vec<Record>, Failure> {
    let (mut trace, mut seen) = (performed(trace), BTreeSet::new());
    let last_steps = steps.iter().enumerate().rev().filter(|(_, step)| seen.insert(step.thread)).skip(1);
    for (last, step) in last_steps.filter(|(_, step)| step.kind != EventKind::Exit.code()).take(THREADS_FOLLOWED) {
        let (_, other) = trial.records(&replaying(steps[..=last].to_vec(), None, habits))?;
        let is_own = |record: &Record| record.origin().is_some_and(|(thread, _)| thread == step.thread);
        let done = trace.iter().copied().filter(is_own).count();
        trace.extend(other.into_iter().filter(is_own).skip(done).take(ENTRIES_FOLLOWED));
    }
    Ok(trace)
}

/// Without what threads were about to do when the execution ended.
fn performed(mut trace: Vec<Record>) -> Vec<Record> {
    trace.retain(|record| !matches!(record, Record::Pending(_)));
    trace
}

/// A constraint in words.
pub(super) fn summary(code: &UserCode<'_>, constraint: &Constraint) -> String {
    let region = |region: &Region| span(&code.place(region.from), &code.place(region.to));
    let listed = |places: BTreeSet<String>| match Vec::from_iter(places) {
        places if places.len() > MOST_LISTED => format!("{} and {} more regions", places[0], places.len() - 1),
        places => places.join(" and "),
    };
    readable(&match constraint {
        Constraint::Exclusive(regions) => format!("one lock around {}", listed(regions.iter().map(region).collect())),
        Constraint::First { first, then } => format!("{} waits for {}", code.place(*then), code.place(*first)),
        Constraint::All { uses, then, .. } => {
            format!("{} waits until all threads are past {}", code.place(*then), code.last_place(uses))
        }
    })
}
