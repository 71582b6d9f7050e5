//! What a failing schedule shows, in terms of the source.

use std::collections::BTreeMap;
use std::time::Instant;

use explorer::target::found::{FoundFailure, TakenStep};
use explorer::target::page::C11;
use explorer::target::watch::{Explored, Limits};
use explorer::violation::{Pairs, Violation, violations};
use model::event::EventKind;
use model::ids::ThreadId;
use model::pair::{Atomicity, Rw};
use model::prediction::direction::LONG_STEPS;
use model::report::{Build, FailureKind};
use model::rust;
use predictor::execution::Execution;

use super::callers::Callers;
use super::exploration::{self, Task};
use super::holds;
use super::memory::misses_store;
use super::missed::missed_stores;
use super::passing::Passing;
use super::tasks::{self, Story};
use super::unprotected::{Protection, Unprotected};
use super::verdict::stacks::Stacks;
use super::verdict::{Needs, is_deadlock, timing};
use super::violated::{by_calls, likeliest};
use crate::build::sources::Sources;

/// So many failures are replayed to find the user's calls.
const MOST_REPLAYED: usize = 40;
/// A timeline has so many steps on each side of the critical one, and at its end.
const AROUND: u64 = 40;
const CALLED_FROM: &str = "called from ";

/// What is known about a failure beyond its entry in the report.
#[derive(Clone, Debug)]
pub struct Diagnosis {
    /// Where it is; inside the C++ library, the user's call that led there.
    pub location: String,
    /// The number of steps in its schedule.
    pub length: usize,
    /// The steps around the critical one and at the end, with their numbers from 1.
    pub timeline: Vec<(usize, Step)>,
    /// From where on the schedule fails, if that was sampled.
    pub critical: Option<Critical>,
    /// Further lines: what each thread of a deadlock waits for, where a block was freed.
    pub details: Vec<String>,
    /// The pairs that the schedule interleaves, the likeliest cause first. `None` for kinds of failure that atomicity does not explain.
    pub interleavings: Option<Vec<Interleaving>>,
}

impl Diagnosis {
    /// Where the function was called that has called `abort`. Many projects have one such function for all their checks.
    pub(crate) fn caller(&self) -> Option<&str> {
        self.details.first()?.strip_prefix(CALLED_FROM)
    }
}

/// Two consecutive accesses of one thread to one address, and a remote access between them that no serial order explains.
/// For a use after free: the thread's last step before the free, the free, and the use.
#[derive(Clone, Debug)]
pub struct Interleaving {
    /// The first access.
    pub first: Step,
    /// The other thread's access.
    pub remote: Step,
    /// The second access.
    pub second: Step,
    /// In a hardened build: why no lock prevented it.
    pub unprotected: Option<Unprotected>,
}

/// From where on every sampled continuation of a schedule failed. This is no proof.
#[derive(Clone, Debug)]
pub enum Critical {
    /// Some continuations of the whole schedule pass.
    Never,
    /// Every random schedule failed.
    Start,
    /// After this step.
    After {
        /// Its number, from 1.
        number: usize,
        /// The length of the schedule.
        of: usize,
        /// What it does.
        step: Step,
    },
}

/// One step of a schedule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Step {
    /// The thread that takes it. In a pair or a critical step it may stand for an async task, so name it by [`Self::actor`].
    pub thread: ThreadId,
    /// The operation: `read`, `lock`, `free`.
    pub operation: String,
    /// The variable, if it has a name.
    pub variable: Option<String>,
    /// `FILE:LINE:COLUMN`, if known.
    pub position: Option<String>,
}

impl Step {
    /// The name of its thread or task: `t1`, `task 2`.
    #[must_use]
    pub fn actor(&self) -> String {
        tasks::actor(self.thread)
    }

    fn of(step: &TakenStep, sources: &Sources<'_>) -> Self {
        Self {
            thread: step.thread,
            operation: sources.verb(step.site, step.kind),
            variable: step.site.and_then(|site| sources.variable(site)).map(str::to_owned),
            position: step.site.and_then(|site| sources.position(site)).map(str::to_owned),
        }
    }
}

impl Interleaving {
    fn of(steps: &[TakenStep; 3], sources: &Sources<'_>) -> Self {
        let [first, remote, second] = steps.each_ref().map(|step| Step::of(step, sources));
        Self { first, remote, second, unprotected: None }
    }
}

