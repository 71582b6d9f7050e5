//! Orderings that make real threads repeat a failing execution.
//!
//! Each pair of conflicting operations keeps its order: the later one's segment starts after the earlier one's has ended. Vector clocks
//! leave out what thread creation, locks and earlier orderings imply. Segments that overlap in time cannot be ordered.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use model::event::EventKind::{BarrierArrive, Create, Exit, FutexWait, Join, WaitRelease};
use model::ids::{SiteKey, ThreadId};
use model::trace::Kind;
use predictor::execution::{Clock, Conflicts, Event, Use};
use predictor::ordered::{Arrange, Gather};

use super::log::{MAIN, PointId};
use super::segments::{Segment, Segments, Site, Visit, use_of};

/// A moment in a thread.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Moment {
    /// It starts.
    Starts,
    /// It arrives at a place.
    Reaches(Visit),
    /// It goes on from a place. Threads are held only here.
    Leaves(Visit),
    /// It has gone on from a place, and is blocked.
    Blocks(Visit),
    /// It ends.
    Ends,
}

/// The first moment comes before the second.
pub type Ordering = [(ThreadId, Moment); 2];

/// Times are indices in `trace`.
struct Failing<'a> {
    trace: &'a [Event],
    sites: &'a BTreeMap<SiteKey, Site>,
    roots: &'a BTreeMap<ThreadId, PointId>,
    culprit: Option<ThreadId>,
}

impl Failing<'_> {
    fn thread(&self, time: usize) -> ThreadId {
        self.trace[time].operation.thread
    }
}

struct Walk<'a> {
    failing: &'a Failing<'a>,
    segments: &'a Segments,
    clocks: BTreeMap<ThreadId, Clock>,
    /// The clock after each shared operation so far.
    after: HashMap<usize, Clock>,
    conflicts: Conflicts,
    /// When each thread was created.
    created: BTreeMap<ThreadId, usize>,
    ended: BTreeSet<ThreadId>,
    joins: usize,
    orderings: Vec<Ordering>,
}

/// Schedules to try. The first follows the execution. If that switches threads inside segments, the others run each segment in one piece,
/// when it began or when it ended, which often fails too.
///
/// `trace` starts with the function that gets the schedule. `sites` are those in source that can be edited. `roots` has the function in
/// which each thread can be named; other threads are not ordered. `culprit` is the thread that fails, or `None` for a deadlock.
#[must_use]
pub fn schedules(
    trace: &[Event],
    sites: &BTreeMap<SiteKey, Site>,
    roots: &BTreeMap<ThreadId, PointId>,
    culprit: Option<ThreadId>,
) -> Vec<Vec<Ordering>> {
    let failing = &Failing { trace, sites, roots, culprit };
    let mut all = vec![orderings(failing)];
    for anchor in [usize::max, usize::min] {
        let other = orderings(&Failing { trace: &uninterrupted(failing, anchor), ..*failing });
        all.extend((!all.contains(&other)).then_some(other));
    }
    all
}

/// The trace with each segment moved to one time, which `anchor` chooses from its first and its last. Segments that wait stay.
fn uninterrupted(failing: &Failing<'_>, anchor: fn(usize, usize) -> usize) -> Vec<Event> {
    let (trace, mut segments) = (failing.trace, Segments::of(failing.trace, failing.sites));
    let stays = |&time: &usize| {
        matches!(trace[time].does(), Some(Create { .. } | Join { .. } | WaitRelease { .. })) || matches!(trace[time].kind, Kind::Pending(_))
    };
    segments.of_thread.values_mut().flatten().filter(|segment| segment.shared.iter().any(stays)).for_each(|segment| segment.shared.clear());
    let mut times: Vec<usize> = (0..trace.len()).collect();
    times.arrange_by_key(|&time| match segments.of_thread[&failing.thread(time)][segments.at[time]].shared[..] {
        [first, .., last] if (first..=last).contains(&time) => anchor(first, last),
        _ => time,
    });
    times.into_iter().map(|time| trace[time]).collect()
}

/// The orderings, in the order of the execution.
fn orderings(failing: &Failing<'_>) -> Vec<Ordering> {
    let segments = &Segments::of(failing.trace, failing.sites);
    let (clocks, after, conflicts, created, ended, joins, orderings) = Default::default();
    let mut walk = Walk { failing, segments, clocks, after, conflicts, created, ended, joins, orderings };
    (0..failing.trace.len()).for_each(|time| walk.step(time));
    let mut seen = BTreeSet::new();
    walk.numbering().into_iter().chain(walk.orderings).filter(|ordering| seen.insert(*ordering)).collect()
}

