//! Prepares Rust programs. `link` merges their crates into the one module that all other passes see, and `needed` finds the bodies that it
//! need not read. `primitives` turns the standard library's inlined lock operations into runtime calls. In builds for the gate, `explored`
//! removes unneeded parts of the standard library, and `tasks` inserts hooks that report async tasks. Before all that, `newer` converts
//! the bitcode of a rustc whose LLVM is newer than ours.
//!
//! Parts of the standard library are recognized by their debug information, since inlining leaves nothing else of them. What is not
//! recognized stays as it is.

mod explored;
mod link;
mod needed;
mod newer;
mod primitives;
mod sources;
mod tasks;

pub(crate) use explored::trim;
pub(crate) use link::link;
pub(crate) use newer::convert;
pub(crate) use tasks::announce_tasks;
