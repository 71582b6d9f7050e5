//! The kernel score: each kernel through `profile`, `harden` and `check` with default flags, once for each of several seeds.
//!
//! `run` gathers results and never looks at what is expected of them; `judge` compares and prints.

mod judge;
mod run;

pub use judge::{problems, summary, table};
pub use run::{Examined, Settings, Trial, check, examine, result};
