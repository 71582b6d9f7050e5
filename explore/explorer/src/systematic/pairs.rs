//! A search that takes each pair of conflicting operations in the code, and runs a schedule in which one comes right after the other.
//!
//! Most concurrency failures need one thread to be preempted at an access, and another to then make a conflicting one. So the search first
//! runs the default schedule. For each two conflicting steps in it, A of thread p and B of thread q, it runs p through A, then q through B,
//! then either q to its end or p again. Operations first seen in these runs add new pairs. The search ends when no pair is left, so its
//! length depends on the number of conflicting pairs, not of schedules.
//!
//! Operations (*places*) are distinguished by site, kind, the creation order of the two threads, and whether it is the thread's first,
//! second or a later visit. If the thread that should run blocks or yields, the default thread runs instead.

use alloc::collections::BTreeSet;
use alloc::vec::Vec;

use model::event::{Event, KindCode};
use model::ids::{SiteKey, ThreadId};

use crate::base::dependence::dependent;
use crate::base::fairness::Fairness;
use crate::base::threads::ThreadSet;
use crate::interface::strategy::{Choice, Counts, Ending, Outcome, Pick, Point, Strategy};

/// The most pairs that are kept; a program with more is not explored by pairs to its end.
const MOST_PAIRS: usize = 200_000;

/// Conflicting pairs of places, each in a schedule of its own.
#[derive(Debug, Default)]
pub struct Pairs {
    /// Steps of places that were not seen before, to make pairs of.
    fresh: Vec<Seen>,
    /// The places that pairs were made of.
    known: Vec<Seen>,
    places: BTreeSet<(ThreadId, Place)>,
    made: BTreeSet<(Place, Place, Order)>,
    /// The pairs of code that targets were made for.
    spots: BTreeSet<(Spot, Spot)>,
    /// By rank: the most promising first.
    targets: [Vec<Target>; RANKS],
    /// How many targets of each rank have been tried.
    tried: [usize; RANKS],
    /// How often each thread came to each place in the current execution.
    visits: Vec<Vec<(Spot, u32)>>,
    /// What the current execution is to show; nothing in the first one.
    target: Option<Target>,
    phase: Phase,
    fairness: Fairness,
    counts: Counts,
    begun: bool,
}

/// Ranks of targets: accesses that no target before had, by their code; other accesses; locks and other objects. Of each, those that go on
/// with the second thread, then those that return to the first.
const RANKS: usize = 6;

/// Which code does what.
type Spot = (Option<SiteKey>, KindCode);

/// A spot, and for which time its thread comes there: 0, 1, or 2 for all later ones.
type Place = (Spot, u32);

/// Which of two threads was created first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Order {
    FirstIsOlder,
    SecondIsOlder,
}

#[derive(Clone, Copy, Debug)]
struct Seen {
    thread: ThreadId,
    place: Place,
    event: Event,
}

/// One thread goes on until it has passed a place, then another until it has passed its own.
#[derive(Clone, Copy, Debug)]
struct Target {
    first: (ThreadId, Place),
    second: (ThreadId, Place),
    then: Then,
}

/// Who goes on after both.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Then {
    Second,
    First,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Phase {
    /// The first place has not been passed.
    #[default]
    First,
    /// The first has, the second has not.
    Second,
    /// Both have.
    After,
}

/// From this time on, visits of a spot are alike.
const LATER: u32 = 2;

impl Pairs {
    /// The search from the start.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Which place a thread is about to pass.
    fn place(&self, thread: ThreadId, event: &Event) -> Place {
        let spot = (event.site, event.kind.code());
        let visits = self.visits.get(thread.index()).and_then(|visits| visits.iter().find(|(other, _)| *other == spot));
        (spot, visits.map_or(0, |(_, visits)| *visits).min(LATER))
    }

    fn pass(&mut self, thread: ThreadId, event: &Event) {
        let place = self.place(thread, event);
        if let Some(target) = self.target {
            self.phase = match self.phase {
                Phase::First if target.first == (thread, place) => Phase::Second,
                Phase::Second if target.second == (thread, place) => Phase::After,
                phase => phase,
            };
        }
        if self.visits.len() <= thread.index() {
            self.visits.resize(thread.index() + 1, Vec::new());
        }
        let visits = &mut self.visits[thread.index()];
        match visits.iter_mut().find(|(spot, _)| *spot == place.0) {
            Some((_, visits)) => *visits += 1,
            None => visits.push((place.0, 1)),
        }
        if self.places.insert((thread, place)) {
            self.fresh.push(Seen { thread, place, event: *event });
        }
    }

