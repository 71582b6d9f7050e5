//! What a wait does to a precaution that is not pinned. A wait is a *meeting* if the lock has a known fault, both threads are at the same
//! data, and one of them is to write. A meeting that ends in time pins the lock. Any other wait is charged, and one that reaches its limit
//! pauses the lock.
//!
//! | a thread waits for | the data count as the same |
//! |---|---|
//! | an object | always: it is one cache line |
//! | a lock by type | unless the two regions begin with different objects, their *subjects* |
//! | a mutex that a region has reserved | always. A critical section of the program counts as a writer |
//! | the owner of a mutex that it takes | if the owner leaves within the shorter limit |
//!
//! All of this is on the slow path, except that a region by type notes its subject.

use core::sync::atomic::AtomicUsize;
use core::sync::atomic::Ordering::Relaxed;

use model::budget::{self, Region};

use super::meter::Precaution;
use super::newcomers::Known;
use super::policy::{MEETING, PATIENCE};
use super::{live, summary, waits};
use crate::protocol::entry::Blocker;
use crate::protocol::hold::Bits;
use crate::protocol::lock::{Lock, Me, Request, obstructors};
use crate::protocol::thread::Thread;
use crate::sys::clock::{Nanoseconds, now};
use crate::{inspect, log, process, table};

/// A subject is noted with the number of its lock above so many bits, since several locks share a cell.
const ADDRESS_BITS: u32 = 48;

#[inline(always)]
fn cell<'t>(thread: &'t Thread, lock: &Lock) -> (&'t AtomicUsize, usize) {
    let number = lock.address() / size_of::<Lock>();
    (&thread.subjects[number % thread.subjects.len()], number << ADDRESS_BITS)
}

/// Before this thread acquires a lock by type. 0: the region begins with static data, or it is not known with what.
#[inline(always)]
pub(crate) fn note_subject(lock: &Lock, subject: usize) {
    if subject != 0
        && let Some(me) = process::me_at_once().or_else(process::me_or_register)
    {
        let (cell, tag) = cell(me.thread, lock);
        cell.store(tag ^ subject, Relaxed);
    }
}

fn subject(thread: &Thread, lock: &Lock) -> Option<usize> {
    let (cell, tag) = cell(thread, lock);
    Some(cell.load(Relaxed) ^ tag).filter(|subject| subject >> ADDRESS_BITS == 0)
}

fn to_be_pinned(lock: &Lock) -> Option<Precaution<'static>> {
    live::of(lock).filter(|&one| live::can_be_pinned(one))
}

/// The waits of one acquisition, which ends when this is dropped.
#[derive(Default)]
pub(crate) struct Delay {
    /// The precautions at which it has met another thread, each with the label of a region: the holder's, and this thread's own.
    met: [Option<(&'static Lock, Option<u32>)>; 2],
}

impl Delay {
    /// It has to wait for a lock by type. Readers do not wait for each other.
    #[inline(never)]
    pub(crate) fn at_lock(&mut self, me: Me, lock: &Lock, request: Request) {
        let is_shared = |own| {
            let mut holders = obstructors(me.domain, lock, me.slot(), request.mode);
            holders.any(|holder| subject(me.domain.thread(holder.slot), lock).is_none_or(|other| other == own))
        };
        if self.met[0].is_none() && to_be_pinned(lock).is_some() && subject(me.thread, lock).is_none_or(is_shared) {
            self.met[0] = meet(Lock::at(lock.address()), Some(request.origin.label));
        }
    }

    /// It has to wait for an object or a reservation, for a lock of its `own` or else in a lock call of the program.
    #[inline(never)]
    pub(crate) fn at_entry(&mut self, me: Me, own: Option<&'static Lock>, blocker: Blocker) {
        let (held, label) = inspect::origin(me, blocker);
        let reads = |thread: &Thread, lock| thread.scopes.outermost(lock).and_then(|scope| scope.mode_of(lock)).is_none_or(Bits::is_read);
        // Two takers exclude each other even if both only read.
        if !(blocker.entry.is_reservation() && own.is_some_and(|own| reads(me.thread, own)) && reads(me.domain.thread(blocker.slot), held))
        {
            self.met = [meet(held, label).or(self.met[0]), own.and_then(|own| meet(own, me.thread.scopes.label(own)))];
        }
    }

    fn has_met(&self, lock: &Lock) -> bool {
        self.met.iter().flatten().any(|(met, _)| core::ptr::eq(*met, lock))
    }

    /// For how long it waits for this lock before it goes on without, if there is such a limit.
    #[inline(never)]
    pub(crate) fn limit(&self, lock: &Lock) -> Option<Nanoseconds> {
        live::can_pause(table::number(lock)).then(|| Nanoseconds(if self.has_met(lock) { MEETING } else { PATIENCE }))
    }

    /// Whether a wait that `began` then has reached that limit. The lock then pauses, also for newcomers, or the next call would wait again.
    #[inline(never)]
    pub(crate) fn is_too_long(&mut self, lock: &Lock, began: Nanoseconds) -> bool {
        let Some(time) = self.limit(lock).and_then(|limit| Some(now()).filter(|now| now.since(began) >= limit)) else { return false };
        self.met = [None; _];
        live::of(lock).into_iter().for_each(|one| live::switch_off(one, Known::Everybody, time.0));
        true
    }
}

impl Drop for Delay {
    #[inline(never)]
    fn drop(&mut self) {
        self.met.into_iter().flatten().for_each(|(lock, label)| pin(lock, label));
    }
}

/// A lock that is about to be pinned must not pause for its cost meanwhile.
fn meet(lock: &'static Lock, label: Option<u32>) -> Option<(&'static Lock, Option<u32>)> {
    to_be_pinned(lock)?.keep_until(now().0 + MEETING);
    Some((lock, label))
}

/// Runs a wait for `lock`, counts it, and charges its time if that is a precaution.
#[inline(never)]
pub(crate) fn waiting(lock: &Lock, wait: &mut dyn FnMut()) {
    let (counted, charged) = (waits::begin(), live::of(lock).map(|one| (one, now().0)));
    wait();
    waits::end(lock, counted);
    if let Some((one, began)) = charged.filter(|(one, _)| !one.is_pinned()) {
        let ended = now().0;
        live::charge(one, one.price_of_wait(began, ended), ended);
    }
}

/// Threads have met at this lock, one of them in the region with this label. The line in the log has no address and none of the program's data.
#[inline(never)]
pub(crate) fn pin(lock: &Lock, label: Option<u32>) {
    if !to_be_pinned(lock).is_some_and(|one| one.pin(now().0)) {
        return;
    }
    summary::update();
    let number = table::number(lock) as u64;
    let mut own = regions().iter().filter(|region| u64::from(region.lock) == number);
    if let Some(region) = own.clone().find(|region| Some(region.label) == label).or_else(|| own.next()).filter(|_| log::is_wanted()) {
        let access: &[u8] = if region.writes == 0 { b"read" } else { b"write" };
        let numbers = [number, region.function, region.function, region.node.into()];
        log::print(b"collision lock# version=1 region=^ function=^ node=# access=$ ($)", &numbers, &[access, table::name(number)]);
    }
}

fn regions() -> &'static [Region] {
    let Some(table) = table::budget() else { return &[] };
    // SAFETY: the table begins with three words that never change.
    let [_, _, count] = unsafe { table.cast::<[usize; 3]>().read() };
    // SAFETY: it has so many regions there, which never change either.
    unsafe { core::slice::from_raw_parts(table.wrapping_add(budget::regions(table::locks().len())).cast(), count) }
}
