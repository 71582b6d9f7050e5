//! The settings that the searches of `fix` and of patches share.

use std::time::Duration;

use explorer::protocol::machine::MaxStall;
use model::memory::MemoryModel;

/// A part of the options of `fix` and `patch`. The default is that of the commands.
#[derive(Clone, Copy, Debug, Default)]
pub struct SearchSettings {
    /// The stores that an atomic load may return. Under sequential consistency, `fix` leaves memory orders as they are.
    pub memory_model: MemoryModel,
    /// Seeds the searches, and the profile if one is made.
    pub seed: u64,
    /// The executions of one search; by default as many as suit the test's length.
    pub max_schedules: Option<u64>,
    /// For how long a thread may be stalled, so that a timer ends first.
    pub max_stall: MaxStall,
    /// For patches: data races are failures, even if the program has others.
    pub races: bool,
    /// How long an execution may go without a step; by default `check::STEP_TIMEOUT`.
    pub step_timeout: Option<Duration>,
    /// For patches: the threads that compile and judge one; by default one for each processor.
    pub jobs: Option<usize>,
}
