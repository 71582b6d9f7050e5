//! Wrappers for `sched_yield` and `thrd_yield`. A thread that keeps yielding while others wait for its injected locks is probably
//! spin-waiting for those threads, so it releases the locks.
//!
//! A single yield releases nothing: it is not a wait, and a context switch is exactly when the region needs its lock.

use core::ffi::c_int;
use core::sync::atomic::Ordering;

use super::define::interpose;
use crate::protocol::lock::{Cause, Lock, Me};
use crate::protocol::wait::waiters;
use crate::{hooks, process};

/// How many yields during one awaited hold make a spin.
const YIELDS: u64 = 16;

/// A number that identifies a hold of this thread for which another one waits.
fn awaited(me: Me) -> Option<u32> {
    let scopes = &me.thread.scopes;
    let keyed = scopes.state().used().map(|index| scopes.entry(index)).find(|entry| entry.is_awaited());
    keyed.map(|entry| entry.overdue().0).or_else(|| {
        let mut holds = me.thread.entries().filter(|view| view.in_force);
        let hold = holds.find(|view| waiters(me.domain, Lock::at(view.lock)).any(|(_, waiting)| !waiting.mode.compatible(view.mode)));
        hold.map(|view| view.ticket.0)
    })
}

#[inline(never)]
fn before_yield() {
    let Some(me) = process::me().filter(|&me| super::library_mutex::wanted(me).is_none()) else { return };
    let Some(hold) = awaited(me).map(u64::from) else { return };
    let before = me.thread.yields.load(Ordering::Relaxed);
    let count = if before >> 32 == hold { before % YIELDS + 1 } else { 1 };
    me.thread.yields.store(hold << 32 | count, Ordering::Relaxed);
    if count == YIELDS {
        hooks::give_up(me, Cause::Spinning);
    }
}

interpose! {
    /// Yields the processor.
    fn sched_yield() -> c_int,
    |original| {
        before_yield();
        // SAFETY: the call has no preconditions.
        unsafe { original() }
    }
}

interpose! {
    /// As `sched_yield`, of C11.
    fn thrd_yield() -> (),
    |original| {
        before_yield();
        // SAFETY: the call has no preconditions.
        unsafe { original() }
    }
}
