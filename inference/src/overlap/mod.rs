//! What traces say about a test's calls: which to overlap, whether the library allows that, and whether a race is harmful. Nothing here runs a program.

pub mod boundary;
pub mod callbacks;
pub mod candidates;
pub mod code;
pub mod contract;
pub mod controls;
pub mod covered;
mod first_use;
pub mod footprint;
mod framework;
pub(crate) mod meeting;
mod memory;
mod moved;
mod outputs;
pub mod parties;
mod rules;
mod scratch;
mod spans;
mod spin_locks;
pub mod survey;
pub mod trace;
pub mod workers;

pub use rules::Rules;
