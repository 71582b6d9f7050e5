//! Access patterns that a trace shows, or that another schedule of its events could show.
//!
//! The patterns are the eleven of Vaziri, Tip and Dolby, "Associating Synchronization Constraints with Data in an Object-Oriented
//! Language", and the data race. Each analysis is one pass over the trace. It matches each access with the latest accesses, or pairs of
//! accesses, that other threads made to the same memory (the *witnesses*).

mod code;
mod collect;
mod one_variable;
mod pattern;
mod rank;
mod two_variables;
mod variables;
mod witnesses;

pub use code::{Code, Membership, Units};
pub use collect::{Analysis, Scope, analyze};
pub use pattern::{Candidate, Pattern};
