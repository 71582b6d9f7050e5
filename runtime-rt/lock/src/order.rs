//! Enforces injected orders (`model::order`), which make a thread wait for an event in another. Each order has an entry in the table of
//! locks, and keeps its counter in the `stamp` field.
//!
//! A wait has the same timeout as an injected lock. Timing out switches the order off, so a wrong order delays a process only once.

use core::sync::atomic::AtomicBool;
use core::sync::atomic::Ordering::{AcqRel, Acquire, Relaxed};

use model::order::Role;

use crate::budget::stalls;
use crate::protocol::lock::{Cause, Lock};
use crate::protocol::word::OFF;
use crate::{hooks, inspect, options, process, sys, table, tls};

/// Whether this process was forked from one with several threads, so that an event may be due from a thread that it does not have.
static ORPHANED: AtomicBool = AtomicBool::new(false);

/// In a forked child: forgets the parent's other threads. In a lock the same field numbers arrivals, which may start anywhere.
pub(crate) fn after_fork() {
    if !sys::thread::is_alone() {
        ORPHANED.store(true, Relaxed);
        table::locks().iter().for_each(|order| order.stamp.store(0, Relaxed));
    }
}

/// `model::abi::ORDER`.
///
/// # Safety
/// `order` is an entry of the table of locks that is never acquired.
#[cfg_attr(panic = "abort", unsafe(no_mangle))]
pub unsafe extern "C" fn __atomfix_order(order: &'static Lock, role: u32) {
    let Some(role) = Role::from_abi(role) else { return };
    match order.stamp.try_update(AcqRel, Acquire, |counter| Some(role.next(counter)).filter(|&next| next != counter)) {
        _ if tls::is_barred() || role == Role::AwaitFirst && ORPHANED.load(Relaxed) => {}
        Ok(before) if role.wakes(before) => sys::futex::wake_all(&order.stamp),
        Err(counter) if role.blocks(counter) && !order.word().has(OFF) && !sys::thread::is_alone() => wait(order, role),
        _ => {}
    }
}

#[cold]
fn wait(order: &Lock, role: Role) {
    if let Some(me) = process::me() {
        hooks::give_up(me, Cause::Meet);
    }
    let mut inspections = 0;
    let mut inspected = sys::clock::now();
    while inspections < inspect::PATIENCE {
        let counter = order.stamp.load(Acquire);
        if !role.blocks(counter) || order.word().has(OFF) {
            return;
        }
        sys::futex::wait(&order.stamp, counter, options::inspection());
        let now = sys::clock::now();
        if now.since(inspected) >= options::inspection() {
            (inspections, inspected) = (inspections + 1, now);
        }
    }
    stalls::retire(order);
    order.count(Cause::Timeout);
}
