//! The call stacks of a failure, from a trace of its schedule. Its position alone may be in a wrapper that all of a project uses.

use std::collections::{BTreeMap, BTreeSet};

use explorer::protocol::found::FoundFailure;
use model::event::EventKind;
use model::ids::SiteKey;
use model::report::FailureKind;
use model::trace::Record;
use serde::Serialize;

use super::failure::Explanation;
use super::frames::Frame;
use super::holds;
use crate::build::sources::Sources;
use crate::check::exploration::disposal;
use crate::check::traced::disposed_at;
use crate::check::verdict::is_deadlock;

/// A guard, a portable mutex and its backend may lie between a lock and the code that wants it.
const CALLERS_SHOWN: usize = 4;

/// The call stacks of one failure.
#[derive(Clone, Debug, Default)]
pub(crate) struct CallStacks {
    /// The failing thread's first.
    pub(crate) backtraces: Vec<Backtrace>,
    /// The position of [`caller_of_abort`].
    pub(crate) caller: Option<String>,
}

/// A call stack that has a part in a failure.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Backtrace {
    /// The numbers of the threads that have it.
    pub threads: Vec<u32>,
    /// What they do there.
    pub role: Role,
    /// The user's frames, innermost first. Never empty.
    pub stack: Vec<Frame>,
    /// How many of the innermost frames tell this bug from others.
    #[serde(skip)]
    telling: usize,
}

/// What a thread does at a [`Backtrace`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// It fails.
    Fails,
    /// It waits when the program hangs.
    Waits,
    /// It freed the memory that is used.
    Freed,
    /// It destroyed the synchronization object that is used.
    Destroyed,
    /// It took a lock that a thread waits for.
    Locked,
}

impl CallStacks {
    /// What makes failures at one position different bugs: the calls within libraries that lead to them. Without those, the nearest caller counts.
    pub(crate) fn telling(&self) -> BTreeSet<Vec<&str>> {
        let telling = self.backtraces.iter().filter(|own| own.telling > 0);
        telling.map(|own| own.stack.iter().take(own.telling).map(|frame| frame.location.as_str()).collect()).collect()
    }
}

/// Where the function was called that has called `abort`. Many projects have one such function for all their checks.
pub(super) fn caller_of_abort(explanation: &Explanation<'_>, shown: &FoundFailure, sources: &Sources<'_>) -> Option<SiteKey> {
    let origin = (shown.thread.filter(|_| shown.kind == FailureKind::Assert && shown.location.is_none())?, shown.site);
    let stacks = explanation.stacks(sources, |_, record| record.origin().filter(|own| *own == origin));
    let [outer, inner] = stacks.iter().rev().find_map(|(_, stack)| stack.last_chunk())?;
    Some(outer.site).filter(|&call| sources.callee(call) == Some(inner.function))
}

/// Those of a failure. None if its schedule is too long to trace, or does not fail again in time.
pub(super) fn of(explanation: &Explanation<'_>, sources: &Sources<'_>) -> Vec<Backtrace> {
    use FailureKind::{DataRace, ExitStatus, OutputMismatch};
    let Explanation { found, traced, .. } = explanation;
    // A failed expectation is known only from the output, and has no site.
    let has_place = is_deadlock(found.kind) || found.site.is_some();
    if !has_place || matches!(found.kind, DataRace | ExitStatus | OutputMismatch) || (traced.runner.limits.stop)() {
        return Vec::new();
    }
    let is_same = |again: &&FoundFailure| (again.kind, again.site, &again.location) == (found.kind, found.site, &found.location);
    let Some(found) = traced.explored().ok().and_then(|again| again.found.failures.iter().find(is_same)) else { return Vec::new() };
    let (roles, mut all) = (roles(found, traced.records()), Vec::new());
    for ((role, record), frames) in explanation.stacks(sources, |at, record| Some((*roles.get(&at)?, *record))) {
        let Some(((thread, _), innermost)) = record.origin().zip(frames.last()) else { continue };
        let is_first = found.thread == Some(thread) && matches!(role, Role::Fails | Role::Waits);
        let telling = match frames.iter().rev().take_while(|frame| sources.is_from_library(frame.function)).count() {
            _ if role != Role::Waits && !(is_first && innermost.is_calling && found.location.is_none()) => 0,
            0 if is_first => 2,
            in_libraries => in_libraries,
        };
        let mut stack = Frame::stack(frames.iter().rev().map(|frame| frame.site), None, sources);
        Frame::trim(&mut stack);
        // Idle workers wait for something else.
        let wants_lock = matches!(record, Record::Pending(own) if matches!(own.kind.kind(), EventKind::Lock | EventKind::ReadLock));
        all.push(([!is_first, !wants_lock, role != Role::Locked], Backtrace { threads: vec![thread.0], role, stack, telling }));
    }
    all.sort_by_key(|&(rank, _)| rank);
    merged(all.into_iter().map(|(_, backtrace)| backtrace))
}

/// For a report without stacks: the callers of each wait and lock of a deadlock, if they lie in other files, as those of a wrapper do.
pub(super) fn callers_in_deadlock(explanation: &Explanation<'_>, sources: &Sources<'_>) -> Vec<String> {
    let line = |Backtrace { threads, role, stack, .. }: Backtrace| {
        let callers = stack[1..].iter().take(CALLERS_SHOWN).map(|frame| format!("{} ({})", frame.function, frame.location));
        let does = if role == Role::Locked { "took the lock" } else { "waits" };
        let is_apart = stack.iter().any(|frame| frame.location.split(':').next() != stack[0].location.split(':').next());
        is_apart.then(|| format!("t{} {does} in {}, called from {}", threads[0], stack[0].function, Vec::from_iter(callers).join(", ")))
    };
    if is_deadlock(explanation.found.kind) { of(explanation, sources).into_iter().filter_map(line).collect() } else { Vec::new() }
}

/// The records whose stacks are shown, by their indices.
fn roles(found: &FoundFailure, records: &[Record]) -> BTreeMap<usize, Role> {
    if is_deadlock(found.kind) {
        let waits = |record: &Record| matches!(record, Record::Pending(operation) if operation.kind.access().is_none());
        let holds = holds::blocking(records).into_iter().map(|hold| (hold.since, Role::Locked));
        return (0..records.len()).filter(|&at| waits(&records[at])).map(|at| (at, Role::Waits)).chain(holds).collect();
    }
    let Some(thread) = found.thread else { return BTreeMap::new() };
    let Some(last) = records.iter().rposition(|record| record.origin() == Some((thread, found.site))) else { return BTreeMap::new() };
    let end =
        disposal(found).and_then(|own| Some((disposed_at(own, thread, records)?, if own.frees { Role::Freed } else { Role::Destroyed })));
    end.into_iter().chain([(last, Role::Fails)]).collect()
}

/// One for all threads that do the same, as those of a pool.
fn merged(all: impl Iterator<Item = Backtrace>) -> Vec<Backtrace> {
    let mut distinct: Vec<Backtrace> = Vec::new();
    for own in all {
        match distinct.iter_mut().find(|known| (known.role, &known.stack) == (own.role, &own.stack)) {
            Some(known) => known.threads.extend(own.threads),
            None => distinct.push(own),
        }
    }
    distinct
}
