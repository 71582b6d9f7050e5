//! Data races by vector clocks: two accesses to common memory, one of them writing and one not atomic, that no chain of
//! synchronization orders.
//!
//! Orders come from creation and joins; from whatever releases and acquires one object: locks of all kinds (injected ones too),
//! conditions, semaphores, barriers, `once`, futexes; and from atomic operations and fences, by their memory orders. An atomic access
//! whose order is unknown counts as acquiring and releasing. The readers of a lock do not order each other.
//! What is reported is a race in the sense of C++20.
//!
//! Allocating memory clears its access history.

use alloc::collections::BTreeSet;
use alloc::vec::Vec;

use model::event::{Event, EventKind, Range};
use model::ids::{SiteKey, ThreadId};
use model::pair::Rw;

use super::granules::{Granules, Past};
pub use super::weak_orders::TooWeak;
use super::weak_orders::{Clocks, Trail, too_weak};
use crate::base::threads::MAX_THREADS;
use crate::memory::happens_before::links;
use crate::memory::{Clock, Link};

/// An access, as a race names it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Party {
    /// Whose.
    pub thread: ThreadId,
    /// Where in the code.
    pub site: SiteKey,
    /// What it does.
    pub rw: Rw,
    /// Whether it is an atomic instruction.
    pub atomic: bool,
}

/// Two accesses that nothing orders.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Race {
    /// The one that came first in this execution.
    pub first: Party,
    /// The other.
    pub second: Party,
}

/// The clocks of one execution.
#[derive(Debug, Default)]
pub struct Races {
    clocks: Clocks,
    trail: Trail,
    /// Each race with the time of its first access, and the number of links before its second.
    found: Vec<(Race, u32, Option<usize>)>,
    /// The sites of those races. Each pair is reported once.
    sites: BTreeSet<(SiteKey, SiteKey)>,
    /// By eight bytes of memory: the accesses that no later one stands for.
    memory: Granules,
    /// Memory whose races the program has declared benign.
    benign: Vec<Range>,
    /// The threads whose accesses are ignored, once for each annotation that has begun that.
    ignored: Vec<ThreadId>,
    /// The read locks that threads hold, by address.
    readers: Vec<(ThreadId, u64)>,
    /// The locks that a reader has unlocked.
    read_locks: BTreeSet<u64>,
    /// The thread of an atomic write whose step was performed, and whose access is yet to be noted.
    releasing: Option<ThreadId>,
    /// The thread of the last access with its time, unless a step has come since or any access is exempt.
    running: Option<(ThreadId, u32)>,
}

const _: () = assert!(MAX_THREADS <= 1 << u8::BITS);

impl Past {
    fn new(party: Party, time: u32, bytes: u8) -> Self {
        Self { site: party.site, time, thread: party.thread.0.to_le_bytes()[0], rw: party.rw, atomic: party.atomic, bytes }
    }

    fn party(self) -> Party {
        Party { thread: ThreadId(self.thread.into()), site: self.site, rw: self.rw, atomic: self.atomic }
    }

    /// Whether it happens before what a thread with this clock does now.
    #[inline]
    fn precedes(self, thread: ThreadId, clock: &Clock) -> bool {
        self.party().thread == thread || clock.get(self.party().thread) >= self.time
    }

    /// Whether it races with an access to these bytes, unless it precedes that.
    #[inline]
    fn conflicts(self, party: Party, bytes: u8) -> bool {
        self.bytes & bytes != 0 && (self.rw.writes() || party.rw.writes()) && !(self.atomic && party.atomic)
    }
}

impl Races {
    /// An execution begins.
    pub fn begin(&mut self) {
        let mut memory = core::mem::take(&mut self.memory);
        memory.clear();
        *self = Self { memory, ..Self::default() };
    }

    /// A step was performed.
    pub fn perform(&mut self, thread: ThreadId, event: &Event) {
        self.links_of(thread, event).into_iter().flatten().for_each(|link| self.add(thread, link));
        self.releasing = event.kind.access().is_some_and(|(rw, atomic)| atomic && rw.writes()).then_some(thread);
    }

