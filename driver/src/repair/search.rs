//! The repair loop for a hardened program. Candidates are constraints, and failures are distinguished by kind and position.
//!
//! It explores without precautions: they may pause, so only a repair counts as preventing a failure.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::path::Path;

use explorer::protocol::found::FoundFailure;
use explorer::protocol::setup::End;
use explorer::runner::watch::Explored;
use inference::decide::Proposal;
use inference::remedy::{self, Execution, UserCode};
use model::ids::fnv1a;
use model::memory::Strengthened;
use model::plan::Plan;
use model::report::{Build, FailureKind};

use super::differences::is_difference;
use super::forcing::Forcing;
use super::parts::Part;
use super::progress::{Judge, Prune, Repair, State};
use super::proposals::{self, Passing, Remedies};
use super::searches::{Conditions, EFFORT, Failing};
use super::unrepaired::Unrepaired;
use crate::base::error::Failure;
use crate::base::event::Event;
use crate::build::gated::{Subject, joined};
use crate::build::sources::Sources;
use crate::check::causes::{Class, Classes};
use crate::check::explanation::Explanation;
use crate::check::exploration::{is_failure, location};
use crate::check::runner::Runner;
use crate::check::{Diagnosis, conclusion, sequence};
use crate::infer::Decision;
use crate::project::constraints::Stored;

/// An order forbids more than a lock, so that many locks are tried before each order.
const LOCKS_FIRST: usize = 2;

/// Which failures a search takes on.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Goal {
    /// Atomicity violations and lost wake-ups, by locks. A failure that these leave is then taken on as by `Everything`.
    Atomicity,
    /// Also order violations and deadlocks, from the start.
    Everything,
}

/// Which locks a build has.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Locks {
    Repairs,
    All,
}

/// A constraint that this search proposed.
#[derive(Clone, PartialEq)]
pub(crate) struct Added {
    /// The part that it lies in, by number.
    pub(crate) part: usize,
    pub(crate) entry: Stored,
    /// The text of its schedule file.
    schedule: String,
    against: Class,
    /// The executions that it took to find its failure, unless the user brought it.
    found_after: Option<u64>,
}

/// Plans that the checker accepts, explored together.
pub(crate) struct Planned<'a> {
    /// One for each part.
    pub(crate) decisions: Vec<Decision>,
    pub(crate) runner: Runner<'a>,
    pub(crate) explored: Explored,
}

/// What stays the same during a search.
#[derive(Clone, Copy)]
pub(crate) struct Problem<'a> {
    pub(crate) goal: Goal,
    pub(crate) parts: &'a [Part],
    pub(crate) original: &'a Runner<'a>,
    pub(crate) conditions: Conditions<'a>,
    /// The exploration of the original, and the diagnoses of its failures if they were made.
    pub(crate) before: (&'a Explored, &'a [Diagnosis]),
    /// What the repaired program is called.
    pub(crate) output: &'a Path,
}

/// The gate as the judge of a hardened program.
pub(crate) struct Gate<'a> {
    conditions: Conditions<'a>,
    sources: Sources<'a>,
}

pub(crate) struct Search<'a> {
    pub(crate) problem: Problem<'a>,
    gate: Gate<'a>,
    /// For each part: its code, and passing executions once they are needed.
    code: Vec<(UserCode<'a>, Option<Vec<Execution>>)>,
    /// For each part of a server: the original's failures, once they are needed.
    of_original: BTreeMap<usize, Vec<Remedies>>,
    tried: BTreeMap<Proposal, Class>,
    locks_in_a_row: usize,
    /// The failures that the locks of [`Goal::Atomicity`] have left.
    beyond_atomicity: Classes,
    given_up: BTreeMap<Class, Unrepaired>,
    /// The memory orders that this search has strengthened.
    pub(crate) memory_orders: Vec<Strengthened>,
    /// The pairs that are forced in each build.
    pub(crate) forcing: Forcing,
}

impl Goal {
    /// A failure is given up after so many constraints.
    fn most_tried(self) -> usize {
        if self == Self::Everything { 24 } else { 8 }
    }

