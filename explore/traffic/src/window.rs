//! Schedules the threads within a window: one is held before a conflicting step until the others can go no further.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;

use explorer::dependence::dependent;
use explorer::interface::strategy::{Point, Step};
use explorer::random::Random;
use explorer::threads::ThreadSet;
use model::event::Event;
use model::ids::ThreadId;
use model::trace::mix;

use crate::locksets::Lockset;

/// The distinct steps of each thread that are compared with those of the others.
const MOST_STEPS: usize = 1024;

/// A held thread goes on once the others have taken so many steps, in case they poll. One that gives way counts for many.
const PATIENCE: u32 = 4096;
const GIVING_WAY: u32 = 256;

/// A hash of a step's site and of the two before it, which tell the callers of a small function apart.
type Place = u64;

/// Where a thread is held.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Hold {
    pub(crate) place: Place,
    /// The last place of another thread that conflicts with it.
    pub(crate) rival: Place,
    thread: ThreadId,
}

/// A step, where it was taken and under which mutexes.
struct Taken {
    place: Place,
    step: Step,
    locks: Lockset,
}

#[derive(Default)]
pub(crate) struct Scheduler {
    pub(crate) aim: Option<Hold>,
    /// With the patience that is used up.
    held: Option<(ThreadId, u32)>,
    /// The last two sites of each thread.
    history: BTreeMap<ThreadId, [u64; 2]>,
    seen: BTreeMap<ThreadId, BTreeSet<(Place, Option<u64>, Lockset)>>,
    /// All steps so far.
    pub(crate) length: usize,
    /// How often each site has written shared memory.
    pub(crate) writes: BTreeMap<u64, usize>,
    steps: Vec<Taken>,
    locks: BTreeMap<ThreadId, Lockset>,
}

fn site(event: &Event) -> u64 {
    event.site.map_or(0, |site| site.0) ^ u64::from(event.kind.code().number())
}

impl Taken {
    /// Whether a conflicting step of another thread can run while this one is held. One that needs its mutex only waits.
    fn can_be_overtaken_by(&self, other: &Self) -> bool {
        self.step.thread != other.step.thread
            && dependent(&self.step.event, &other.step.event)
            && !self.locks.excludes(&other.locks)
            && !self.locks.blocks(&other.step.event)
    }
}

impl Scheduler {
    fn place(&self, thread: ThreadId, event: &Event) -> Place {
        self.history.get(&thread).into_iter().flatten().fold(site(event), |hash, &earlier| mix(hash, earlier))
    }

    /// Switches threads only where one cannot go on, gives way, or is held.
    pub(crate) fn choose(&mut self, point: &Point<'_>, random: &mut Random) -> Option<ThreadId> {
        let is_eager = |thread: ThreadId| point.event(thread).is_some_and(|event| !event.kind.is_timeout() && !event.kind.is_yield());
        let others = self.held.filter(|&(_, used)| used < PATIENCE).map(|(held, _)| point.enabled.difference(&ThreadSet::one(held)));
        let others = others.filter(|others| !others.is_empty());
        let released = self.held.take_if(|(held, _)| others.is_none() && point.enabled.contains(*held)).map(|(held, _)| held);
        let free = others.unwrap_or(*point.enabled);
        let mut preferred = [self.aim.map(|aim| aim.thread), point.current].into_iter().flatten();
        let next = released
            .or_else(|| preferred.find(|&own| free.contains(own) && is_eager(own)))
            .or_else(|| free.nth(random.below(free.len())))?;
        let place = self.place(next, point.event(next)?);
        if self.aim.take_if(|aim| aim.place == place).is_some() {
            self.held = Some((next, 0));
            return self.choose(point, random);
        }
        self.held.iter_mut().for_each(|(_, used)| *used += if is_eager(next) { 1 } else { GIVING_WAY });
        Some(next)
    }

    pub(crate) fn executed(&mut self, step: &Step) {
        let place = self.place(step.thread, &step.event);
        let last = self.history.entry(step.thread).or_default();
        *last = [site(&step.event), last[0]];
        self.length += 1;
        if step.event.kind.access().is_some_and(|(rw, _)| rw.writes()) {
            *self.writes.entry(site(&step.event)).or_default() += 1;
        }
        let (seen, locks) = (self.seen.entry(step.thread).or_default(), self.locks.entry(step.thread).or_default());
        let address = step.event.range.map(|range| range.address);
        if seen.len() < MOST_STEPS && seen.insert((place, address, locks.clone())) {
            self.steps.push(Taken { place, step: *step, locks: locks.clone() });
        }
        locks.follow(&step.event);
    }

    /// The holds that would change the order of two conflicting steps of this window.
    pub(crate) fn holds(&self) -> impl Iterator<Item = Hold> {
        self.steps.iter().filter_map(|own| {
            let rival = self.steps.iter().rfind(|other| own.can_be_overtaken_by(other))?;
            Some(Hold { place: own.place, rival: rival.place, thread: own.step.thread })
        })
    }
}

#[cfg(test)]
mod tests {
    use model::event::{EventKind, Range};
    use model::ids::SiteKey;
    use model::pair::Rw;

    use super::*;

    /// The steps of the first thread before which it is held, if two threads each take a mutex, write one variable and unlock.
    fn held(locks: [(EventKind, u64); 2]) -> Vec<usize> {
        let mut scheduler = Scheduler::default();
        for ((lock, mutex), thread) in locks.into_iter().zip(0..) {
            for (kind, address) in [(lock, mutex), (EventKind::Access { rw: Rw::Write, atomic: false }, 8), (EventKind::Unlock, mutex)] {
                let event = Event { kind, range: Some(Range { address, length: 4 }), object: None, site: Some(SiteKey(address << 8)) };
                scheduler.executed(&Step { thread: ThreadId(thread), event });
            }
        }
        (0..3).filter(|&at| scheduler.holds().any(|hold| hold.thread == ThreadId(0) && hold.place == scheduler.steps[at].place)).collect()
    }

    #[test]
    fn a_thread_is_held_only_where_another_can_overtake_it() {
        use EventKind::{Lock, ReadLock, TryLock};
        assert_eq!(held([(Lock, 64), (Lock, 64)]), [0]);
        assert_eq!(held([(Lock, 64), (Lock, 128)]), [1]);
        assert_eq!(held([(Lock, 64), (TryLock, 64)]), [0, 1, 2]);
        assert!(held([(ReadLock, 64), (ReadLock, 64)]).contains(&1));
    }
}
