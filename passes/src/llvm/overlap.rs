//! Wraps calls so that the gate can repeat them in a second thread (`overlap.cpp`).
//!
//! Calls are marked first and wrapped last, since hooks and locks may replace a call by an invoke.

use inkwell::llvm_sys::prelude::{LLVMModuleRef, LLVMValueRef};
use model::ids::SiteKey;
use model::overlap::MOST_OPERANDS;

use super::handles::Instruction;
use super::module::Module;

unsafe extern "C" {
    fn atomfix_mark_call(call: LLVMValueRef, key: u64);
    fn atomfix_wrap_marked_calls(module: LLVMModuleRef, most_operands: u32);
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
}
