//! Wraps calls so that the gate can repeat them in a second thread (`overlap.cpp`), and gives calls that overlap their own variables (`copies.cpp`).
//!
//! Calls are marked first and wrapped last, since hooks and locks may replace a call by an invoke.

use inkwell::llvm_sys::prelude::{LLVMModuleRef, LLVMValueRef};
use model::ids::SiteKey;
use model::overlap::MOST_OPERANDS;

use super::module::Module;
use super::{Instruction, Value};

unsafe extern "C" {
    fn atomfix_mark_call(call: LLVMValueRef, key: u64);
    fn atomfix_wrap_marked_calls(module: LLVMModuleRef, most_operands: u32);
    fn atomfix_copyable_bytes(value: LLVMValueRef) -> u64;
    fn atomfix_copy_for_calls(module: LLVMModuleRef, variables: *const LLVMValueRef, count: usize);
}

impl Instruction<'_> {
    /// Marks a call for [`Module::wrap_marked_calls`].
    pub(crate) fn mark_call(self, site: SiteKey) {
        assert!(self.is_call(), "only calls are wrapped");
        llvm!(atomfix_mark_call(self.raw, site.0));
    }
}

impl Module<'_> {
    pub(crate) fn wrap_marked_calls(self) {
        let most = u32::try_from(MOST_OPERANDS).expect("a small number");
        llvm!(atomfix_wrap_marked_calls(self.raw, most));
    }

    /// Gives calls that overlap their own copies of these variables.
    pub(crate) fn copy_for_calls(self, variables: &[Value<'_>]) {
        assert!(variables.iter().all(|variable| variable.copyable_bytes().is_some()), "only static variables are copied");
        let variables = Vec::from_iter(variables.iter().map(|variable| variable.raw));
        llvm!(atomfix_copy_for_calls(self.raw, variables.as_ptr(), variables.len()));
    }
}

impl Value<'_> {
    /// The size of one copy, if it is a static variable that only code refers to.
    pub(crate) fn copyable_bytes(self) -> Option<u64> {
        Some(llvm!(atomfix_copyable_bytes(self.raw))).filter(|&bytes| bytes > 0)
    }
}
