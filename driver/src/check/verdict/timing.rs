//! Replays a failure to learn whether it comes again, and what it needs of the machine's timing.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use explorer::target::detail::{Remark, Timer};
use explorer::target::found::{FoundFailure, TakenStep};
use explorer::target::page::{BUSY, IDLE, LISTS_TIMERS, Note, STILL_CLOCK, TASKS, TIMELY, TIMERS};
use explorer::target::watch::Explored;
use model::event::EventKind;
use model::ids::ThreadId;
use model::report::FailureKind;
use model::trace::Record;

use super::judge::{Needs, Replay, Stall};
use super::owner::{self, Owner, TimerKind};
use super::stacks::{Frame, Stacks};
use crate::base::error::Failure;
use crate::base::seeded::Seeded;
use crate::build::sources::Sources;
use crate::check::exploration::{self, Task};

fn steps(found: &FoundFailure) -> &[TakenStep] {
    found.minimized.as_ref().unwrap_or(&found.steps)
}

/// Whether a failure comes again in a fresh process, with `more` habits.
pub(crate) fn replay(task: &Task<'_>, explored: &Explored, found: &FoundFailure, more: u64) -> Result<Replay, Failure> {
    if (task.limits.stop)() {
        return Ok(Replay::Unknown);
    }
    let scheduled = || exploration::replaying(steps(found).to_vec(), Some(found.kind), explored.habits | more);
    let setup = Seeded::of(explored, found).map_or_else(scheduled, Seeded::setup);
    let again = exploration::run(&Task { setup: &setup, ..*task })?;
    Ok(match again.found.divergence {
        None if again.found.failures.iter().any(|again| again.kind == found.kind) => Replay::Fails,
        None if again.timed_out && again.counts.schedules == 0 => Replay::Unknown,
        _ => Replay::Differs,
    })
}

/// Whether a failure's schedule has a timer or polls the clock.
fn is_timed(explored: &Explored, found: &FoundFailure) -> bool {
    let timers = [EventKind::Sleep, EventKind::WaitTimeout { by: None }, EventKind::LockTimeout { by: None }].map(EventKind::code);
    steps(found).iter().any(|step| timers.contains(&step.kind)) || explored.notes & Note::LateTime.bit() != 0
}

/// Whether a failure needs any stall at all. A patch must not be blamed for one that does.
pub(crate) fn needs_early_timer(task: &Task<'_>, explored: &Explored, found: &FoundFailure) -> Result<bool, Failure> {
    Ok(is_timed(explored, found) && replay(task, explored, found, TIMELY)? != Replay::Fails)
}

/// What a failure needs of the machine's timing.
pub(crate) fn needs(task: &Task<'_>, explored: &Explored, found: &FoundFailure, sources: &Sources<'_>) -> Result<Needs, Failure> {
    if explored.habits & TIMELY != 0 {
        return Ok(Needs::Little);
    }
    if Seeded::of(explored, found).is_some() {
        return Ok(if explored.notes & (TIMERS | Note::LateTime.bit()) == 0 { Needs::Little } else { Needs::Stall(None) });
    }
    if !is_timed(explored, found) {
        // Its steps took no time. A result that is computed from the clock counts only if it comes again where they take some.
        let is_result =
            matches!(found.kind, FailureKind::Assert | FailureKind::ExitStatus | FailureKind::OutputMismatch | FailureKind::Signal);
        let is_still = is_result && explored.notes & STILL_CLOCK != 0 && replay(task, explored, found, IDLE)? == Replay::Differs;
        return Ok(if is_still { Needs::StillClock } else { Needs::Little });
    }
    for machine in [BUSY, IDLE] {
        match replay(task, explored, found, machine)? {
            Replay::Fails => return Ok(Needs::Little),
            Replay::Unknown => return Ok(Needs::Unknown),
            Replay::Differs => {}
        }
    }
    let setup = exploration::replaying(steps(found).to_vec(), Some(found.kind), explored.habits | LISTS_TIMERS);
    let (traced, records) = exploration::trace(&Task { setup: &setup, ..*task })?;
    let timer = |remark: &String| if let Remark::Timer(timer) = Remark::read(remark)? { Some(timer) } else { None };
    // A replay that starts over reports them again.
    let timers: BTreeSet<Timer> = traced.found.remarks.iter().filter_map(timer).collect();
    let ended = ended(&records, &timers, sources);
    let stall = longest(&timers, &ended, explored.habits & TASKS != 0, sources);
    // An async runtime waits for the timers of all tasks, those of the test among them. And a thread that is told of a timeout may go
    // wrong all by itself.
    let is_tests = |stall: &Stall| explored.habits & TASKS != 0 || (stall.owner == Owner::Caller && is_callers_own(found, &ended));
    Ok(Needs::Stall(stall.map(|stall| if is_tests(&stall) { Stall { owner: Owner::Test, ..stall } } else { stall })))
}

/// Whether the failing thread runs none of the timers, and has itself freed or destroyed what it uses.
fn is_callers_own(found: &FoundFailure, ended: &BTreeMap<u64, Ended>) -> bool {
    // The first detail of such a failure begins with the thread that did.
    let ender = found.details.first().and_then(|detail| detail.split(' ').next()?.strip_prefix('t')?.parse().ok()).map(ThreadId);
    found.thread.is_some_and(|thread| ender == Some(thread) && ended.values().all(|timer| timer.thread != thread))
}

