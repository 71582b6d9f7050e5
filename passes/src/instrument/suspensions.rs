//! Treats each stretch of a coroutine between two suspensions as a separate invocation, since held locks and recorded frames belong to one
//! thread's stack.
//!
//! Once `await_suspend` has begun, another thread may resume or free the coroutine. So inserted code must keep nothing in the coroutine's
//! heap frame, where LLVM puts every local that escapes and every value that is live across that call.

use std::collections::HashSet;

use model::abi;

use super::frame::WaysOut;
use crate::extract::{Body, Step};
use crate::llvm::{Builder, Function, Instruction, Module, Opcode, Value};

/// Ends the activation and its holds wherever a thread leaves a coroutine, whatever the plan says, and begins one where it goes on.
pub(crate) fn cover_suspensions<'m>(body: &Body<'m>, what: WaysOut, frame: Value<'m>, builder: &Builder<'m>) {
    for (instruction, step) in steps(body.function).into_iter().filter(|(_, step)| step.leaves()) {
        builder.before(instruction);
        if what.unwind {
            builder.hook(&abi::LOCK_UNWIND, &[frame]);
        }
        if what.leave {
            builder.hook(&abi::RECORD_LEAVE, &[frame]);
        }
        if let Some(next) = instruction.next().filter(|_| what.leave && step == Step::Suspend) {
            builder.before(next);
            builder.hook(&abi::RECORD_ENTER, &[frame, builder.u64(body.key.0)]);
        }
    }
}

/// The locals that a coroutine has before anything is inserted.
pub(crate) struct OwnLocals<'m>(Function<'m>, HashSet<Value<'m>>);

impl<'m> OwnLocals<'m> {
    /// `None` for any other function.
    pub(crate) fn of(function: Function<'m>) -> Option<Self> {
        function.is_coroutine().then(|| Self(function, locals(function).map(Value::from).collect()))
    }

    /// Keeps the locals that were added since on the stack, and out of registers. They are zero after each suspension.
    pub(crate) fn keep_others_on_stack(self, module: Module<'m>) {
        let Self(function, own) = self;
        let added: Vec<Instruction<'m>> = locals(function).filter(|&local| !own.contains(&local.into())).collect();
        let (builder, steps) = (Builder::new(module, function), steps(function));
        for (local, ty) in added.into_iter().filter_map(|local| Some((local, local.allocated_type()?))) {
            local.keep_on_stack(module);
            for next in steps.iter().filter(|(_, step)| *step == Step::Suspend).filter_map(|(suspend, _)| suspend.next()) {
                builder.before(next);
                builder.store(module.zero(ty), local.into());
            }
            let uses = Value::from(local).users().filter_map(Value::as_instruction);
            uses.filter(|one| matches!(one.opcode(), Opcode::LLVMLoad | Opcode::LLVMStore)).for_each(Instruction::make_volatile);
        }
    }
}

/// The addresses in locals of coroutines that only their own body can reach. A hook would move such a local to the heap, although some are
/// read after the coroutine is freed.
pub(crate) fn uncaptured_locals<'m>(bodies: &[Body<'m>]) -> Vec<Value<'m>> {
    let mut found = Vec::new();
    for body in bodies.iter().filter(|body| body.function.is_coroutine()) {
        let own: HashSet<Value<'m>> = locals(body.function).map(Value::from).filter(|local| !local.may_be_captured()).collect();
        let addresses = body.points.iter().flat_map(|point| point.act.addresses());
        found.extend(addresses.filter(|address| address.underlying_objects().iter().all(|object| own.contains(object))));
    }
    found
}

fn locals(function: Function<'_>) -> impl Iterator<Item = Instruction<'_>> {
    function.instructions().filter(|instruction| instruction.opcode() == Opcode::LLVMAlloca)
}

fn steps(function: Function<'_>) -> Vec<(Instruction<'_>, Step<'_>)> {
    let instructions = function.is_coroutine().then(|| function.instructions()).into_iter().flatten();
    instructions.filter_map(|instruction| Some((instruction, Step::of(instruction)?))).collect()
}