    /// The links of a step. A reader releases the second byte of its lock, which only writers acquire.
    fn links_of(&mut self, thread: ThreadId, event: &Event) -> [Option<Link>; 2] {
        let Some(Range { address: lock, .. }) = event.range else { return links(event) };
        match event.kind {
            EventKind::ReadLock | EventKind::TryReadLock => self.readers.push((thread, lock)),
            EventKind::Unlock if let Some(at) = self.readers.iter().position(|&held| held == (thread, lock)) => {
                self.readers.swap_remove(at);
                self.read_locks.insert(lock);
                return [Some(Link::Release(lock + 1)), None];
            }
            EventKind::Lock | EventKind::TryLock | EventKind::TimedLock if self.read_locks.contains(&lock) => {
                return [lock, lock + 1].map(|side| Some(Link::Acquire(side)));
            }
            _ => {}
        }
        links(event)
    }

    /// The memory model has performed an operation with these links.
    pub fn follow(&mut self, thread: ThreadId, links: &[Link]) {
        links.iter().for_each(|&link| self.add(thread, link));
        self.releasing = matches!(links.last(), Some(Link::Store(..))).then_some(thread);
    }

    /// Within the last step, the thread also gave up or weakened the injected lock at this address.
    pub fn released(&mut self, thread: ThreadId, lock: u64) {
        self.add(thread, Link::Release(lock));
    }

    fn add(&mut self, thread: ThreadId, link: Link) {
        self.running = None;
        self.trail.push(&self.clocks, thread, link);
        self.clocks.follow(thread, link);
    }

    /// The atomic operations whose orders are too weak to exclude a race of this execution. Empty if no stronger orders would.
    #[must_use]
    pub fn too_weak(&self, race: &Race) -> Vec<TooWeak> {
        let found = self.found.iter().find(|(known, ..)| known == race).and_then(|&(_, time, links)| Some((time, links?)));
        found.map(|(time, links)| too_weak(&self.trail, links, (race.first.thread, time), race.second.thread)).unwrap_or_default()
    }

    fn race(&mut self, first: Past, second: Party) -> Option<Race> {
        let race = Race { first: first.party(), second };
        let is_new = self.sites.insert((first.site, second.site));
        self.found.extend(is_new.then_some((race, first.time, self.trail.length())));
        is_new.then_some(race)
    }

    /// Takes back the last race, so that the next one of its sites is reported.
    pub fn retract(&mut self) {
        if let Some((race, ..)) = self.found.pop() {
            self.sites.remove(&(race.first.site, race.second.site));
        }
    }

    /// The program declares races on this memory benign, until it is allocated anew.
    pub fn tolerate(&mut self, range: Range) {
        self.running = None;
        self.benign.extend((!self.benign.contains(&range)).then_some(range));
    }

    /// The thread's accesses are ignored until [`Races::heed`]. Such calls nest.
    pub fn ignore(&mut self, thread: ThreadId) {
        self.running = None;
        self.ignored.push(thread);
    }

    /// Undoes one [`Races::ignore`].
    pub fn heed(&mut self, thread: ThreadId) {
        if let Some(at) = self.ignored.iter().position(|&ignored| ignored == thread) {
            self.ignored.swap_remove(at);
        }
    }

    /// Whether annotations hide the races of an access.
    #[must_use]
    pub fn is_exempt(&self, party: Party, range: Range) -> bool {
        self.ignored.contains(&party.thread) || self.benign.iter().any(|benign| benign.overlaps(range))
    }

    /// Memory was allocated.
    pub fn renew(&mut self, range: Range) {
        self.memory.forget(granules(range));
        self.clocks.forget(range);
        self.benign.retain(|benign| !benign.overlaps(range));
    }

    /// A block is given back, which is a write to all of it: with which earlier access that races. What comes later uses freed memory.
    pub fn gives_back(&mut self, party: Party, block: Range) -> Option<Race> {
        if self.ignored.contains(&party.thread) {
            return None;
        }
        let clock = self.clocks.now(party.thread);
        let first = self.memory.first(granules(block), |granule, past| {
            !past.precedes(party.thread, clock) && past.conflicts(party, covered(block, granule))
        })?;
        self.race(first, party)
    }

