//! The engine's state at the end of the common prefix of all executions (see `execution::prefix`).

use alloc::vec::Vec;

use model::event::Range;

use super::fiber::Fiber;
use super::freed::Before;
use crate::engine::kernel::timers::Timers;
use crate::gate::model::Model;

/// What one thread can change in the engine without a step, and without a system call that the restore driver cannot undo.
pub(crate) struct Prefix {
    /// The habits that it ran with.
    pub(crate) habits: u64,
    pub(crate) fiber: Fiber,
    pub(crate) model: Model,
    pub(crate) lifetimes: Before,
    pub(crate) timers: Timers,
    pub(crate) printed: Vec<u8>,
    /// Memory that streams were given.
    pub(crate) given: Vec<Range>,
    /// Whose state in the kernel was asked for.
    pub(crate) asked: u64,
    pub(crate) clock_reads: (u64, u64),
}
