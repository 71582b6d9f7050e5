//! The timer that sends `SIGALRM` to the process. It fires when its time has come, or when no thread can run.
//!
//! No thread is stalled to make it fire early, since many alarms are watchdogs.

use explorer::target::page::Note;
use explorer::threads::ThreadSet;
use model::ids::ThreadId;

use super::timers::{SECOND, Setting};
use crate::engine::host::control;
use crate::engine::points::handlers::{self, IGNORE};
use crate::engine::runtime::instance::Engine;
use crate::engine::state::timer_table::{Alarm, Countdown};
use crate::gate::ask::Nanoseconds;
use crate::gate::model::Model;

/// So often it fires when no thread can run. Otherwise a periodic one would hide a deadlock.
const MOST_ALARMS: u32 = 200;

/// `alarm`: how many seconds were left.
pub(crate) fn set_seconds(engine: &Engine, seconds: usize) -> isize {
    let left = left(engine);
    set_alarm(engine, Nanoseconds(0), Nanoseconds((seconds as u64).saturating_mul(SECOND)));
    isize::try_from(left.0.div_ceil(SECOND)).unwrap_or(0)
}

/// `setitimer` of real time: seconds and microseconds, of the interval and until it goes off.
pub(crate) fn set_interval(engine: &Engine, new: Setting) -> Setting {
    let time = |seconds: u64, fraction: u64| Nanoseconds(seconds.saturating_mul(SECOND).saturating_add(fraction.saturating_mul(1000)));
    let [every, every_fraction, first, first_fraction] = new;
    let old = get_interval(engine);
    set_alarm(engine, time(every, every_fraction), time(first, first_fraction));
    old
}

/// `getitimer` of real time.
pub(crate) fn get_interval(engine: &Engine) -> Setting {
    let (interval, left) = (engine.timers.borrow().alarm.interval, left(engine));
    [interval.0 / SECOND, interval.0 % SECOND / 1000, left.0 / SECOND, left.0 % SECOND / 1000]
}

fn left(engine: &Engine) -> Nanoseconds {
    Nanoseconds(engine.timers.borrow().alarm.due.map_or(0, |due| due.0.saturating_sub(engine.model.borrow().now().0).max(1)))
}

fn set_alarm(engine: &Engine, interval: Nanoseconds, span: Nanoseconds) {
    let now = engine.model.borrow().now();
    let due = (span.0 > 0).then(|| Nanoseconds(now.0.saturating_add(span.0)));
    if due.is_some() {
        control::note(Note::Alarms);
    }
    let alarm = &mut engine.timers.borrow_mut().alarm;
    *alarm = Alarm { due, interval, rung: alarm.rung, countdown: due.map(|_| Countdown::default().extended(span)) };
}

/// Whether the program has something to do when it fires. The default action would hide why the program hangs.
fn is_handled(model: &Model) -> bool {
    handlers::action(libc::SIGALRM).unwrap_or_default().handler > IGNORE || model.awaits(libc::SIGALRM)
}

/// In a deadlock or a livelock: whether it is to fire now.
pub(crate) fn ends_wait(engine: &Engine) -> bool {
    let alarm = &mut engine.timers.borrow_mut().alarm;
    let fires = alarm.due.is_some() && alarm.rung < MOST_ALARMS && is_handled(&engine.model.borrow());
    alarm.rung += u32::from(fires);
    fires
}

/// Whether its time has yet to come.
#[inline]
pub(crate) fn is_counting(engine: &Engine) -> bool {
    engine.timers.borrow().alarm.countdown.is_some()
}

/// A thread reads the clock. Whether that has passed the alarm, which then fires before the next step. A clock that runs ahead counts only
/// for a periodic alarm, which is no watchdog.
pub(crate) fn is_overdue(engine: &Engine) -> bool {
    let (Alarm { due: Some(due), interval, countdown: Some(countdown), .. }, model) =
        (&mut engine.timers.borrow_mut().alarm, engine.model.borrow())
    else {
        return false;
    };
    let is_overdue = *due <= model.now() && (model.has_true_clock() || interval.0 > 0) && is_handled(&model);
    if is_overdue {
        countdown.passed = countdown.span.0;
    }
    is_overdue
}

/// Those of the `enabled` threads that can take a step before it fires. `last` took the step before.
#[inline(never)]
pub(crate) fn earlier(engine: &Engine, model: &Model, enabled: &ThreadSet, last: Option<ThreadId>) -> ThreadSet {
    let alarm = &mut engine.timers.borrow_mut().alarm;
    let (Some(due), Some(countdown)) = (alarm.due, &mut alarm.countdown) else { return *enabled };
    let earlier: ThreadSet = if model.has_true_clock() {
        enabled.iter().filter(|&thread| model.due(thread).unwrap_or_default().max(model.now()) < due).collect()
    } else {
        count_down(countdown, model, enabled, last)
    };
    if earlier == *enabled || is_handled(model) {
        return earlier;
    }
    alarm.countdown.take_if(|_| earlier.is_empty());
    *enabled
}

/// The same where timers end at any step. There the clock runs ahead, since it adds up sleeps that overlap. So this counts only time in
/// which no thread can run.
fn count_down(countdown: &mut Countdown, model: &Model, enabled: &ThreadSet, last: Option<ThreadId>) -> ThreadSet {
    let Countdown { span, passed, last_steps } = countdown;
    last_steps.resize(model.threads.len(), *passed);
    if let Some(last) = last {
        last_steps[last.index()] = *passed;
    }
    if model.has_poller() && *passed < span.0 {
        return *enabled;
    }
    let due = |thread: ThreadId| model.span_of_timer(thread).map_or(0, |own| last_steps[thread.index()].saturating_add(own.0));
    *passed = enabled.iter().map(due).min().unwrap_or(0).max(*passed);
    enabled.iter().filter(|&thread| due(thread).max(*passed) < span.0).collect()
}

/// It fires: time passes until then.
pub(crate) fn ring(engine: &Engine, model: &mut Model) {
    let alarm = &mut engine.timers.borrow_mut().alarm;
    let Some(due) = alarm.due else { return };
    model.advance(Nanoseconds(due.0.saturating_sub(model.now().0)));
    alarm.due = (alarm.interval.0 > 0).then(|| Nanoseconds(model.now().0.saturating_add(alarm.interval.0)));
    alarm.countdown = alarm.due.map(|_| alarm.countdown.take().unwrap_or_default().extended(alarm.interval));
    model.send_from_kernel(libc::SIGALRM);
}
