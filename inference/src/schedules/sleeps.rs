//! What each sleep waits for: the state that the other threads were in when it ended, as far as that is the same in all runs.
//!
//! Events are counted over all threads, so a condition does not depend on which of several equal threads came first.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::ThreadId;
use predictor::ordered::{Gather, set_of};

use super::log::{MAIN, PointId, Record, Seen};
use super::scopes::scopes;

/// A sleep that runs more often in one test is kept.
pub const MOST_REPEATS: usize = 64;
/// Of the occurrences of an event whose threads may be blocked, so many of the last are named.
const MOST_NAMED: usize = 16;

/// What a schedule can name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Event {
    /// A thread passes this point.
    At(PointId),
    /// A thread that started in this function exits.
    End(PointId),
}

/// `event#number`, or `[event#number]`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Term {
    /// The event.
    pub event: Event,
    /// Its occurrence, from 1.
    pub number: usize,
    /// Whether its thread must be blocked.
    pub blocked: bool,
}

/// A conjunction of disjunctions.
pub type Condition = BTreeSet<Vec<Term>>;

/// What replaces one execution of a sleep.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ordering {
    /// The function whose schedule has it.
    pub scope: PointId,
    /// The end of the sleep.
    pub sleep: PointId,
    /// Which execution of it, from 1.
    pub number: usize,
    /// What it waits for.
    pub condition: Condition,
}

/// Why no ordering can replace a sleep.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kept {
    /// No other thread reached a new point.
    NothingHappens,
    /// Other threads had come a different way in different runs.
    Unstable,
    /// Several threads were in it at once.
    Shared,
    /// It ran more than [`MOST_REPEATS`] times, or not equally often.
    Repeated,
    /// It ended outside any test.
    OutsideTests,
}

/// The result of [`infer`]. A sleep that never ran is in neither part.
#[derive(Clone, Debug, Default)]
pub struct Inferred {
    /// In the order of the runs.
    pub orderings: Vec<Ordering>,
    /// The other sleeps, by their end.
    pub kept: BTreeMap<PointId, Kept>,
}

/// One occurrence of an event.
#[derive(Clone, Copy)]
struct Occurrence {
    thread: ThreadId,
    /// How many sleeps had ended. Occurrences of one epoch may swap their numbers in another run.
    epoch: usize,
}

/// The end of a sleep.
struct Wake {
    sleep: PointId,
    number: usize,
    thread: ThreadId,
    epoch: usize,
    /// The last event of each other thread that has not been joined.
    others: BTreeMap<ThreadId, (Event, usize)>,
    blocked: BTreeSet<ThreadId>,
}

/// One execution of a scope.
#[derive(Default)]
struct Run {
    occurrences: BTreeMap<Event, Vec<Occurrence>>,
    wakes: Vec<Wake>,
}

/// Infers orderings that all of these passing runs satisfy.
#[must_use]
pub fn infer(logs: &[Vec<Record>]) -> Inferred {
    let (mut inferred, mut runs) = (Inferred::default(), BTreeMap::<PointId, Vec<Run>>::new());
    let mut repeats = BTreeMap::<PointId, Vec<usize>>::new();
    for (index, log) in logs.iter().enumerate() {
        let (scopes, roots) = (scopes(log), roots(log));
        for (at, record) in log.iter().enumerate() {
            let Seen::Woke(sleep) = record.seen else { continue };
            repeats.entry(sleep).or_insert_with(|| vec![0; logs.len()])[index] += 1;
            if !scopes.iter().any(|scope| scope.records.contains(&at)) {
                inferred.kept.insert(sleep, Kept::OutsideTests);
            }
        }
        scopes.into_iter().for_each(|scope| runs.entry(scope.function).or_default().push(Run::of(&log[scope.records], &roots)));
    }
    repeats.retain(|_, counts| counts.iter().any(|&count| count != counts[0]));
    inferred.kept.extend(repeats.into_keys().map(|sleep| (sleep, Kept::Repeated)));
    runs.iter().for_each(|(&scope, runs)| inferred.add(scope, runs));
    inferred.orderings.retain(|ordering| !inferred.kept.contains_key(&ordering.sleep));
    inferred
}

impl Inferred {
    fn add(&mut self, scope: PointId, runs: &[Run]) {
        let mut done = BTreeSet::new();
        for &Wake { sleep, number, .. } in runs.iter().flat_map(|run| &run.wakes) {
            if self.kept.contains_key(&sleep) || !done.insert((sleep, number)) {
                continue;
            }
            let is_same = |wake: &&Wake| (wake.sleep, wake.number) == (sleep, number);
            let wakes: Vec<_> = runs.iter().filter_map(|run| Some((run, run.wakes.iter().find(is_same)?))).collect();
            match if number > MOST_REPEATS { Err(Kept::Repeated) } else { condition(&wakes) } {
                Ok(condition) => self.orderings.push(Ordering { scope, sleep, number, condition }),
                Err(why) => _ = self.kept.insert(sleep, why),
            }
        }
    }
}

