//! Starts the program under test and supervises it.

pub mod process;
pub mod surroundings;
pub mod watch;
