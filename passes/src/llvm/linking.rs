//! Merging and dividing modules, and changing whole symbols.

use std::ffi::{c_int, c_void};

use inkwell::llvm_sys::prelude::LLVMModuleRef;
use inkwell::llvm_sys::{LLVMLinkage, core, debuginfo};

use super::build::{Builder, Signature};
use super::handles::{Function, Instruction, Value};
use super::module::Module;
use super::shim::Text;
use crate::PassError;

// `linking.cpp`, whose `AtomfixBitcode` has the layout of `Text`.
unsafe extern "C" {
    fn atomfix_link(module: LLVMModuleRef, modules: *const Text, count: usize) -> c_int;
    fn atomfix_divide(module: LLVMModuleRef, take: extern "C" fn(*mut c_void, Text), context: *mut c_void);
}

impl<'m> Module<'m> {
    /// Adds all that these modules have. **Handles of declarations are dead afterwards.**
    pub(crate) fn link(self, modules: &[impl AsRef<[u8]>]) -> Result<(), PassError> {
        let modules: Vec<Text> = modules.iter().map(|own| Text { data: own.as_ref().as_ptr().cast(), size: own.as_ref().len() }).collect();
        // SAFETY: the module is alive, the ranges are readable, and a module that is read whole keeps nothing of its range.
        let message = match unsafe { atomfix_link(self.raw, modules.as_ptr(), modules.len()) } {
            0 => return Ok(()),
            1 => "it is no module",
            _ => "two crates define the same symbol",
        };
        Err(PassError::Unreadable { message: message.to_owned() })
    }

    /// The bitcode of a module for each compile unit; none if it cannot be divided. What they share gets other names, also in this module.
    pub(crate) fn divide(self) -> Vec<Vec<u8>> {
        extern "C" fn take(parts: *mut c_void, bitcode: Text) {
            // SAFETY: it is the vector below, which nothing else uses during the call.
            unsafe { &mut *parts.cast::<Vec<Vec<u8>>>() }.extend(bitcode.to_bytes());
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
    /// Whether debug information describes it.
    pub(crate) fn has_subprogram(self) -> bool {
        !llvm!(debuginfo::LLVMGetSubprogram(self.raw)).is_null()
    }
}
