//! The trace of one execution under the gate, which `predictor::execution` indexes.
//!
//! A run that the predictor steers records the operations on shared memory, their values, and the function calls that contain them. Any
//! other run leaves a *full* trace: every call and every access, scheduling point or not, and the number of each step. The reader of a full
//! trace reconstructs the call stacks.

mod record;

mod format;

pub use format::{BLOCK, Summary, TRACE, mix, read, write};
pub use record::{Kind, Operation, Record};

/// Environment: the descriptor of the file that gets the trace of the last execution.
pub const ENV_TRACE: &str = "ATOMFIX_TRACE";
/// An execution with so many operations and calls has no full trace.
pub const MOST_ENTRIES: usize = 4_000_000;