/// Where a timer has ended.
struct Ended {
    thread: ThreadId,
    kind: TimerKind,
    stack: Vec<Frame>,
    /// The stack at which its thread was created.
    creation: Vec<Frame>,
    /// Whether the thread then notifies, and goes on to wait again.
    is_passed_on: bool,
}

/// By step.
fn ended(records: &[Record], timers: &BTreeSet<Timer>, sources: &Sources<'_>) -> BTreeMap<u64, Ended> {
    let steps: BTreeSet<u64> = timers.iter().map(|timer| timer.step).collect();
    let (mut stacks, mut creations, mut last, mut all) = (Stacks::default(), BTreeMap::new(), None, BTreeMap::new());
    for (at, record) in records.iter().enumerate() {
        let stack = stacks.follow(record, sources);
        match *record {
            Record::Done(operation) => match operation.kind.kind() {
                EventKind::Create { .. } => drop(creations.insert(operation.operand, stack.to_vec())),
                kind if kind == EventKind::Sleep || kind.is_timeout() => {
                    let creation = creations.get(&operation.thread.0.into()).cloned().unwrap_or_default();
                    let kind = if kind == EventKind::Sleep { TimerKind::Sleep } else { TimerKind::Timeout };
                    last = Some(Ended {
                        thread: operation.thread,
                        kind,
                        stack: stack.to_vec(),
                        creation,
                        is_passed_on: passes_on(&records[at + 1..], operation.thread),
                    });
                }
                _ => last = None,
            },
            Record::Step(step) if steps.contains(&step.into()) => all.extend(last.take().map(|ended| (u64::from(step), ended))),
            _ => {}
        }
    }
    all
}

/// Whether a thread notifies before its next wait, and does not end instead.
fn passes_on(later: &[Record], thread: ThreadId) -> bool {
    use EventKind::{Broadcast, Exit, FutexWake, SemPost, Signal, Sleep, WaitRelease};
    let mut notifies = false;
    for record in later {
        let Record::Done(operation) = record else { continue };
        match operation.kind.kind() {
            _ if operation.thread != thread => {}
            Signal | Broadcast | SemPost | FutexWake => notifies = true,
            Exit => return false,
            kind if matches!(kind, WaitRelease { .. } | Sleep) || kind.is_timeout() => break,
            _ => {}
        }
    }
    notifies
}

fn longest(timers: &BTreeSet<Timer>, ended: &BTreeMap<u64, Ended>, has_tasks: bool, sources: &Sources<'_>) -> Option<Stall> {
    let stalls: BTreeSet<u64> = timers.iter().filter(|timer| timer.stall > 0).map(|timer| timer.step).collect();
    let frames = |stack: &[Frame]| -> Vec<owner::Frame> {
        let frame = |&Frame { function, site, .. }: &Frame| owner::Frame {
            function,
            callee: sources.callee(site),
            is_from_library: sources.is_from_library(function),
        };
        stack.iter().map(frame).collect()
    };
    let owner_of =
        |timer: &Timer| match ended.get(&timer.step).map(|at| (owner::owner(at.kind, &frames(&at.stack), &frames(&at.creation)), at)) {
            Some((Owner::CodeUnderTest, at)) if at.is_passed_on => Owner::Caller,
            found => found.map_or(Owner::Test, |(owner, _)| owner),
        };
    let crossed = timers.iter().filter(|timer| timer.since < timer.step && stalls.range(timer.since + 1..=timer.step).next().is_some());
    // A timer of the test is the one that its reader has to judge.
    let (owner, timer) = crossed.map(|timer| (owner_of(timer), timer)).max_by_key(|&(owner, timer)| (owner, timer.stall))?;
    let length = Duration::from_nanos(timers.iter().map(|timer| timer.stall).fold(0, u64::saturating_add));
    Some(Stall { length, timer: named(ended.get(&timer.step)?, has_tasks, sources), owner })
}

/// A timer, at the innermost line that the user has written.
fn named(Ended { thread, kind, stack, .. }: &Ended, has_tasks: bool, sources: &Sources<'_>) -> String {
    let is_in_dependency = |frame: &Frame| {
        let file = sources.position(frame.site).and_then(|place| place.split(':').next());
        file.is_some_and(|file| model::rust::is_source(file) && !model::rust::is_in_workspace(file))
    };
    // The runtime waits for the earliest timer of any task, so its stack shows none of them.
    if has_tasks && *kind == TimerKind::Timeout && stack.last().is_some_and(is_in_dependency) {
        return "an async task's sleep or timeout".to_owned();
    }
    let frame = stack.iter().rfind(|frame| !sources.is_from_library(frame.function) && !is_in_dependency(frame)).or(stack.last());
    let place = frame.and_then(|frame| sources.position(frame.site)).map(|place| format!(" at {place}")).unwrap_or_default();
    format!("{thread}'s {}{place}", if *kind == TimerKind::Sleep { "sleep" } else { "timeout" })
}

impl std::fmt::Display for Stall {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.length.as_secs_f64() {
            seconds if seconds < 1.0 => write!(f, "a thread stalls for {:.0} ms across {}", (seconds * 1e3).max(1.0), self.timer),
            seconds => write!(f, "a thread stalls for {seconds:.1} s across {}", self.timer),
        }
    }
}
