//! Wraps LLVM functions: their names, blocks, loops and exits, and special cases such as coroutines and callers of `setjmp`.

use inkwell::llvm_sys::prelude::LLVMValueRef;
use inkwell::llvm_sys::{LLVMLinkage, LLVMVisibility, core};

use super::build::Signature;
use super::handles::{Block, Function, Instruction, Type, Value};
use super::module::Module;
use super::shim::{self, push};

/// An instruction, and the constant that it is taken to be.
type Assumption<'m> = (Instruction<'m>, Value<'m>);

impl<'m> Function<'m> {
    fn value(self) -> Value<'m> {
        self.into()
    }

    /// Its linkage name.
    pub(crate) fn name(self) -> String {
        self.value().name()
    }

    /// Whether it has a body here.
    pub(crate) fn is_defined(self) -> bool {
        // The runtime of `atomfix/test.h` and Rust's primitives are compiled into programs, but count as a library: no hooks, no locks.
        let is_ours = |name: String| name.starts_with("__atomfix_test_") || name.starts_with(model::rust::PRIMITIVE);
        !self.value().is_declaration() && !is_ours(self.name())
    }

    /// Whether it is one of LLVM's own (`llvm.*`).
    pub(crate) fn is_intrinsic(self) -> bool {
        llvm!(core::LLVMGetIntrinsicID(self.raw)) != 0
    }

    /// Whether the compiler knows it by its name and type as one of the C library's.
    pub(crate) fn is_of_c(self) -> bool {
        llvm!(shim::atomfix_is_of_c(self.raw)) != 0
    }

    /// Whether its body here is only for inlining, as a library has it too.
    pub(crate) fn is_for_inlining(self) -> bool {
        llvm!(core::LLVMGetLinkage(self.raw)) == LLVMLinkage::LLVMAvailableExternallyLinkage
    }

    /// Has its body here stay, for this program alone, where it is not inlined.
    pub(crate) fn keep_body(self) {
        llvm!(core::LLVMSetLinkage(self.raw, LLVMLinkage::LLVMLinkOnceODRLinkage));
        llvm!(core::LLVMSetVisibility(self.raw, LLVMVisibility::LLVMHiddenVisibility));
    }

    /// Its type.
    pub(crate) fn function_type(self) -> Type<'m> {
        Type::new(llvm!(core::LLVMGlobalGetValueType(self.raw)))
    }

    /// The type that it returns.
    pub(crate) fn result_type(self) -> Type<'m> {
        Type::new(llvm!(core::LLVMGetReturnType(self.function_type().raw)))
    }

    /// Its parameters.
    pub(crate) fn parameters(self) -> Vec<Value<'m>> {
        let count = llvm!(core::LLVMCountParams(self.raw));
        (0..count).map(|index| Value::new(llvm!(core::LLVMGetParam(self.raw, index)))).collect()
    }

    /// Its blocks, in order.
    pub(crate) fn blocks(self) -> impl Iterator<Item = Block<'m>> {
        std::iter::successors(Block::maybe(llvm!(core::LLVMGetFirstBasicBlock(self.raw))), |block| {
            Block::maybe(llvm!(core::LLVMGetNextBasicBlock(block.raw)))
        })
    }

    /// Its instructions, in order.
    pub(crate) fn instructions(self) -> impl Iterator<Item = Instruction<'m>> {
        self.blocks().flat_map(Block::instructions)
    }

    /// Its calls and invokes, in order.
    pub(crate) fn calls(self) -> impl Iterator<Item = Instruction<'m>> {
        self.instructions().filter(|instruction| instruction.is_call())
    }

    /// The instruction before which code stands that runs at each entry.
    pub(crate) fn start(self) -> Option<Instruction<'m>> {
        self.blocks().next()?.start()
    }

    /// Whether all its uses in the module are direct calls.
    pub(crate) fn is_only_called(self) -> bool {
        llvm!(shim::atomfix_is_only_called(self.raw)) != 0
    }

    /// Whether it calls a function that may return twice (`setjmp`, `vfork`).
    pub(crate) fn calls_returning_twice(self) -> bool {
        llvm!(shim::atomfix_returns_twice(self.raw)) != 0
    }

    /// Whether it is a coroutine that is not split yet.
    pub(crate) fn is_coroutine(self) -> bool {
        self.has("presplitcoroutine")
    }

    /// Splits the edges of its indirect branches; says whether each of them is a place now.
    pub(crate) fn split_indirect_edges(self) -> bool {
        llvm!(shim::atomfix_split_indirect_edges(self.raw)) != 0
    }

    /// A local copy that is never inlined. There is none of a function with variable arguments or addresses of labels.
    pub(crate) fn copy(self) -> Option<Self> {
        Self::maybe(llvm!(shim::atomfix_copy_function(self.raw)))
    }

    /// The instructions of each of its outermost loops.
    pub(crate) fn loops(self) -> Vec<Vec<Instruction<'m>>> {
        let mut all: Vec<LLVMValueRef> = Vec::new();
        llvm!(shim::atomfix_loops(self.raw, push, (&raw mut all).cast()));
        lists(&all)
    }

    /// The instructions of each loop that can have a second version. A loop comes before those within it, and begins with its header.
    pub(crate) fn natural_loops(self) -> Vec<Vec<Instruction<'m>>> {
        let mut all: Vec<LLVMValueRef> = Vec::new();
        llvm!(shim::atomfix_natural_loops(self.raw, push, (&raw mut all).cast()));
        lists(&all)
    }

    /// The phis that are constant integers under these assumptions.
    pub(crate) fn constant_phis(self, assumed: &[Assumption<'m>]) -> Vec<Assumption<'m>> {
        let mut all: Vec<LLVMValueRef> = Vec::new();
        llvm!(shim::atomfix_constant_phis(self.raw, raw(assumed).as_ptr(), assumed.len(), push, (&raw mut all).cast()));
        all.chunks(2).map(|pair| (Instruction::new(pair[0]), Value::new(pair[1]))).collect()
    }

    pub(crate) fn personality(self) -> Option<Value<'m>> {
        (llvm!(core::LLVMHasPersonalityFn(self.raw)) != 0).then(|| Value::new(llvm!(core::LLVMGetPersonalityFn(self.raw))))
    }

    /// Gives it this personality routine, unless it has one.
    pub(crate) fn default_to_personality(self, module: Module<'m>, routine: &str) {
        if self.personality().is_none() {
            let routine = Signature::declare_variadic(module, routine, module.integer(32), &[]);
            llvm!(core::LLVMSetPersonalityFn(self.raw, routine.function.raw));
        }
    }

    /// Makes every way out by exception end in a `resume` and gives all `ret`s and `resume`s. Turns calls into invokes:
    /// **handles of the function's calls are dead afterwards**, so this comes last.
    pub(crate) fn ways_out(self) -> Vec<Instruction<'m>> {
        let mut ends: Vec<LLVMValueRef> = Vec::new();
        llvm!(shim::atomfix_ways_out(self.raw, push, (&raw mut ends).cast()));
        ends.into_iter().map(Instruction::new).collect()
    }
}

impl<'m> Block<'m> {
    /// Copies the one of [`Function::natural_loops`] that has this header. In the copy the assumptions hold: those about the header's phis on
    /// entry, and those about the loop's other instructions always. Returns a branch that leaves for the copy if its first operand is false.
    pub(crate) fn version_loop(self, assumed: &[Assumption<'m>]) -> Instruction<'m> {
        Instruction::new(llvm!(shim::atomfix_version_loop(self.raw, raw(assumed).as_ptr(), assumed.len())))
    }
}

fn raw(assumed: &[Assumption<'_>]) -> Vec<[LLVMValueRef; 2]> {
    assumed.iter().map(|(one, value)| [one.raw, value.raw]).collect()
}

/// Null ends each list.
fn lists<'m>(all: &[LLVMValueRef]) -> Vec<Vec<Instruction<'m>>> {
    all.split_inclusive(|one| one.is_null()).map(|each| each.iter().copied().filter_map(Instruction::maybe).collect()).collect()
}
