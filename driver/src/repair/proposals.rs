//! Gathers the traces from which `inference::remedy` proposes constraints.

use std::collections::BTreeSet;

use explorer::runner::watch::Explored;
use inference::remedy::{self, Execution, UserCode};
use model::constraint::{Constraint, Region};
use model::event::EventKind;
use model::ids::SiteKey;
use model::observation::{Observations, Outcome};
use model::trace::{Operation, Record};

use super::rounds::Rounds;
use crate::base::error::Failure;
use crate::base::wording::{readable, span};
use crate::check::explanation::Explanation;
use crate::check::exploration::{is_failure, replaying};
use crate::check::runner::Runner;
use crate::check::traced::through;
use crate::proxy::desk;

/// Passing executions that an order must hold in, and the random schedules tried to get them.
const PASSING: usize = 16;
const SAMPLES: u64 = 128;
/// So many of the threads that a failure cut short are followed, for so many entries.
const THREADS_FOLLOWED: usize = 4;
const ENTRIES_FOLLOWED: usize = 2000;
/// A summary names no more regions.
const MOST_LISTED: usize = 5;

/// Random executions that pass.
pub(crate) fn passing(rounds: &Rounds<'_>, original: &Runner<'_>, code: &UserCode<'_>) -> Result<Vec<Execution>, Failure> {
    rounds.passing(original, SAMPLES)?.take(PASSING).map(|trace| Ok(Execution::of(code, &performed(trace?)))).collect()
}

/// What is known of executions that pass.
#[derive(Clone, Copy)]
pub(crate) struct Passing<'a> {
    /// Random ones of the original.
    pub(crate) samples: &'a [Execution],
    pub(crate) profile: Option<&'a Observations>,
}

impl Passing<'_> {
    fn has_run(self, site: SiteKey) -> bool {
        let mut runs = self.profile.into_iter().flat_map(|profile| profile.runs.values()).filter(|run| run.outcome != Outcome::Failed);
        runs.any(|run| run.activity.contains_key(&site) || run.run.sites.contains_key(&site))
    }
}

/// A failing schedule, analyzed.
#[derive(Default)]
pub(crate) struct Remedies {
    failing: Execution,
    continued: Execution,
    /// For a server, the locks that rest on no system call. Those calls all conflict in the model, but mostly serve different clients.
    in_memory: Vec<Constraint>,
    critical: u32,
}

impl Remedies {
    pub(crate) fn of(code: &UserCode<'_>, explanation: &Explanation<'_>) -> Result<Self, Failure> {
        let longer = continued(explanation)?;
        let in_memory = explanation.traced.window().map(|_| Execution::of(code, &Vec::from_iter(longer.iter().map(without_system_call))));
        let in_memory = in_memory.map(|execution| remedy::exclusions(&execution, explanation.critical())).unwrap_or_default();
        let [failing, continued] = [explanation.trace()?, &longer].map(|trace| Execution::of(code, trace));
        Ok(Self { failing, continued, in_memory, critical: explanation.critical() })
    }

    /// Those of each failure of a search.
    pub(crate) fn of_all(code: &UserCode<'_>, runner: &Runner<'_>, explored: &Explored) -> Result<Vec<Self>, Failure> {
        let of = |found| if is_failure(found) { Self::of(code, &Explanation::of(runner, explored, found)) } else { Ok(Self::default()) };
        explored.found.failures.iter().map(of).collect()
    }

    /// Adds a server's locks against the `same` failure of its original, where no injected lock keeps a thread from its next access.
    /// One bug often fails in many places. So a lock comes first if it also excludes more of `all` failures of the original.
    pub(crate) fn add(&mut self, code: &UserCode<'_>, same: &Self, all: &[Self]) {
        let excludes =
            |lock: &Constraint, one: &Self| one.in_memory.first().is_some_and(|best| remedy::encloses(code, &one.continued, lock, best));
        let shared = all.iter().chain([same]).filter_map(|other| other.in_memory.first()).filter(|lock| excludes(lock, same));
        let widest = shared.max_by_key(|lock| all.iter().filter(|other| excludes(lock, other)).count());
        self.in_memory.splice(..0, widest.filter(|&lock| Some(lock) != same.in_memory.first()).cloned());
        self.in_memory.extend(same.in_memory.iter().cloned());
    }

