//! The timers of an execution, in virtual time: the alarm (`alarm`) and timer descriptors (`timerfd`). A call that waits for a timer gets
//! the expiry time as its deadline, so the model treats it like any other timed wait (`Model::due`).
//!
//! Each timer descriptor is really an `eventfd` that the engine increments on expiry, so reading and polling need no special case. A thread
//! that waits for one can be scheduled at any step, like a sleeping thread; virtual time then advances to the expiry.
//!
//! Not handled: POSIX timers, which never fire (the result notes them); duplicates of a timer descriptor, which are not tied to the timer;
//! `TFD_TIMER_CANCEL_ON_SET`.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use model::ids::ThreadId;

use super::alarm::Alarm;
use super::call::{Call, Outcome};
use super::supplies;
use crate::gate::ask::Until;
use crate::gate::model::Model;
use crate::gate::readiness::Readiness;
use crate::sys::call::{self, Errno, system_call};
use crate::sys::time::{Fraction, Nanoseconds};
use crate::sys::{given, poll};

/// Times as the kernel takes them: the interval, then the first expiration.
pub(crate) type Setting = [[u64; 2]; 2];

/// The timers of an execution.
#[derive(Clone, Default)]
pub(crate) struct Timers {
    /// In the order in which they were made. The alarm is here once it has been set.
    queue: Vec<Timer>,
    /// The own time limits of the calls that wait for a descriptor.
    limits: BTreeMap<ThreadId, Until>,
    pub(super) alarm: Alarm,
    /// Whether others are set (`timer_settime`), which never go off. Who waits for one is no deadlock.
    pub(crate) has_others: bool,
    /// Whether any socket was given a time limit or a low-water mark, so that all are asked for theirs.
    pub(crate) limits_sockets: bool,
}

#[derive(Clone, Copy)]
pub(super) struct Timer {
    target: Target,
    pub(super) due: Option<Nanoseconds>,
    pub(super) interval: Nanoseconds,
}

/// What a timer tells that its time has come.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Target {
    /// The process, by `SIGALRM`.
    Process,
    Descriptor(i32),
}

impl Timer {
    pub(super) fn idle(target: Target) -> Self {
        Self { target, due: None, interval: Nanoseconds(0) }
    }

    /// What is left of its time, which is never zero while it runs.
    pub(super) fn left(self, model: &Model) -> Nanoseconds {
        Nanoseconds(self.due.map_or(0, |due| due.0.saturating_sub(model.now().0).max(1)))
    }

    pub(super) fn setting(self, model: &Model, fraction: Fraction) -> Setting {
        [self.interval, self.left(model)].map(|time| time.parts(fraction))
    }
}

impl Timers {
    pub(super) fn get(&self, target: Target) -> Option<Timer> {
        self.queue.iter().find(|timer| timer.target == target).copied()
    }

    /// Sets a timer, or adds it.
    pub(super) fn set(&mut self, target: Target, due: Option<Nanoseconds>, interval: Nanoseconds) {
        match self.queue.iter_mut().find(|timer| timer.target == target) {
            Some(timer) => (timer.due, timer.interval) = (due, interval),
            None => self.queue.push(Timer { target, due, interval }),
        }
    }

    /// Whether any is a descriptor.
    #[inline]
    pub(crate) fn has_descriptors(&self) -> bool {
        self.queue.iter().any(|timer| timer.target != Target::Process)
    }

    /// A descriptor was closed.
    pub(crate) fn close(&mut self, descriptor: i32) {
        self.queue.retain(|timer| timer.target != Target::Descriptor(descriptor));
    }

    /// Makes a thread's `timerfd_create`, `timerfd_gettime` or `timerfd_settime`.
    pub(crate) fn call(&mut self, model: &mut Model, me: ThreadId, given: &Call) -> Outcome {
        let (descriptor, [_, second, third, fourth, ..]) = (given.int(0), given.arguments);
        if given.number == libc::SYS_timerfd_create {
            // SAFETY: makes a new descriptor. The flags of both calls are the same.
            let made = unsafe { system_call(libc::SYS_eventfd2, [0, second, 0, 0, 0, 0]) }?;
            self.queue.push(Timer::idle(Target::Descriptor(call::descriptor(made))));
            return Ok(made);
        }
        let old = self.get(Target::Descriptor(descriptor)).map(|timer| timer.setting(model, Fraction::Nano)).ok_or(Errno(libc::EINVAL));
        if given.number == libc::SYS_timerfd_gettime {
            given::store(second, old?);
            return Ok(0);
        }
        let (new, old) = (given::load::<Setting>(third).ok_or(Errno(libc::EFAULT))?, old?);
        let [interval, first] = new.map(|time| Nanoseconds::of(time, Fraction::Nano));
        let due = if given.int(1) & libc::TFD_TIMER_ABSTIME == 0 { model.after(first) } else { first };
        self.set(Target::Descriptor(descriptor), (first.0 != 0).then_some(due), interval);
        // What it has counted so far is forgotten.
        if poll::is_ready(descriptor, libc::POLLIN) {
            let _ = call::read(descriptor, &mut [0; 8]);
        }
        self.fire(model);
        self.tell_waiters(model, me, descriptor);
        given::store(fourth, old);
        Ok(0)
    }

    /// Adds to the descriptors whose time has come.
    #[inline(never)]
    pub(crate) fn fire(&mut self, model: &Model) {
        let now = model.now();
        for timer in &mut self.queue {
            let (Target::Descriptor(descriptor), Some(due)) = (timer.target, timer.due.filter(|&due| due <= now)) else { continue };
            let count = (now.0 - due.0).checked_div(timer.interval.0).unwrap_or(0) + 1;
            timer.due = (timer.interval.0 != 0).then(|| Nanoseconds(due.0 + count * timer.interval.0));
            model.polled.forget();
            call::write(descriptor, &count.to_ne_bytes());
        }
    }

    /// Until when a thread's call waits, if its own limit is `own`.
    pub(crate) fn limit(&mut self, thread: ThreadId, ready: Readiness, own: Until) -> Until {
        let watched = if self.has_descriptors() { supplies::watched(ready) } else { Vec::new() };
        let Some(due) = watched.into_iter().filter_map(|descriptor| self.get(Target::Descriptor(descriptor))?.due).min() else {
            self.limits.remove(&thread);
            return own;
        };
        self.limits.insert(thread, own);
        Until::Deadline(if let Until::Deadline(at) = own { due.min(at) } else { due })
    }

    /// A thread has set a descriptor, or put it into an `epoll` set or taken it out. If it is a timer, calls that already wait get new limits.
    pub(crate) fn tell_waiters(&mut self, model: &mut Model, me: ThreadId, descriptor: i32) {
        if self.get(Target::Descriptor(descriptor)).is_none() {
            return;
        }
        for thread in model.ids().filter(|&thread| thread != me) {
            let own = self.limits.get(&thread).copied();
            model.limit_call(thread, |ready, until| self.limit(thread, ready, own.unwrap_or(until)));
        }
    }
}
