//! Marks a unit's functions as clang's front end would under `-fsanitize=thread`. Its back end then instruments them.

use model::rust::is_library_file;
use serde_bytes::ByteBuf;

use super::annotations::marks;
use crate::PassError;
use crate::llvm::{Instruction, Opcode, with_module};

/// The marked unit, and whether it has fences or assembly. ThreadSanitizer does not see what those order.
pub(crate) fn for_thread_sanitizer(bitcode: &[u8]) -> Result<(ByteBuf, bool), PassError> {
    with_module(bitcode, |module| {
        let mut has_unseen_order = false;
        for function in module.definitions() {
            // Rust's library fences only beside atomics, which the run takes for sequentially consistent.
            has_unseen_order |= !is_library_file(&function.position().file) && function.instructions().any(may_order_unseen);
            if marks(function) == 0 {
                function.add(module, "sanitize_thread");
            }
        }
        Ok((module.bitcode().into(), has_unseen_order))
    })
}

fn may_order_unseen(one: Instruction<'_>) -> bool {
    let uses_memory = |constraints: String| constraints.contains("~{memory}") || constraints.contains('*');
    one.opcode() == Opcode::LLVMFence || (one.is_call() && one.called().assembly_constraints().is_some_and(uses_memory))
}
