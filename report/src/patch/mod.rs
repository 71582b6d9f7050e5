//! From the evidence of a failure to source patches that may repair it, after Liu, Chen and Lu, "Understanding and Generating High Quality
//! Patches for Concurrency Bugs".
//!
//! These are guesses, made from syntax and names. The driver compiles and explores each before anyone sees it.

pub(crate) mod evidence;

pub(crate) mod draft;

pub(crate) mod locks;

mod mechanisms;

mod explain;

mod candidates;

pub use candidates::{Candidate, Evidence};
pub use evidence::code::Code;
pub use evidence::observed::Observed;
pub use mechanisms::memory_orders::reworded;

pub use crate::syntax::file::Sources;
pub use crate::syntax::preprocessed::Preprocessed;
