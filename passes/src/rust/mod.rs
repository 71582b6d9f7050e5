//! Rust programs. `link` merges their crates into the one module that all other passes see, and `primitives` makes calls of the standard
//! library's locks in it. `explored` removes what a program under the gate does without, and `tasks` has it tell of its async tasks.
//! `needed` finds the bodies that `link` need not read.
//!
//! Parts of the standard library are recognized by their debug information, since inlining leaves nothing else of them. What is not
//! recognized stays as it is.

mod explored;
mod link;
mod needed;
mod primitives;
mod sources;
mod tasks;

pub(crate) use explored::trim;
pub(crate) use link::link;
pub(crate) use tasks::announce_tasks;