/// How much is found out about a failure.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Depth {
    /// Its place and its steps, by one replay.
    Steps,
    /// Also its stalls and the pairs that cause it, which takes up to twenty more runs.
    Cause,
}

/// One diagnosis for each failure of an exploration. All replays share the time of the task; the later ones are left out when it is over.
pub(super) fn diagnose(task: &Task<'_>, explored: &Explored, sources: &Sources<'_>, depth: Depth) -> Vec<Diagnosis> {
    let (subject, build) = (task.subject, task.gated.build);
    let plan = subject.plan.as_ref().filter(|_| build == Build::Hardened && !explored.found.failures.is_empty());
    // `sources` warns if the program cannot be extracted.
    let program = plan.and_then(|_| subject.extracted(task.observer).ok());
    let protection = plan.zip(program.as_ref()).map(|(plan, program)| Protection {
        plan,
        program,
        sites: program.sites(),
        evidence: subject.project.profile().ok().map(|profile| profile.evidence()),
        early_ends: &explored.early_ends,
    });
    let passing = Passing::of(task, explored, sources);
    let begin = Instant::now();
    let diagnosis = |(n, found): (usize, &FoundFailure)| {
        let whole = task.limits.whole.map(|whole| whole.saturating_sub(begin.elapsed()));
        let task = &Task { limits: Limits { whole, ..task.limits }, ..*task };
        let is_replayed =
            n < MOST_REPLAYED && (n == 0 || whole.is_none_or(|left| !left.is_zero())) && !task.left().is_zero() && !(task.limits.stop)();
        let is_explained = is_replayed && depth == Depth::Cause;
        let stall = match (is_explained && found.kind != FailureKind::DataRace).then(|| timing::needs(task, explored, found, sources)) {
            Some(Ok(Needs::Stall(Some(stall)))) => {
                let missed = stall.missed_signal.as_ref().map(|missed| format!("; {missed}")).unwrap_or_default();
                Some(format!("timing: in this schedule {stall}{missed}"))
            }
            Some(Ok(Needs::Little)) => {
                timing::short_stall(task, explored, found, sources).map(|stall| format!("timing: in this schedule {stall}"))
            }
            Some(Ok(Needs::StillClock)) => Some("timing: in this schedule no time passes between two readings of the clock".to_owned()),
            _ => None,
        };
        let replay = exploration::replay_of(found, explored.habits);
        let unmapped = found.minimized.as_ref().unwrap_or(&found.steps);
        let found = &if is_replayed { Callers::of(task, &replay, found.site, sources) } else { Callers::default() }.failure(found);
        let steps = found.minimized.as_deref().unwrap_or_default();
        let is_weak = explored.habits & C11 != 0 && misses_store(found);
        let missed = if is_weak && is_replayed { missed(&Task { setup: &replay, ..*task }, found.kind) } else { Vec::new() };
        let caller = is_explained.then(|| caller_of_abort(&Task { setup: &replay, ..*task }, found, sources)).flatten();
        let fatal = if is_explained { use_after_end(&Task { setup: &replay, ..*task }, found) } else { None };
        let story = is_explained.then(|| Story::of(&Task { setup: &replay, ..*task })).flatten();
        let order = story.as_ref().and_then(|story| story.departures(steps, sources));
        let stall = story.as_ref().and_then(|story| story.stall(steps, sources)).filter(|_| stall.is_none()).or(stall);
        let hangs = is_explained && (is_deadlock(found.kind) || found.kind == FailureKind::DeadlockSelf);
        let records = hangs.then(|| exploration::trace(&Task { setup: &replay, ..*task }).ok()).flatten();
        let holds = records.map(|(_, records)| holds::told(&records, sources)).unwrap_or_default();
        let in_package = || {
            let is_foreign = |site| sources.is_in_library(site) || sources.is_in_dependency(site);
            Callers::outside(&is_foreign, task, &replay, None, sources).steps(unmapped)
        };
        let uses_dependency =
            story.is_none() && is_explained && steps.iter().filter_map(|step| step.site).any(|site| sources.is_in_dependency(site));
        let calls = uses_dependency.then(in_package);
        let is_shown =
            |number: usize| [found.critical, Some(steps.len() as u64)].iter().flatten().any(|at| at.abs_diff(number as u64) < AROUND);
        Diagnosis {
            location: exploration::location(found, sources),
            length: steps.len(),
            timeline: (1..)
                .zip(steps)
                .filter(|(number, _)| is_shown(*number))
                .map(|(number, step)| (number, Step::of(step, sources)))
                .collect(),
            critical: match &story {
                // The last step is in the runtime or the standard library, and says nothing.
                Some(_) if found.critical == Some(steps.len() as u64) && !found.comes_out => None,
                story => story.as_ref().and_then(|story| critical_of_task(found, story, sources)).or_else(|| critical(found, sources)),
            },
            details: caller
                .iter()
                .chain(&stall)
                .chain(&order)
                .chain(&missed)
                .chain(&holds)
                .chain(&found.details)
                .map(|detail| sources.resolve(detail))
                .collect(),
            interleavings: match story.filter(|_| fatal.is_none() && has_pairs(found.kind)) {
                _ if depth == Depth::Steps || is_weak => None,
                Some(story) => Some(story.pairs(found.critical, sources).iter().map(|pair| Interleaving::of(pair, sources)).collect()),
                None => interleavings(found, (unmapped, calls.as_deref(), fatal), (sources, &passing), protection.as_ref()),
            },
        }
    };
    explored.found.failures.iter().enumerate().map(diagnosis).collect()
}

