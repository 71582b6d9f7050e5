//! The kernel score: each kernel through `profile`, `harden` and `check` with default flags, once for each of several seeds.
//!
//! `run` gathers results and never looks at what is expected of them; `judge` compares and prints.

mod all;
mod judge;
mod run;

pub use all::{Options, run};
pub(crate) use run::check;
pub use run::{Scored, Settings, Trial, score};
