//! Reservations of the program's mutexes.
//!
//! A reservation is an entry in its thread's record. The mutex carries only a hint that names this thread, and the hint is written only
//! while the mutex is held. So ending a reservation never touches the mutex, which may be gone, and a locker checks a cache line that it
//! already has. A stale hint is cleared by the next thread that locks the mutex. A thread that reserves without locking is in `takers`.
//!
//! Most hints are stale, and reading the record that one names costs both threads a cache miss. So a hint comes with a stamp, the time
//! on its author's own clock, and a locker remembers up to which time that thread's reservations have ended.

use core::sync::atomic::{AtomicU32, Ordering};

use super::{stuck, takers};
use crate::budget::engaged;
use crate::budget::summary::is_tracking;
use crate::process::{self, DOMAIN};
use crate::protocol::entry::{Blocker, Entry};
use crate::protocol::hold::Slot;
use crate::protocol::lock::Me;
use crate::protocol::pins::Tick;
use crate::sys::mutex::Mutex;
use crate::{held, options};

/// The bit of a hint that a library's runtime wrote. Its calls pass through a hardened executable's, which must leave the hint alone.
const OF_LIBRARY: u16 = 1 << 15;

#[inline(always)]
fn author() -> u16 {
    if crate::sys::linkage::is_library() { OF_LIBRARY } else { 0 }
}

/// This thread, if it has to track its mutex operations.
#[inline(always)]
pub(crate) fn pinned() -> Option<Me> {
    process::me_inline().filter(|me| me.thread.scopes.state().is_pinned())
}

/// Another thread's reservation of a mutex that this thread has just locked. None counts if it held the mutex already: a taker waits for all
/// holds of a recursive mutex.
#[inline(never)]
pub(crate) fn of_another_thread(mutex: Mutex) -> Option<Blocker> {
    if mutex.is_relocked() {
        return None;
    }
    stuck::locked(mutex);
    let me = process::me().map(Me::slot);
    let hinted = named_by(mutex.spare().load(Ordering::Acquire)).filter(|&slot| Some(slot) != me);
    hinted.and_then(|slot| look_up(mutex, slot)).or_else(|| taker(mutex, me))
}

/// The reservation of a taker. This thread will stand back for it, which a hint tells those who meanwhile fail to lock the mutex.
fn taker(mutex: Mutex, me: Option<Slot>) -> Option<Blocker> {
    loop {
        let found = takers::find(mutex, me)?;
        let hint = mutex.spare().load(Ordering::Relaxed);
        if hint != 0 && named_by(hint).is_none_or(|slot| look_up(mutex, slot).is_some()) {
            return Some(found);
        }
        mutex.spare().swap(hint_of(found.slot), Ordering::SeqCst);
        if let Some(blocker) = look_up(mutex, found.slot) {
            return Some(blocker);
        }
    }
}

/// The reservation of another thread that the hint names. It only reads the mutex, which this thread need not hold.
pub(crate) fn hinted(me: Me, mutex: Mutex) -> Option<Blocker> {
    let slot = named_by(mutex.spare().load(Ordering::Acquire)).filter(|&slot| slot != me.slot())?;
    reservation(mutex, slot)
}

/// The thread that a hint names, if this runtime wrote it.
#[inline(always)]
fn named_by(hint: u16) -> Option<Slot> {
    Some(hint ^ author()).filter(|&hint| hint < OF_LIBRARY)?.checked_sub(1).map(Slot).filter(|slot| u32::from(slot.0) < DOMAIN.end())
}

/// How many threads stand back for a reservation of this mutex, or of one with the same hash.
pub(crate) fn standing_back(mutex: Mutex) -> &'static AtomicU32 {
    static COUNTS: [AtomicU32; 64] = [const { AtomicU32::new(0) }; 64];
    &COUNTS[mutex.address() / size_of::<usize>() % COUNTS.len()]
}