/// The function that each thread started in, unless a thread that started elsewhere enters it too: it could not name its threads then.
fn roots(log: &[Record]) -> BTreeMap<ThreadId, PointId> {
    let (mut roots, mut called) = (BTreeMap::new(), BTreeSet::new());
    for record in log {
        if let Seen::Entered(function) = record.seen
            && (record.thread == MAIN || *roots.entry(record.thread).or_insert(function) != function)
        {
            called.insert(function);
        }
    }
    roots.retain(|_, function| !called.contains(function));
    roots
}

/// The condition for one wake, which is given as each run saw it.
fn condition(wakes: &[(&Run, &Wake)]) -> Result<Condition, Kept> {
    let always_holds = |clause: &Vec<Term>| wakes.iter().all(|(run, wake)| clause.iter().any(|&term| run.holds(wake, term)));
    let (mut reached, mut condition) = (Condition::new(), Condition::new());
    for (run, wake) in wakes {
        for (thread, &(event, number)) in &wake.others {
            if event == Event::At(PointId(wake.sleep.0.wrapping_sub(1))) {
                return Err(Kept::Shared);
            }
            reached.insert(vec![Term { event, number: run.before(wake, event).len(), blocked: false }]);
            if wake.blocked.contains(thread) && matches!(event, Event::At(_)) {
                condition.extend(run.blocking(wake, event, number).into_iter().filter(always_holds));
            }
        }
    }
    if !reached.iter().all(always_holds) {
        return Err(Kept::Unstable);
    }
    // What held after the thread's previous sleep still holds.
    let is_old = |term| wakes.iter().all(|(run, wake)| run.previous(wake).is_some_and(|previous| run.holds(previous, term)));
    reached.retain(|clause| !is_old(clause[0]) && !condition.contains(&vec![Term { blocked: true, ..clause[0] }]));
    condition.extend(reached);
    if condition.is_empty() { Err(Kept::NothingHappens) } else { Ok(condition) }
}

impl Run {
    fn of(log: &[Record], roots: &BTreeMap<ThreadId, PointId>) -> Self {
        let (mut run, mut last, mut blocked) = (Self::default(), BTreeMap::new(), BTreeSet::new());
        for record in log {
            let (thread, mut event) = (record.thread, record.point().map(Event::At));
            match record.seen {
                Seen::Blocked => _ = blocked.insert(thread),
                Seen::Joined => _ = last.remove(&thread),
                Seen::Ended => event = roots.get(&thread).copied().map(Event::End),
                Seen::Woke(sleep) => {
                    last.remove(&thread);
                    let (epoch, number) = (run.wakes.len(), 1 + run.occurrences.get(&Event::At(sleep)).map_or(0, Vec::len));
                    run.wakes.push(Wake { sleep, number, thread, epoch, others: last.clone(), blocked: std::mem::take(&mut blocked) });
                }
                _ => {}
            }
            if let Some(event) = event {
                let occurrences = run.occurrences.entry(event).or_default();
                occurrences.push(Occurrence { thread, epoch: run.wakes.len() });
                last.insert(thread, (event, occurrences.len()));
            }
        }
        run
    }

    /// The occurrences of an event before a wake.
    fn before(&self, wake: &Wake, event: Event) -> &[Occurrence] {
        let all = self.occurrences.get(&event).map_or(&[][..], Vec::as_slice);
        &all[..all.partition_point(|occurrence| occurrence.epoch <= wake.epoch)]
    }

    fn holds(&self, wake: &Wake, term: Term) -> bool {
        self.before(wake, term.event).get(term.number - 1).is_some_and(|by| !term.blocked || wake.blocked.contains(&by.thread))
    }

    fn previous(&self, wake: &Wake) -> Option<&Wake> {
        self.wakes[..wake.epoch].iter().rfind(|earlier| earlier.thread == wake.thread)
    }

    /// Clauses that say that the thread of an occurrence is blocked, whichever number it gets among those that it raced with.
    fn blocking(&self, wake: &Wake, event: Event, number: usize) -> Condition {
        let all = self.before(wake, event);
        let (own, term) = (all[number - 1], |number| Term { event, number, blocked: true });
        let rivals: Vec<usize> = (1..=all.len()).filter(|&other| all[other - 1].epoch == own.epoch).collect();
        let terms = rivals[rivals.len().saturating_sub(MOST_NAMED)..].iter().copied().map(term);
        if rivals.iter().all(|&other| all[other - 1].thread == own.thread) {
            set_of([vec![term(number)]])
        } else if rivals.iter().all(|&other| self.holds(wake, term(other))) {
            terms.map(|term| vec![term]).gather()
        } else {
            set_of([terms.collect()])
        }
    }
}

#[cfg(test)]
mod tests;
