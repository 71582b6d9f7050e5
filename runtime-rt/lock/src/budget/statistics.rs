//! Prints the counters of `stats=1` at exit. After a total come the holds that ended early, per lock and cause, and per code location (a
//! label of the plan) and cause. Each precaution also gets a line, as does each lock that stepped back and each repair that never took effect.
//!
//! `stats=json` prints one object for each lock instead. A process that ends without `exit` (a signal, `_exit`) prints only under `stats_every=`.

use core::sync::atomic::Ordering::Relaxed;
use core::sync::atomic::{AtomicBool, AtomicU64};

use crate::budget::engaged;
use crate::budget::live;
use crate::budget::meter::Precaution;
use crate::budget::stalls::Pauses;
use crate::budget::waits;
use crate::events;
use crate::log;
use crate::options;
use crate::protocol::lock::Lock;
use crate::sys;
use crate::table::{self, name};
use crate::text::Line;
use model::cause::Cause;

/// Listed among the functions that `exit` calls last.
#[cfg(panic = "abort")]
#[used]
#[unsafe(link_section = ".fini_array")]
static END: extern "C" fn() = report;

static IS_JSON: AtomicBool = AtomicBool::new(false);
/// The nanoseconds between two reports of a running process, and the time of the next; 0: there are none.
static INTERVAL: AtomicU64 = AtomicU64::new(0);
static DUE: AtomicU64 = AtomicU64::new(0);

/// `stats=json`.
pub(crate) fn use_json() {
    IS_JSON.store(true, Relaxed);
    options::set(options::Setting::Statistics(true));
}

/// `stats_every=`.
pub(crate) fn repeat(seconds: u64) {
    INTERVAL.store(seconds.saturating_mul(1_000_000_000), Relaxed);
    DUE.store(sys::clock::now().0.saturating_add(INTERVAL.load(Relaxed)), Relaxed);
    options::set(options::Setting::Statistics(true));
}

/// There is no thread for these reports. So one that passes through the runtime writes them.
#[inline(never)]
pub(crate) fn write_if_due() {
    let due = DUE.load(Relaxed);
    let now = if due == 0 { return } else { sys::clock::now().0 };
    if now >= due && DUE.compare_exchange(due, now.saturating_add(INTERVAL.load(Relaxed)), Relaxed, Relaxed).is_ok() {
        report();
    }
}

/// Prints the counters, if asked to.
#[inline(never)]
pub extern "C" fn report() {
    match (options::statistics(), IS_JSON.load(Relaxed)) {
        (false, _) => {}
        (true, false) => write(),
        (true, true) => table::locks().iter().enumerate().for_each(write_json),
    }
}

fn write_json((number, lock): (usize, &Lock)) {
    const COUNTS: &[u8] = br#"{"version":1,"pid":#,"lock":#,"name":~,"waits":#,"waited_us":#,"ended_early":#,"stepped_back":#,"class":"#;
    const PRECAUTION: &[u8] = br#""precaution","on_percent":#.#,"pauses":#,"cost_us":#,"promoted":$}"#;
    let ([waits, waited], one, pid) = (waits::of(number), live::numbered(number), sys::thread::pid());
    let counts = [pid.into(), number as u64, waits, waited, events_of(lock), Pauses::of(lock).count.load(Relaxed)];
    let (mut line, promoted): (_, &[u8]) = (Line::empty(), if one.is_some_and(Precaution::is_pinned) { b"true" } else { b"false" });
    line.fill(COUNTS, &counts, &[name(number as u64)]);
    line.fill(if one.is_some() { PRECAUTION } else { br#""repair"}"# }, &one.map(figures).unwrap_or_default(), &[promoted]);
    log::write(line);
}

/// Its share of the time on, as whole percent and tenths, its pauses, and its cost in microseconds.
#[inline(never)]
fn figures(one: Precaution<'_>) -> [u64; 4] {
    let on = live::share_on(one);
    [on / 10, on % 10, one.pauses().into(), one.cost() / 1000]
}

#[inline(never)]
fn events_of(lock: &Lock) -> u64 {
    lock.counts().map(u64::from).sum()
}

fn write() {
    let (locks, total) = (table::locks().len() as u64, table::locks().iter().map(events_of).sum());
    log::print(b"# lock$, # event$", &[locks, total], &[plural(locks), plural(total)]);
    for (number, lock) in (0_u64..).zip(table::locks()) {
        for (cause, count) in Cause::ALL.iter().zip(lock.counts()).filter(|(_, count)| *count != 0) {
            log::print(b"lock# $: $ #", &[number, count.into()], &[name(number), cause.name().as_bytes()]);
        }
    }
    for event in events::all() {
        let (number, count) = (table::number(Lock::at(event.lock)) as u64, event.count.into());
        let cause = [Cause::from_number(u64::from(event.cause)).map_or("?", Cause::name).as_bytes()];
        match event.label {
            Some(label) => log::print(b"lock# at l#: $ #", &[number, label.into(), count], &cause),
            None => log::print(b"lock# at an unknown place: $ #", &[number, count], &cause),
        }
    }
    let elsewhere = u64::from(events::elsewhere());
    if elsewhere != 0 {
        log::print(b"# event$ at further places", &[elsewhere], &[plural(elsewhere)]);
    }
    table::locks().iter().enumerate().for_each(write_lock);
}

#[inline(never)]
fn write_lock((index, lock): (usize, &Lock)) {
    let (number, [waits, waited], stalls) = (index as u64, waits::of(index), Pauses::of(lock));
    if waits != 0 {
        log::print(b"lock# held a thread back # time$, for # microseconds ($)", &[number, waits, waited], &[plural(waits), name(number)]);
    }
    if let Some(one) = live::numbered(index) {
        let [percent, tenths, pauses, cost] = figures(one);
        log::about_lock(b"precaution lock# on=#.#% pauses=# cost_us=#", &[number, percent, tenths, pauses, cost]);
        if one.is_pinned() {
            log::about_lock(b"precaution lock# promoted", &[number]);
        }
    }
    if stalls.count.load(Relaxed) != 0 {
        log::about_lock(b"lock# stepped-back pauses=# skipped=#", &[number, stalls.count.load(Relaxed), stalls.skipped.load(Relaxed)]);
    }
    if let Some(what) = engaged::pending(index) {
        log::print(b"repair lock# $ ($)", &[number], &[what.name().as_bytes(), name(number)]);
    }
}

/// What ends the name of so many things.
fn plural(number: u64) -> &'static [u8] {
    if number == 1 { b"" } else { b"s" }
}
