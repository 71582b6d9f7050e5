//! What the controlled scheduler does and reports: events, schedules, traces and results.

pub mod event;
pub mod locking;
#[doc(hidden)]
pub mod overlap;
pub(crate) mod prediction;
pub mod race_stacks;
pub mod report;
pub mod schedule;
pub mod trace;
