//! Reads the stacks that other tools print, and finds them in a program.
//!
//! `frame` reads one line of a stack, `read` makes reports of a log, and `fit` finds their code. What they mean is for `inference`.

mod fit;
mod frame;
mod read;

pub use fit::{Lines, Misfit, Sites};
pub use frame::Frame;
pub use read::{Report, Stack, reports};
