//! The one judge of `check`, `test` and `fix`, and the runs that gather its evidence. `judge` and `owner` are pure.

mod owner;

mod judge;
pub(crate) mod stacks;

mod missed_signal;
mod noticed;
mod timers;

pub(crate) mod timing;

pub(crate) mod gaps;

pub use judge::Verdict;
pub(crate) use judge::{Baseline, Escape, Evidence, Needs, Policy, Replay, Ruling, is_deadlock, is_fatal, is_seen, rule};
