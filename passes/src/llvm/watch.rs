//! What watched copies of functions need: numbers on instructions that survive copying, symbols that other units may lack, and calls that
//! go to a copy under a condition (`watch.cpp`).

use std::ffi::CString;

use inkwell::llvm_sys::prelude::LLVMValueRef;
use inkwell::llvm_sys::{LLVMLinkage, core};

use super::build::Builder;
use super::handles::{Function, Instruction, Type, Value};
use super::module::Module;

unsafe extern "C" {
    fn atomfix_call_instead(call: LLVMValueRef, condition: LLVMValueRef, other: LLVMValueRef) -> LLVMValueRef;
}

/// The address space of x86-64's `fs` segment.
const THREAD_SEGMENT: u32 = 257;

fn tag_kind(module: Module<'_>) -> u32 {
    // SAFETY: the context is alive, and the name is a readable range of the given length.
    unsafe { core::LLVMGetMDKindIDInContext(module.context, c"atomfix.site".as_ptr(), 12) }
}

impl<'m> Instruction<'m> {
    /// Attaches two numbers.
    pub(crate) fn set_tag(self, module: Module<'m>, numbers: [u64; 2]) {
        let mut operands =
            numbers.map(|number| module.constant(module.integer(64), number)).map(|one| llvm!(core::LLVMValueAsMetadata(one.raw)));
        let node = llvm!(core::LLVMMDNodeInContext2(module.context, operands.as_mut_ptr(), operands.len()));
        let node = llvm!(core::LLVMMetadataAsValue(module.context, node));
        llvm!(core::LLVMSetMetadata(self.raw, tag_kind(module), node));
    }

    /// Removes them, and returns them.
    pub(crate) fn take_tag(self, module: Module<'m>) -> Option<[u64; 2]> {
        let node = Value::maybe(llvm!(core::LLVMGetMetadata(self.raw, tag_kind(module))))?;
        llvm!(core::LLVMSetMetadata(self.raw, tag_kind(module), std::ptr::null_mut()));
        let number = |index| node.operand(index)?.as_integer().map(i64::cast_unsigned);
        Some([number(0)?, number(1)?])
    }

    /// Puts a call of `other` beside this call, which runs in its place if the condition holds. Returns the new call.
    pub(crate) fn call_instead(self, condition: Value<'m>, other: Value<'m>) -> Self {
        assert!(self.is_call(), "only calls have a callee");
        Self::new(llvm!(atomfix_call_instead(self.raw, condition.raw, other.raw)))
    }
}

impl<'m> Module<'m> {
    /// Gives a function a second name within its executable or library.
    pub(crate) fn export_hidden(self, function: Function<'m>, name: &str) {
        let name = CString::new(name).expect("a symbol has no zero");
        let alias = Value::new(llvm!(core::LLVMAddAlias2(self.raw, function.function_type().raw, 0, function.raw, name.as_ptr())));
        // So that the optimizer knows nothing of its address.
        llvm!(core::LLVMSetLinkage(alias.raw, LLVMLinkage::LLVMWeakAnyLinkage));
        self.hide(alias);
    }

    /// Such a name, of any unit. Its address is null if none has it.
    pub(crate) fn import_hidden(self, name: &str, ty: Type<'m>) -> Value<'m> {
        let alias = Value::maybe(llvm!(core::LLVMGetNamedGlobalAlias(self.raw, name.as_ptr().cast(), name.len())));
        alias.or_else(|| self.function(name).map(Value::from)).unwrap_or_else(|| {
            let name = CString::new(name).expect("a symbol has no zero");
            let declared = Value::new(llvm!(core::LLVMAddFunction(self.raw, name.as_ptr(), ty.raw)));
            llvm!(core::LLVMSetLinkage(declared.raw, LLVMLinkage::LLVMExternalWeakLinkage));
            self.hide(declared);
            declared
        })
    }

    /// The address of so many bytes into the running thread's control block.
    pub(crate) fn in_thread(self, offset: u64) -> Value<'m> {
        let pointer = llvm!(core::LLVMPointerTypeInContext(self.context, THREAD_SEGMENT));
        Value::new(llvm!(core::LLVMConstIntToPtr(self.constant(self.integer(64), offset).raw, pointer)))
    }
}

impl<'m> Builder<'m> {
    /// The address of an element of an array.
    pub(crate) fn element(&self, ty: Type<'m>, array: Value<'m>, index: Value<'m>) -> Value<'m> {
        let mut index = index.raw;
        Value::new(llvm!(core::LLVMBuildGEP2(self.raw, ty.raw, array.raw, &raw mut index, 1, c"".as_ptr())))
    }
}
