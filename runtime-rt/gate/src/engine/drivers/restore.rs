//! The restore driver: one process runs all executions; before each, the memory that the last ones wrote to is put back.
//!
//! Every private writable mapping is write-protected once. The first write to a page faults: its content is saved, and it stays writable,
//! to be copied back before every further execution. Pages that the last execution left unchanged are periodically protected again, since
//! rarely written ones are not worth copying each time. Kernel state is not restored, so system calls are intercepted (`dispatch`).
//! Descriptors that an execution has opened are closed (`leftovers`). Any other change to kernel state ends the execution, and the
//! exploration restarts with the fork driver.
//!
//! Not restored: the engine's own stack and its shared mappings.

use explorer::interface::strategy::Strategy;

use crate::engine::execution::run::{self, Ended};
use crate::engine::runtime::instance::Engine;

/// Runs one execution in this process.
pub(crate) fn execute(engine: &Engine, strategy: &mut dyn Strategy, limit: u64) -> Ended {
    let ended = run::execute(engine, strategy, limit);
    engine.syscalls.leftovers.close();
    engine.restorer.protect_again();
    engine.restorer.put_back();
    if engine.restorer.full.get() && !matches!(ended, Ended::NeedLenders | Ended::Learnt) {
        return Ended::NeedFork("executions write to too many pages");
    }
    ended
}