/// Whether the owner of a mutex, if it has one, may be about to unlock it again for a reservation. A hint alone does not say so: an owner
/// in another file or process leaves it there. A thread is counted before it sees the reservation, so that is read first here.
pub(crate) fn may_stand_back(mutex: Mutex) -> bool {
    let owner = mutex.owner();
    let is_another = |slot: &Slot| owner == 0 || owner != DOMAIN.thread(*slot).tid.load(Ordering::Relaxed);
    let matters = |slot: Slot| reservation(mutex, slot).is_some() || standing_back(mutex).load(Ordering::SeqCst) > 0;
    takers::find(mutex, None).is_some_and(|taker| is_another(&taker.slot))
        || named_by(mutex.spare().load(Ordering::SeqCst)).filter(is_another).is_some_and(matters)
}

#[inline(never)]
fn reservation(mutex: Mutex, slot: Slot) -> Option<Blocker> {
    DOMAIN.thread(slot).scopes.blocker(slot, Entry::reservation(mutex.address()))
}

/// False if no thread has reserved a mutex. It reads one word of the mutex, and one that is seldom written.
#[inline(always)]
pub(crate) fn is_possible(mutex: Mutex) -> bool {
    mutex.may_have_hint() || is_tracking() && takers::exist()
}

/// The hint that names a thread.
#[inline(always)]
fn hint_of(slot: Slot) -> u16 {
    (slot.0 + 1) | author()
}

/// Whether this thread can tell without another's record that no other one has reserved a mutex, which it has just locked.
#[inline(always)]
pub(crate) fn is_clear(me: Option<Me>, mutex: Mutex) -> bool {
    let is_taken = takers::exist() && (stuck::is_listed(mutex) || takers::may_have(mutex, me.map(Me::slot)));
    !is_taken && me.map_or_else(|| !mutex.may_have_hint(), |me| has_no_live_hint(me, mutex))
}

#[inline(always)]
fn has_no_live_hint(me: Me, mutex: Mutex) -> bool {
    let hint = mutex.spare().load(Ordering::Relaxed);
    let slot = Slot((hint ^ author()).wrapping_sub(1));
    if hint == 0 || slot == me.slot() && is_tracking() {
        return true;
    }
    let is_stale =
        slot == me.slot() || mutex.stamp().is_some_and(|stamp| me.thread.scopes.knows_ended(slot, Tick(stamp.load(Ordering::Relaxed))));
    if is_stale {
        mutex.spare().store(0, Ordering::Relaxed);
    }
    is_stale
}

#[inline(never)]
fn look_up(mutex: Mutex, slot: Slot) -> Option<Blocker> {
    if let Some(me) = process::me() {
        me.thread.scopes.learn(slot, &DOMAIN.thread(slot).scopes);
    }
    let blocker = reservation(mutex, slot);
    if blocker.is_none() {
        mutex.spare().store(0, Ordering::Relaxed);
    }
    blocker
}

/// Reserves a mutex that is about to be unlocked, if it was held at a pin.
#[inline(always)]
pub(crate) fn before_unlock(me: Me, mutex: Mutex) {
    let (scopes, wanted) = (&me.thread.scopes, Entry::reservation(mutex.address()));
    let mut state = scopes.state();
    scopes.begin();
    for lock in scopes.unlocking(state, mutex.address()) {
        if !scopes.has(state, lock, wanted) {
            let index;
            (state, index) = held::allocate(me, state, lock);
            scopes.cell(index).store(wanted.0, Ordering::Release);
        }
        leave_hint(me, mutex);
        if options::statistics() {
            engaged::reserved(lock);
        }
    }
    scopes.commit(state);
}

/// The same without a loop or a call, in the common case. Returns whether it was that.
#[inline(always)]
pub(crate) fn before_simple_unlock(me: Me, mutex: Mutex) -> bool {
    let is_pinned = if options::statistics() { None } else { me.thread.scopes.unlocking_only(mutex.address()) };
    if is_pinned == Some(true) {
        leave_hint(me, mutex);
    }
    is_pinned.is_some()
}

#[inline(always)]
fn leave_hint(me: Me, mutex: Mutex) {
    mutex.spare().store(hint_of(me.slot()), Ordering::Relaxed);
    if let Some(stamp) = mutex.stamp() {
        stamp.store(me.thread.scopes.now().0, Ordering::Relaxed);
    }
}