    /// Whether [`Self::locks`] depends on passing executions.
    pub(crate) fn may_start_early(&self) -> bool {
        !remedy::early_starts(&self.continued, &[]).is_empty()
    }

    /// The locks that would exclude it, the best first.
    pub(crate) fn locks(&self, passing: Passing<'_>) -> Vec<Constraint> {
        [self.exclusions(&[]), self.early_starts(passing)].concat()
    }

    /// The locks and the orders that would, each with the best first.
    pub(crate) fn locks_and_orders(&self, passing: Passing<'_>) -> [Vec<Constraint>; 2] {
        let orders = remedy::orders([&self.failing, &self.continued], self.critical, passing.samples);
        let (mut locks, mut orders) = (self.exclusions(passing.samples), self.leaving_work(orders, passing));
        // The best order costs less than a lock for each early start, if one counter for all threads will do.
        let (at, list) = if orders.is_empty() { (locks.len(), &mut locks) } else { (1, &mut orders) };
        list.splice(at..at, self.early_starts(passing));
        [locks, orders]
    }

    fn early_starts(&self, passing: Passing<'_>) -> Vec<Constraint> {
        self.leaving_work(remedy::early_starts(&self.continued, passing.samples), passing)
    }

    /// Of constraints that hold a thread back, those after which it still does its work.
    fn leaving_work(&self, mut constraints: Vec<Constraint>, passing: Passing<'_>) -> Vec<Constraint> {
        constraints.retain(|one| !remedy::skips_work(one, &self.continued, passing.samples, &|site| passing.has_run(site)));
        constraints
    }

    fn exclusions(&self, passing: &[Execution]) -> Vec<Constraint> {
        [remedy::gates(&self.failing, passing), self.in_memory.clone(), remedy::exclusions(&self.continued, self.critical)].concat()
    }
}

/// The locks that would exclude a failure's schedule, the best first, if nothing is known of passing executions.
pub(crate) fn locks(code: &UserCode<'_>, explanation: &Explanation<'_>) -> Result<Vec<Constraint>, Failure> {
    Ok(Remedies::of(code, explanation)?.locks(Passing { samples: &[], profile: None }))
}

/// A failing trace, followed by what each preempted thread would have done next. A reader may fail before the writer's second access.
fn continued(explanation: &Explanation<'_>) -> Result<Vec<Record>, Failure> {
    let (traced, steps) = (&explanation.traced, explanation.traced.steps());
    let (mut trace, mut seen) = (performed(through(traced.window(), explanation.trace()?).to_vec()), BTreeSet::new());
    let last_steps = steps.iter().enumerate().rev().filter(|(_, step)| seen.insert(step.thread)).skip(1);
    let last_steps = last_steps.filter(|(last, _)| traced.window().is_none_or(|window| window.start <= *last && steps.len() <= window.end));
    for (last, step) in last_steps.filter(|(_, step)| step.kind != EventKind::Exit.code()).take(THREADS_FOLLOWED) {
        let (_, other) = traced.runner.trace(&replaying(steps[..=last].to_vec(), None, traced.runner.setup.habits()))?;
        let is_own = |record: &Record| record.origin().is_some_and(|(thread, _)| thread == step.thread);
        let done = trace.iter().copied().filter(is_own).count();
        trace.extend(
            through(desk::window(traced.runner.arguments), &other).iter().copied().filter(is_own).skip(done).take(ENTRIES_FOLLOWED),
        );
    }
    Ok(trace)
}

fn without_system_call(record: &Record) -> Record {
    match *record {
        Record::Done(own) if own.kind == EventKind::External.code() => {
            Record::Done(Operation { kind: EventKind::Yield.code(), range: None, ..own })
        }
        other => other,
    }
}

/// Without what threads were about to do when the execution ended.
fn performed(mut trace: Vec<Record>) -> Vec<Record> {
    trace.retain(|record| !matches!(record, Record::Pending(_)));
    trace
}

/// A constraint in words.
pub(crate) fn summary(code: &UserCode<'_>, constraint: &Constraint) -> String {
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
