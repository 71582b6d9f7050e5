//! The loop of `fix`: add a constraint and explore, until nothing fails; then take each away again to see whether it is needed.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use explorer::target::found::FoundFailure;
use explorer::target::setup::End;
use explorer::target::watch::Explored;
use inference::remedy::{Execution, UserCode};
use model::constraint::Constraint;
use model::ids::fnv1a;
use model::report::{Build, FailureKind};

use super::options::{Options, Unrepaired};
use super::proposals;
use super::trial::{Conditions, Trial};
use crate::base::error::Failure;
use crate::base::event::Event;
use crate::build::gated::{Subject, joined};
use crate::build::sources::Sources;
use crate::check::CheckedBuild;
use crate::check::exploration::location;
use crate::infer::{Inferred, Inputs};
use crate::project::constraints::Justified;

/// An order forbids more than a lock, so that many locks are tried before each order.
const LOCKS_FIRST: usize = 2;
/// A failure is given up after so many constraints.
const MOST_TRIED: usize = 24;
/// To drop a constraint takes so many times the executions that found its failure.
const EFFORT: u64 = 3;

/// Failures of one kind at one place count as one.
type Class = (FailureKind, String);

/// A constraint that this search proposed.
#[derive(Clone, PartialEq)]
pub(super) struct Added {
    pub(super) entry: Justified,
    /// The text of its schedule file.
    pub(super) schedule: String,
    /// The executions that it took to find its failure; the maximum if the user brought it.
    found_after: u64,
}

/// A plan that the checker accepts, explored.
pub(super) struct State<'a> {
    pub(super) added: Vec<Added>,
    pub(super) inferred: Inferred,
    pub(super) trial: Trial<'a>,
    pub(super) explored: Explored,
}

/// What stays the same during a search.
#[derive(Clone, Copy)]
pub(super) struct Problem<'a> {
    pub(super) options: &'a Options,
    pub(super) inputs: &'a Inputs,
    pub(super) original: &'a Trial<'a>,
    /// The exploration of the original.
    pub(super) before: &'a CheckedBuild,
    pub(super) conditions: Conditions<'a>,
    /// The time for one exploration.
    pub(super) round: Duration,
    pub(super) started: Instant,
}

pub(super) struct Search<'a> {
    problem: Problem<'a>,
    code: UserCode<'a>,
    sources: Sources<'a>,
    passing: Option<Vec<Execution>>,
    tried: BTreeMap<Constraint, Class>,
    locks_in_a_row: usize,
    given_up: BTreeMap<Class, Unrepaired>,
}

impl<'a> Search<'a> {
    pub(super) fn new(problem: Problem<'a>) -> Self {
        let (code, sources) = (UserCode::of(&problem.inputs.program), Sources::of(&problem.original.subject, problem.conditions.observer));
        Self { problem, code, sources, passing: None, tried: BTreeMap::new(), locks_in_a_row: 0, given_up: BTreeMap::new() }
    }

    /// Why a failure of the last state is left.
    pub(super) fn reason(&self, found: &FoundFailure) -> Unrepaired {
        self.given_up.get(&self.class(found)).copied().unwrap_or(Unrepaired::Stopped)
    }

    fn class(&self, found: &FoundFailure) -> Class {
        (found.kind, location(found, &self.sources))
    }

    fn is_over(&self) -> bool {
        (self.problem.options.stop)() || self.problem.started.elapsed() >= self.problem.options.timeout
    }

