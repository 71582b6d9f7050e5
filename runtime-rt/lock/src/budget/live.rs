//! The budget of this process: its table, and the three ways in which threads attend to it.
//!
//! | a thread | does |
//! |---|---|
//! | calls a precaution's hook | times about one call in `SAMPLE`, and charges it for all |
//! | has waited for a precaution, or is overdue | charges the wait |
//! | calls an interposed function | now and then looks whether a precaution is due to resume |

use core::sync::atomic::Ordering::Relaxed;
use core::sync::atomic::{AtomicBool, AtomicI64, AtomicU8, AtomicU64};

use model::budget::{self, DEFAULT, PERCENT, UNLIMITED};

use super::account::{ALLOWANCE, Account};
use super::looks::Looks;
use super::meter::{LONGEST_VISIT, Meter, OFF, ON, Precaution, STAY};
use super::record::Record;
use super::summary;
use crate::budget::statistics;
use crate::budget::waits;
use crate::protocol::lock::Lock;
use crate::protocol::word::PRECAUTION;
use crate::sys::clock::{Nanoseconds, cpu_of_process, now, random};
use crate::tls::{self, Countdown};
use crate::{options, table};

/// The budget if neither the plan nor an option names one.
const DEFAULT_BUDGET: u64 = 5 * PERCENT;
/// The mean number of calls from one sample to the next.
const SAMPLE: u32 = 128;
/// A hook that seems to take longer, in nanoseconds, was preempted, or has waited and charged that by itself.
const LONGEST: u64 = 20_000;
/// The least that a call of a hook costs, in nanoseconds. The clock's own time hides so little.
const SHORTEST: u64 = 3;

/// The precautions with no known fault get this part of the budget, and of the allowance. Watching gets the same part of the budget.
const SPECULATIVE: (u64, u64) = (5, 10);

/// The account of data races, and that of the other precautions.
static ACCOUNTS: [Account; 2] = [Account::new(ALLOWANCE), Account::new(ALLOWANCE / SPECULATIVE.1)];
pub(crate) static LOOKS: Looks = Looks::new();
/// In millionths.
static BUDGET: AtomicU64 = AtomicU64::new(UNLIMITED);
static FLICKERS: AtomicBool = AtomicBool::new(false);
static START: AtomicU64 = AtomicU64::new(0);

/// How long an interposed call takes. The longer, the fewer of them pass between two readings of the clock.
#[derive(Clone, Copy)]
pub(crate) enum Call {
    Lock = 1,
    Stream = 64,
    Wait = 1024,
}

/// Before the options are read: takes the plan's budget, and marks the precautions.
pub(crate) fn prepare() {
    // SAFETY: the table begins with two words that never change.
    let Some([_, planned]) = table::budget().map(|table| unsafe { table.cast::<[u64; 2]>().read() }) else { return };
    set(if planned == DEFAULT { DEFAULT_BUDGET } else { planned });
    for (_, lock) in table::locks().iter().enumerate().filter(|&(number, _)| numbered(number).is_some()) {
        lock.set(PRECAUTION);
    }
}

/// Changes the budget, before `start`.
pub(crate) fn set(millionths: u64) {
    BUDGET.store(millionths, Relaxed);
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
        ACCOUNTS.iter().for_each(|account| account.open(START.load(Relaxed)));
    }
    let budget = if BUDGET.load(Relaxed) == UNLIMITED { DEFAULT_BUDGET } else { BUDGET.load(Relaxed) };
    LOOKS.start(budget / SPECULATIVE.0, START.load(Relaxed));
    if BUDGET.load(Relaxed) == 0 {
        precautions().for_each(|one| one.switch.store(OFF, Relaxed));
    }
    summary::update();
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
    // SAFETY: it has an aligned line for each lock too, and any bytes are a meter.
    let meter = unsafe { &*table.wrapping_add(budget::meters(count) + number * budget::LINE).cast::<Meter>() };
    let place = meter.record.checked_sub(1).map(|record| model::watch::record(record.into(), count));
    // SAFETY: a meter names only a record that the table has, and any bytes are one.
    let record = place.map(|place| unsafe { &*table.wrapping_add(place).cast::<Record>() });
    Some(Precaution { switch, meter, record })
}

/// The lock of this number, if it is a precaution.
#[inline(never)]
pub(crate) fn numbered(number: usize) -> Option<Precaution<'static>> {
    entry(number).filter(|one| one.meter.weight != 0)
}

/// Whether the lock of this number pauses when threads wait long for it.
pub(super) fn can_pause(number: usize) -> bool {
    numbered(number).is_some_and(|one| !one.is_promoted()) && BUDGET.load(Relaxed) != UNLIMITED
}

/// That lock, if it is a precaution whose cost counts.
#[inline(never)]
pub(crate) fn of(lock: &Lock) -> Option<Precaution<'static>> {
    numbered(table::number(lock)).filter(|one| !one.is_promoted())
}

fn precautions() -> impl Iterator<Item = Precaution<'static>> + Clone {
    (0..table::locks().len()).filter_map(numbered)
}

