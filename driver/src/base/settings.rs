//! Search settings that supplement each stage's options. Adding fields to those public structs would break the released API.

use std::time::Duration;

use explorer::target::machine::MaxStall;
use model::memory::MemoryModel;

/// The settings of `check_with`, `replay_with`, `fix_with` and `find_and_patch_with`. The default is that of the commands.
#[derive(Clone, Copy, Debug, Default)]
pub struct SearchSettings {
    /// The stores that an atomic load may return. Under sequential consistency, `fix` leaves memory orders as they are.
    pub memory_model: MemoryModel,
    /// For `fix` and patches: seeds the searches, and the profile if one is made. `check` has an option of its own.
    pub seed: u64,
    /// For `fix` and patches: the executions of one search; by default as many as suit the test's length. `check` has an option of its own.
    pub max_schedules: Option<u64>,
    /// For how long a thread may be stalled, so that a timer ends first.
    pub max_stall: MaxStall,
    /// For patches: data races are failures, even if the program has others.
    pub races: bool,
    /// For `fix` and patches: how long an execution may go without a step; by default `check::STEP_TIMEOUT`.
    pub step_timeout: Option<Duration>,
    /// For patches: the threads that compile and judge one; by default one for each processor.
    pub jobs: Option<usize>,
}

impl From<MemoryModel> for SearchSettings {
    fn from(memory_model: MemoryModel) -> Self {
        Self { memory_model, ..Self::default() }
    }
}
