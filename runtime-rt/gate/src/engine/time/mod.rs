//! Virtual time: the time-stamp counter, clocks, sleeps and timers.

pub(crate) mod clock;
pub(crate) mod clocks;
pub(crate) mod stall_limit;
pub(crate) mod stalls;
pub(crate) mod timers;

pub(crate) mod alarm;
