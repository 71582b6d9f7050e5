//! The optimizations of placed locks, each of which can be turned off, and what each saved.
//!
//! The first two are those of Weeratunge et al., section 7, the others are ours (`lift`, `sequence`). None changes what is kept; a plan without them is
//! accepted by the checker all the same. Not here: what is no optimization but part of the rules, such as that an access within a
//! region takes no lock of its own.

pub mod lift;
mod savings;
pub(crate) mod sequence;

pub use crate::config::{Optimization, Optimizations, UnknownOptimization};
pub use savings::{Counts, savings};
