//! Judging a holder that keeps others waiting, once per inspection interval (`inspect_ms`, 100).
//!
//! | the holder | verdict |
//! |---|---|
//! | its thread is dead | `dead-thread` |
//! | waits for something unknown, directly or not | `blocked` |
//! | used the processor for an interval since it was first watched | `spinning` |
//! | sleeps in the kernel, in a program that calls other libraries than C's and C++'s | `blocked` |
//! | anything else: descheduled, swapped out, stopped | `timeout` at the 50th inspection; at the 5th if its processor time is unknown; from the 3rd in a library, if it sleeps |
//!
//! The wait until a verdict is charged as a stall. So is, at each look, one for a holder that sleeps in a call which the runtime does not
//! see: such a sleep may time out before any inspection, again and again. A hold is revoked at once where its lock has stepped back.
//!
//! A watch belongs to the hold, not to a waiter: any number of holders can be watched, and many waiters cost no more than one.
//! Inspections are counted, not seconds, so stopping the whole process revokes nothing. Cycles are found earlier, in `deadlock`.

use core::sync::atomic::Ordering::{Acquire, Relaxed, Release};

use crate::budget::stalls;
use crate::process::DOMAIN;
use crate::protocol::entry::Blocker;
use crate::protocol::graph::{Fate, fate};
use crate::protocol::hold::{Place, Slot};
use crate::protocol::lock::{Cause, Lock, Me, Obstructor};
use crate::protocol::scope::MAX_ENTRIES;
use crate::protocol::thread::MAX_HOLDS;
use crate::protocol::watch::{WATCHES, Watch};
use crate::sys::clock::{Nanoseconds, cpu_of, now};
use crate::{options, sys};

/// A parked waiter looks again after this long, whatever happens; and is overdue.
pub(crate) const MOMENT: Nanoseconds = Nanoseconds::milliseconds(5);
pub(crate) const PATIENCE: u32 = 50;
const PATIENCE_WITHOUT_CLOCK: u32 = 5;
/// A library's runtime does not see waits in the host's code, so it must take a holder that sleeps for blocked.
const PATIENCE_IN_LIBRARY: u32 = 3;

/// Why this hold of a type-wide lock has to end now, if it has to.
pub(crate) fn holder(me: Me, lock: &Lock, of: Obstructor) -> Option<Cause> {
    // The outermost frame's entry stays in place while nested ones come and go.
    let entries = me.domain.thread(of.slot).entries_of(lock.address()).filter(|view| view.ticket == of.ticket);
    let outermost = entries.max_by_key(|view| view.origin.frame);
    let index = match outermost.map(|view| view.place) {
        Some(Place::Among(index)) => index.0 as usize,
        Some(Place::Only) => 0,
        None => MAX_HOLDS,
    };
    verdict(me, of.slot, (lock, outermost.map(|view| view.origin.label)), watch(of.slot, MAX_ENTRIES + index), of.ticket.0)
}

/// The same for an entry that has a waiter's mark.
pub(crate) fn blocker(me: Me, of: Blocker) -> Option<Cause> {
    verdict(me, of.slot, origin(me, of), watch(of.slot, of.index.0 as usize), of.entry.overdue().0)
}

/// The lock of an entry, and the label of its outermost scope.
pub(crate) fn origin(me: Me, of: Blocker) -> (&'static Lock, Option<u32>) {
    let scopes = &me.domain.thread(of.slot).scopes;
    let lock = scopes.lock_of(of.index);
    (lock, scopes.label(lock))
}

/// Before an entry gets its first waiter: marks repeat, so an earlier hold's watch must go.
pub(crate) fn forget(of: Blocker) {
    watch(of.slot, of.index.0 as usize).hold.store(0, Relaxed);
}

fn watch(slot: Slot, index: usize) -> &'static Watch {
    &DOMAIN.thread(slot).watches[index % WATCHES]
}

#[inline(never)]
fn verdict(me: Me, holder: Slot, (lock, label): (&Lock, Option<u32>), watch: &Watch, hold: u32) -> Option<Cause> {
    let (tid, time, interval) = (me.domain.thread(holder).tid.load(Relaxed), now(), options::inspection());
    if watch.hold.load(Acquire) != hold {
        watch.inspections.store(0, Relaxed);
        watch.cpu.store(cpu_of(tid).map_or(0, |cpu| cpu.0), Relaxed);
        watch.inspected.store(time.0, Relaxed);
        watch.hold.store(hold, Release);
    }
    let (last, earlier) = (Nanoseconds(watch.inspected.load(Relaxed)), watch.inspections.load(Relaxed));
    let period = interval.max(MOMENT);
    let lasted = Nanoseconds(MOMENT.0 + u64::from(earlier) * period.0 + time.since(last).min(period).0);
    let fate = || fate(me.domain, holder, me.slot());
    let is_due = time.since(last) >= interval && watch.inspected.compare_exchange(last.0, time.0, Relaxed, Relaxed).is_ok();
    let inspect = || judge(tid, fate(), watch.inspections.fetch_add(1, Relaxed) + 1, Nanoseconds(watch.cpu.load(Relaxed)));
    let is_avoided = || label.is_some_and(|label| stalls::is_avoided(lock, label));
    if let Some(cause) = is_due.then(inspect).flatten().or_else(|| is_avoided().then_some(Cause::Timeout)) {
        stalls::charge(lock, label, lasted);
        return Some(cause);
    }
    // The holder may be in a wait that it shows by the time that the kernel answers.
    let sleeps_unseen = || fate() == Fate::Runs && sys::thread::sleeps(tid) && fate() == Fate::Runs;
    let has_unseen_code = sys::linkage::is_library() || sys::linkage::calls_libraries();
    (has_unseen_code && sleeps_unseen() && stalls::charge(lock, label, lasted)).then_some(Cause::Blocked)
}

/// The verdict of one inspection on a thread that had used `cpu` when it was first watched.
#[inline(never)]
pub(crate) fn judge(tid: u32, fate: Fate, inspections: u32, cpu: Nanoseconds) -> Option<Cause> {
    if tid == 0 || !sys::thread::lives(tid) {
        return Some(Cause::DeadThread);
    }
    match (fate, cpu_of(tid).map(|used| used.since(cpu))) {
        (Fate::Blocked, _) => Some(Cause::Blocked),
        (Fate::Runs, Some(ran)) if ran >= options::inspection() => Some(Cause::Spinning),
        (Fate::Runs, _) if sys::linkage::calls_libraries() && sys::thread::sleeps(tid) => Some(Cause::Blocked),
        (Fate::Runs, None) if inspections >= PATIENCE_WITHOUT_CLOCK => Some(Cause::Timeout),
        _ if sys::linkage::is_library() && inspections >= PATIENCE_IN_LIBRARY && sys::thread::sleeps(tid) => Some(Cause::Timeout),
        _ => (inspections >= PATIENCE).then_some(Cause::Timeout),
    }
}