#[inline(never)]
pub(crate) fn is_paused(lock: &Lock) -> bool {
    of(lock).is_some_and(|one| !one.is_on())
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

/// Calls a hook and charges its time.
#[inline(never)]
pub(crate) fn sample(lock: &Lock, hook: &mut dyn FnMut()) {
    if tls::is_barred() {
        return hook();
    }
    if of(lock).is_none() {
        Countdown::Sample.set(2 * SAMPLE);
        return hook();
    }
    let is_first = tls::record().is_none();
    let (before, began) = (now(), now());
    // Random, since a fixed period would always pick the same hook of a loop.
    let random = random(began.0);
    Countdown::Sample.set(random % (2 * SAMPLE - 1));
    hook();
    if flickers() {
        Countdown::Sample.set(0);
        return of(lock).into_iter().filter(|_| random.is_multiple_of(4)).for_each(|one| switch_off(one, began));
    }
    let ended = now();
    // A thread's first call registers it, and stands for no others.
    if let Some(one) = of(lock).filter(|_| !is_first) {
        one.charge(ended.since(began).since(began.since(before)).0.clamp(SHORTEST, LONGEST) * u64::from(SAMPLE));
        if one.record.is_some_and(|record| record.ends_visit(ended.0)) {
            switch_off(one, ended);
        }
        LOOKS.in_passing(one, ended.0);
        review(ended);
    }
}

/// Resumes a paused precaution for a thread that is new to it, if the budget allows that.
pub(super) fn resume_for_newcomer(one: Precaution<'_>) -> bool {
    let Some(record) = LOOKS.of(one).filter(|_| one.is_paused()) else { return false };
    review(now());
    if !ACCOUNTS[0].has_room() {
        return false;
    }
    record.visited.store(now().0 + LONGEST_VISIT, Relaxed);
    switch_on(one);
    true
}

#[inline(never)]
fn switch_off(one: Precaution<'_>, now: Nanoseconds) {
    one.pause(now.0);
    summary::update();
}

#[inline(never)]
pub(super) fn switch_on(one: Precaution<'_>) {
    one.resume(now().0);
    summary::update();
}

/// Keeps a precaution on for a time, whatever it costs.
pub(crate) fn keep(one: Precaution<'_>) {
    one.record.into_iter().for_each(|record| record.keep(now().0));
    switch_on(one);
}

/// Keeps a precaution on for good. Returns whether that is news.
pub(crate) fn promote(one: Precaution<'_>) -> bool {
    let is_news = one.record.is_some_and(Record::promote);
    switch_on(one);
    is_news
}

/// Charges so many tracked calls of the program to the lock of this number, if that is a precaution and on.
pub(super) fn charge_calls(number: usize, calls: u32, now: Nanoseconds) {
    if let Some(one) = numbered(number).filter(|one| one.is_on() && !one.is_promoted() && !flickers()) {
        one.charge(SHORTEST * u64::from(calls));
        review(now);
    }
}

/// Runs a wait for `lock`, counts it, and charges its time if that is a precaution.
#[inline(never)]
pub(crate) fn waiting(lock: &Lock, wait: &mut dyn FnMut()) {
    let began = waits::begin();
    charging(lock, wait);
    waits::end(lock, began);
}

/// The same for a part of a wait that is being counted.
#[inline(never)]
pub(crate) fn charging(lock: &Lock, wait: &mut dyn FnMut()) {
    let Some(one) = of(lock) else { return wait() };
    let began = now();
    one.prolong_visit(u64::MAX, began.0);
    wait();
    let ended = now();
    one.prolong_visit(STAY, ended.0);
    LOOKS.in_passing(one, ended.0);
    settle(one, began, ended);
}

/// In a wait for `lock` that began at `began` and is overdue: charges the time so far if that is a precaution. So a hold that stalls the
/// program pauses its lock long before an inspection revokes it. Returns whether it has.
#[cold]
pub(crate) fn is_paused_by_wait(lock: &Lock, began: Nanoseconds) -> bool {
    let Some(one) = of(lock) else { return false };
    settle(one, began, now());
    !one.is_on()
}

#[inline(never)]
fn settle(one: Precaution<'_>, began: Nanoseconds, ended: Nanoseconds) {
    one.charge_wait(began.0, ended.0, || newly_idle(ended));
    review(ended);
}

/// The time for which the process has left its processors unused since the last call. While other threads fill them, a wait costs no throughput.
#[inline(never)]
pub(super) fn newly_idle(now: Nanoseconds) -> u64 {
    static IDLE: AtomicI64 = AtomicI64::new(i64::MIN);
    let Some(used) = cpu_of_process() else { return u64::MAX };
    let offered = now.0.saturating_sub(START.load(Relaxed)).saturating_mul(u64::from(options::processors()));
    let idle = offered.wrapping_sub(used.0).cast_signed();
    // The time of a running thread is added at the next tick, so `idle` may fall.
    u64::try_from(idle.saturating_sub(IDLE.fetch_max(idle, Relaxed))).unwrap_or(0)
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
    if let Some(now) = ACCOUNTS.iter().filter_map(Account::due).min().and_then(|due| Some(now()).filter(|now| now.0 >= due)) {
        review(now);
    }
}

#[inline(never)]
fn review(now: Nanoseconds) {
    statistics::write_if_due();
    let budget = BUDGET.load(Relaxed);
    if budget != UNLIMITED {
        for (account, is_speculative) in ACCOUNTS.iter().zip([false, true]) {
            let own = precautions().filter(move |one| (one.meter.weight < budget::RACE) == is_speculative && !one.is_promoted());
            let part = budget / SPECULATIVE.0;
            if account.review(own, &LOOKS, if is_speculative { part } else { budget - part - LOOKS.share_in_use(now.0) }, now.0) {
                summary::update();
            }
        }
    }
}
