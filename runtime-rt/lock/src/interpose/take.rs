//! Protects a region in which the program forgot to lock one of its mutexes. The thread (the *taker*) reserves the mutex, which keeps other
//! threads out without locking or writing it. So the reservation can be revoked, no `trylock` or `destroy` of the program fails because of
//! it, and the mutex may lie in constant memory.
//!
//! A taker registers in `takers` and then waits until the mutex is unlocked; a locking thread locks and then checks `takers`. So
//! one of them sees the other. An owner that reserves the mutex as it unlocks has priority, and the taker
//! retries. Of two takers, the later to register sees the other's reservation, and withdraws its own.
//!
//! The owner may be busy with other data. So a precaution waits only briefly for it (`budget::meetings`).

use core::cell::Cell;
use core::sync::atomic::Ordering;

use super::{begin_lock, end_lock};
use crate::budget::meetings::{self, Behind};
use crate::budget::summary::ACTIVITY;
use crate::budget::{live, newcomers, sleepers, stalls, tracking};
use crate::held::{self, HEAD_START};
use crate::inspect::{MOMENT, Sight};
use crate::protocol::entry::{Blocker, Entry};
use crate::protocol::graph::{Blocked, Fate, fate};
use crate::protocol::hold::{Bits, Index};
use crate::protocol::lock::{Cause, Lock, Me};
use crate::protocol::short::{self, FIRST};
use crate::protocol::touches::{Awaited, HandOver};
use crate::protocol::word::PRECAUTION;
use crate::scopes::hooks::__atomfix_scope_pin;
use crate::scopes::wait::Wait;
use crate::scopes::{stuck, takers};
use crate::sys::clock::{Nanoseconds, cpu_of, now};
use crate::sys::mutex::Mutex;
use crate::turns::spin;
use crate::{events, inspect, options, process, sys};

/// `model::abi::SCOPE_TAKE`.
///
/// # Safety
/// `lock` is an entry of the table of locks. `address` is null, or that of a mutex which stays alive until the hook returns.
#[cfg_attr(panic = "abort", unsafe(no_mangle))]
pub unsafe extern "C" fn __atomfix_scope_take(lock: &'static Lock, address: usize) {
    if lock.word().has(PRECAUTION) && live::is_sampled() {
        newcomers::expect_at(address, lock);
        live::sample(lock);
    }
    let has_it = |me: Me| me.thread.scopes.has_last(lock, Entry::reservation(address));
    // SAFETY: the caller's address.
    if !process::me_at_once().is_some_and(|me| unsafe { take_first(me, lock, address) } || has_it(me)) {
        // SAFETY: as above.
        unsafe { take(lock, address) };
    }
}

/// The common case: the thread's outermost scope first takes a mutex that is free. Returns whether it was that.
///
/// # Safety
/// As the hook.
#[inline(always)]
unsafe fn take_first(me: Me, lock: &'static Lock, address: usize) -> bool {
    let state = me.thread.scopes.state();
    if !state.has_only_scopes() || address == 0 || me.thread.scopes.scope(0).mode_of(lock).is_none() {
        return false;
    }
    // SAFETY: the caller's mutex.
    let mutex = unsafe { Mutex::at(address) };
    if !mutex.is_plainly_free() || !mutex.has_valid_kind() {
        return false;
    }
    short::reserve(me, lock, state, Entry::reservation(address));
    if !(takers::enter(me, mutex) && ACTIVITY.is_fresh() && mutex.is_plainly_free() && !takers::may_have(mutex, Some(me.slot()))) {
        core::hint::cold_path();
        withdraw(me, FIRST);
        take_among_others(me, lock, mutex);
    }
    true
}

fn withdraw(me: Me, index: Index) {
    me.thread.scopes.commit(me.thread.scopes.state().without(index));
    held::release(me, index);
}

/// # Safety
/// As the hook.
#[inline(never)]
unsafe extern "C" fn take(lock: &'static Lock, address: usize) {
    let Some(me) = process::me().filter(|_| address != 0) else { return };
    let (scopes, state) = (&me.thread.scopes, me.thread.scopes.state());
    if scopes.mode(state, lock) == Bits::NONE || scopes.has(state, lock, Entry::reservation(address)) {
        return;
    }
    // SAFETY: the caller's mutex.
    let mutex = unsafe { Mutex::at(address) };
    if !mutex.is_valid() {
        return;
    }
    if mutex.owner() == me.thread.tid.load(Ordering::Relaxed) {
        // SAFETY: the hook's lock.
        return unsafe { __atomfix_scope_pin(lock) };
    }
    take_among_others(me, lock, mutex);
}

#[inline(never)]
fn take_among_others(me: Me, lock: &'static Lock, mutex: Mutex) {
    let mut wait = Wait::of(lock);
    loop {
        match attempt(me, lock, mutex, &mut wait) {
            Outcome::Taken => return,
            Outcome::BesideOwner(cause) => return events::note(lock, me.thread.scopes.label(lock), cause),
            Outcome::Behind(blocker) => wait.until_released(me, blocker, Entry::reservation(mutex.address())),
            Outcome::Locked => wait.conflict.give_way(me),
            Outcome::Revoked => {}
        }
        if wait.gives_up(me) {
            return;
        }
    }
}

/// The result of one attempt.
enum Outcome {
    Taken,
    /// Its owner keeps it. It is reserved too, unless a precaution has stopped waiting.
    BesideOwner(Cause),
    /// Another thread has reserved it.
    Behind(Blocker),
    /// Another thread has locked it, and this one gives way.
    Locked,
    /// The reservation ended during the wait for the owner.
    Revoked,
}

