//! The timer that sends `SIGALRM` to the process. It fires when its time has come, or when no thread can run.
//!
//! No thread is stalled to make it fire early, since many alarms are watchdogs.

use alloc::vec::Vec;

use explorer::protocol::page::Note;
use explorer::threads::ThreadSet;
use model::ids::ThreadId;

use super::actions::{self, IGNORE};
use super::timers::{Setting, Target, Timer, Timers};
use crate::engine::host::control;
use crate::gate::model::Model;
use crate::sys::time::{Fraction, Nanoseconds, SECOND};

/// So often it fires when no thread can run. Otherwise a periodic one would hide a deadlock.
const MOST_ALARMS: u32 = 200;

/// What decides when it fires, besides its timer.
#[derive(Clone, Default)]
pub(super) struct Alarm {
    /// How often it went off since no thread could run.
    rung: u32,
    /// Until its time has come.
    countdown: Option<Countdown>,
}

/// How much of an alarm's time would have passed on a machine that stalls no thread.
#[derive(Clone, Default)]
struct Countdown {
    span: Nanoseconds,
    passed: u64,
    /// What had passed at each thread's last step.
    last_steps: Vec<u64>,
}

impl Countdown {
    /// Its time is over, and it goes on for another `span`.
    fn extended(self, span: Nanoseconds) -> Self {
        Self { span: Nanoseconds(self.span.0.saturating_add(span.0)), passed: self.span.0, ..self }
    }

    /// As [`Timers::before_alarm`], where timers end at any step. There the clock runs ahead, since it adds up sleeps that overlap. So this counts only time in
    /// which no thread can run.
    fn earlier(&mut self, model: &Model, enabled: &ThreadSet, last: Option<ThreadId>) -> ThreadSet {
        let Self { span, passed, last_steps } = self;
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
}

impl Timers {
    fn timer(&self) -> Timer {
        self.get(Target::Process).unwrap_or(Timer::idle(Target::Process))
    }

    /// `alarm`: how many seconds were left.
    pub(crate) fn set_alarm_seconds(&mut self, model: &Model, seconds: u64) -> u64 {
        let left = self.timer().left(model);
        self.set_alarm(model, [[0, 0], [seconds, 0]]);
        left.0.div_ceil(SECOND)
    }

    /// `getitimer` of real time.
    pub(crate) fn alarm_setting(&self, model: &Model) -> Setting {
        self.timer().setting(model, Fraction::Micro)
    }

    /// `setitimer` of real time: what it was set to.
    pub(crate) fn set_alarm(&mut self, model: &Model, new: Setting) -> Setting {
        let (old, [interval, span]) = (self.alarm_setting(model), new.map(|time| Nanoseconds::of(time, Fraction::Micro)));
        let due = (span.0 > 0).then(|| model.after(span));
        if due.is_some() {
            control::note(Note::Alarms);
        }
        self.set(Target::Process, due, interval);
        self.alarm.countdown = due.map(|_| Countdown::default().extended(span));
        old
    }

    /// In a deadlock or a livelock: whether the alarm is to fire now.
    pub(crate) fn alarm_ends_wait(&mut self, model: &Model) -> bool {
        let fires = self.timer().due.is_some() && self.alarm.rung < MOST_ALARMS && is_handled(model);
        self.alarm.rung += u32::from(fires);
        fires
    }

    /// Whether its time has yet to come.
    #[inline]
    pub(crate) fn is_alarm_counting(&self) -> bool {
        self.alarm.countdown.is_some()
    }

    /// A thread reads the clock. Whether that has passed the alarm, which then fires before the next step. A clock that runs ahead counts
    /// only for a periodic alarm, which is no watchdog.
    pub(crate) fn is_alarm_overdue(&mut self, model: &Model) -> bool {
        let (Timer { due: Some(due), interval, .. }, Some(countdown)) = (self.timer(), &mut self.alarm.countdown) else { return false };
        let is_overdue = due <= model.now() && (model.has_true_clock() || interval.0 > 0) && is_handled(model);
        if is_overdue {
            countdown.passed = countdown.span.0;
        }
        is_overdue
    }

    /// Those of the `enabled` threads that can take a step before it fires. `last` took the step before.
    #[inline(never)]
    pub(crate) fn before_alarm(&mut self, model: &Model, enabled: &ThreadSet, last: Option<ThreadId>) -> ThreadSet {
        let (Some(due), Some(countdown)) = (self.timer().due, &mut self.alarm.countdown) else { return *enabled };
        let earlier: ThreadSet = if model.has_true_clock() {
            enabled.iter().filter(|&thread| model.due(thread).unwrap_or_default().max(model.now()) < due).collect()
        } else {
            countdown.earlier(model, enabled, last)
        };
        if earlier == *enabled || is_handled(model) {
            return earlier;
        }
        self.alarm.countdown.take_if(|_| earlier.is_empty());
        *enabled
    }

    /// It fires: time passes until then.
    pub(crate) fn ring_alarm(&mut self, model: &mut Model) {
        let Timer { due: Some(due), interval, .. } = self.timer() else { return };
        model.advance(Nanoseconds(due.0.saturating_sub(model.now().0)));
        let next = (interval.0 > 0).then(|| model.after(interval));
        self.set(Target::Process, next, interval);
        self.alarm.countdown = next.map(|_| self.alarm.countdown.take().unwrap_or_default().extended(interval));
        model.send_from_kernel(libc::SIGALRM);
    }
}

/// Whether the program has something to do when it fires. The default action would hide why the program hangs.
fn is_handled(model: &Model) -> bool {
    actions::action(libc::SIGALRM).unwrap_or_default().handler > IGNORE || model.awaits(libc::SIGALRM)
}
