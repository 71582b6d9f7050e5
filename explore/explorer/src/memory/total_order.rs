//! The rule for `seq_cst` accesses and fences: RC11's relation `psc` has no cycle.
//!
//! ```text
//! scb = sb ∪ sb;hb;sb ∪ hb|loc ∪ mo ∪ rb
//! psc = ([Esc] ∪ [Fsc];hb?);scb;([Esc] ∪ hb?;[Fsc]) ∪ [Fsc];(hb ∪ hb;eco;hb);[Fsc]
//! ```
//!
//! Plain accesses are not logged, so one is assumed between any two events of a thread. That makes RC11's `sb|≠loc` all of `sb`, as in C++20.
//!
//! A new access that reads or follows its location's last store has no outgoing edge, so it closes no cycle. For an access to an older
//! store, a forward sweep over the event log marks all that it reaches. Only earlier accesses to older stores have edges that point
//! backward in the log; the sweep is repeated when it follows one.

use alloc::collections::{BTreeMap, VecDeque};

use model::ids::ThreadId;

use super::clock::Clock;
use super::history::History;

/// So many last atomic operations are kept. A choice that could only be checked against older ones is not offered.
pub const HORIZON: usize = 1024;

#[derive(Clone, Debug)]
pub(super) struct Event {
    pub(super) thread: ThreadId,
    pub(super) is_sc: bool,
    /// `None` for a fence.
    pub(super) access: Option<Access>,
    /// Its thread's clock before it, and with what it acquires.
    pub(super) before: Clock,
    pub(super) after: Clock,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Access {
    pub(super) location: usize,
    pub(super) store: usize,
    pub(super) role: Role,
}

/// What an access is to its store, in the order of `eco`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Role {
    Writes,
    Reads,
    /// It is a store that is yet to be put right behind it.
    Follows,
}

/// An access is `eco`-before those of its location with a greater key.
type Key = (usize, Role);

#[derive(Clone, Debug, Default)]
pub(super) struct Log {
    events: VecDeque<Event>,
    dropped: usize,
    /// The first `seq_cst` fence of each thread.
    fences: Clock,
}

/// What is known to be reached. Each clock has the earliest such event of each thread.
struct Search<'a> {
    history: &'a History,
    accesses: Clock,
    fences: Clock,
    /// Ends of `scb` and `eco` edges: each `seq_cst` fence that happens after one is reached.
    ends: Clock,
    locations: BTreeMap<usize, Starts>,
    /// The number of the first event that has to be looked at again.
    again: usize,
}

/// The accesses of one location at which edges start: those that are reached, or happen after a fence that is.
#[derive(Default)]
struct Starts {
    earliest: Clock,
    least: Option<Key>,
    least_after_fence: Option<Key>,
}

impl Log {
    pub(super) fn clear(&mut self) {
        self.events.clear();
        (self.dropped, self.fences) = Default::default();
    }

    /// The number of the next event.
    #[inline]
    pub(super) fn next(&self) -> usize {
        self.dropped + self.events.len()
    }

    #[inline]
    pub(super) fn push(&mut self, event: Event) {
        if event.access.is_none() {
            self.fences.lower(event.thread, event.after.get(event.thread));
        }
        if self.events.len() == HORIZON {
            self.events.pop_front();
            self.dropped += 1;
        }
        self.events.push_back(event);
    }

    /// Whether this access can be added.
    pub(super) fn allows(&self, history: &History, new: &Event) -> bool {
        let Some(access) = new.access else { return true };
        let has_cycle = |is_after_fence: bool, closes: fn(&Search<'_>, &Event) -> bool| {
            let (accesses, fences, ends, locations) = Default::default();
            let mut search = Search { history, accesses, fences, ends, locations, again: usize::MAX };
            search.start_at(access, is_after_fence);
            while search.again < self.next() {
                let Some(from) = core::mem::replace(&mut search.again, usize::MAX).checked_sub(self.dropped) else { return true };
                for (number, event) in (self.dropped + from..).zip(self.events.range(from..)) {
                    if search.visit(number, event) && closes(&search, new) {
                        return true;
                    }
                }
            }
            false
        };
        let through_fence = || has_cycle(true, |search, new| search.is_after_fence(new));
        let through_itself = || has_cycle(false, |search, new| search.is_after_fence(new) || search.is_end(new));
        !((new.is_sc && through_itself()) || (new.after.includes_any(&self.fences) && through_fence()))
    }
}

impl Search<'_> {
    fn key(&self, access: Access) -> Key {
        (self.history.stores[access.store].rank, access.role)
    }

    fn is_after_fence(&self, event: &Event) -> bool {
        event.after.includes_any(&self.fences)
    }

    /// Whether an `scb` edge leads to it from something that is reached, or happens after a fence that is.
    fn is_end(&self, event: &Event) -> bool {
        let by_location = |access: Access| {
            let Some(starts) = self.locations.get(&access.location) else { return false };
            event.after.includes_any(&starts.earliest)
                || (access.role != Role::Reads && starts.least.is_some_and(|least| least < self.key(access)))
        };
        event.before.is_past_any(&self.accesses) || event.before.includes_any(&self.fences) || event.access.is_some_and(by_location)
    }

    /// Marks what follows for an event, and returns whether edges start at it.
    fn visit(&mut self, number: usize, event: &Event) -> bool {
        let (thread, time) = (event.thread, event.after.get(event.thread));
        let (is_end, is_after_fence) = (self.is_end(event), self.is_after_fence(event));
        let Some(access) = event.access else {
            let is_reached = is_end || is_after_fence || event.after.includes_any(&self.ends);
            return is_reached && self.fences.lower(thread, time);
        };
        let least = self.locations.get(&access.location).and_then(|starts| starts.least_after_fence);
        if is_end || least.is_some_and(|least| least < self.key(access)) {
            self.ends.lower(thread, time);
        }
        let is_reached = is_end && event.is_sc;
        if is_reached {
            self.accesses.lower(thread, time);
        }
        if is_reached || is_after_fence {
            let again = self.again;
            self.start_at(access, is_after_fence).earliest.lower(thread, time);
            // This sweep has yet to come to what lies ahead.
            self.again = if self.again < number { self.again } else { again };
        }
        is_reached || is_after_fence
    }

    fn start_at(&mut self, access: Access, is_after_fence: bool) -> &mut Starts {
        let (key, history) = (self.key(access), self.history);
        let starts = self.locations.entry(access.location).or_default();
        let lower = |least: &mut Option<Key>| least.is_none_or(|least| key < least) && least.replace(key) != Some(key);
        if lower(&mut starts.least) | (is_after_fence && lower(&mut starts.least_after_fence)) {
            let later = history.locations[access.location].order[key.0 + 1..].iter();
            self.again = later.map(|&store| history.stores[store].event).fold(self.again, usize::min);
        }
        starts
    }
}
