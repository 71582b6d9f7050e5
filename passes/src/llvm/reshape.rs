//! Changing what is there: making instructions conditional, atomic, or part of a compare-and-swap loop.
//!
//! Blocks are split, so a `Block` that was read before may afterwards hold only the start of what it did.

use inkwell::llvm_sys::{LLVMAtomicOrdering, LLVMAtomicRMWBinOp, LLVMIntPredicate, LLVMTypeKind, LLVMVisibility, core};

use super::build::{Builder, Signature};
use super::handles::{Block, Function, Instruction, Type, Value};
use super::module::Module;
use super::shim;

pub(crate) type Ordering = LLVMAtomicOrdering;
pub(crate) type Update = LLVMAtomicRMWBinOp;

/// How often a condition holds.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Odds {
    Unknown,
    Rarely,
}

impl<'m> Builder<'m> {
    pub(crate) fn load(&self, ty: Type<'m>, address: Value<'m>) -> Instruction<'m> {
        Instruction::new(llvm!(core::LLVMBuildLoad2(self.raw, ty.raw, address.raw, c"".as_ptr())))
    }

    pub(crate) fn equals(&self, a: Value<'m>, b: Value<'m>) -> Value<'m> {
        Value::new(llvm!(core::LLVMBuildICmp(self.raw, LLVMIntPredicate::LLVMIntEQ, a.raw, b.raw, c"".as_ptr())))
    }

    pub(crate) fn or(&self, a: Value<'m>, b: Value<'m>) -> Value<'m> {
        Value::new(llvm!(core::LLVMBuildOr(self.raw, a.raw, b.raw, c"".as_ptr())))
    }

    pub(crate) fn and(&self, a: Value<'m>, b: Value<'m>) -> Value<'m> {
        Value::new(llvm!(core::LLVMBuildAnd(self.raw, a.raw, b.raw, c"".as_ptr())))
    }

    pub(crate) fn not(&self, value: Value<'m>) -> Value<'m> {
        Value::new(llvm!(core::LLVMBuildNot(self.raw, value.raw, c"".as_ptr())))
    }

    /// A copy of an instruction, with each operand mapped.
    pub(crate) fn copy(&self, original: Instruction<'m>, map: impl Fn(Value<'m>) -> Value<'m>) -> Value<'m> {
        let copy = Instruction::new(llvm!(core::LLVMInstructionClone(original.raw)));
        for (index, operand) in (0..).zip(original.operands()) {
            copy.set_operand(index, map(operand));
        }
        llvm!(core::LLVMInsertIntoBuilder(self.raw, copy.raw));
        copy.into()
    }

    /// An `atomicrmw` with the address, ordering and volatility of an atomic load.
    pub(crate) fn update(&self, like: Instruction<'m>, update: Update, operand: Value<'m>) -> Value<'m> {
        let (address, ordering) = (llvm!(core::LLVMGetOperand(like.raw, 0)), llvm!(core::LLVMGetOrdering(like.raw)));
        let made = llvm!(core::LLVMBuildAtomicRMW(self.raw, update, address, operand.raw, ordering, 0));
        llvm!(core::LLVMSetVolatile(made, like.is_volatile().into()));
        Value::new(made)
    }
}