    /// Why a failure is not even tried.
    pub(crate) fn declines(self, kind: FailureKind) -> Option<Unrepaired> {
        use FailureKind::{DeadlockJoin, DeadlockLock, DeadlockSelf, Livelock};
        match kind {
            FailureKind::StepLimit => Some(Unrepaired::Endless),
            DeadlockLock | DeadlockSelf | DeadlockJoin | Livelock if self == Self::Atomicity => Some(Unrepaired::NoConstraint(0)),
            _ => None,
        }
    }
}

impl Gate<'_> {
    fn class(&self, found: &FoundFailure) -> Class {
        (found.kind, location(found, &self.sources))
    }
}

impl<'a> Judge for Gate<'a> {
    type Build = Planned<'a>;
    type Class = Class;

    fn left(&self, build: &Planned<'a>) -> Result<Vec<Class>, Failure> {
        Ok(build.explored.found.failures.iter().map(|found| self.class(found)).collect())
    }

    fn is_stopped(&self) -> bool {
        self.conditions.is_stopped()
    }

    fn is_over(&self) -> bool {
        self.conditions.is_over()
    }
}

impl<'a> Search<'a> {
    pub(crate) fn new(problem: Problem<'a>) -> Self {
        let code = problem.parts.iter().map(|part| (UserCode::of(&part.inputs.program), None)).collect();
        let gate = Gate { conditions: problem.conditions, sources: problem.original.sources() };
        let (of_original, tried, beyond_atomicity, given_up, memory_orders, forcing) = Default::default();
        Self { problem, gate, code, of_original, tried, locks_in_a_row: 0, beyond_atomicity, given_up, memory_orders, forcing }
    }

    /// Why a failure of the last state is left.
    pub(crate) fn reason(&self, found: &FoundFailure) -> Unrepaired {
        self.given_up.get(&self.gate.class(found)).copied().unwrap_or(Unrepaired::Stopped)
    }

    /// A failure in words. The diagnosis has the user's call where the failure is inside the C++ library.
    pub(crate) fn title(&self, found: &FoundFailure) -> String {
        let (class, (before, diagnoses)) = (self.gate.class(found), self.problem.before);
        let known = before.found.failures.iter().zip(diagnoses).find(|(same, _)| self.gate.class(same) == class);
        format!("{} at {}", class.0, known.map_or(&class.1, |(_, diagnosis)| &diagnosis.location))
    }

    /// Explores the inferred repairs alone.
    pub(crate) fn start(&self) -> Result<State<Self>, Failure> {
        self.explore(Vec::new(), Locks::Repairs)?.ok_or_else(|| Failure::internal("the checker rejects the inferred plan"))
    }

    /// Infers, builds and explores. `None` if the checker rejects a plan.
    pub(crate) fn explore(&self, added: Vec<Added>, locks: Locks) -> Result<Option<State<Self>>, Failure> {
        let Problem { parts, original, conditions, output, .. } = self.problem;
        (conditions.observer)(Event::Inferring);
        let mut decisions = Vec::new();
        for (n, part) in parts.iter().enumerate() {
            let own: Vec<&Stored> = added.iter().filter(|added| added.part == n).map(|added| &added.entry).collect();
            let mut decision = part.inputs.infer_with(&own)?;
            decision.plan.memory_orders = part.memory_orders(&self.memory_orders);
            if !decision.inferred.certificate.checked {
                return Ok(None);
            }
            decisions.push(decision);
        }
        let plans = decisions.iter().rev().map(|decision| decision.plan.clone()).chain(original.subject.plan.clone());
        let plan = plans.reduce(joined).map(|plan: Plan| if locks == Locks::Repairs { plan.repairs() } else { plan });
        let runner =
            conditions.runner(Subject { program: output.to_owned(), plan, ..Subject::clone(&original.subject) }, Build::Hardened)?;
        // A failure that stays must not hide the others.
        let end = if self.given_up.is_empty() { End::FirstFailure } else { End::Strategy };
        let found_after = self.problem.before.0.found.failures.iter().map(|found| found.first);
        let latest = found_after.chain(added.iter().filter_map(|added| added.found_after)).max();
        let explored = conditions.rounds.search(&runner, end, conditions.outlasting(latest.unwrap_or(0)))?;
        let explored = self.forcing.after(conditions.rounds, &runner, end, explored)?;
        Ok(Some(State { added, build: Planned { decisions, runner, explored } }))
    }

