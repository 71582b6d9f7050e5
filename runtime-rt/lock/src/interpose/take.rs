//! Protects a region in which the program forgot to lock one of its mutexes. The thread (the *taker*) reserves the mutex, which keeps other
//! threads out without locking or writing it. So the reservation can be revoked, no `trylock` or `destroy` of the program fails because of
//! it, and the mutex may lie in constant memory.
//!
//! A taker registers in `takers` and then waits until the mutex is unlocked; a locking thread locks and then checks `takers`. So
//! one of them sees the other. An owner that reserves the mutex as it unlocks has priority, and the taker
//! retries. Of two takers, the later to register sees the other's reservation, and withdraws its own.
//!
//! For a precaution, the hook and the wait for an owner count as overhead. When it pauses, its takers go on without the mutex.

use core::cell::Cell;
use core::sync::atomic::Ordering;

use super::{begin_lock, end_lock};
use crate::budget::summary::ACTIVITY;
use crate::budget::{live, sleepers, stalls, tracking, visitors};
use crate::held::{self, HEAD_START};
use crate::inspect::{MOMENT, Sight};
use crate::protocol::entry::{Blocker, Entry};
use crate::protocol::graph::{Blocked, Fate, fate};
use crate::protocol::hold::{Bits, Index};
use crate::protocol::lock::{Cause, Lock, Me};
use crate::protocol::short::{self, FIRST, Short};
use crate::protocol::thread::Thread;
use crate::protocol::word::PRECAUTION;
use crate::scopes::hooks::__atomfix_scope_pin;
use crate::scopes::wait::{Wait, spin};
use crate::scopes::{reserve, stuck, takers};
use crate::sys::clock::{Nanoseconds, cpu_of, now};
use crate::sys::mutex::Mutex;
use crate::{events, inspect, options, process, sys};

/// `model::abi::SCOPE_TAKE`.
///
/// # Safety
/// `lock` is an entry of the table of locks. `address` is null, or that of a mutex which stays alive until the hook returns.
#[cfg_attr(panic = "abort", unsafe(no_mangle))]
pub unsafe extern "C" fn __atomfix_scope_take(lock: &'static Lock, address: usize) {
    if lock.word().has(PRECAUTION) && live::is_sampled() {
        // SAFETY: the caller's address.
        return unsafe { take_sampled(lock, address) };
    }
    // SAFETY: as above.
    unsafe { take_once(lock, address) };
}

/// # Safety
/// As the hook.
#[cold]
#[inline(never)]
unsafe extern "C" fn take_sampled(lock: &'static Lock, address: usize) {
    visitors::expect_at(address, lock);
    // SAFETY: the caller's address.
    live::sample(lock, &mut || unsafe { take_once(lock, address) });
}

/// # Safety
/// As the hook.
#[inline(never)]
unsafe extern "C" fn take_once(lock: &'static Lock, address: usize) {
    let has_it = |me: Me| me.thread.scopes.has_last(lock, Entry::reservation(address));
    // SAFETY: the caller's address.
    if !process::me_at_once().is_some_and(|me| !unsafe { take_at_once(me, lock, address, None) }.is_closed() || has_it(me)) {
        // SAFETY: as above.
        unsafe { take(lock, address) };
    }
}

/// The short way: the thread's outermost scope first takes a mutex that is free.
///
/// # Safety
/// As the hook.
#[inline(always)]
pub(crate) unsafe fn take_at_once(me: Me, lock: &'static Lock, address: usize, known: Option<Bits>) -> Short<Entry> {
    let state = me.thread.scopes.state();
    if !state.has_only_scopes() || address == 0 || short::opened(me, lock, known).is_none() {
        return Short::Closed;
    }
    // SAFETY: the caller's mutex.
    let (mutex, wanted) = (unsafe { Mutex::at(address) }, Entry::reservation(address));
    if !mutex.is_untouched() || !mutex.has_valid_kind() {
        return Short::Closed;
    }
    short::reserve(me, lock, state, wanted);
    if !(ACTIVITY.is_fresh() && takers::favors(me, mutex) && mutex.is_untouched()) {
        core::hint::cold_path();
        take_unbiased(lock, mutex, me.thread);
        return Short::Unfinished(wanted);
    }
    Short::Done(wanted)
}

/// A take whose entry is shown, and which no bias has completed.
#[inline(never)]
extern "C" fn take_unbiased(lock: &'static Lock, mutex: Mutex, thread: &'static Thread) {
    let me = process::of(thread);
    if !(ACTIVITY.is_fresh() && takers::enter(me, mutex) && mutex.is_untouched()) {
        core::hint::cold_path();
        withdraw(me, FIRST);
        take_among_others(me, lock, mutex);
    }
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
    let mut wait = Wait::default();
    loop {
        match reserve::hinted(me, mutex).map_or_else(|| attempt(me, lock, mutex, &mut wait), Outcome::Behind) {
            Outcome::Taken => return,
            Outcome::BesideOwner(cause) => {
                return count(me, lock, cause);
            }
            Outcome::Behind(blocker) => wait.until_released(me, blocker, Entry::reservation(mutex.address())),
            Outcome::Locked => wait.conflict.give_way(me),
            Outcome::Revoked => {}
        }
        if live::is_paused(lock) {
            return;
        }
    }
}