    /// Who goes on, by the target.
    fn wanted(&self, point: &Point<'_>, target: &Target) -> Option<ThreadId> {
        let (first, second) = (target.first.0, target.second.0);
        // A thread that has come to a yield waits for the others, maybe in a loop.
        let yields = |thread: ThreadId| point.current == Some(thread) && point.event(thread).is_some_and(|event| event.kind.is_yield());
        let can = |thread: ThreadId| Some(thread).filter(|&thread| point.enabled.contains(thread) && !yields(thread));
        let others = |but: &[ThreadId]| {
            let but: ThreadSet = but.iter().copied().collect();
            let rest = point.enabled.difference(&but);
            Point { enabled: &rest, ..*point }.default_thread()
        };
        match self.phase {
            Phase::First => {
                // The first thread waits at its place for the second to exist.
                let there = point.event(first).is_some_and(|event| self.place(first, event) == target.first.1);
                let ready = !there || point.event(second).is_some();
                can(first).filter(|_| ready).or_else(|| others(&[first, second]))
            }
            Phase::Second => can(second).or_else(|| others(&[])),
            Phase::After => match target.then {
                Then::First => can(first),
                Then::Second => can(second),
            },
        }
    }

    /// Makes pairs of what is new.
    fn make_pairs(&mut self) {
        for new in core::mem::take(&mut self.fresh) {
            self.known.push(new);
            for at in 0..self.known.len() {
                let old = self.known[at];
                if old.thread != new.thread && dependent(&old.event, &new.event) {
                    self.make_pair(old, new);
                    self.make_pair(new, old);
                }
            }
        }
    }

    fn make_pair(&mut self, first: Seen, second: Seen) {
        let order = if first.thread < second.thread { Order::FirstIsOlder } else { Order::SecondIsOlder };
        if self.made.len() < MOST_PAIRS && self.made.insert((first.place, second.place, order)) {
            let accesses = [first, second].iter().all(|seen| seen.event.kind.access().is_some());
            let new = self.spots.insert((first.place.0, second.place.0));
            let rank = match (accesses, new) {
                (true, true) => 0,
                (true, false) => 2,
                (false, _) => 4,
            };
            for (then, rank) in [(Then::Second, rank), (Then::First, rank + 1)] {
                self.targets[rank].push(Target { first: (first.thread, first.place), second: (second.thread, second.place), then });
            }
        }
    }
}

impl Strategy for Pairs {
    fn begin(&mut self) -> bool {
        for visits in &mut self.visits {
            visits.clear();
        }
        self.phase = Phase::First;
        self.fairness.begin();
        if !self.begun {
            self.begun = true;
            return true;
        }
        self.make_pairs();
        let next = (0..RANKS).find_map(|rank| Some((rank, *self.targets[rank].get(self.tried[rank])?)));
        self.target = next.map(|(_, target)| target);
        if let Some((rank, _)) = next {
            self.tried[rank] += 1;
        }
        self.target.is_some()
    }

    fn choose(&mut self, point: &Point<'_>) -> Choice {
        let wanted = self.fairness.overrule(point.enabled).or_else(|| self.wanted(point, &self.target?));
        let Some(thread) = wanted.or_else(|| point.default_thread()) else { return Choice::Abandon };
        if let Some(event) = point.event(thread) {
            self.pass(thread, event);
        }
        Choice::Run(thread)
    }

    fn pick(&mut self, _pick: &Pick<'_>) -> u32 {
        0
    }

    fn end(&mut self, ending: &Ending<'_>) {
        self.counts.add(ending.outcome);
        if ending.outcome == Outcome::Passed {
            self.fairness.passed();
        }
    }

    fn learnt(&mut self) -> bool {
        // The default schedule shows what is new in it, and so do those to come.
        self.fairness.forget();
        self.begun = false;
        self.target = None;
        true
    }

    fn counts(&self) -> Counts {
        self.counts
    }
}
