//! How a global is declared, what a branch tests, and the parts of a C++ function's name.

use std::ffi::c_char;

use inkwell::llvm_sys::{LLVMLinkage, LLVMVisibility, core};
use outline::Linkage;

use super::handles::{Instruction, Value};
use super::memory::owned;
use super::reading::Opcode;

unsafe extern "C" {
    fn atomfix_name_parts(mangled: *const c_char, size: usize) -> *mut c_char;
}

impl Value<'_> {
    /// The linkage of a global.
    pub(crate) fn linkage(self) -> Linkage {
        use LLVMLinkage::{LLVMAvailableExternallyLinkage, LLVMLinkOnceODRLinkage, LLVMWeakODRLinkage};
        match llvm!(core::LLVMGetLinkage(self.raw)) {
            _ if self.is_local() => Linkage::Local,
            _ if self.is_weak() => Linkage::Weak,
            LLVMAvailableExternallyLinkage | LLVMLinkOnceODRLinkage | LLVMWeakODRLinkage => Linkage::Inline,
            _ => Linkage::External,
        }
    }

    /// Whether a global is invisible outside its linked file.
    pub(crate) fn is_hidden(self) -> bool {
        llvm!(core::LLVMGetVisibility(self.raw)) == LLVMVisibility::LLVMHiddenVisibility
    }

    /// The alignment of a function or a global variable, in bytes; 0 where nothing is said.
    pub(crate) fn alignment(self) -> u32 {
        llvm!(core::LLVMGetAlignment(self.raw))
    }

    /// Whether all bytes of a constant are zero.
    pub(crate) fn is_zero(self) -> bool {
        llvm!(core::LLVMIsNull(self.raw)) != 0
    }
}

/// A comparison, signs and equality at the bound left out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Predicate {
    /// Below, or not above.
    Less,
    /// Above, or not below.
    Greater,
    /// The same.
    Equals,
    /// Not the same.
    Differs,
}

impl Predicate {
    /// What holds of the second and the first.
    pub(crate) fn swapped(self) -> Self {
        match self {
            Self::Less => Self::Greater,
            Self::Greater => Self::Less,
            Self::Equals | Self::Differs => self,
        }
    }

    /// What holds where this does not.
    pub(crate) fn inverse(self) -> Self {
        match self {
            Self::Less => Self::Greater,
            Self::Greater => Self::Less,
            Self::Equals => Self::Differs,
            Self::Differs => Self::Equals,
        }
    }
}

impl Instruction<'_> {
    /// How a comparison of integers or pointers compares; `None` for other instructions.
    pub(crate) fn predicate(self) -> Option<Predicate> {
        use inkwell::llvm_sys::LLVMIntPredicate as P;
        (self.opcode() == Opcode::LLVMICmp).then(|| match llvm!(core::LLVMGetICmpPredicate(self.raw)) {
            P::LLVMIntEQ => Predicate::Equals,
            P::LLVMIntNE => Predicate::Differs,
            P::LLVMIntUGT | P::LLVMIntUGE | P::LLVMIntSGT | P::LLVMIntSGE => Predicate::Greater,
            P::LLVMIntULT | P::LLVMIntULE | P::LLVMIntSLT | P::LLVMIntSLE => Predicate::Less,
        })
    }

    /// Whether a comparison of integers is `<` or `>`.
    pub(crate) fn is_strict(self) -> bool {
        use inkwell::llvm_sys::LLVMIntPredicate::{LLVMIntSGT, LLVMIntSLT, LLVMIntUGT, LLVMIntULT};
        matches!(llvm!(core::LLVMGetICmpPredicate(self.raw)), LLVMIntSGT | LLVMIntSLT | LLVMIntUGT | LLVMIntULT)
    }

    /// The values of a `switch`, in the order of its successors after the first.
    pub(crate) fn case_values(self) -> Option<Vec<i64>> {
        let count = llvm!(core::LLVMGetNumSuccessors(self.raw));
        (1..count).map(|successor| Value::new(llvm!(core::LLVMGetSwitchCaseValue(self.raw, successor))).as_integer()).collect()
    }
}

/// The scope, the base name and the whole name of a C++ function, and whether it is a constructor or a destructor.
pub(crate) fn name_parts(mangled: &str) -> Option<([String; 3], bool)> {
    // SAFETY: the name is a readable range of its length.
    let text = owned(unsafe { atomfix_name_parts(mangled.as_ptr().cast(), mangled.len()) })?;
    let [scope, base, whole, special] = text.split('\t').collect::<Vec<_>>()[..] else { return None };
    Some(([scope, base, whole].map(str::to_owned), special == "1"))
}
