//! Prints the counters of `stats=1` at exit. After a total come the holds that ended early, per lock and cause, and per code location (a
//! label of the plan) and cause. Each precaution also gets a line, as does each lock that stepped back and each repair that never took effect.
//!
//! A process that ends without `exit` (a signal, `_exit`) prints nothing.

use core::sync::atomic::Ordering::Relaxed;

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
use model::cause::Cause;

/// Listed among the functions that `exit` calls last.
#[cfg(panic = "abort")]
#[used]
#[unsafe(link_section = ".fini_array")]
static END: extern "C" fn() = report;

/// Opens the log, if there is to be one.
///
/// # Errors
/// Its name, when it cannot be opened.
pub fn prepare() -> Result<(), &'static [u8]> {
    log::prepare()
}

/// Prints the counters, if asked to.
pub extern "C" fn report() {
    if options::statistics() {
        write();
    }
}

fn write() {
    let (locks, total) = (table::locks().len() as u64, table::locks().iter().flat_map(|lock| lock.counts()).map(u64::from).sum());
    log::write(plural(plural(log::line(b"# lock", &[locks]), locks).filled(b", # event", &[total]), total));
    for (number, lock) in (0_u64..).zip(table::locks()) {
        for (cause, count) in Cause::ALL.iter().zip(lock.counts()).filter(|(_, count)| *count != 0) {
            write_count(log::line(b"lock# ", &[number]).text(name(number)), cause.name(), count.into());
        }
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
