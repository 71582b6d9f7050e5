//! The alarm and the timer descriptors of an execution (see `time::alarm` and `time::timers`).

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use model::ids::ThreadId;

use crate::gate::ask::{Nanoseconds, Until};
use crate::sys::call::Errno;

/// The timers of an execution.
#[derive(Clone, Default)]
pub(crate) struct Timers {
    pub(crate) descriptors: Vec<Timer>,
    /// The own time limits of the calls that wait for one of those.
    pub(crate) limits: BTreeMap<ThreadId, Until>,
    pub(crate) alarm: Alarm,
    /// Whether others are set (`timer_settime`), which never go off.
    pub(crate) others: bool,
    /// Whether a socket was given a time limit.
    sockets: bool,
}

/// The process's timer that sends it `SIGALRM`.
#[derive(Clone, Default)]
pub(crate) struct Alarm {
    pub(crate) due: Option<Nanoseconds>,
    pub(crate) interval: Nanoseconds,
    /// How often it went off since no thread could run.
    pub(crate) rung: u32,
    /// Until its time has come.
    pub(crate) countdown: Option<Countdown>,
}

/// How much of an alarm's time would have passed on a machine that stalls no thread.
#[derive(Clone, Default)]
pub(crate) struct Countdown {
    pub(crate) span: Nanoseconds,
    pub(crate) passed: u64,
    /// What had passed at each thread's last step.
    pub(crate) last_steps: Vec<u64>,
}

impl Countdown {
    /// Its time is over, and it goes on for another `span`.
    pub(crate) fn extended(self, span: Nanoseconds) -> Self {
        Self { span: Nanoseconds(self.span.0.saturating_add(span.0)), passed: self.span.0, ..self }
    }
}

#[derive(Clone, Copy)]
pub(crate) struct Timer {
    pub(crate) descriptor: i32,
    pub(crate) due: Option<Nanoseconds>,
    pub(crate) interval: Nanoseconds,
}

impl Timers {
    /// A new execution begins.
    pub(crate) fn clear(&mut self) {
        self.descriptors.clear();
        self.limits.clear();
        self.alarm = Alarm::default();
        self.others = false;
        self.sockets = false;
    }

    /// A descriptor was closed.
    pub(crate) fn close(&mut self, descriptor: i32) {
        self.descriptors.retain(|timer| timer.descriptor != descriptor);
    }

    /// A socket is given a time limit.
    pub(crate) fn limit_sockets(&mut self) {
        self.sockets = true;
    }

    /// Whether any has one, so that others are asked for theirs.
    pub(crate) fn limits_sockets(&self) -> bool {
        self.sockets
    }

    pub(crate) fn find(&mut self, descriptor: i32) -> Result<&mut Timer, Errno> {
        self.descriptors.iter_mut().find(|timer| timer.descriptor == descriptor).ok_or(Errno(libc::EINVAL))
    }
}
