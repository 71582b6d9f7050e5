//! The one judge of `check`, `test` and `fix`, and the runs that gather its evidence. `judge` and `owner` are pure.

mod judge;
mod owner;
pub(crate) mod stacks;
pub(crate) mod timing;

pub use judge::Verdict;
pub(crate) use judge::{Baseline, Doubt, Escape, Evidence, Needs, Policy, Replay, Ruling, is_seen, rule};
