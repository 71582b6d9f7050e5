//! Starts the program under test and supervises it.

mod explored;
pub mod process;
pub mod surroundings;
pub mod watch;
pub mod watched_sites;
