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

/// The thread that another one waits for, and at which region.
#[derive(Clone, Copy)]
pub(crate) struct Behind {
    pub(crate) slot: Slot,
    pub(crate) lock: &'static Lock,
    pub(crate) label: Option<u32>,
    pub(crate) awaited: Awaited,
}

impl Behind {
    pub(crate) fn entry(me: Me, blocker: Blocker) -> Self {
        let (lock, label) = blocker.origin(me.domain);
        Self { slot: blocker.slot, lock, label, awaited: Awaited::Reservation }
    }

    /// Notes what that thread has used. This comes before and after the wait: it may not have got to its data yet, or may be past it.
    #[inline(never)]
    pub(crate) fn look(self, me: Me) {
        if let Some(one) = to_be_pinned(self.lock) {
            one.ask_for_uses();
            me.thread.touches.wait_for((self.slot, &me.domain.thread(self.slot).touches), self.label.unwrap_or(0), self.awaited);
        }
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
    /// Its latest wait.
    behind: Option<Behind>,
}

impl Delay {
    /// It has to wait for a lock by type.
    #[inline(never)]
    pub(crate) fn at_lock(&mut self, me: Me, lock: &Lock, request: Request) {
        let (lock, label) = (Lock::at(lock.address()), Some(request.origin.label));
        let holder = obstructors(me.domain, lock, me.slot(), request.mode).next();
        self.behind = holder.map(|holder| Behind { slot: holder.slot, lock, label, awaited: Awaited::Hold }).or(self.behind);
        self.look(me);
        self.met[0] = meet(lock, label);
    }

    /// It has to wait for an object or a reservation, for a lock of its `own` or else in a lock call of the program.
    #[inline(never)]
    pub(crate) fn at_entry(&mut self, me: Me, own: Option<&'static Lock>, behind: Behind) {
        self.behind = Some(behind);
        self.look(me);
        self.met = [meet(behind.lock, behind.label).or(self.met[0]), own.and_then(|own| meet(own, me.thread.scopes.label(own)))];
    }

    /// Also when a wait has ended.
    pub(crate) fn look(&self, me: Me) {
        self.behind.into_iter().for_each(|behind| behind.look(me));
    }

    /// A wait is cut short, and so is no meeting.
    pub(crate) fn cut_short(&mut self, me: Me) {
        (self.met, self.behind) = Default::default();
        me.thread.touches.forget(HandOver::GiveUp);
    }

    /// Whether a wait that `began` then has reached its `limit`.
    #[inline(never)]
    pub(crate) fn is_too_long(&mut self, me: Me, lock: &Lock, began: Nanoseconds) -> bool {
        let is_over = limit(lock).is_some_and(|limit| runs_out(lock, began, limit));
        if is_over {
            self.cut_short(me);
        }
        is_over
    }
}

/// Whether this lock is only a guess so far, and may pause.
pub(crate) fn can_pause(lock: &Lock) -> bool {
    live::can_pause(table::number(lock))
}

/// For how long a thread waits for this lock before it goes on without, if there is such a limit.
#[inline(never)]
pub(crate) fn limit(lock: &Lock) -> Option<Nanoseconds> {
    can_pause(lock).then(|| Nanoseconds(if to_be_pinned(lock).is_some() { MEETING } else { PATIENCE }))
}

/// Whether a thread has waited enough for the owner of a mutex that it takes. The owner may be busy with other data.
pub(crate) fn gives_up_on_owner(lock: &Lock, began: Nanoseconds) -> bool {
    can_pause(lock) && runs_out(lock, began, Nanoseconds(PATIENCE))
}

/// That owner has left in time.
pub(crate) fn has_outlasted_owner(lock: &Lock, label: Option<u32>) {
    meet(Lock::at(lock.address()), label).into_iter().for_each(|(lock, label)| pin(lock, label));
}

/// The lock then pauses, also for newcomers, or the next call would wait again.
fn runs_out(lock: &Lock, began: Nanoseconds, limit: Nanoseconds) -> bool {
    let time = Some(now()).filter(|now| now.since(began) >= limit);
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