impl<'m> Instruction<'m> {
    pub(crate) fn operands(self) -> impl Iterator<Item = Value<'m>> {
        Value::from(self).operands()
    }

    /// The instructions that may run next.
    pub(crate) fn following(self) -> Vec<Self> {
        self.next().into_iter().chain(self.successors().into_iter().filter_map(Block::start)).collect()
    }

    pub(crate) fn previous(self) -> Option<Self> {
        Self::maybe(llvm!(core::LLVMGetPreviousInstruction(self.raw)))
    }

    /// The alignment of a load or store, in bytes.
    pub(crate) fn alignment(self) -> u32 {
        llvm!(core::LLVMGetAlignment(self.raw))
    }

    /// Makes a load or store atomic.
    pub(crate) fn set_ordering(self, ordering: Ordering) {
        llvm!(core::LLVMSetOrdering(self.raw, ordering));
    }

    /// Makes a load or store volatile.
    pub(crate) fn make_volatile(self) {
        llvm!(core::LLVMSetVolatile(self.raw, 1));
    }

    /// Keeps a coroutine's alloca on the stack of the thread that runs it. Its contents do not outlast a suspension.
    pub(crate) fn keep_on_stack(self, module: Module<'m>) {
        // SAFETY: the context is alive, and the name is a readable range of the given length.
        let kind = unsafe { core::LLVMGetMDKindIDInContext(module.context, c"coro.outside.frame".as_ptr(), 18) };
        let empty = llvm!(core::LLVMMDNodeInContext2(module.context, std::ptr::null_mut(), 0));
        let empty = llvm!(core::LLVMMetadataAsValue(module.context, empty));
        llvm!(core::LLVMSetMetadata(self.raw, kind, empty));
    }

    /// Has a call call another function of the same type.
    pub(crate) fn redirect(self, callee: Signature<'m>) {
        self.set_operand(Value::from(self).operand_count() - 1, callee.function);
    }

    /// Makes the instructions from this one to `last`, in one block, run only if the condition holds. Only the result of `last` may be used
    /// elsewhere: it is zero if they do not run.
    pub(crate) fn only_if(self, last: Self, condition: Value<'m>, odds: Odds) {
        llvm!(shim::atomfix_only_if(self.raw, last.raw, condition.raw, (odds == Odds::Rarely).into()));
    }

    /// Has its function jump to a copy of itself before this instruction, if the condition holds. Returns the call.
    pub(crate) fn divert(self, condition: Value<'m>, copy: Function<'m>) -> Self {
        Self::new(llvm!(shim::atomfix_divert(self.raw, condition.raw, copy.raw)))
    }

    /// Jumps back to an instruction that dominates this one, if the condition holds before this one. Returns the jump.
    pub(crate) fn go_back(self, condition: Value<'m>, to: Self) -> Self {
        Self::new(llvm!(shim::atomfix_go_back(self.raw, condition.raw, to.raw)))
    }

    /// Whether it is a call that may write memory.
    pub(crate) fn is_writing_call(self) -> bool {
        self.is_call() && llvm!(shim::atomfix_may_write(self.raw)) != 0
    }

    /// Replaces a call by its callee's body, if that is allowed. The handle is then dead.
    pub(crate) fn inline(self) -> bool {
        llvm!(shim::atomfix_inline(self.raw)) != 0
    }

    /// Repeats what stands between this atomic load and `before` until a compare-and-swap has replaced the loaded value by `next`.
    /// Nothing is written if a `condition` is false.
    pub(crate) fn swap_in_loop(self, next: Value<'m>, condition: Option<Value<'m>>, before: Self) {
        let condition = condition.map_or(std::ptr::null_mut(), |condition| condition.raw);
        llvm!(shim::atomfix_swap_in_loop(self.raw, next.raw, condition, before.raw));
    }
}

impl Type<'_> {
    /// Whether an atomic instruction can have this type.
    pub(crate) fn is_atomic_scalar(self) -> bool {
        use LLVMTypeKind::{LLVMDoubleTypeKind, LLVMFloatTypeKind, LLVMHalfTypeKind};
        let is_float = matches!(llvm!(core::LLVMGetTypeKind(self.raw)), LLVMHalfTypeKind | LLVMFloatTypeKind | LLVMDoubleTypeKind);
        is_float || self.is_plain_pointer() || matches!(self.integer_bits(), Some(8 | 16 | 32 | 64))
    }
}

impl<'m> Module<'m> {
    /// Keeps a global within its executable or library, so that code addresses it directly.
    pub(crate) fn hide(self, global: Value<'m>) {
        llvm!(core::LLVMSetVisibility(global.raw, LLVMVisibility::LLVMHiddenVisibility));
    }
}
