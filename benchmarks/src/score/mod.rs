//! The kernel score: each kernel through `profile`, `harden` and `check` with default flags, once for each of several seeds.
//!
//! `run` gathers results and never looks at what is expected of them; `judge` compares and prints.

mod all;
mod judge;
mod run;

pub use all::score_all;
pub use judge::{problems, summary, table};
pub use run::{Examined, Scored, Settings, Trial, check, examine, result, score};