    /// Notes an access, and says with which earlier one it races, unless their sites have raced before in this execution.
    #[inline(always)]
    pub fn access(&mut self, party: Party, range: Range) -> Option<Race> {
        let (offset, length) = (range.address % 8, u64::from(range.length));
        // Most accesses are to a word that is one thread's.
        if let Some((thread, time)) = self.running
            && thread == party.thread
            && offset + length <= 8
            && self.memory.add_private(range.address / 8, Past::new(party, time, (((1_u32 << length) - 1) << offset).to_le_bytes()[0]))
        {
            return None;
        }
        self.access_in_full(party, range)
    }

    #[inline(never)]
    fn access_in_full(&mut self, party: Party, range: Range) -> Option<Race> {
        // An atomic write happens before whatever acquires from it, though its thread's clock has moved on.
        let is_release = self.releasing.take() == Some(party.thread) && party.atomic;
        if self.is_exempt(party, range) {
            return None;
        }
        let clock = self.clocks.now(party.thread);
        let time = clock.get(party.thread) - u32::from(is_release);
        self.running = (self.ignored.is_empty() && self.benign.is_empty()).then(|| (party.thread, clock.get(party.thread)));
        let (first, last) = granules(range);
        let mut race = None;
        for granule in first..=last {
            let new = Past::new(party, time, covered(range, granule));
            if self.memory.add_private(granule, new) {
                continue;
            }
            self.memory.add(granule, new, |past| {
                if past.precedes(party.thread, clock) {
                    past.give_way_to(new);
                } else if past.conflicts(party, new.bytes) {
                    race.get_or_insert(*past);
                }
            });
        }
        self.race(race?, party)
    }
}

fn granules(range: Range) -> (u64, u64) {
    (range.address / 8, range.address.saturating_add(u64::from(range.length.max(1)) - 1) / 8)
}