/// A line that says where the function was called that has called `abort`.
fn caller_of_abort(replay: &Task<'_>, found: &FoundFailure, sources: &Sources<'_>) -> Option<String> {
    let origin = (found.thread.filter(|_| found.kind == FailureKind::Assert && found.location.is_none())?, found.site);
    let (mut stacks, mut caller) = (Stacks::default(), None);
    for record in &exploration::trace(replay).ok()?.1 {
        let stack = stacks.follow(record, sources);
        if let ([.., outer, inner], true) = (stack, record.origin() == Some(origin)) {
            caller = Some(outer.site).filter(|&call| sources.callee(call) == Some(inner.function));
        }
    }
    caller.map(|site| format!("{CALLED_FROM}{site}"))
}

/// A line for each store that a replay misses on its way to a failure of this kind.
fn missed(replay: &Task<'_>, kind: FailureKind) -> Vec<String> {
    let failures = exploration::run(replay).map(|explored| explored.found.failures).unwrap_or_default();
    let missed = failures.iter().find(|found| found.kind == kind).map(missed_stores).unwrap_or_default();
    missed.into_values().map(|text| format!("weak memory: {text}")).collect()
}

/// Whether atomicity may explain a failure of this kind.
fn has_pairs(kind: FailureKind) -> bool {
    use FailureKind::{DataRace, DeadlockJoin, DeadlockLock, DeadlockSelf, Livelock};
    !matches!(kind, DataRace | DeadlockJoin | DeadlockLock | DeadlockSelf | Livelock)
}

/// `unmapped` are the failure's steps with their own sites, in place of the user's calls. `calls` have the package's calls in
/// place of its dependencies' sites. `fatal` comes first.
fn interleavings(
    found: &FoundFailure,
    (unmapped, calls, fatal): (&[TakenStep], Option<&[TakenStep]>, Option<Violation>),
    (sources, passing): (&Sources<'_>, &Passing<'_>),
    protection: Option<&Protection<'_>>,
) -> Option<Vec<Interleaving>> {
    if !has_pairs(found.kind) {
        return None;
    }
    let steps = &without_rusts_own(found, unmapped, sources);
    let critical = found.critical.and_then(|number| usize::try_from(number).ok()?.checked_sub(1));
    // Within one call of a dependency, the fault would be that dependency's.
    let across_calls = |violation: &Violation| calls.filter(|calls| calls[violation.first].site != calls[violation.second].site);
    let mut violated = calls.map(|calls| likeliest(&by_calls(steps, calls), critical, passing)).unwrap_or_default();
    violated.retain(|violation| across_calls(violation).is_some());
    if violated.is_empty() {
        violated = likeliest(steps, critical, passing);
    }
    if critical.is_none() && steps.len() > LONG_STEPS {
        // In a long schedule, code that runs all the time is interleaved by any context switch.
        violated.sort_by_cached_key(|violation| steps.iter().filter(|step| step.site == steps[violation.first].site).count());
    }
    if let Some(fatal) = fatal {
        // A pair on the same memory says more than the thread's previous step.
        let own = violated.iter().position(|other| (other.remote, other.second) == (fatal.remote, fatal.second));
        let fatal = own.map_or(fatal, |n| violated.remove(n));
        violated.insert(0, fatal);
    }
    let described = |violation: Violation| {
        let shown = across_calls(&violation).unwrap_or(steps);
        let step = |at: usize| Step { operation: sources.verb(unmapped[at].site, steps[at].kind), ..Step::of(&shown[at], sources) };
        let [first, remote, second] = [violation.first, violation.remote, violation.second].map(step);
        let accesses = steps[violation.first].site.zip(steps[violation.second].site);
        let unprotected = protection.zip(accesses).map(|(protection, accesses)| protection.explain(accesses, first.variable.as_deref()));
        Interleaving { first, remote, second, unprotected }
    };
    Some(violated.into_iter().map(described).collect())
}

