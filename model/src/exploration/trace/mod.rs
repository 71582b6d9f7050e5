//! The trace of one execution under the gate, which `predictor::execution` indexes.
//!
//! The trace of a directed run has the operations on shared memory, their values, and the activations that contain them. Any other run
//! leaves a *full* trace: it has every call and every access, scheduling point or not, and the number of each step. Its reader finds the
//! activations.

mod record;

mod format;

mod entry;

pub use entry::{ENTRY, Entry};
pub use format::{BLOCK, Summary, TRACE, mix, read, write};
pub use record::{Kind, Operation, Record};

/// Environment: the descriptor of the file that gets the trace of the last execution.
pub const ENV_TRACE: &str = "ATOMFIX_TRACE";
/// An execution with so many operations and calls has no full trace.
pub const MOST_ENTRIES: usize = 4_000_000;
