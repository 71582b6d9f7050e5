//! Taking and releasing object locks. Invariant: no two threads have conflicting holds of one key.
//!
//! Each key has a `permit`, which says who may lock it. A thread publishes an entry in its record and then reads the permit. If that does
//! not allow the hold, it withdraws the entry, closes the permit to new holds, reads the previous owner's entries, and reopens the permit
//! for itself once none conflicts. With a fence between the write and the read on both sides, one of the two threads sees the other.
//!
//! A closed permit belongs to nobody: any thread may close it again, which makes the earlier closer start over. So a thread that stops
//! or dies halfway blocks nobody, and releasing or revoking a hold only clears its entry. Nothing here waits.

use super::permit::Permit;
use crate::protocol::atomic::{AtomicU32, Ordering, fence, fence_after_swap};
use crate::protocol::entry::{Blocker, Entry, KEYS};
use crate::protocol::hold::{Index, Slot};
use crate::protocol::lock::Me;

/// All object locks of a process.
#[derive(Clone, Copy, Debug)]
pub struct Objects {
    /// The permits, by key.
    pub permits: &'static [AtomicU32; KEYS],
    /// Wakes the threads that wait for a released entry, given its last value.
    pub wake: fn(&AtomicU32, Entry),
}

/// The result of one attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The thread has the hold.
    Taken,
    /// Another thread changed the permit meanwhile.
    Raced,
    /// Another thread has a conflicting hold.
    Blocked(Blocker),
}

impl Objects {
    /// The permit for this hold.
    #[inline(always)]
    #[must_use]
    pub fn permit(&self, wanted: Entry) -> Permit {
        Permit(self.permits[wanted.key()].load(Ordering::Acquire))
    }

    /// Writes the entry, and returns whether the permit makes it a hold. If not, it is withdrawn.
    #[inline(always)]
    #[must_use]
    pub fn enter(&self, me: Me, index: Index, wanted: Entry) -> bool {
        me.thread.scopes.cell(index).store(wanted.0, Ordering::Release);
        fence(Ordering::SeqCst);
        let is_admitted = self.permit(wanted).admits(me.slot(), wanted);
        if !is_admitted {
            self.release(me, index);
        }
        is_admitted
    }

    /// Tries to take a hold into a vacant entry, whoever has the permit.
    #[must_use]
    pub fn attempt(&self, me: Me, index: Index, wanted: Entry) -> Outcome {
        let permit = self.permit(wanted);
        if permit.admits(me.slot(), wanted) {
            return if self.enter(me, index, wanted) { Outcome::Taken } else { Outcome::Raced };
        }
        if permit == Permit::UNUSED {
            return self.open(me, index, wanted, permit, Permit::of(me.slot()));
        }
        let closed = permit.closed(me.slot());
        if !self.swap(wanted, permit, closed) {
            return Outcome::Raced;
        }
        fence_after_swap();
        let blocker = match closed.owner() {
            Some(owner) => blocker_in(me, owner, wanted),
            None if wanted.is_shared() => None,
            None => blockers(me, wanted).next(),
        };
        blocker.map_or_else(|| self.open(me, index, wanted, closed, closed.opened(me.slot(), wanted)), Outcome::Blocked)
    }

    fn open(&self, me: Me, index: Index, wanted: Entry, from: Permit, to: Permit) -> Outcome {
        me.thread.scopes.cell(index).store(wanted.0, Ordering::Release);
        if self.swap(wanted, from, to) {
            return Outcome::Taken;
        }
        self.release(me, index);
        Outcome::Raced
    }

    /// Ends a hold or a reservation of this thread.
    #[inline(always)]
    pub fn release(&self, me: Me, index: Index) {
        release(me, index, self.wake);
    }

    fn swap(&self, wanted: Entry, from: Permit, to: Permit) -> bool {
        self.permits[wanted.key()].compare_exchange(from.0, to.0, Ordering::SeqCst, Ordering::Relaxed).is_ok()
    }
}

/// As `Objects::release`, which needs no permit.
#[inline(always)]
pub(crate) fn release(me: Me, index: Index, wake: fn(&AtomicU32, Entry)) {
    let cell = me.thread.scopes.cell(index);
    let entry = Entry(cell.load(Ordering::Relaxed));
    cell.store(0, Ordering::Release);
    if entry.is_awaited() {
        wake(cell, entry);
    }
}

/// For each other thread, an entry that conflicts with `wanted`.
pub fn blockers(me: Me, wanted: Entry) -> impl Iterator<Item = Blocker> {
    me.domain.active().filter_map(move |slot| blocker_in(me, slot, wanted))
}

fn blocker_in(me: Me, slot: Slot, wanted: Entry) -> Option<Blocker> {
    if slot == me.slot() { None } else { me.domain.thread(slot).scopes.blocker(slot, wanted) }
}
