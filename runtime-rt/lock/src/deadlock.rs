//! Keeps injected locks from causing deadlocks. Before a thread sleeps, it looks for cycles in the wait-for graph, and breaks each by
//! revoking one thread's hold of an injected lock.

use core::sync::atomic::{AtomicU32, Ordering};

use crate::protocol::cycle::{self, Cycle};
use crate::protocol::graph::Link;
use crate::protocol::lock::{Cause, Lock, Me};
use crate::revoke::{revoke, revoke_entry};
use crate::sys;
use crate::sys::clock::Nanoseconds;

/// How many threads are in `park`. A jump or a fork can leave it too high, which only costs searches.
static PARKED: AtomicU32 = AtomicU32::new(0);

/// How often a thread naps for a thread that reads its lock, before it takes that thread for dead: some seconds.
const NAPS: u32 = 50_000;

/// Sleeps for an injected lock or a reservation while `word` has `value`. The thread has shown what it waits for.
pub(crate) fn park(me: Me, word: &AtomicU32, value: u32, longest: Nanoseconds) {
    PARKED.fetch_add(1, Ordering::SeqCst);
    me.thread.stall.begin();
    while let Some(cycle) = find(me) {
        resolve(me, cycle);
    }
    sys::futex::wait(word, value, longest);
    me.thread.stall.end();
    PARKED.fetch_sub(1, Ordering::Relaxed);
}

/// A cycle through this stalled thread. Without a parked thread there is none that injected locks are part of.
pub(crate) fn find(me: Me) -> Option<Cycle> {
    if PARKED.load(Ordering::SeqCst) == 0 { None } else { cycle::through(me.domain, me.slot()) }
}

/// Revokes one hold of a cycle.
pub(crate) fn resolve(me: Me, cycle: Cycle) {
    sever(me, cycle.victim.link, Cause::Cycle);
}

/// Revokes the hold that one wait is for. Of several threads that find the same cycle at once, one counts it.
pub(crate) fn sever(me: Me, link: Link, cause: Cause) {
    match link {
        Link::Lock(lock, holder) => revoke(me.domain, Lock::at(lock), holder, cause),
        Link::Keyed(blocker) => revoke_entry(me.domain, blocker, cause),
        Link::Program => {}
    }
}

/// Ends a wait for a lock of the program or for a thread. Afterwards no other thread reads that lock on this thread's account.
pub(crate) fn unblock(me: Me) {
    let stall = &me.thread.stall;
    me.thread.blocked.store(0, Ordering::Release);
    stall.end();
    for _ in 0..NAPS {
        if stall.inspectors.load(Ordering::Acquire) == 0 {
            return;
        }
        sys::futex::nap(Nanoseconds(20_000));
    }
    stall.inspectors.store(0, Ordering::Relaxed);
}
