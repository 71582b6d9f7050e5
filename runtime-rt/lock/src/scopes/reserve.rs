//! Reservations of the program's mutexes.
//!
//! A reservation is an entry in its thread's record. The mutex carries only a hint that names this thread, and the hint is read and
//! written only while the mutex is held. So ending a reservation never touches the mutex, which may be gone, and a locker checks a
//! cache line that it already has. A stale hint is cleared by the next thread that locks the mutex.

use core::sync::atomic::Ordering;

use crate::held;
use crate::process::{self, DOMAIN};
use crate::protocol::entry::{Blocker, Entry};
use crate::protocol::hold::Slot;
use crate::protocol::lock::Me;
use crate::sys::mutex::Mutex;

/// The bit of a hint that a library's runtime wrote. Its calls pass through a hardened executable's, which must leave the hint alone.
const OF_LIBRARY: u16 = 1 << 15;

#[inline(always)]
fn author() -> u16 {
    if crate::sys::linkage::is_library() { OF_LIBRARY } else { 0 }
}

/// This thread, if it has to track its mutex operations.
#[inline(always)]
pub(crate) fn pinned() -> Option<Me> {
    process::me().filter(|me| me.thread.scopes.state().is_pinned())
}

/// Another thread's reservation of a mutex that this thread has just locked.
#[inline(always)]
pub(crate) fn of_another_thread(mutex: Mutex) -> Option<Blocker> {
    let hint = Some(mutex.spare().load(Ordering::Relaxed) ^ author()).filter(|&hint| hint < OF_LIBRARY)?;
    let slot = Slot(hint.checked_sub(1)?);
    if process::me().is_some_and(|me| me.slot() == slot) { None } else { look_up(mutex, slot) }
}

#[inline(never)]
fn look_up(mutex: Mutex, slot: Slot) -> Option<Blocker> {
    let blocker = DOMAIN.thread(slot).scopes.blocker(slot, Entry::reservation(mutex.address()));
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
        mutex.spare().store((me.slot().0 + 1) | author(), Ordering::Relaxed);
    }
    scopes.commit(state);
}
