//! The budget of this process: its table, and the three ways in which threads attend to it.
//!
//! | a thread | does |
//! |---|---|
//! | calls a precaution's hook | counts the call, and now and then charges for all |
//! | has waited for a precaution | charges the wait |
//! | calls an interposed function | now and then looks whether a precaution is due to resume |

use core::sync::atomic::Ordering::Relaxed;
use core::sync::atomic::{AtomicBool, AtomicU8, AtomicU64};

use model::budget::{self, DEFAULT, UNLIMITED};

use super::meter::{Account, Meter, OFF, ON, Precaution};
use super::newcomers::Known;
use super::policy::{BUDGET, HOOK_PRICE, HOOKS, LOCK_CALLS};
use super::{newcomers, statistics, summary};
use crate::protocol::lock::Lock;
use crate::protocol::word::PRECAUTION;
use crate::sys::clock::{now, random};
use crate::table;
use crate::tls::{self, Countdown};

pub(super) static ACCOUNT: Account = Account { budget: AtomicU64::new(UNLIMITED), members: AtomicU64::new(0), paid: AtomicU64::new(0) };
/// When the next precaution is to resume, or earlier; `NEVER`: none is paused.
static DUE: AtomicU64 = AtomicU64::new(NEVER);
const NEVER: u64 = u64::MAX;
static FORBIDS_PINS: AtomicBool = AtomicBool::new(false);
static FLICKERS: AtomicBool = AtomicBool::new(false);
static START: AtomicU64 = AtomicU64::new(0);

/// How many lock calls an interposed call counts for. The longer it takes, the fewer pass between two readings of the clock.
#[derive(Clone, Copy)]
#[repr(u32)]
pub(crate) enum Call {
    Lock = 1,
    Stream = LOCK_CALLS / 16,
    Wait = LOCK_CALLS,
}

/// Before the options are read: takes the plan's budget, and marks the precautions.
pub(crate) fn prepare() {
    // SAFETY: the table begins with two words that never change.
    let Some([_, planned]) = table::budget().map(|table| unsafe { table.cast::<[u64; 2]>().read() }) else { return };
    set(if planned == DEFAULT { BUDGET } else { planned });
    for (_, lock) in table::locks().iter().enumerate().filter(|&(number, _)| numbered(number).is_some()) {
        lock.set(PRECAUTION);
        ACCOUNT.members.fetch_add(1, Relaxed);
    }
}

/// `promote=0`.
pub(crate) fn forbid_pins() {
    FORBIDS_PINS.store(true, Relaxed);
}

/// Whether two threads that meet at it would pin it.
pub(super) fn can_be_pinned(one: Precaution<'_>) -> bool {
    one.has_known_fault() && !FORBIDS_PINS.load(Relaxed)
}

/// Changes the budget, before `start`.
pub(crate) fn set(millionths: u64) {
    ACCOUNT.budget.store(millionths, Relaxed);
}

/// For testing: every hook of a precaution may pause it, and every interposed call resumes all.
pub(crate) fn flicker() {
    FLICKERS.store(true, Relaxed);
}

pub(super) fn flickers() -> bool {
    FLICKERS.load(Relaxed)
}

/// After the options are read.
pub(crate) fn start() {
    if table::budget().is_some() {
        START.store(now().0, Relaxed);
    }
    if ACCOUNT.budget.load(Relaxed) == 0 {
        precautions().for_each(|one| one.switch.store(OFF, Relaxed));
    }
    summary::update();
}

/// A child's thread is no newcomer: the threads for which a lock has paused are gone.
pub(crate) fn after_fork() {
    precautions().for_each(|one| newcomers::reset(one, Known::Everybody));
}

/// Tells hardened code whether an option has disabled a lock of any class.
pub(crate) fn show(number: usize, lock: &Lock) {
    if let Some(one) = entry(number) {
        one.switch.store(if lock.word().has(crate::protocol::word::OFF) { OFF } else { ON }, Relaxed);
    }
}

fn entry(number: usize) -> Option<Precaution<'static>> {
    let count = table::locks().len();
    let table = table::budget().filter(|_| number < count)?;
    // SAFETY: the table has a switch for each lock, and lives for ever.
    let switch = unsafe { &*table.wrapping_add(budget::SWITCHES + number).cast::<AtomicU8>() };
    // SAFETY: it has an aligned line for each lock too, which begins as a meter with zero in every flag.
    let meter = unsafe { &*table.wrapping_add(budget::meters(count) + number * budget::LINE).cast::<Meter>() };
    Some(Precaution { switch, meter })
}