    /// Infers, builds and explores. `None` if the checker rejects the plan.
    pub(super) fn explore(&self, added: Vec<Added>) -> Result<Option<State<'a>>, Failure> {
        let Problem { options, inputs, original, conditions, round, .. } = self.problem;
        (conditions.observer)(Event::Inferring);
        let inferred = inputs.infer_with(&added.iter().map(|added| added.entry.enforce.clone()).collect::<Vec<_>>());
        if !inferred.certificate.checked {
            return Ok(None);
        }
        let plan = [inferred.plan.clone().into()].into_iter().chain(original.subject.plan.clone()).reduce(joined);
        let trial =
            Trial::build(Subject { program: options.output.clone(), plan, ..original.subject.clone() }, Build::Hardened, conditions)?;
        // A failure that stays must not hide the others.
        let explored = trial.search(if self.given_up.is_empty() { End::FirstFailure } else { End::Strategy }, round)?;
        Ok(Some(State { added, inferred, trial, explored }))
    }

    /// Adds constraints until every failure is gone or given up.
    pub(super) fn grow(&mut self, best: &mut State<'a>) -> Result<(), Failure> {
        while let Some(found) = best.explored.found.failures.iter().find(|found| self.reason(found) == Unrepaired::Stopped)
            && !self.is_over()
        {
            let next = self.next(&best.trial, &best.explored, found)?;
            // Only the first failure to be given up cut its search short.
            if next.is_some() || self.given_up.len() == 1 {
                self.advance(best, next)?;
            }
        }
        Ok(())
    }

    /// Excludes a failure that the user brought. Returns whether that worked.
    pub(super) fn exclude(&mut self, best: &mut State<'a>, trial: &Trial<'_>, replayed: &Explored) -> Result<bool, Failure> {
        while best.added.is_empty()
            && !self.is_over()
            && let Some(next) = self.next(trial, replayed, &replayed.found.failures[0])?
        {
            self.advance(best, Some(Added { found_after: u64::MAX, ..next }))?;
        }
        Ok(!best.added.is_empty())
    }

    /// Explores with one more constraint. An order that has to be revoked would stall the program, and is taken back.
    fn advance(&self, best: &mut State<'a>, next: Option<Added>) -> Result<(), Failure> {
        let mut added: Vec<Added> = best.added.iter().cloned().chain(next).collect();
        while let Some(state) = self.explore(added.clone())?.filter(|_| !(self.problem.options.stop)()) {
            let Some(revoked) = state.revoked_order() else {
                *best = state;
                break;
            };
            added.remove(revoked);
            if added == best.added {
                break;
            }
        }
        Ok(())
    }

    /// Drops the constraints that are not needed. Each success costs a full search, so likely groups go first.
    pub(super) fn prune(&self, best: &mut State<'a>) -> Result<(), Failure> {
        let all = best.added.clone();
        if all.len() > 2 {
            self.drop_if_needless(best, |added| all.last() != Some(added))?;
            self.drop_if_needless(best, |added| !added.entry.enforce.is_order())?;
        }
        all.iter().try_for_each(|one| self.drop_if_needless(best, |added| added == one))
    }

    /// Drops some constraints if a search without them finds no further failure.
    fn drop_if_needless(&self, best: &mut State<'a>, is_dropped: impl Fn(&Added) -> bool) -> Result<(), Failure> {
        let (dropped, rest): (Vec<Added>, _) = best.added.iter().cloned().partition(is_dropped);
        let classes = |state: &State<'_>| state.explored.found.failures.iter().map(|found| self.class(found)).collect::<BTreeSet<_>>();
        // A search that was too short to find a failure again says nothing about it.
        let needed = dropped.iter().map(|added| added.found_after.saturating_mul(EFFORT)).max();
        if let Some(needed) = needed.filter(|_| !self.is_over())
            && let Some(state) = self.explore(rest)?.filter(|_| !(self.problem.options.stop)())
            && (state.is_exhausted() || state.explored.executions >= needed)
            && classes(&state).is_subset(&classes(best))
            && state.revoked_order().is_none()
        {
            *best = state;
        }
        Ok(())
    }

    /// The best constraint not tried yet. If there is none, the failure is given up.
    fn next(&mut self, trial: &Trial<'_>, explored: &Explored, found: &FoundFailure) -> Result<Option<Added>, Failure> {
        let class = self.class(found);
        let enforce = match self.choose(trial, explored, found)? {
            Ok(constraint) => constraint,
            Err(why) => {
                self.given_up.extend((!(self.problem.options.stop)()).then_some((class, why)));
                return Ok(None);
            }
        };
        // The diagnosis has the user's call where the failure is inside the C++ library.
        let mut known = self.problem.before.explored.found.failures.iter().zip(&self.problem.before.diagnoses);
        let place = known.find(|(same, _)| self.class(same) == class).map_or(&class.1, |(_, diagnosis)| &diagnosis.location);
        let (summary, failure) = (proposals::summary(&self.code, &enforce), format!("{} at {place}", class.0));
        (self.problem.conditions.observer)(Event::Trying { constraint: &summary, failure: &failure });
        self.locks_in_a_row = if enforce.is_order() { 0 } else { self.locks_in_a_row + 1 };
        self.tried.insert(enforce.clone(), class);
        let text = self.schedule(trial, explored, found);
        let schedule = format!("schedules/fixed-{:016x}.schedule", fnv1a(text.as_bytes()));
        Ok(Some(Added { entry: Justified { summary, failure, schedule, enforce }, schedule: text, found_after: found.first }))
    }

    fn choose(&mut self, trial: &Trial<'_>, explored: &Explored, found: &FoundFailure) -> Result<Result<Constraint, Unrepaired>, Failure> {
        let (Problem { inputs, original, before, round, .. }, class) = (self.problem, self.class(found));
        let tried = self.tried.values().filter(|other| **other == class).count();
        match found.kind {
            FailureKind::LostWakeUp => return Ok(Err(Unrepaired::LostWakeUp)),
            FailureKind::StepLimit => return Ok(Err(Unrepaired::Endless)),
            _ if tried >= MOST_TRIED => return Ok(Err(Unrepaired::NoConstraint(tried))),
            _ => {}
        }
        let passing = match &self.passing {
            Some(passing) => passing,
            None => self.passing.insert(proposals::passing(original, &self.code, round)?),
        };
        if passing.is_empty() && before.result.outcomes.is_empty() && explored.found.outcomes.is_empty() {
            return Ok(Err(Unrepaired::AlwaysFails));
        }
        let [locks, orders] = proposals::propose(trial, &self.code, (found, explored.habits), passing)?;
        let mut proposed = if self.locks_in_a_row < LOCKS_FIRST { [locks, orders] } else { [orders, locks] }.concat();
        proposed.retain(|new| !self.tried.contains_key(new) && inputs.constraints.iter().all(|old| old.enforce != *new));
        let enforceable = inference::repair::enforceable(&inputs.program, &inputs.observations, proposed);
        Ok(enforceable.into_iter().next().ok_or(Unrepaired::NoConstraint(tried)))
    }

    /// A schedule of a failure; if possible one of the original, because the builds in between are not kept.
    fn schedule(&self, trial: &Trial<'_>, explored: &Explored, found: &FoundFailure) -> String {
        let Problem { original, before, .. } = self.problem;
        match before.explored.found.failures.iter().find(|same| self.class(same) == self.class(found)) {
            Some(same) => original.schedule(&before.explored, same, &self.sources),
            None => trial.schedule(explored, found, &self.sources),
        }
    }
}

impl State<'_> {
    pub(super) fn is_exhausted(&self) -> bool {
        self.explored.found.coverage.is_some_and(|coverage| coverage.is_complete())
    }

    /// An added order that some execution had to revoke. The plan ends with the orders, in the order of their constraints.
    fn revoked_order(&self) -> Option<usize> {
        let orders = (0..self.added.len()).rev().filter(|&n| self.added[n].entry.enforce.is_order());
        let mut entries = orders.zip(self.inferred.plan.locks.iter().rev());
        entries.find(|(_, lock)| self.explored.early_ends.iter().any(|end| end.lock == lock.id)).map(|(n, _)| n)
    }
}
