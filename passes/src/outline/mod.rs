//! Converts a translation unit's bitcode to an *outline*, the simplified form in which the judge of patches reads it. `declarations`
//! converts the symbols and struct types, and `body` the functions.

mod body;
mod declarations;
mod initial;

pub(crate) use body::outline;
