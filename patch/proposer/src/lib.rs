//! From the evidence of a failure to source patches that may repair it, after Liu, Chen and Lu, "Understanding and Generating High Quality
//! Patches for Concurrency Bugs". Pure: facts and text in, text out.
//!
//! These are guesses. The driver compiles, judges and explores each before anyone sees it.
#![forbid(unsafe_code)]

pub mod change;

mod involved;

pub mod facts;

pub mod syntax;

mod evidence;

mod draft;

mod twins;

mod locks;

mod sections;

mod mechanisms;

mod explain;

mod ranking;

mod candidates;

pub mod load;

pub use candidates::{Candidate, Evidence};
pub use change::{Change, SourceFile};
pub use evidence::code::Code;
pub use evidence::observed::Observed;
pub use involved::{Frame, Involved};
pub use mechanisms::memory_orders::reworded;
pub use syntax::file::Sources;
pub use syntax::preprocessed::Preprocessed;

#[cfg(test)]
mod tests;
