//! Counts a thread's calls until one of them has to do more. In a library, threads may share a counter, which only shifts that call.

use core::sync::atomic::Ordering::Relaxed;

use super::storage::with_counter;

/// A thread's counters.
#[derive(Clone, Copy)]
pub(crate) enum Countdown {
    /// Calls of precautions' hooks until the next sample.
    Sample,
    /// Interposed calls until the next reading of the clock.
    Resume,
    /// Lock calls on mutexes until the next review of their tracking.
    Tracking,
}

impl Countdown {
    #[inline(always)]
    pub(crate) fn set(self, value: u32) {
        with_counter(self as usize, |counter| counter.store(value, Relaxed));
    }

    /// Counts down. Once it has run out, it stays so until it is set.
    #[inline(always)]
    pub(crate) fn runs_out(self, steps: u32) -> bool {
        with_counter(self as usize, |counter| {
            let Some(left) = counter.load(Relaxed).checked_sub(steps) else {
                core::hint::cold_path();
                counter.store(0, Relaxed);
                return true;
            };
            counter.store(left, Relaxed);
            false
        })
    }
}
