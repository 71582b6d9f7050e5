//! A directed run is one execution that follows a planned prefix, pauses threads to force a target interleaving, and then runs freely.

mod pattern;
mod reacquisition;
mod run;

pub use run::{Directed, Tracker};
