//! What a wait does to a precaution that is not pinned. Two threads *meet* if one waits for the other at a lock with a known fault, and then
//! uses memory that the other has used in that region, one of them to write. That pins the lock. Any other wait is charged, and one that
//! reaches its limit pauses the lock.
//!
//! From the first wait or newcomer on, hardened code reports the uses that the plan lists (`model::budget::TOUCH`). If it lists none, as
//! for a lock by object or a split critical section, every wait that ends in time counts as a meeting.

use model::budget::{self, Region};

use super::live::ACCOUNT;
use super::meter::Precaution;
use super::newcomers::Known;
use super::policy::{MEETING, PATIENCE};
use super::{live, summary, waits};
use crate::protocol::entry::Blocker;
use crate::protocol::hold::Slot;
use crate::protocol::lock::{Lock, Me, Request, obstructors};
use crate::protocol::touches::{Awaited, HandOver, Range};
use crate::sys::clock::{Nanoseconds, now};
use crate::{log, process, table};

/// Before a region of a precaution.
#[inline(always)]
pub(crate) fn begin_region() {
    if let Some(me) = process::me_inline().filter(|me| !me.thread.can_block_others()) {
        me.thread.touches.begin_region();
    }
}

/// `model::budget::TOUCH`.
#[cfg_attr(panic = "abort", unsafe(no_mangle))]
pub extern "C" fn __atomfix_touch(lock: &'static Lock, address: usize, bytes: u32, writes: u32) {
    if live::is_sampled() {
        live::sample(lock);
    }
    let Some(Me { thread, domain }) = process::me_inline() else { return };
    let range = Range::new(table::number(lock), address, bytes, writes != 0);
    if let Some(label) = thread.touches.conflict(range, |slot| &domain.thread(slot).touches) {
        pin(lock, Some(label));
    }
    thread.touches.note(range, thread.can_block_others());
}

/// Before and after this thread waits for the one in a slot.
pub(crate) fn behind(me: Me, slot: Slot, (lock, label): (&Lock, Option<u32>), awaited: Awaited) {
    if let Some(one) = to_be_pinned(lock) {
        one.ask_for_uses();
        me.thread.touches.wait_for((slot, &me.domain.thread(slot).touches), label.unwrap_or(0), awaited);
    }
}

fn to_be_pinned(lock: &Lock) -> Option<Precaution<'static>> {
    live::of(lock).filter(|&one| live::can_be_pinned(one))
}

/// The waits of one acquisition, which ends when this is dropped.
#[derive(Default)]
pub(crate) struct Delay {
    /// The precautions that list no uses and at which it has met another thread, each with the label of a region: the holder's, and this
    /// thread's own.
    met: [Option<(&'static Lock, Option<u32>)>; 2],
    /// The last thread that it has waited for at a lock by type.
    holder: Option<Slot>,
    /// Whether a wait has reached its limit.
    pub(crate) has_run_out: bool,
}

impl Delay {
    /// It has to wait for a lock by type.
    #[inline(never)]
    pub(crate) fn at_lock(&mut self, me: Me, lock: &Lock, request: Request) {
        self.holder = obstructors(me.domain, lock, me.slot(), request.mode).next().map(|holder| holder.slot).or(self.holder);
        self.behind_holder(me, lock, request);
        self.met[0] = meet(Lock::at(lock.address()), Some(request.origin.label));
    }

    /// Also when that wait has ended.
    pub(crate) fn behind_holder(&self, me: Me, lock: &Lock, request: Request) {
        self.holder.into_iter().for_each(|slot| behind(me, slot, (lock, Some(request.origin.label)), Awaited::Hold));
    }

    /// It has to wait for an object or a reservation, for a lock of its `own` or else in a lock call of the program.
    #[inline(never)]
    pub(crate) fn at_entry(&mut self, me: Me, own: Option<&'static Lock>, blocker: Blocker) {
        let (held, label) = blocker.origin(me.domain);
        behind(me, blocker.slot, (held, label), Awaited::Reservation);
        self.met = [meet(held, label).or(self.met[0]), own.and_then(|own| meet(own, me.thread.scopes.label(own)))];
    }

    /// Whether a wait that `began` then has reached its `limit`.
    #[inline(never)]
    pub(crate) fn is_too_long(&mut self, lock: &Lock, began: Nanoseconds) -> bool {
        let is_over = limit(lock).is_some_and(|limit| runs_out(lock, began, limit));
        if is_over {
            (self.met, self.holder, self.has_run_out) = ([None; _], None, true);
        }
        is_over
    }
}

/// For how long a thread waits for this lock before it goes on without, if there is such a limit.
#[inline(never)]
pub(crate) fn limit(lock: &Lock) -> Option<Nanoseconds> {
    live::can_pause(table::number(lock)).then(|| Nanoseconds(if to_be_pinned(lock).is_some() { MEETING } else { PATIENCE }))
}

/// Whether a thread has waited enough for the owner of a mutex that it takes. The owner may be busy with other data.
pub(crate) fn gives_up_on_owner(lock: &Lock, began: Nanoseconds) -> bool {
    live::can_pause(table::number(lock)) && runs_out(lock, began, Nanoseconds(PATIENCE))
}

/// That owner has left in time.
pub(crate) fn has_outlasted_owner(lock: &Lock, label: Option<u32>) {
    meet(Lock::at(lock.address()), label).into_iter().for_each(|(lock, label)| pin(lock, label));
}

/// The lock then pauses, also for newcomers, or the next call would wait again.
fn runs_out(lock: &Lock, began: Nanoseconds, limit: Nanoseconds) -> bool {
    let time = Some(now()).filter(|now| now.since(began) >= limit);
    time.and_then(|_| process::me()).inspect(|me| me.thread.touches.forget(HandOver::GiveUp));
    time.zip(live::of(lock)).into_iter().for_each(|(time, one)| live::switch_off(one, Known::Everybody, time.0));
    time.is_some()
}

impl Drop for Delay {
    #[inline(never)]
    fn drop(&mut self) {
        self.met.into_iter().flatten().for_each(|(lock, label)| pin(lock, label));
    }
}

/// A lock that is about to be pinned must not pause for its cost meanwhile.
fn meet(lock: &'static Lock, label: Option<u32>) -> Option<(&'static Lock, Option<u32>)> {
    to_be_pinned(lock).filter(|one| !one.lists_uses())?.keep_until(now().0 + MEETING);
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
        // The waiter has yet to report its uses.
        if one.lists_uses() && live::can_be_pinned(one) && ACCOUNT.has_reserve(began) {
            one.keep_until(ended + PATIENCE);
        }
        live::charge(one, one.price_of_wait(began, ended), ended);
    }
}

/// Threads have met at this lock, one of them in the region with this label. The line in the log has no address and none of the program's data.
#[inline(never)]
fn pin(lock: &Lock, label: Option<u32>) {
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
