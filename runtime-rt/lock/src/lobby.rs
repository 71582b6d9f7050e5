//! Limits the active waiters for a type-wide lock. Each wakes every few milliseconds and scans the others, so their cost is quadratic.
//!
//! Once a lock has `FRONT` waiters, further threads that hold nothing sleep on a futex instead, and scans skip them. Each thread that gets
//! the lock after waiting wakes one of them. They still publish what they wait for, so deadlocks through them are found.

use core::sync::atomic::{AtomicU32, Ordering::SeqCst};

use crate::protocol::enter::attempt;
use crate::protocol::lock::{Attempt, Lock, Me, Request};
use crate::protocol::wait::{Order, Patience, Stamp, Turn, Waiting, waiters};
use crate::{deadlock, options, process, sys};

const FRONT: usize = 8;

/// How many threads are in the lobby of any lock.
static SLEEPERS: AtomicU32 = AtomicU32::new(0);

/// For a thread that holds nothing: sleeps while the lock has many waiters. Returns whether the thread got the lock meanwhile.
pub(crate) fn pass(me: Me, lock: &Lock, request: Request) -> bool {
    if !process::may_rest(me) {
        return false;
    }
    SLEEPERS.fetch_add(1, SeqCst);
    let mut room = FRONT;
    let entered = loop {
        let stamp = Stamp(lock.stamp.load(SeqCst));
        if waiters(me.domain, lock).take(room).count() < room {
            break false;
        }
        let waiting = Waiting { lock: lock.address(), mode: request.mode, order: Order::Free, stamp, patience: Patience::Fresh };
        process::rest(me);
        me.domain.waiting(me.slot()).store(waiting.pack(), SeqCst);
        deadlock::park(me, &lock.stamp, stamp.0, options::inspection());
        me.domain.waiting(me.slot()).store(0, SeqCst);
        process::rouse();
        if attempt(me, lock, Request { turn: Turn::Passes, ..request }) == Attempt::Done {
            break true;
        }
        // Threads that have slept here go before newcomers.
        room = 2 * FRONT;
    };
    SLEEPERS.fetch_sub(1, SeqCst);
    entered
}

/// After this thread has stopped waiting for the lock.
pub(crate) fn call_next(lock: &Lock) {
    if SLEEPERS.load(SeqCst) != 0 {
        lock.stamp.fetch_add(1, SeqCst);
        sys::futex::wake(&lock.stamp);
    }
}
