//! Finds calls of `setjmp` and its variants, which return again after a `longjmp`. In C without exceptions, `pthread_cleanup_push` has one.
//!
//! Other functions that return twice are not supported: the two returns look the same (`getcontext`), or two processes share the stack
//! frame (`vfork`).

use model::external::{self, Attribute};

use crate::llvm::{Function, Instruction, Opcode, Value};

/// The calls of a function to which a jump may return.
pub(crate) fn jump_targets(function: Function<'_>) -> impl Iterator<Item = Instruction<'_>> {
    function.instructions().filter(|&call| is_setjmp(call))
}

/// Whether a function has a call that returns twice and is none of these.
pub(super) fn returns_twice_otherwise(function: Function<'_>) -> bool {
    function.instructions().any(|call| call.is_call() && call.returns_twice() && !is_setjmp(call))
}

fn is_setjmp(call: Instruction<'_>) -> bool {
    call.opcode() == Opcode::LLVMCall
        && call.returns_twice()
        && external::has(&call.called().name(), Attribute::SetsJump)
        && Value::from(call).ty().integer_bits().is_some()
}
