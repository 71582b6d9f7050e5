//! What the controlled scheduler does and reports: events, schedules, traces and results.

pub mod event;
pub mod locking;
pub mod overlap;
pub mod prediction;
pub mod race_stacks;
pub mod report;
pub mod schedule;
pub mod trace;
