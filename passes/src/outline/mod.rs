//! Bitcode to the outline that the judge of patches reads: `declarations` has the symbols and records, and `body` the functions.

mod body;
mod declarations;
mod initial;

pub(crate) use body::outline;