#[cold]
fn count(me: Me, lock: &Lock, cause: Cause) {
    lock.count(cause);
    events::note(lock, me.thread.scopes.label(lock), cause);
}

/// The result of one attempt.
enum Outcome {
    Taken,
    /// Its owner keeps it. It is reserved too, unless the lock has paused.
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
    tracking::ask(lock);
    let taker = if takers::enter(me, mutex) { None } else { takers::join(me, mutex) };
    if gives_way() {
        withdraw(me, index);
        return Outcome::Locked;
    }
    let cause = if taker.is_none() && mutex.is_locked() { outlast_owner(me, lock, mutex) } else { None };
    let earlier = taker.or_else(|| reserve::hinted(me, mutex));
    // Nothing is known against the owner when a pause ends the wait, and other threads' `trylock` would wait for it while the mutex is reserved.
    let is_abandoned = cause.is_some() && live::is_paused(lock);
    if !is_abandoned && earlier.is_none() && scopes.entry(index).covers(wanted) {
        return cause.map_or(Outcome::Taken, Outcome::BesideOwner);
    }
    withdraw(me, index);
    cause.filter(|_| is_abandoned).map_or_else(|| earlier.map_or(Outcome::Revoked, Outcome::Behind), Outcome::BesideOwner)
}

/// Waits until the mutex is unlocked, or says why not.
#[cold]
fn outlast_owner(me: Me, lock: &Lock, mutex: Mutex) -> Option<Cause> {
    let (began, has_paused, mut verdict) = (now(), Cell::new(false), None);
    let is_in_the_way = || {
        let is_owned = mutex.is_locked() && stuck::cause(mutex).is_none();
        has_paused.set(is_owned && lock.word().has(PRECAUTION) && now().since(began) >= MOMENT && live::is_paused_by_wait(lock, began));
        is_owned && !has_paused.get()
    };
    if is_in_the_way() {
        me.thread.turns.awaits_owner.store(true, Ordering::Relaxed);
        live::waiting(lock, &mut || verdict = await_owner(me, Some(lock), mutex, &is_in_the_way));
        me.thread.turns.awaits_owner.store(false, Ordering::Relaxed);
    }
    if let Some((owner, cause)) = verdict {
        stuck::give_up_on(owner, cause);
        sleepers::withdraw(owner);
        stalls::charge(lock, me.thread.scopes.label(lock), now().since(began));
        return Some(cause);
    }
    // A pause is no verdict on the owner: repairs still wait for it.
    if has_paused.get() { Some(Cause::Timeout) } else { stuck::cause(mutex).filter(|_| mutex.is_locked()) }
}

/// Waits for as long as the mutex's owner is in the way. An owner cannot be made to unlock, so the wait ends where a hold would be revoked,
/// with the owner and the cause. An owner that sleeps stalls the lock that is `taking` its mutex.
#[cold]
#[inline(never)]
pub(super) fn await_owner(me: Me, taking: Option<&Lock>, mutex: Mutex, is_in_the_way: &dyn Fn() -> bool) -> Option<(u32, Cause)> {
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
        let slot = process::slot_of(owner).filter(|_| owner != 0);
        let fate = slot.map_or(Fate::Runs, |slot| fate(me.domain, slot, me.slot()));
        // One reading of the graph may be out of date.
        cause = (was_cycle && fate == Fate::Cycle).then_some(Cause::Cycle);
        was_cycle = fate == Fate::Cycle;
        if now().since(since) >= options::inspection() {
            (since, inspections) = (now(), inspections + 1);
            // A thread without a record does not show its waits.
            let sight = if slot.is_none() { Sight::Partial } else { Sight::of_file() };
            cause = cause.or(inspect::judge(owner, fate, sight, inspections, cpu));
        }
        let lasted = now().since(began);
        let may_sleep = || lasted >= MOMENT && fate != Fate::Waits && sys::thread::stands_still(owner) && mutex.owner() == owner;
        if let Some(lock) = taking.filter(|_| may_sleep()) {
            sleepers::suspect(owner, lock, me.thread.scopes.label(lock), lasted);
        }
        sys::futex::nap(Nanoseconds(lasted.0 / 4).clamp(HEAD_START, MOMENT));
    }
    end_lock(shown);
    cause.filter(|_| is_in_the_way()).map(|cause| (watched, cause))
}
