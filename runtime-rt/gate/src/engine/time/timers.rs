//! Timers that are descriptors (`timerfd`), in virtual time. To the kernel each is an event counter, to which the engine adds when its time has
//! come. So reading and polling are as with any descriptor.
//!
//! A thread that waits for a timer may be let on at any moment, as one that sleeps: its time has passed then.
//! Not handled: POSIX timers, which never go off (noted), copies of such descriptors, which do not know of the timer; `TFD_TIMER_CANCEL_ON_SET`.

use explorer::target::page::Note;
use model::ids::ThreadId;

use crate::engine::host::control;
use crate::engine::runtime::instance::Engine;
use crate::engine::state::supplies;
use crate::engine::state::timer_table::Timer;
use crate::gate::ask::{Nanoseconds, Until};
use crate::gate::readiness::Readiness;
use crate::sys::call::{self, Errno, system_call, word};
use crate::sys::poll;

/// Times as the kernel takes them: interval, then first expiration, each seconds and nanoseconds.
pub(super) type Setting = [u64; 4];

pub(super) const SECOND: u64 = 1_000_000_000;

/// `timer_settime`: such timers never go off, and who waits for one is no deadlock.
pub(crate) fn set_other(engine: &Engine) {
    control::note(Note::Alarms);
    engine.timers.borrow_mut().others = true;
}

/// Whether a timer is set that never goes off.
pub(crate) fn has_others(engine: &Engine) -> bool {
    engine.timers.borrow().others
}

/// The calls for timers.
pub(crate) fn call(engine: &Engine, number: libc::c_long, arguments: &[usize; 6]) -> Result<usize, Errno> {
    let [first, second, third, fourth, ..] = *arguments;
    let (setting, place) = match number {
        libc::SYS_timerfd_create => return create(engine, second),
        libc::SYS_timerfd_gettime => (get(engine, call::descriptor(first))?, second),
        _ => {
            let new: *const [u64; 4] = core::ptr::with_exposed_provenance(third);
            // SAFETY: the program passes valid times, or null.
            let new = *unsafe { new.as_ref() }.ok_or(Errno(libc::EFAULT))?;
            (set(engine, call::descriptor(first), second, new)?, fourth)
        }
    };
    let place: *mut [u64; 4] = core::ptr::with_exposed_provenance_mut(place);
    if !place.is_null() {
        // SAFETY: as above.
        unsafe { place.write(setting) };
    }
    Ok(0)
}

/// Makes a timer.
pub(crate) fn create(engine: &Engine, flags: usize) -> Result<usize, Errno> {
    // SAFETY: makes a new descriptor. The flags of both calls are the same.
    let made = unsafe { system_call(libc::SYS_eventfd2, [0, flags, 0, 0, 0, 0]) }?;
    let descriptor = i32::try_from(made).unwrap_or(-1);
    engine.timers.borrow_mut().descriptors.push(Timer { descriptor, due: None, interval: Nanoseconds(0) });
    Ok(made)
}

/// Sets a timer; what it was set to.
pub(crate) fn set(engine: &Engine, descriptor: i32, flags: usize, new: Setting) -> Result<Setting, Errno> {
    let now = engine.model.borrow().now();
    let old = get(engine, descriptor)?;
    let [every, every_fraction, first, first_fraction] = new;
    let first = first.saturating_mul(SECOND).saturating_add(first_fraction);
    let absolute = flags & 1 != 0;
    let mut timers = engine.timers.borrow_mut();
    let timer = timers.find(descriptor)?;
    timer.interval = Nanoseconds(every.saturating_mul(SECOND).saturating_add(every_fraction));
    timer.due = (first != 0).then_some(Nanoseconds(if absolute { first } else { now.0.saturating_add(first) }));
    // What it has counted so far is forgotten.
    if poll::is_ready(descriptor, libc::POLLIN) {
        let mut count = 0_u64;
        // SAFETY: the kernel writes only the count.
        let _ = unsafe { system_call(libc::SYS_read, [word(descriptor), (&raw mut count).expose_provenance(), 8, 0, 0, 0]) };
    }
    drop(timers);
    fire(engine);
    tell_waiters(engine, descriptor);
    Ok(old)
}

/// What a timer is set to.
pub(crate) fn get(engine: &Engine, descriptor: i32) -> Result<Setting, Errno> {
    let now = engine.model.borrow().now();
    let mut timers = engine.timers.borrow_mut();
    let timer = timers.find(descriptor)?;
    let rest = timer.due.map_or(0, |due| due.0.saturating_sub(now.0));
    Ok([timer.interval.0 / SECOND, timer.interval.0 % SECOND, rest / SECOND, rest % SECOND])
}

/// Adds to those whose time has come.
#[inline]
pub(crate) fn fire(engine: &Engine) {
    // At each step, and hardly any program has one.
    if !engine.timers.borrow().descriptors.is_empty() {
        fire_due(engine);
    }
}

#[inline(never)]
fn fire_due(engine: &Engine) {
    let mut timers = engine.timers.borrow_mut();
    let now = engine.model.borrow().now();
    for timer in &mut timers.descriptors {
        let Some(due) = timer.due.filter(|&due| due <= now) else { continue };
        let more = (now.0 - due.0).checked_div(timer.interval.0).unwrap_or(0);
        timer.due = (timer.interval.0 != 0).then(|| Nanoseconds(due.0 + (more + 1) * timer.interval.0));
        let count = more + 1;
        engine.model.borrow().polled.forget();
        // SAFETY: the kernel only reads the count.
        let _ = unsafe { system_call(libc::SYS_write, [word(timer.descriptor), (&raw const count).expose_provenance(), 8, 0, 0, 0]) };
    }
}

/// Until when a thread's call waits, if its own limit is `own`.
pub(crate) fn limit(engine: &Engine, thread: ThreadId, ready: Readiness, own: Until) -> Until {
    let (due, limits) = (first_due(engine, ready), &mut engine.timers.borrow_mut().limits);
    let Some(due) = due else {
        limits.remove(&thread);
        return own;
    };
    limits.insert(thread, own);
    Until::Deadline(if let Until::Deadline(at) = own { due.min(at) } else { due })
}

/// A descriptor was set, or put into an `epoll` set or taken out. If it is a timer, calls that already wait get new limits.
pub(crate) fn tell_waiters(engine: &Engine, descriptor: i32) {
    if engine.timers.borrow_mut().find(descriptor).is_err() {
        return;
    }
    let threads = engine.model.borrow().threads.len();
    for thread in (0..threads).map(ThreadId::new).filter(|&thread| thread != engine.current()) {
        let own = engine.timers.borrow().limits.get(&thread).copied();
        engine.model.borrow_mut().limit_call(thread, |ready, until| limit(engine, thread, ready, own.unwrap_or(until)));
    }
}

/// When the first timer is due of those that are waited for.
fn first_due(engine: &Engine, ready: Readiness) -> Option<Nanoseconds> {
    let timers = engine.timers.borrow();
    if timers.descriptors.is_empty() {
        return None;
    }
    let descriptors = supplies::watched(ready);
    timers.descriptors.iter().filter(|timer| descriptors.contains(&timer.descriptor)).filter_map(|timer| timer.due).min()
}
