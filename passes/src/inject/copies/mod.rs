//! The mechanism `copies`: calls that overlap each get their own copy of a static variable, in place of a lock around its uses.
//!
//! A copy changes data, so it needs a proof that the variable carries no value into or out of a call. A call then computes the same with
//! its copy as it would with the variable, had it run alone. `effects` finds what each instruction does to the variable, `proof` follows
//! those effects along all paths, and `apply` changes the code.

mod apply;
mod effects;
mod proof;

pub(super) use apply::variables;
pub(crate) use apply::{Copies, beside_copies};
