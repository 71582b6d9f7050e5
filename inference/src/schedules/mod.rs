//! Schedules for `atomfix/test.h`: from runs of a test that sleeps, and from the trace of a failure.

pub mod log;

mod scopes;

pub mod sleeps;

mod segments;

mod orderings;

pub use orderings::{Moment, Ordering, schedules};
pub use segments::{Site, Visit};
