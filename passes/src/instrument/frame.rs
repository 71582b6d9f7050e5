//! Instruments a function's entry and exits. It adds an alloca whose address identifies each invocation (*activation*) to the runtime.

use model::abi;

use crate::PassError;
use crate::extract::{Body, jump_targets};
use crate::llvm::{Builder, Function, Odds, Opcode, Value};

/// Adds the frame alloca at the start of a function.
pub(crate) fn add_frame<'m>(function: Function<'m>, builder: &Builder<'m>) -> Result<Value<'m>, PassError> {
    builder.before(function.instructions().next().ok_or_else(|| without_code(function))?);
    Ok(builder.alloca(builder.module.integer(64)))
}

/// Says that an activation begins, to those who are told of its end. Comes before anything else is inserted.
pub(crate) fn enter<'m>(body: &Body<'m>, what: WaysOut, frame: Value<'m>, builder: &Builder<'m>) -> Result<(), PassError> {
    builder.before(body.function.start().ok_or_else(|| without_code(body.function))?);
    if what.leave {
        builder.hook(&abi::RECORD_ENTER, &[frame, builder.u64(body.key.0)]);
    }
    if what.locks {
        builder.hook(&abi::GATE_LOCKS_BEGIN, &[frame]);
    }
    Ok(())
}

/// What to do on the ways out of a function.
#[derive(Clone, Copy)]
pub(crate) struct WaysOut {
    /// End the activation (`RECORD_LEAVE`), by return or by exception.
    pub(crate) leave: bool,
    /// End its holds (`LOCK_UNWIND`) when it is left by exception: returns release by the plan's operations.
    pub(crate) unwind: bool,
    /// Say that it takes several locks no longer (`GATE_LOCKS_END`), by return or by exception.
    pub(crate) locks: bool,
}

/// Ends the activation's holds where a jump returns to it. The plan knows only the first return, so it would not release them.
pub(crate) fn cover_jumps<'m>(function: Function<'m>, frame: Value<'m>, builder: &Builder<'m>) {
    for (call, next) in jump_targets(function).filter_map(|call| Some((call, call.next()?))).collect::<Vec<_>>() {
        builder.before(next);
        let has_jumped = builder.is_not_null(call.into());
        if let Some(unwind) = builder.hook(&abi::LOCK_UNWIND, &[frame]).as_instruction() {
            unwind.only_if(unwind, has_jumped, Odds::Rarely);
        }
    }
}

/// Covers the ways out. Comes last: it turns calls into invokes.
pub(crate) fn cover_ways_out<'m>(function: Function<'m>, what: WaysOut, frame: Value<'m>, builder: &Builder<'m>) {
    for end in function.ways_out() {
        builder.before(end);
        if what.unwind && end.opcode() == Opcode::LLVMResume {
            builder.hook(&abi::LOCK_UNWIND, &[frame]);
        }
        if what.leave {
            builder.hook(&abi::RECORD_LEAVE, &[frame]);
        }
        if what.locks {
            builder.hook(&abi::GATE_LOCKS_END, &[frame]);
        }
    }
}

fn without_code(function: Function<'_>) -> PassError {
    PassError::Internal { what: format!("{} has no code", function.name()) }
}