impl Walk<'_> {
    fn step(&mut self, time: usize) {
        let (event, thread) = (&self.failing.trace[time], self.failing.thread(time));
        if let (Kind::Pending(_), Some(culprit)) = (event.kind, self.failing.culprit) {
            return self.hold_until_failure(time, culprit);
        }
        self.ended.extend((event.does() == Some(Exit)).then_some(thread));
        if self.segment(time).shared.binary_search(&time).is_err() {
            return;
        }
        self.clocks.entry(thread).or_default().include(thread, time);
        self.order_conflicts(time);
        match event.does() {
            Some(Create { .. }) if let Ok(child) = event.operation.operand.try_into().map(ThreadId) => {
                self.created.insert(child, time);
                self.clocks.insert(child, self.clocks[&thread].clone());
            }
            // The flat form of a trace does not say which thread is joined, so only the last join counts.
            Some(Join { .. }) if thread == MAIN => {
                self.joins += 1;
                if self.joins == self.ended.len() {
                    let clocks: Vec<Clock> = self.ended.iter().filter_map(|thread| self.clocks.get(thread).cloned()).collect();
                    clocks.iter().for_each(|clock| self.clocks.entry(MAIN).or_default().join(clock));
                }
            }
            _ => {}
        }
        self.after.insert(time, self.clocks[&thread].clone());
    }

    /// A thread knows all that came before a time.
    fn learn(&mut self, thread: ThreadId, time: usize) {
        self.clocks.entry(thread).or_default().join(&self.after[&time]);
    }

    fn order_conflicts(&mut self, time: usize) {
        let trace = self.failing.trace;
        let (thread, own) = (self.failing.thread(time), use_of(&trace[time]));
        let earlier = self.conflicts.add(time, &trace[time], own);
        // Once two acquisitions are ordered, the lock itself makes the second wait for the release.
        let (releases, conflicts): (Vec<usize>, Vec<usize>) =
            earlier.into_iter().rev().partition(|&other| own == Use::Acquire && use_of(&trace[other]) == Use::Release);
        for other in conflicts {
            if self.clocks[&thread].last(self.failing.thread(other)) < Some(other)
                && let Some((ordering, passed)) = self.ordering(other, time)
            {
                self.orderings.push(ordering);
                self.learn(thread, passed);
            }
        }
        releases.into_iter().for_each(|release| self.learn(thread, release));
    }

    fn segment(&self, time: usize) -> &Segment {
        &self.segments.of_thread[&self.failing.thread(time)][self.segments.at[time]]
    }

    /// Where the segment of a time starts.
    fn visit(&self, time: usize) -> Option<Visit> {
        let place = *self.failing.roots.get(&self.failing.thread(time))?;
        Some(self.segment(time).visit.unwrap_or(Visit { place, number: 1 }))
    }

    fn held_before(&self, time: usize) -> Option<(ThreadId, Moment)> {
        Some((self.failing.thread(time), Moment::Leaves(self.visit(time)?)))
    }

    /// What puts one time before another, with the last time of the first thread that it implies.
    fn ordering(&self, first: usize, second: usize) -> Option<(Ordering, usize)> {
        let (thread, visit, shared) = (self.failing.thread(first), self.visit(first)?, &self.segment(first).shared);
        let start = self.segment(second).shared[0];
        let passed = *shared.iter().rfind(|&&time| time < start).filter(|&&passed| first <= passed)?;
        let moment = match self.segments.of_thread[&thread].get(self.segments.at[first] + 1) {
            _ if matches!(self.failing.trace[passed].kind, Kind::Pending(_)) => return None,
            Some(next) if shared.last() == Some(&passed) => Moment::Reaches(next.visit?),
            None if shared.last() == Some(&passed) => Moment::Ends,
            _ if matches!(self.failing.trace[passed].does(), Some(WaitRelease { .. } | FutexWait | BarrierArrive)) => Moment::Blocks(visit),
            _ => return None,
        };
        Some(([(thread, moment), self.held_before(second)?], passed))
    }

    /// What a thread had not yet done might prevent the failure.
    fn hold_until_failure(&mut self, time: usize, culprit: ThreadId) {
        let is_end = matches!(self.failing.trace[time].does(), Some(Join { .. } | Exit));
        let has_begun = self.segment(time).shared.first().is_some_and(|&first| first < time);
        if self.failing.thread(time) != culprit && !has_begun && !is_end && self.failing.roots.contains_key(&culprit) {
            self.orderings.extend(self.held_before(time).map(|held| [(culprit, Moment::Ends), held]));
        }
    }

    /// Threads with one name are numbered as they start, so each must start before the next is created.
    fn numbering(&self) -> Vec<Ordering> {
        let named: BTreeSet<PointId> = self.orderings.iter().flatten().map(|(thread, _)| self.failing.roots[thread]).gather();
        let mut last = BTreeMap::new();
        let after_namesake = |(&thread, &time): (&ThreadId, &usize)| {
            let root = self.failing.roots.get(&thread).filter(|root| named.contains(root))?;
            let (namesake, created) = last.insert(root, (thread, time))?;
            (created < self.segment(time).shared[0]).then_some([(namesake, Moment::Starts), self.held_before(time)?])
        };
        self.created.iter().filter_map(after_namesake).collect()
    }
}
