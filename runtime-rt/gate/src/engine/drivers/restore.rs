//! The restore driver: one process runs all executions; before each, the memory that the last ones wrote to is put back.
//!
//! Every private writable mapping is write-protected once. The first write to a page faults: its content is kept, and it
//! stays writable from then on, to be copied back before every further execution. Every so often those are protected again that the last
//! execution left as they were: what hardly any writes to is not worth copying each time. What the kernel keeps is not put back,
//! so system calls are looked at (`dispatch`). Descriptors that an execution has made are closed (`leftovers`); one that leaves other traces ends, and the exploration
//! begins anew with the fork driver.
//!
//! Not restored: the engine's own stack and its shared mappings.

use explorer::strategy::Strategy;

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
