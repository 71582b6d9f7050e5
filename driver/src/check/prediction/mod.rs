//! Strategies that predict failures from traces, outside the program, and have the gate try each prediction.

mod causal;
mod launcher;
mod options;
mod pairs;
mod patterns;
mod runs;
mod search;
mod solver;
mod traces;

pub(crate) use options::Division;
pub use options::{Method, Prediction, Units};
pub(crate) use pairs::force;
pub(crate) use search::{portfolio, predict};