    /// Excludes a failure that the user brought. Returns whether that worked.
    pub(crate) fn exclude(&mut self, best: &mut State<Self>, runner: &Runner<'_>, replayed: &Explored) -> Result<bool, Failure> {
        let found = &replayed.found.failures[0];
        let failing = Failing { class: self.gate.class(found), found, explored: replayed };
        while best.added.is_empty()
            && !self.gate.is_over()
            && let Some(next) = self.next(runner, &failing)?
        {
            if let Some(state) = self.advanced(best, Some(Added { found_after: None, ..next }))? {
                *best = state;
            }
        }
        Ok(!best.added.is_empty())
    }

    /// Explores with one more constraint, and without those against a failure that was given up. An order that has to be revoked would
    /// stall the program, and is taken back.
    fn advanced(&self, best: &State<Self>, next: Option<Added>) -> Result<Option<State<Self>>, Failure> {
        let kept = best.added.iter().filter(|added| !self.given_up.contains_key(&added.against));
        let mut added: Vec<Added> = kept.cloned().chain(next).collect();
        while let Some(state) = self.explore(added.clone(), Locks::Repairs)?.filter(|_| !self.gate.is_stopped()) {
            let Some(revoked) = revoked_order(&state) else { return Ok(Some(state)) };
            added.remove(revoked);
            if added == best.added {
                break;
            }
        }
        Ok(None)
    }

    /// Adds constraints, and drops those that are not needed. Each that is dropped costs a full search, so likely groups go first.
    pub(crate) fn repair(&mut self, best: &mut State<Self>) -> Result<(), Failure> {
        self.grow(best)?;
        // The last one was added because all the others left a failure.
        let needed = best.added.last().filter(|last| last.found_after.is_some()).cloned();
        if best.added.len() > 2 {
            self.drop_if_needless(best, &Vec::from_iter(0..best.added.len() - 1))?;
            let locks: Vec<usize> = (0..best.added.len()).filter(|&n| !best.added[n].entry.enforce.is_order()).collect();
            if !locks.is_empty() {
                self.drop_if_needless(best, &locks)?;
            }
        }
        self.prune(best, best.added.iter().take_while(|added| Some(*added) != needed.as_ref()).count())
    }

    /// Searches from the inferred plan, and stores the constraints that removed their failures. The result has only those.
    pub(crate) fn repair_and_store(&mut self) -> Result<State<Self>, Failure> {
        let mut best = self.start()?;
        self.repair(&mut best)?;
        if !best.added.is_empty() && self.given_up.is_empty() && best.build.failures().next().is_some() {
            // The time is over, and the last search ended at its first failure. So it has not shown that the others are gone.
            let conditions = self.problem.conditions;
            let latest = best.added.iter().filter_map(|added| added.found_after).max().unwrap_or(0);
            let mut whole = conditions.rounds.search(&best.build.runner, End::Strategy, conditions.outlasting(latest))?;
            if whole.timed_out || conditions.is_stopped() {
                best.added.clear();
                whole = self.problem.before.0.clone();
            }
            best.build.explored = sequence::joined(best.build.explored, whole);
        }
        let left = self.gate.left(&best.build)?;
        best.added.retain(|added| !left.contains(&added.against));
        for (n, part) in self.problem.parts.iter().enumerate() {
            part.store(part.project.constraints()?, in_part(&best.added, n))?;
        }
        Ok(best)
    }

