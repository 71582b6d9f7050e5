//! Takes a mutex of the program for a region that forgot it. The mutex is reserved and never locked, so the hold can be revoked, and
//! no `trylock` or `destroy` of the program fails because of it.
//!
//! The taker writes its hint and then waits until the mutex is unlocked; a locker locks and then reads the hint. Each begins with an
//! atomic instruction, so one of them sees the other. A holder may replace the hint meanwhile, and the taker then starts again.
//! Takers of one mutex go one at a time, by an object lock on its address.

use core::sync::atomic::Ordering;

use super::{begin_lock, end_lock};
use crate::block::MOMENT;
use crate::held::{self, HEAD_START};
use crate::protocol::entry::Entry;
use crate::protocol::graph::{Blocked, Fate, fate};
use crate::protocol::hold::Bits;
use crate::protocol::lock::{Cause, Lock, Me};
use crate::scopes::hooks::{__atomfix_scope_lock, __atomfix_scope_pin};
use crate::scopes::reserve::{hint_of, named_by};
use crate::scopes::wait::{Wait, spin};
use crate::sys::clock::{Nanoseconds, cpu_of, now};
use crate::sys::mutex::Mutex;
use crate::{events, inspect, options, process, sys};

/// A stamp that no locker takes for that of an ended reservation.
const NEVER_STALE: u64 = u64::MAX;

/// `model::abi::SCOPE_TAKE`.
///
/// # Safety
/// `lock` is an entry of the table of locks. `address` is that of a mutex in an object that the thread is about to access.
#[cfg_attr(panic = "abort", unsafe(no_mangle))]
pub unsafe extern "C" fn __atomfix_scope_take(lock: &'static Lock, address: usize) {
    let Some(me) = process::me() else { return };
    // SAFETY: the caller's mutex.
    let (mutex, scopes) = (unsafe { Mutex::at(address) }, &me.thread.scopes);
    let state = scopes.state();
    if scopes.mode(state, lock) == Bits::NONE || scopes.has(state, lock, Entry::reservation(address)) || !mutex.is_valid() {
        return;
    }
    if mutex.owner() == me.thread.tid.load(Ordering::Relaxed) {
        // SAFETY: the caller's lock.
        return unsafe { __atomfix_scope_pin(lock) };
    }
    // Hidden from the optimizer, which would make one more copy of the hook.
    let lock_object = core::hint::black_box(__atomfix_scope_lock as unsafe extern "C" fn(&'static Lock, usize, u32));
    // SAFETY: the caller's lock, and the mode is X.
    unsafe { lock_object(lock, address, model::pair::Mode::X as u32) };
    let mut wait = Wait::default();
    while let Err(cause) = attempt(me, lock, mutex, &mut wait) {
        if let Some(cause) = cause {
            lock.count(cause);
            return events::note(lock, scopes.label(lock), cause);
        }
    }
}

/// Reserves the mutex. If not, says why this region must go without it, or else it is to be tried again.
fn attempt(me: Me, lock: &'static Lock, mutex: Mutex, wait: &mut Wait) -> Result<(), Option<Cause>> {
    let (scopes, wanted, own) = (&me.thread.scopes, Entry::reservation(mutex.address()), hint_of(me));
    let state = scopes.state();
    scopes.begin();
    let (state, index) = held::allocate(me, state, lock);
    scopes.cell(index).store(wanted.0, Ordering::Release);
    scopes.commit(state);
    mutex.stamp().into_iter().for_each(|stamp| stamp.store(NEVER_STALE, Ordering::Relaxed));
    let replaced = mutex.spare().swap(own, Ordering::SeqCst);
    let other = named_by(replaced).filter(|&slot| slot != me.slot());
    let earlier = other.and_then(|slot| me.domain.thread(slot).scopes.blocker(slot, wanted));
    let mut cause = None;
    if earlier.is_some() {
        let _ = mutex.spare().compare_exchange(own, replaced, Ordering::SeqCst, Ordering::Relaxed);
    } else {
        cause = if mutex.is_locked() { await_owner(me, mutex, &|| mutex.is_locked()) } else { None };
        if cause.is_some() {
            // Left there, it would delay every `trylock` for as long as this owner stays.
            let _ = mutex.spare().compare_exchange(own, 0, Ordering::SeqCst, Ordering::Relaxed);
        }
        let is_intact =
            mutex.spare().load(Ordering::Acquire) == own && mutex.stamp().is_none_or(|stamp| stamp.load(Ordering::Relaxed) == NEVER_STALE);
        if cause.is_none() && is_intact {
            return Ok(());
        }
    }
    scopes.commit(scopes.state().without(index));
    held::release(me, index);
    earlier.into_iter().for_each(|blocker| wait.until_released(me, blocker, wanted));
    Err(cause)
}

/// Waits for as long as the mutex's owner is in the way. An owner cannot be made to unlock, so the wait ends, with the cause, where a hold
/// would be revoked.
#[cold]
#[inline(never)]
pub(super) fn await_owner(me: Me, mutex: Mutex, is_in_the_way: &dyn Fn() -> bool) -> Option<Cause> {
    if spin(&|| !is_in_the_way()) {
        return None;
    }
    let (shown, began) = (begin_lock(Blocked::Mutex(mutex.address())), now());
    let (mut watched, mut cpu, mut since, mut inspections) = (0, Nanoseconds(0), began, 0);
    let (mut was_cycle, mut cause) = (false, None);
    while cause.is_none() && is_in_the_way() {
        let owner = mutex.owner();
        if owner != watched {
            (watched, cpu, since, inspections, was_cycle) = (owner, cpu_of(owner).unwrap_or(Nanoseconds(0)), now(), 0, false);
        }
        let fate = process::slot_of(owner).filter(|_| owner != 0).map_or(Fate::Runs, |slot| fate(me.domain, slot, me.slot()));
        // One reading of the graph may be out of date.
        cause = (was_cycle && fate == Fate::Cycle).then_some(Cause::Cycle);
        was_cycle = fate == Fate::Cycle;
        if now().since(since) >= options::inspection() {
            (since, inspections) = (now(), inspections + 1);
            cause = cause.or(inspect::judge(owner, fate, inspections, cpu));
        }
        sys::futex::nap(Nanoseconds(now().since(began).0 / 4).clamp(HEAD_START, MOMENT));
    }
    end_lock(shown);
    cause.filter(|_| is_in_the_way())
}
