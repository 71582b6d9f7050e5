//! Prints the counters of `stats=1` at exit. After a total come the holds that ended early, per lock and cause, and per code location (a
//! label of the plan) and cause. Each precaution also gets a line, as does each lock that stepped back and each repair that never took effect.
//!
//! `stats=json` prints one object for each lock instead. A process that ends without `exit` (a signal, `_exit`) prints only under `stats_every=`.

use core::sync::atomic::Ordering::Relaxed;
use core::sync::atomic::{AtomicBool, AtomicU64};

use crate::budget::live;
use crate::budget::record::Record;
use crate::budget::stalls::Pauses;
use crate::engaged;
use crate::events;
use crate::log;
use crate::options;
use crate::protocol::lock::Lock;
use crate::table::{self, name};
use crate::text::Line;
use crate::{sys, waits};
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

/// Opens the log, if there is to be one.
///
/// # Errors
/// Its name, when it cannot be opened.
pub fn prepare() -> Result<(), &'static [u8]> {
    log::prepare()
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
    const COUNTS: &[u8] = br#"{"version":1,"pid":#,"lock":#,"waits":#,"waited_us":#,"ended_early":#,"stepped_back":#,"#;
    let ([waits, waited], early) = (waits::of(number), lock.counts().into_iter().map(u64::from).sum());
    let counts = [sys::thread::pid().into(), number as u64, waits, waited, early, Pauses::of(lock).count.load(Relaxed)];
    let line = Line::empty().filled(COUNTS, &counts);
    let line = match live::numbered(number) {
        Some(one) => {
            let (on, promoted): (_, &[u8]) = (live::share_on(one), if one.is_promoted() { b"true" } else { b"false" });
            let template = br#""class":"precaution","on_percent":#.#,"pauses":#,"cost_us":#,"promoted":"#;
            line.filled(template, &[on / 10, on % 10, one.pauses().into(), one.cost() / 1000]).text(promoted)
        }
        None => line.text(br#""class":"repair""#),
    };
    log::write(line.text(br#","name":"#).quoted(name(number as u64)).text(b"}"));
}

fn write() {
    let (locks, total) = (table::locks().len() as u64, table::locks().iter().flat_map(|lock| lock.counts()).map(u64::from).sum());
    log::write(plural(plural(log::line(b"# lock", &[locks]), locks).filled(b", # event", &[total]), total));
    for (number, lock) in (0_u64..).zip(table::locks()) {
        for (cause, count) in Cause::ALL.iter().zip(lock.counts()).filter(|(_, count)| *count != 0) {
            write_count(log::line(b"lock# ", &[number]).text(name(number)), cause.name(), count.into());
        }
    }
    for (number, [waits, waited]) in (0_u64..).zip((0..table::locks().len()).map(waits::of)).filter(|(_, [waits, _])| *waits != 0) {
        let once = b"lock# held a thread back # time, for # microseconds";
        log::about_lock(if waits == 1 { once } else { b"lock# held a thread back # times, for # microseconds" }, &[number, waits, waited]);
    }
    for event in events::all() {
        let number = table::number(Lock::at(event.lock)) as u64;
        let place: &[u8] = if event.label.is_some() { b"lock# at l#" } else { b"lock# at an unknown place" };
        let cause = Cause::from_number(u64::from(event.cause)).map_or("?", Cause::name);
        write_count(log::line(place, &[number, event.label.unwrap_or(0).into()]), cause, event.count.into());
    }
    let elsewhere = u64::from(events::elsewhere());
    if elsewhere != 0 {
        log::write(plural(log::line(b"# event", &[elsewhere]), elsewhere).text(b" at further places"));
    }
    for (number, one) in (0_u64..).zip(0..table::locks().len()).filter_map(|(number, index)| Some((number, live::numbered(index)?))) {
        let on = live::share_on(one);
        log::about_lock(
            b"precaution lock# on=#.#% pauses=# cost_us=#",
            &[number, on / 10, on % 10, one.pauses().into(), one.cost() / 1000],
        );
        if one.is_promoted() {
            log::about_lock(b"precaution lock# promoted", &[number]);
        } else if let Some(keeps) = one.record.map(Record::keeps).filter(|&keeps| keeps != 0) {
            log::about_lock(b"precaution lock# kept-on-for-shared-data times=#", &[number, keeps.into()]);
        }
    }
    for (number, pauses) in (0_u64..).zip(table::locks().iter().map(Pauses::of)).filter(|(_, own)| own.count.load(Relaxed) != 0) {
        log::about_lock(b"lock# stepped-back pauses=# skipped=#", &[number, pauses.count.load(Relaxed), pauses.skipped.load(Relaxed)]);
    }
    for (number, what) in (0_u64..).zip(0..table::locks().len()).filter_map(|(number, index)| Some((number, engaged::pending(index)?))) {
        log::write(log::line(b"repair lock# ", &[number]).text(what.name().as_bytes()).text(b" (").text(name(number)).text(b")"));
    }
}

#[inline(never)]
fn write_count(line: Line, cause: &str, count: u64) {
    log::write(line.text(b": ").text(cause.as_bytes()).filled(b" #", &[count]));
}

/// Ends the name of so many things.
fn plural(line: Line, number: u64) -> Line {
    line.text(if number == 1 { b"" } else { b"s" })
}