    /// The best constraint not tried yet. If there is none, the failure is given up.
    fn next(&mut self, runner: &Runner<'_>, failing: &Failing<'_>) -> Result<Option<Added>, Failure> {
        let (against, found) = (failing.class.clone(), failing.found);
        let goal = if self.beyond_atomicity.contains(&against) { Goal::Everything } else { self.problem.goal };
        let (part, proposal) = match self.choose(goal, runner, failing)? {
            Ok(chosen) => chosen,
            // An order cannot pause, so it takes a real failure.
            Err(_) if goal == Goal::Atomicity && !is_difference(found.kind, self.problem.conditions.surroundings) => {
                self.beyond_atomicity.insert(against);
                return self.next(runner, failing);
            }
            Err(why) => {
                self.given_up.extend((!self.gate.is_stopped()).then_some((against, why)));
                return Ok(None);
            }
        };
        let (enforce, as_pairs) = (proposal.constraint.clone(), !proposal.pairs.is_empty());
        let (summary, failure) = (proposals::summary(&self.code[part].0, &enforce), self.title(found));
        (self.problem.conditions.observer)(Event::Trying { constraint: &summary, failure: &failure });
        self.locks_in_a_row = if enforce.is_order() { 0 } else { self.locks_in_a_row + 1 };
        self.tried.insert(proposal, against.clone());
        let text = self.schedule(runner, failing);
        let schedule = schedule_name(&text);
        let precaution =
            is_difference(found.kind, self.problem.conditions.surroundings) && !self.problem.parts[part].inputs.is_unserializable(&enforce);
        let entry = Stored { summary, failure, schedule, as_pairs, precaution, outdated: false, unverified: false, enforce };
        Ok(Some(Added { part, entry, schedule: text, against, found_after: Some(found.first) }))
    }

    /// A constraint and the part that it lies in. Libraries come first.
    fn choose(&mut self, goal: Goal, runner: &Runner<'_>, failing: &Failing<'_>) -> Result<Result<(usize, Proposal), Unrepaired>, Failure> {
        let (Problem { parts, original, before: (before, _), .. }, &Failing { ref class, found, explored }) = (self.problem, failing);
        let tried = self.tried.values().filter(|other| *other == class).count();
        if let Some(why) = goal.declines(found.kind).or((tried >= goal.most_tried()).then_some(Unrepaired::NoConstraint(tried))) {
            return Ok(Err(why));
        }
        let (explanation, [mut locks, mut orders]) = (Explanation::of(runner, explored, found), [Vec::new(), Vec::new()]);
        let unhardened = before.found.failures.iter().position(|same| self.gate.class(same) == *class).filter(|_| original.has_clients());
        for (n, (code, passing)) in self.code.iter_mut().enumerate() {
            if matches!(found.kind, FailureKind::LostWakeUp | FailureKind::DeadlockCondition) {
                locks.push((n, remedy::wake_ups(&Execution::of(code, explanation.trace()?))));
                if found.kind == FailureKind::LostWakeUp || goal == Goal::Atomicity {
                    continue;
                }
            }
            let mut remedies = Remedies::of(code, &explanation)?;
            if let Some(same) = unhardened {
                let all = match self.of_original.entry(n) {
                    Entry::Occupied(known) => known.into_mut(),
                    Entry::Vacant(new) => new.insert(Remedies::of_all(code, original, before)?),
                };
                remedies.add(code, &all[same], all);
            }
            let passing: &[Execution] = match passing {
                Some(passing) => passing,
                None if goal == Goal::Atomicity && !remedies.may_start_early() => &[],
                None => passing.insert(proposals::passing(self.problem.conditions.rounds, original, code)?),
            };
            if goal == Goal::Everything && passing.is_empty() && before.found.outcomes.is_empty() && explored.found.outcomes.is_empty() {
                return Ok(Err(Unrepaired::AlwaysFails));
            }
            let passing = Passing { samples: passing, profile: Some(&parts[n].inputs.observations) };
            let [own_locks, own_orders] =
                if goal == Goal::Everything { remedies.locks_and_orders(passing) } else { [remedies.locks(passing), Vec::new()] };
            locks.push((n, own_locks));
            orders.push((n, own_orders));
        }
        for (n, constraints) in if self.locks_in_a_row < LOCKS_FIRST { [locks, orders] } else { [orders, locks] }.concat() {
            let inputs = &parts[n].inputs;
            let is_stored = |new: &Proposal| {
                inputs.constraints.iter().any(|old| !old.precaution && old.enforce == new.constraint && old.pairs() == new.pairs)
            };
            let is_new = |new: &Proposal| !self.tried.contains_key(new) && !is_stored(new);
            if let Some(new) = inputs.proposals(constraints).into_iter().find(is_new) {
                return Ok(Ok((n, new)));
            }
        }
        Ok(Err(if found.kind == FailureKind::LostWakeUp { Unrepaired::LostWakeUp } else { Unrepaired::NoConstraint(tried) }))
    }

