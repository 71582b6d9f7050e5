//! Judging a holder that keeps others waiting, once per inspection interval (`inspect_ms`, 100).
//!
//! | the holder | verdict |
//! |---|---|
//! | its thread is dead | `dead-thread` |
//! | is in I/O | `stream`; for a precaution that can pause, as soon as the waiter is overdue |
//! | waits for something unknown, directly or not | `blocked` |
//! | used the processor for an interval since it was first watched | `spinning` |
//! | has hardly run, and may be in code whose waits are not seen | from the 3rd inspection: `blocked`, or `timeout` in a library |
//! | anything else: descheduled, swapped out, stopped | `timeout` at the 50th inspection; at the 5th if its processor time is unknown |
//!
//! The wait until a verdict is charged as a stall. So is one for a holder that keeps sleeping in I/O, or in a call which the runtime does
//! not see (`sleepers`): each sleep may end before any inspection. A hold is revoked at once where its lock has stepped back.
//!
//! A watch belongs to the hold, not to a waiter: any number of holders can be watched, and many waiters cost no more than one.
//! Inspections are counted, not seconds, so stopping the whole process revokes nothing. Cycles are found earlier, in `deadlock`.

use core::sync::atomic::Ordering::{Acquire, Relaxed, Release};

use crate::budget::{meetings, sleepers, stalls};
use crate::process::DOMAIN;
use crate::protocol::entry::Blocker;
use crate::protocol::graph::{Blocked, Fate, fate};
use crate::protocol::hold::{Place, Slot};
use crate::protocol::lock::{Cause, Lock, Me, Obstructor};
use crate::protocol::scope::MAX_ENTRIES;
use crate::protocol::thread::{MAX_HOLDS, Thread};
use crate::protocol::watch::{WATCHES, Watch};
use crate::sys::clock::{Nanoseconds, cpu_of, now};
use crate::{options, sys};

/// A parked waiter looks again after this long, whatever happens; and is overdue.
pub(crate) const MOMENT: Nanoseconds = Nanoseconds::milliseconds(5);
pub(crate) const PATIENCE: u32 = 50;
const PATIENCE_WITHOUT_CLOCK: u32 = 5;
/// A thread that may wait unseen counts as asleep if, over so many inspections, it has run for less than one part in `HARDLY`.
/// One that was only descheduled gets a processor sooner, and one that polls between sleeps needs less.
const PATIENCE_UNSEEN: u32 = 3;
const HARDLY: u64 = 20;

/// Which of a thread's waits the runtime sees.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Sight {
    All,
    Partial,
}

impl Sight {
    /// That of a thread with a record.
    pub(crate) fn of(thread: &Thread) -> Self {
        let is_partial = sys::linkage::is_library() || sys::linkage::calls_libraries() || thread.waits_unseen.load(Relaxed);
        if is_partial { Self::Partial } else { Self::All }
    }
}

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
    verdict(me, of.slot, of.origin(me.domain), watch(of.slot, of.index.0 as usize), of.entry.overdue().0)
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
    let thread = me.domain.thread(holder);
    let (tid, time, interval) = (thread.tid.load(Relaxed), now(), options::inspection());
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
    let inspect =
        || judge(tid, fate(), Sight::of(thread), watch.inspections.fetch_add(1, Relaxed) + 1, Nanoseconds(watch.cpu.load(Relaxed)));
    let is_avoided = || label.is_some_and(|label| stalls::is_avoided(lock, label));
    let is_in_io = thread.blocked.load(Relaxed) == Blocked::Stream.pack();
    let early = || (is_in_io && meetings::can_pause(lock)).then_some(Cause::Stream).or_else(|| is_avoided().then_some(Cause::Timeout));
    if let Some(cause) = is_due.then(inspect).flatten().or_else(early) {
        stalls::charge(lock, label, lasted);
        return Some(if cause == Cause::Blocked && is_in_io { Cause::Stream } else { cause });
    }
    if (is_in_io || Sight::of(thread) == Sight::Partial && fate() == Fate::Runs) && sleepers::keeps_sleeping(tid) {
        stalls::charge(lock, label, lasted);
    }
    None
}

/// The verdict of one inspection on a thread that had used `cpu` when it was first watched.
#[inline(never)]
pub(crate) fn judge(tid: u32, fate: Fate, sight: Sight, inspections: u32, cpu: Nanoseconds) -> Option<Cause> {
    if tid == 0 || !sys::thread::lives(tid) {
        return Some(Cause::DeadThread);
    }
    let sleeps = |ran: Nanoseconds| {
        sight == Sight::Partial && inspections >= PATIENCE_UNSEEN && ran.0 * HARDLY / u64::from(inspections) < options::inspection().0
    };
    match (fate, cpu_of(tid).map(|used| used.since(cpu))) {
        (Fate::Blocked, _) => Some(Cause::Blocked),
        (Fate::Runs, Some(ran)) if ran >= options::inspection() => Some(Cause::Spinning),
        (Fate::Runs, None) if inspections >= PATIENCE_WITHOUT_CLOCK => Some(Cause::Timeout),
        (_, Some(ran)) if sys::linkage::is_library() && sleeps(ran) => Some(Cause::Timeout),
        (Fate::Runs, Some(ran)) if sleeps(ran) => Some(Cause::Blocked),
        _ => (inspections >= PATIENCE).then_some(Cause::Timeout),
    }
}
