//! The process and its terminal: exit codes, progress, signals and the debugger.

pub(crate) mod debugger;
pub(crate) mod exit;
pub(crate) mod interruption;
pub(crate) mod progress;
