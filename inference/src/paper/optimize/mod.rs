//! The optimizations of placed locks, each of which can be turned off, and what each saved.
//!
//! Two come from Weeratunge et al., section 7; `lift` and `sequence` are ours. None changes which pairs stay atomic, and the checker
//! accepts a plan with or without them. Not here: savings built into the placement rules, such as that an access within a region takes no
//! lock of its own.

pub(crate) mod lift;
mod savings;
pub(crate) mod sequence;

pub(crate) use savings::savings;
