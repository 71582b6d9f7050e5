//! Virtual time: the time-stamp counter, clocks, sleeps and stalls.

pub(crate) mod clock;
pub(crate) mod clocks;
pub(crate) mod stall_limit;