fn attempt(me: Me, lock: &'static Lock, mutex: Mutex, wait: &mut Wait) -> Outcome {
    let (scopes, wanted) = (&me.thread.scopes, Entry::reservation(mutex.address()));
    let mut gives_way = || mutex.is_locked() && stuck::cause(mutex).is_none() && wait.conflict.must_give_way(me);
    if gives_way() {
        return Outcome::Locked;
    }
    let state = scopes.state();
    scopes.begin();
    let (state, index) = held::allocate(me, state, lock);
    scopes.cell(index).store(wanted.0, Ordering::Release);
    scopes.commit(state);
    let taker = if takers::enter(me, mutex) { None } else { takers::join(me, mutex) };
    tracking::ask(lock);
    if gives_way() {
        withdraw(me, index);
        return Outcome::Locked;
    }
    let cause = if taker.is_none() && mutex.is_locked() { outlast_owner(me, lock, mutex) } else { None };
    let earlier = taker.or_else(|| takers::find(mutex, Some(me.slot())));
    // Nothing is known against an owner for which a precaution has stopped waiting, and it must not wait for the reservation next time.
    let is_abandoned = cause.is_some() && stuck::cause(mutex).is_none() && lock.is_precaution();
    if !is_abandoned && earlier.is_none() && scopes.entry(index).covers(wanted) {
        return cause.map_or(Outcome::Taken, Outcome::BesideOwner);
    }
    withdraw(me, index);
    cause.filter(|_| is_abandoned).map_or_else(|| earlier.map_or(Outcome::Revoked, Outcome::Behind), Outcome::BesideOwner)
}

/// Waits until the mutex is unlocked, or says why not.
#[cold]
fn outlast_owner(me: Me, lock: &'static Lock, mutex: Mutex) -> Option<Cause> {
    let (began, is_owned) = (now(), || mutex.is_locked() && stuck::cause(mutex).is_none());
    let (has_waited_enough, mut verdict) = (Cell::new(false), None);
    let is_in_the_way = || {
        let is_owned = is_owned();
        has_waited_enough.set(is_owned && meetings::gives_up_on_owner(lock, began));
        is_owned && !has_waited_enough.get()
    };
    if is_owned() {
        me.thread.turns.awaits_owner.store(true, Ordering::Relaxed);
        let label = me.thread.scopes.label(lock);
        let behind = process::slot_of(mutex.owner()).map(|slot| Behind { slot, lock, label, awaited: Awaited::Owner });
        behind.into_iter().for_each(|behind| behind.look(me));
        meetings::waiting(lock, &mut || verdict = await_owner(me, Some(lock), mutex, &is_in_the_way));
        if has_waited_enough.get() {
            me.thread.touches.forget(HandOver::GiveUp);
        } else {
            behind.into_iter().for_each(|behind| behind.look(me));
        }
        me.thread.turns.awaits_owner.store(false, Ordering::Relaxed);
    }
    if let Some((owner, cause)) = verdict {
        stuck::give_up_on(owner, cause);
        stalls::charge(lock, me.thread.scopes.label(lock), now().since(began));
        return Some(cause);
    }
    // That is no verdict on the owner: repairs still wait for it.
    let cause = if has_waited_enough.get() { Some(Cause::Timeout) } else { stuck::cause(mutex).filter(|_| mutex.is_locked()) };
    if cause.is_none() {
        meetings::has_outlasted_owner(lock, me.thread.scopes.label(lock));
    }
    cause
}

/// Waits for as long as the mutex's owner is in the way. An owner cannot be made to unlock, so the wait ends where a hold would be revoked,
/// with the owner and the cause. An owner that sleeps stalls the lock that is `taking` its mutex.
#[cold]
#[inline(never)]
pub(super) fn await_owner(me: Me, taking: Option<&Lock>, mutex: Mutex, is_in_the_way: &dyn Fn() -> bool) -> Option<(u32, Cause)> {
    if spin(&|| !is_in_the_way()) {
        return None;
    }
    if let Some(owner) = Some(mutex.owner()).filter(|_| mutex.is_orphaned() && is_in_the_way()) {
        return Some((owner, Cause::DeadThread));
    }
    let (shown, began) = (begin_lock(Blocked::Mutex(mutex.address())), now());
    let (mut watched, mut cpu, mut since, mut inspections) = (0, Nanoseconds(0), began, 0);
    let (mut was_cycle, mut cause) = (false, None);
    while cause.is_none() && is_in_the_way() {
        let owner = mutex.owner();
        if owner != watched {
            (watched, cpu, since, inspections, was_cycle) = (owner, cpu_of(owner).unwrap_or(Nanoseconds(0)), now(), 0, false);
        }
        let slot = process::slot_of(owner);
        let fate = slot.map_or(Fate::Runs, |slot| fate(me.domain, slot, me.slot()));
        // One reading of the graph may be out of date.
        cause = (was_cycle && fate == Fate::Cycle).then_some(Cause::Cycle);
        was_cycle = fate == Fate::Cycle;
        if now().since(since) >= options::inspection() {
            (since, inspections) = (now(), inspections + 1);
            // A thread without a record does not show its waits.
            let sight = slot.map_or(Sight::Partial, |slot| Sight::of(me.domain.thread(slot)));
            cause = cause.or(inspect::judge(owner, fate, sight, inspections, cpu));
        }
        let lasted = now().since(began);
        let may_sleep = || lasted >= MOMENT && fate != Fate::Waits && owner != 0 && sleepers::keeps_sleeping(owner);
        if let Some(lock) = taking.filter(|_| may_sleep()) {
            stalls::charge(lock, me.thread.scopes.label(lock), lasted);
        }
        sys::futex::nap(Nanoseconds(lasted.0 / 4).clamp(HEAD_START, MOMENT));
    }
    end_lock(shown);
    cause.filter(|_| is_in_the_way()).map(|cause| (watched, cause))
}
