//! Judges a source patch by the bitcode before and after it. It knows nothing of how the patch was made.
//!
//! Exploration shows that a patch removes a failure from one test. The rules here ask what it does to other callers, and so they read all
//! code, whether it ran or not. Traces of the original only say which data the bug is about. Pure: no I/O, clock or LLVM.
//!
//! Not seen: locks that a library without bitcode implements or that are built from atomics.
#![forbid(unsafe_code)]

// The layers, from the bottom up.
mod verdict;

mod witness;

mod recorded;

mod selectors;

mod code;

mod registers;

mod targets;

mod streams;

mod parts;

mod lent;

mod flow;

mod version;

mod walk;

mod data;

mod mutexes;

mod effects;

mod compared;

mod borrowers;

mod extent;

mod locking;

mod unemitted;

mod rules;

mod uses;

pub mod survey;

pub use code::Linked;
pub use compared::Edit;
pub use extent::{Changed, Concerned};
pub use locking::{Body, Locking};
pub use rules::Judge;
pub use uses::{Use, uses};
pub use verdict::{Findings, Line, Refusal, Rule};
pub use witness::{Outcome, Witness};
