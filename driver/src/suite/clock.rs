//! The time that the tests of a suite share. It stands still while a failure is confirmed, so one test's doubts cost the others nothing.

use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

#[derive(Default)]
pub(super) struct Clock {
    stood: Mutex<Duration>,
}

impl Clock {
    pub(super) fn now(&self) -> Instant {
        Instant::now() - *self.stood.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn until(&self, end: Instant) -> Duration {
        end.saturating_duration_since(self.now())
    }

    /// Gives back time that has passed.
    pub(super) fn refund(&self, time: Duration) {
        *self.stood.lock().unwrap_or_else(PoisonError::into_inner) += time;
    }
}
