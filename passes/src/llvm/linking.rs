//! Links and splits modules, renames and internalizes symbols, and replaces function bodies.

use std::ffi::{c_int, c_void};
use std::marker::PhantomData;

use inkwell::llvm_sys::prelude::{LLVMModuleRef, LLVMValueRef};
use inkwell::llvm_sys::{LLVMLinkage, comdat, core, debuginfo};

use super::build::{Builder, Signature};
use super::handles::{Function, Instruction, Value};
use super::module::Module;
use super::shim::Text;
use crate::PassError;

/// `AtomfixSymbol`: a symbol that is linked without its body, and those that this uses. The numbers are those of [`each_symbol`].
#[repr(C)]
pub(crate) struct Stub<'u> {
    number: u32,
    uses: *const u32,
    count: usize,
    borrowed: PhantomData<&'u u32>,
}

/// `AtomfixInput`.
#[repr(C)]
struct Input<'u> {
    bitcode: Text,
    stubs: *const Stub<'u>,
    count: usize,
}

type Visit<'v> = &'v mut dyn FnMut(Value<'_>, &[u32]);

// `linking.cpp`, whose `AtomfixBitcode` has the layout of `Text`.
unsafe extern "C" {
    fn atomfix_each_symbol(bitcode: Text, take: extern "C" fn(*mut c_void, LLVMValueRef, *const u32, usize), state: *mut c_void) -> c_int;
    fn atomfix_link(module: LLVMModuleRef, inputs: *const Input<'_>, count: usize) -> c_int;
    fn atomfix_divide(module: LLVMModuleRef, take: extern "C" fn(*mut c_void, Text), context: *mut c_void);
}

impl<'u> Stub<'u> {
    pub(crate) fn new(number: u32, uses: &'u [u32]) -> Self {
        Self { number, uses: uses.as_ptr(), count: uses.len(), borrowed: PhantomData }
    }
}

/// Visits the symbols of a module in the order of their numbers, each with the numbers of those that it uses.
pub(crate) fn each_symbol(bitcode: &[u8], mut visit: Visit<'_>) -> Result<(), PassError> {
    extern "C" fn take(visit: *mut c_void, symbol: LLVMValueRef, uses: *const u32, count: usize) {
        // SAFETY: it is the data of a live `SmallVector`, which is never null.
        let uses = unsafe { std::slice::from_raw_parts(uses, count) };
        // SAFETY: it is the parameter above, which nothing else uses during the call.
        let visit = unsafe { &mut *visit.cast::<Visit<'_>>() };
        visit(Value::new(symbol), uses);
    }
    // SAFETY: the range is readable, and no handle outlives its visit.
    outcome(unsafe { atomfix_each_symbol(range(bitcode), take, (&raw mut visit).cast()) })
}

fn range(bytes: &[u8]) -> Text {
    Text { data: bytes.as_ptr().cast(), size: bytes.len() }
}

fn outcome(code: c_int) -> Result<(), PassError> {
    let message = match code {
        0 => return Ok(()),
        1 => "it is no module",
        _ => "two crates define the same symbol",
    };
    Err(PassError::Unreadable { message: message.to_owned() })
}

impl<'m> Module<'m> {
    /// Adds all that these modules have, each with its stubs. **Handles of declarations are dead afterwards.**
    pub(crate) fn link(self, modules: &[impl AsRef<[u8]>], stubs: &[Vec<Stub<'_>>]) -> Result<(), PassError> {
        let inputs = modules.iter().zip(stubs);
        let inputs: Vec<_> =
            inputs.map(|(own, stubs)| Input { bitcode: range(own.as_ref()), stubs: stubs.as_ptr(), count: stubs.len() }).collect();
        // SAFETY: the module is alive, the ranges are readable, and a module that is read whole keeps nothing of its range.
        outcome(unsafe { atomfix_link(self.raw, inputs.as_ptr(), inputs.len()) })
    }

    /// The bitcode of a module for each compile unit; none if it cannot be divided. **If there are any, this one has lost its bodies.**
    pub(crate) fn divide(self) -> Vec<Vec<u8>> {
        extern "C" fn take(parts: *mut c_void, bitcode: Text) {
            // SAFETY: it is the vector below, which nothing else uses during the call.
            unsafe { &mut *parts.cast::<Vec<Vec<u8>>>() }.extend(bitcode.bytes().map(<[u8]>::to_vec));
        }
        let mut parts: Vec<Vec<u8>> = Vec::new();
        llvm!(atomfix_divide(self.raw, take, (&raw mut parts).cast()));
        parts
    }

    /// Has a function do nothing but call another of its type. **Handles of its instructions are dead afterwards.**
    pub(crate) fn forward(self, function: Function<'m>, to: Function<'m>) {
        self.replace_body(function, |builder| Some(builder.call(Signature::of(to), &function.parameters())));
    }

    /// Has a function do nothing, and return zero if it returns a value. **Handles of its instructions are dead afterwards.**
    pub(crate) fn empty(self, function: Function<'m>) {
        self.replace_body(function, |_| (function.result_type() != self.void()).then(|| self.zero(function.result_type())));
    }

    fn replace_body(self, function: Function<'m>, result: impl FnOnce(&Builder<'m>) -> Option<Value<'m>>) {
        let old = llvm!(core::LLVMGetFirstBasicBlock(function.raw));
        let entry = llvm!(core::LLVMInsertBasicBlockInContext(self.context, old, c"".as_ptr()));
        let builder = Builder::new(self, function);
        llvm!(core::LLVMPositionBuilderAtEnd(builder.raw, entry));
        // The old blocks are unreachable now, and the next `simplifycfg` removes them.
        match result(&builder) {
            Some(value) => llvm!(core::LLVMBuildRet(builder.raw, value.raw)),
            None => llvm!(core::LLVMBuildRetVoid(builder.raw)),
        };
    }
}

impl Value<'_> {
    pub(crate) fn rename(self, name: &str) {
        llvm!(core::LLVMSetValueName2(self.raw, name.as_ptr().cast(), name.len()));
    }

    /// Whether a symbol is in a group, which stays or goes whole.
    pub(crate) fn has_comdat(self) -> bool {
        !llvm!(core::LLVMIsAGlobalObject(self.raw)).is_null() && !llvm!(comdat::LLVMGetComdat(self.raw)).is_null()
    }

    /// Hides a global's definition from other modules.
    pub(crate) fn internalize(self) {
        llvm!(core::LLVMSetLinkage(self.raw, LLVMLinkage::LLVMInternalLinkage));
    }
}

impl<'m> Builder<'m> {
    /// What this compare-and-swap returns if it finds `found` and so succeeds or not.
    pub(crate) fn swap_result(&self, swap: Instruction<'m>, found: Value<'m>, success: Value<'m>) -> Value<'m> {
        let empty = llvm!(core::LLVMGetPoison(Value::from(swap).ty().raw));
        let first = llvm!(core::LLVMBuildInsertValue(self.raw, empty, found.raw, 0, c"".as_ptr()));
        Value::new(llvm!(core::LLVMBuildInsertValue(self.raw, first, success.raw, 1, c"".as_ptr())))
    }
}

impl<'m> Instruction<'m> {
    /// The function that it stands in.
    pub(crate) fn function(self) -> Function<'m> {
        Function::new(llvm!(core::LLVMGetBasicBlockParent(self.block().raw)))
    }
}

impl Function<'_> {
    /// Whether it was linked as a [`Stub`].
    pub(crate) fn is_stub(self) -> bool {
        self.has_string("atomfix-stub")
    }

    /// Whether debug information describes it.
    pub(crate) fn has_subprogram(self) -> bool {
        !llvm!(debuginfo::LLVMGetSubprogram(self.raw)).is_null()
    }
}
