//! Reservations of the program's mutexes.
//!
//! A reservation is an entry in its thread's record, which a locker finds through `takers`. Nothing is written into the mutex. So ending a
//! reservation never touches the mutex, which may be gone, and the runtime of another hardened file has nothing to erase.

use core::sync::atomic::Ordering;

use super::{stuck, takers};
use crate::budget::summary::is_tracking;
use crate::budget::{engaged, live};
use crate::process::{self, DOMAIN};
use crate::protocol::entry::{Blocker, Entry};
use crate::protocol::lock::{Cause, Me};
use crate::protocol::touches::HandOver;
use crate::revoke::revoke_entry;
use crate::sys::mutex::Mutex;
use crate::turns::spin;
use crate::{held, options};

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
    takers::find(mutex, process::me().map(Me::slot))
}

/// Whether `trylock` and timed locks must not wait for it.
pub(crate) fn is_of_guess(reservation: Blocker) -> bool {
    live::is_guess(DOMAIN.thread(reservation.slot).scopes.lock_of(reservation.index))
}

/// Whether the owner of a mutex, if it has one, may be about to unlock it again for a reservation. The caller must not wait for a precaution,
/// so it revokes one that stays. An owner shows that it stands back before it sees the reservation, so that is read first here.
pub(crate) fn may_stand_back(mutex: Mutex) -> bool {
    let owner = mutex.owner();
    let known = process::slot_of(owner);
    while let Some(reservation) = takers::find(mutex, known) {
        if !is_of_guess(reservation) || spin(&|| !mutex.is_locked() || reservation.current(&DOMAIN).is_none()) {
            return true;
        }
        revoke_entry(&DOMAIN, reservation, Cause::Timeout);
    }
    let stands_back = |slot| DOMAIN.thread(slot).stands_back.load(Ordering::SeqCst) == mutex.address();
    if owner == 0 { DOMAIN.slots().any(stands_back) } else { known.is_some_and(stands_back) }
}

/// False if no thread has reserved any mutex.
#[inline(always)]
pub(crate) fn is_possible() -> bool {
    is_tracking() && takers::exist()
}

/// Whether this thread can tell without another's record that no other one has reserved a mutex, which it has just locked.
#[inline(always)]
pub(crate) fn is_clear(me: Option<Me>, mutex: Mutex) -> bool {
    me.filter(|me| !me.thread.can_block_others()).inspect(|me| me.thread.touches.forget(HandOver::Section));
    !takers::exist() || !stuck::is_listed(mutex) && !takers::may_have(mutex, me.map(Me::slot))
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
        takers::keep(me, mutex);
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
        takers::keep(me, mutex);
    }
    is_pinned.is_some()
}