    /// A schedule of a failure; if possible one of the original, because the builds in between are not kept.
    fn schedule(&self, runner: &Runner<'_>, failing: &Failing<'_>) -> String {
        let Problem { original, before: (before, _), .. } = self.problem;
        match before.found.failures.iter().find(|same| self.gate.class(same) == failing.class) {
            Some(same) => conclusion::schedule(original, before, same, &self.gate.sources),
            None => conclusion::schedule(runner, failing.explored, failing.found, &self.gate.sources),
        }
        .to_string()
    }
}

impl<'a> Repair for Search<'a> {
    type Judge = Gate<'a>;
    type Candidate = Added;

    fn judge(&self) -> &Gate<'a> {
        &self.gate
    }

    fn is_open(&self, _: &State<Self>, class: &Class) -> bool {
        !self.given_up.contains_key(class)
    }

    fn attempt(&mut self, state: &State<Self>, open: &[Class]) -> Result<Option<State<Self>>, Failure> {
        let Planned { runner, explored, .. } = &state.build;
        let found = explored.found.failures.iter().find(|found| self.gate.class(found) == open[0]).expect("the gate has named it");
        let next = self.next(runner, &Failing { class: open[0].clone(), found, explored })?;
        let has_useless = state.added.iter().any(|added| self.given_up.contains_key(&added.against));
        // Only the first failure to be given up cut its search short.
        if next.is_some() || has_useless || self.given_up.len() == 1 { self.advanced(state, next) } else { Ok(None) }
    }
}

impl Prune for Search<'_> {
    /// Candidates, by their indices.
    type Cut = [usize];

    fn without(&mut self, state: &State<Self>, dropped: &[usize]) -> Result<Option<State<Self>>, Failure> {
        let rest = (0..state.added.len()).filter(|n| !dropped.contains(n)).map(|n| state.added[n].clone());
        if self.gate.is_over() { Ok(None) } else { self.explore(rest.collect(), Locks::Repairs) }
    }

    fn confirms(&self, smaller: &State<Self>, full: &State<Self>) -> Result<bool, Failure> {
        let (explored, mut dropped) = (&smaller.build.explored, full.added.iter().filter(|added| !smaller.added.contains(added)));
        // A search that was too short to find a failure again says nothing about it.
        let is_long = dropped.all(|added| added.found_after.is_some_and(|first| explored.executions >= first.saturating_mul(EFFORT)));
        Ok((is_long || explored.is_exhaustive()) && revoked_order(smaller).is_none())
    }
}

/// Where the schedule with this text is stored beside its constraint.
pub(crate) fn schedule_name(text: &str) -> String {
    format!("schedules/fixed-{:016x}.schedule", fnv1a(text.as_bytes()))
}

/// The constraints that lie in one part, each with the text of its schedule.
pub(crate) fn in_part(added: &[Added], part: usize) -> impl Iterator<Item = (&Stored, &str)> {
    added.iter().filter(move |added| added.part == part).map(|added| (&added.entry, added.schedule.as_str()))
}

impl Planned<'_> {
    /// What went wrong in its executions. To hit a limit shows nothing.
    pub(crate) fn failures(&self) -> impl Iterator<Item = &FoundFailure> {
        self.explored.found.failures.iter().filter(|found| is_failure(found))
    }
}

/// An added order that some execution had to revoke. Each plan ends with its orders, in the order of their constraints.
fn revoked_order(State { added, build }: &State<Search<'_>>) -> Option<usize> {
    let mut end = 0;
    build.decisions.iter().enumerate().rev().find_map(|(part, decision)| {
        end += decision.plan.locks.len();
        let orders = (0..added.len()).rev().filter(|&n| added[n].part == part && added[n].entry.enforce.is_order());
        let mut entries = orders.zip((0..end).rev());
        entries.find(|(_, lock)| build.explored.early_ends.iter().any(|early| early.lock.index() == *lock)).map(|(n, _)| n)
    })
}
