//! The process and its terminal: exit codes, progress, memory, signals and the debugger.

pub(crate) mod debugger;
pub(crate) mod exit;
pub(crate) mod interruption;
mod memory;
pub(crate) mod progress;