/// For the use of something that another thread freed or destroyed: the user's last step before that, the end, and the use.
fn use_after_end(replay: &Task<'_>, found: &FoundFailure) -> Option<Violation> {
    let thread =
        found.thread.filter(|_| matches!(found.kind, FailureKind::UseAfterFree | FailureKind::DoubleFree | FailureKind::Misuse))?;
    let (steps, execution) = (found.minimized.as_ref()?, Execution::of(&exploration::trace(replay).ok()?.1, &|_| None));
    // Steps have no addresses of synchronization objects.
    let events = execution.events().iter().rev().filter(|event| event.does().is_some_and(|does| does != EventKind::Fail));
    let mut events =
        events.filter_map(|event| Some((event, event.operation.range?))).skip_while(|(event, _)| event.operation.thread != thread);
    let (_, used) = events.next()?;
    let (end, _) = events.find(|(event, range)| event.operation.kind.access() == Some(Rw::Write) && range.overlaps(used))?;
    let is_own = |step: &TakenStep| step.thread == thread && step.site.is_some() && step.kind != EventKind::Fail.code();
    let remote = (end.step as usize).checked_sub(1).filter(|&at| steps.get(at).is_some_and(|step| step.thread != thread))?;
    let second = steps.iter().rposition(is_own).filter(|&at| at > remote)?;
    Some(Violation { first: steps[..remote].iter().rposition(is_own)?, remote, second })
}

/// A failure's steps, of which those access nothing that cannot be its cause: the bookkeeping of Rust's standard library for threads,
/// locks and reference counts, which every schedule interleaves, and all that follows the panic.
fn without_rusts_own(found: &FoundFailure, unmapped: &[TakenStep], sources: &Sources<'_>) -> Vec<TakenStep> {
    let in_library = |step: &TakenStep| step.site.and_then(|site| sources.position(site)).filter(|place| rust::is_library_file(place));
    let counts_panic =
        |step: &TakenStep| step.site.and_then(|site| sources.variable(site)).is_some_and(|name| name.ends_with("PANIC_COUNT"));
    let panic = unmapped.iter().position(|step| Some(step.thread) == found.thread && counts_panic(step)).unwrap_or(usize::MAX);
    let shown = |(at, (step, own)): (usize, (&TakenStep, &TakenStep))| {
        let is_internal = in_library(own).is_some_and(|place| own.kind.word().starts_with("atomic-") || place.contains("/std/src/"));
        TakenStep { range: step.range.filter(|_| at < panic && !is_internal && in_library(step).is_none()), ..step.clone() }
    };
    found.minimized.as_ref().unwrap_or(&found.steps).iter().zip(unmapped).enumerate().map(shown).collect()
}

fn critical(found: &FoundFailure, sources: &Sources<'_>) -> Option<Critical> {
    if found.comes_out {
        return Some(Critical::Never);
    }
    let (number, steps) = (usize::try_from(found.critical?).ok()?, found.minimized.as_ref()?);
    let step = number.checked_sub(1).and_then(|at| steps.get(at));
    Some(step.map_or(Critical::Start, |step| Critical::After { number, of: steps.len(), step: Step::of(step, sources) }))
}

/// The first step in the workspace after which the failure is certain. The critical one itself may be a choice within the runtime.
fn critical_of_task(found: &FoundFailure, story: &Story, sources: &Sources<'_>) -> Option<Critical> {
    let (from, steps) = (usize::try_from(found.critical?).ok().filter(|_| !found.comes_out)?, found.minimized.as_ref()?);
    let (number, step) = story.next_in_workspace(steps, from, sources)?;
    let step = Step::of(&step, sources);
    let step = story.verb(number).map_or_else(|| step.clone(), |verb| Step { operation: verb.to_owned(), variable: None, ..step.clone() });
    Some(Critical::After { number, of: steps.len(), step })
}