/// Which bytes of a granule a range covers.
fn covered(range: Range, granule: u64) -> u8 {
    let begin = granule * 8;
    let end = range.address.saturating_add(u64::from(range.length));
    let below = |address: u64| (1_u16 << address.saturating_sub(begin).min(8)) - 1;
    (below(end) & !below(range.address)).to_le_bytes()[0]
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `1w` thread 1 writes x, `2r` reads it, `1a` updates it atomically; `1+m` takes m, `1-m` releases it; `0c1` creates, `0j1` joins;
    /// `1f` gives a block back that x lies in; `1?m` takes m for reading, and `1!m` allocates it anew.
    fn check(steps: &str, expected: bool) {
        let mut races = Races::default();
        let mut found = false;
        for word in steps.split_whitespace() {
            let bytes = word.as_bytes();
            let thread = ThreadId(u32::from(bytes[0] - b'0'));
            let object = |letter: u8| Range { address: 64 * u64::from(letter), length: 8 };
            let event = |kind, range| Event { kind, range, object: None, site: None };
            let child = || ThreadId(u32::from(bytes[2] - b'0'));
            let x = Range { address: 16, length: 4 };
            let mut touch = |rw, atomic| found |= races.access(Party { thread, site: SiteKey(1), rw, atomic }, x).is_some();
            match bytes[1] {
                b'w' => touch(Rw::Write, false),
                b'r' => touch(Rw::Read, false),
                b'a' => {
                    races.perform(thread, &event(EventKind::Access { rw: Rw::Update, atomic: true }, Some(x)));
                    found |= races.access(Party { thread, site: SiteKey(1), rw: Rw::Update, atomic: true }, x).is_some();
                }
                b'+' => races.perform(thread, &event(EventKind::Lock, Some(object(bytes[2])))),
                b'?' => races.perform(thread, &event(EventKind::ReadLock, Some(object(bytes[2])))),
                b'!' => races.renew(object(bytes[2])),
                b'-' => races.perform(thread, &event(EventKind::Unlock, Some(object(bytes[2])))),
                b'f' => {
                    let party = Party { thread, site: SiteKey(1), rw: Rw::Write, atomic: false };
                    found |= races.gives_back(party, Range { address: 0, length: 100 }).is_some();
                }
                b'c' => races.perform(thread, &event(EventKind::Create { child: child() }, None)),
                b'j' => races.perform(thread, &event(EventKind::Join { child: child() }, None)),
                _ => races.renew(x),
            }
        }
        assert_eq!(found, expected, "{steps}");
    }

    #[test]
    fn accesses_race_unless_synchronization_orders_them() {
        check("0c1 0c2 1w 2r", true);
        check("0c1 0c2 1r 2r", false);
        check("0c1 0c2 1r 2w", true);
        check("0w 0c1 1w", false);
        check("0c1 0w 1w", true);
        check("0c1 1w 0j1 0r", false);
        check("0c1 0c2 1+m 1w 1-m 2+m 2r 2-m", false);
        check("0c1 0c2 1+m 1w 1-m 2+n 2r 2-n", true);
        check("0c1 0c2 1w 1+m 1-m 2+m 2-m 2w", false);
        check("0c1 0c2 1+m 1-m 1w 2+m 2-m 2w", true);
        check("0c1 0c2 1a 2a", false);
        check("0c1 0c2 1a 2r", true);
        check("0c1 0c2 1w new 2w", false);
        check("0c1 0c2 1r 2f", true);
        check("0c1 0c2 1a 2f", true);
        check("0c1 0c2 1a 2a 2f", false);
        check("0c1 0c2 1a 1w 2a 2f", true);
        check("0c1 1w 0j1 0f", false);
    }

    #[test]
    fn a_later_access_stands_only_for_those_that_it_follows() {
        check("0c1 0c2 0c3 1r 2r 3r 0j2 0j3 0w", true);
        check("0c1 0c2 0c3 1r 2r 3r 0j1 0j2 0j3 0w", false);
        check("0c1 0c2 1w 2j1 2r 0r", true);
        check("0c1 0c2 1w 2j1 2a 0r", true);
        check("0c1 0c2 0c3 1r 2r 3r new 0w", false);
    }

    #[test]
    fn a_reader_is_ordered_with_writers_only() {
        check("0c1 0c2 1?m 1w 1-m 2?m 2r 2-m", true);
        check("0c1 0c2 1?m 1r 1-m 2+m 2w 2-m 1?m 1r 1-m", false);
    }

    #[test]
    fn a_load_acquires_from_the_last_store_alone_and_from_none_in_new_memory() {
        use model::memory::{Author, Order, Orders};

        use crate::memory::{Action, Atomic, Memory};

        let (site, [range, data]) = (SiteKey(1), [8, 16].map(|address| Range { address, length: 4 }));
        // Between a release and an acquire comes a relaxed access of a third thread, or else an allocation.
        for (between, is_race) in [(Some(Action::Update), false), (Some(Action::Store), true), (None, true)] {
            let (mut races, mut memory) = (Races::default(), Memory::default());
            let writer = |thread| Party { thread: ThreadId(thread), site, rw: Rw::Write, atomic: false };
            races.access(writer(0), data);
            let all = [(Some(Action::Store), Order::Release), (between, Order::Relaxed), (Some(Action::Load), Order::Acquire)];
            for (thread, (action, order)) in (0..).map(ThreadId).zip(all) {
                let Some(action) = action else {
                    memory.renew(range);
                    continue;
                };
                memory.perform(
                    thread,
                    &Atomic { site, range, action, orders: Orders::single(order), author: Author::Library },
                    0,
                    &mut |_| 0,
                );
                races.follow(thread, memory.links());
            }
            assert_eq!(races.access(writer(2), data).is_some(), is_race, "{between:?}");
        }
    }

    #[test]
    fn a_new_lock_inherits_no_order_from_an_old_one_at_its_address() {
        check("0c1 0c2 1w 1+m 1-m 2!m 2+m 2-m 2w", true);
    }
}
