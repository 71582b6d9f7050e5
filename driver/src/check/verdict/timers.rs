//! The sleeps and timeouts of one schedule: how long threads stall across each, and whether the test or the code under test owns it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use explorer::protocol::detail::Timer;
use model::event::EventKind;
use model::ids::ThreadId;
use model::trace::Record;

use super::judge::Stall;
use super::owner::{self, Owner, TimerKind};
use super::stacks::{Frame, Stacks, described};
use crate::build::sources::Sources;

/// Any machine stalls threads for less than this in all, in nanoseconds.
const SHORT: u64 = 10_000_000;

/// Where a timer has ended.
pub(super) struct Ended {
    pub(super) thread: ThreadId,
    /// Its position in the trace.
    pub(super) at: usize,
    pub(super) is_in_library_thread: bool,
    kind: TimerKind,
    stack: Vec<Frame>,
    owner: Owner,
}

/// By step.
pub(super) fn ended(records: &[Record], timers: &BTreeSet<Timer>, sources: &Sources<'_>) -> BTreeMap<u64, Ended> {
    let steps: BTreeSet<u64> = timers.iter().map(|timer| timer.step).collect();
    let (mut stacks, mut last, mut all) = (Stacks::default(), None, BTreeMap::new());
    for (at, record) in records.iter().enumerate() {
        let stack = stacks.follow(record, sources);
        match *record {
            Record::Done(operation) if operation.kind.kind() == EventKind::Sleep || operation.kind.kind().is_timeout() => {
                let (thread, stack) = (operation.thread, stack.to_vec());
                let kind = if operation.kind.kind() == EventKind::Sleep { TimerKind::Sleep } else { TimerKind::Timeout };
                let (frames, creation) = (described(&stack, sources), described(stacks.creation(thread), sources));
                let owner = match owner::owner(kind, &frames, &creation) {
                    Owner::CodeUnderTest if passes_on(&records[at + 1..], thread) => Owner::Caller,
                    owner => owner,
                };
                last = Some(Ended { thread, at, is_in_library_thread: owner::is_library_thread(&frames, &creation), kind, stack, owner });
            }
            Record::Done(_) => last = None,
            Record::Step(step) if steps.contains(&step.into()) => all.extend(last.take().map(|ended| (u64::from(step), ended))),
            _ => {}
        }
    }
    all
}

/// Gives a library the timer after which its thread makes the last of these records without having been back in the test. The test had no
/// say in that.
pub(super) fn assign_to_library(ended: &mut BTreeMap<u64, Ended>, records: &[Record], sources: &Sources<'_>) {
    let Some((thread, _)) = records.last().and_then(Record::origin) else { return };
    let in_test = |record: &Record| {
        let function = record.origin().filter(|(own, _)| *own == thread).and_then(|(_, site)| sources.users_function(site?));
        function.is_some_and(|function| !sources.is_from_library(function))
    };
    let call = records.iter().rposition(in_test).map_or(records.len(), |at| at + 1)..records.len();
    let place = |timer: &Ended| {
        Vec::from_iter(timer.stack.iter().rev().take_while(|frame| sources.is_from_library(frame.function)).map(|frame| frame.site))
    };
    let own: Vec<_> = ended
        .values()
        .filter(|timer| timer.thread == thread && call.contains(&timer.at))
        .map(place)
        .filter(|sites| !sites.is_empty())
        .collect();
    ended.values_mut().filter(|timer| own.contains(&place(timer))).for_each(|timer| timer.owner = Owner::CodeUnderTest);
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

/// The timers that run during a long stall. The shortest stalls do not count, as long as they add up to little.
pub(super) fn crossed(timers: &BTreeSet<Timer>) -> Vec<Timer> {
    let mut by_length: Vec<&Timer> = timers.iter().collect();
    by_length.sort_by_key(|timer| timer.stall);
    let mut sum = 0_u64;
    let is_short = |timer: &&Timer| {
        sum = sum.saturating_add(timer.stall);
        sum < SHORT
    };
    let long: BTreeSet<u64> = by_length.into_iter().skip_while(is_short).map(|timer| timer.step).collect();
    // A deadline that is over before its wait begins may have been computed before the stall.
    let start = |timer: &Timer| if timer.span == 0 { 0 } else { timer.since + 1 };
    timers.iter().filter(|timer| start(timer) <= timer.step && long.range(start(timer)..=timer.step).next().is_some()).copied().collect()
}

/// The stalls of a schedule in all, by the timer that excuses most.
pub(super) fn longest(
    timers: &BTreeSet<Timer>,
    crossed: &[Timer],
    ended: &BTreeMap<u64, Ended>,
    has_tasks: bool,
    sources: &Sources<'_>,
) -> Option<Stall> {
    let owned = |timer: Timer| (ended.get(&timer.step).map_or(Owner::Test, |ended| ended.owner), timer);
    // A timer of the test is the one that its reader has to judge.
    let (owner, timer) = crossed.iter().copied().map(owned).max_by_key(|&(owner, timer)| (owner, timer.stall))?;
    let length = Duration::from_nanos(timers.iter().map(|timer| timer.stall).fold(0, u64::saturating_add));
    Some(Stall { length, timer: named(ended.get(&timer.step)?, has_tasks, sources), owner, missed_signal: None })
}

/// A timer, at the innermost line that the user has written.
fn named(Ended { thread, kind, stack, .. }: &Ended, has_tasks: bool, sources: &Sources<'_>) -> String {
    let is_in_dependency = |frame: &Frame| sources.is_in_dependency(frame.site);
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
            seconds if seconds < 0.9995 => write!(f, "a thread stalls for {:.0} ms across {}", (seconds * 1e3).max(1.0), self.timer),
            seconds => write!(f, "a thread stalls for {seconds:.1} s across {}", self.timer),
        }
    }
}

#[cfg(test)]
mod tests;