/// The lock of this number, if it is a precaution.
#[inline(never)]
pub(crate) fn numbered(number: usize) -> Option<Precaution<'static>> {
    entry(number).filter(|one| one.meter.class != 0)
}

/// Whether the lock of this number pauses when it costs too much.
pub(super) fn can_pause(number: usize) -> bool {
    numbered(number).is_some_and(|one| !one.is_pinned()) && ACCOUNT.budget.load(Relaxed) != UNLIMITED
}

/// Whether this is a precaution, unless the user wants those as strong as repairs.
pub(crate) fn is_guess(lock: &Lock) -> bool {
    lock.is_precaution() && ACCOUNT.budget.load(Relaxed) != UNLIMITED
}

/// That lock, if it is a precaution whose cost counts.
#[inline(never)]
pub(crate) fn of(lock: &Lock) -> Option<Precaution<'static>> {
    numbered(table::number(lock)).filter(|one| !one.is_pinned())
}

fn precautions() -> impl Iterator<Item = Precaution<'static>> + Clone {
    (0..table::locks().len()).filter_map(numbered)
}

/// The thousandths of the process's time so far in which a precaution was on.
pub(crate) fn share_on(one: Precaution<'_>) -> u64 {
    let start = START.load(Relaxed);
    let end = now().0.max(start + 1);
    // After 200 days the product would overflow, so both times lose their lowest bits.
    let shift = 10_u32.saturating_sub((end - start).leading_zeros());
    (one.time_on(start, end) >> shift) * 1000 / ((end - start) >> shift).max(1)
}

/// Whether this call of a precaution's hook is to go through `sample`.
#[inline(always)]
pub(crate) fn is_sampled() -> bool {
    Countdown::Sample.runs_out(1)
}

/// Charges for the hooks since this thread's last sample. So each precaution is charged in proportion to its calls.
#[cold]
#[inline(never)]
pub(crate) fn sample(lock: &Lock) {
    if tls::is_barred() {
        return;
    }
    let time = now().0;
    // Random, since a fixed period would always pick the same hook of a loop.
    Countdown::Sample.set(if flickers() { 0 } else { random(time) % (2 * HOOKS - 1) });
    match of(lock) {
        Some(one) if flickers() && random(time).is_multiple_of(4) => switch_off(one, Known::Nobody, time),
        Some(one) if !flickers() => charge(one, HOOK_PRICE * u64::from(HOOKS), time),
        _ => {}
    }
}

#[inline(never)]
pub(super) fn charge(one: Precaution<'_>, cost: u64, now: u64) {
    if one.charge(&ACCOUNT, cost, now) {
        switch_off(one, Known::Nobody, now);
    }
    review(now);
}

#[inline(never)]
pub(super) fn switch_off(one: Precaution<'_>, known: Known, now: u64) {
    if one.is_on() {
        newcomers::reset(one, known);
        one.pause(now);
        DUE.fetch_min(one.due().unwrap_or(NEVER), Relaxed);
        summary::update();
    }
}

#[inline(never)]
pub(super) fn switch_on(one: Precaution<'_>) {
    one.resume(now().0);
    summary::update();
}

/// Before an interposed call that may wait: counts it, and leaves the clock to the `tick` after it.
#[inline(always)]
pub(crate) fn expect(call: Call) {
    is_due(call);
}

/// Counts an interposed call, unless it is one that needs `tick`.
#[inline(always)]
pub(crate) fn is_due(call: Call) -> bool {
    Countdown::Resume.runs_out(call as u32)
}

/// In an interposed call: a paused precaution calls no hook, so it is resumed from here.
#[inline(always)]
pub(crate) fn tick(call: Call) {
    if is_due(call) {
        resume();
    }
}

#[cold]
#[inline(never)]
fn resume() {
    if tls::is_barred() {
        return;
    }
    if flickers() {
        return precautions().for_each(switch_on);
    }
    Countdown::Resume.set(Call::Wait as u32 - 1);
    statistics::write_if_due();
    if DUE.load(Relaxed) != NEVER {
        review(now().0);
    }
}

/// Resumes the precautions that are due.
#[inline(never)]
fn review(now: u64) {
    statistics::write_if_due();
    if DUE.try_update(Relaxed, Relaxed, |due| (now >= due).then_some(NEVER)).is_ok() {
        for one in precautions() {
            match one.due() {
                Some(due) if due <= now => one.resume(now),
                due => _ = DUE.fetch_min(due.unwrap_or(NEVER), Relaxed),
            }
        }
        summary::update();
    }
}
