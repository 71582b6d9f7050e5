//! Reads and adds function attributes, and removes those that inserted hooks make untrue.

use inkwell::llvm_sys::{LLVMAttributeFunctionIndex, core};

use super::handles::{Function, Instruction, Type};
use super::module::Module;

fn kind(name: &str) -> u32 {
    // SAFETY: the name is a readable range of its length.
    unsafe { core::LLVMGetEnumAttributeKindForName(name.as_ptr().cast(), name.len()) }
}

/// Promises that no instrumented function keeps: with them, LLVM deletes and merges hooks and calls of hooked functions.
const PROMISES: [&str; 6] = ["memory", "willreturn", "nosync", "nofree", "norecurse", "speculatable"];

impl Function<'_> {
    /// Whether it has this attribute (`optnone`, `naked`, ..).
    pub(crate) fn has(self, attribute: &str) -> bool {
        !llvm!(core::LLVMGetEnumAttributeAtIndex(self.raw, LLVMAttributeFunctionIndex, kind(attribute))).is_null()
    }

    /// Whether it has this string attribute.
    pub(crate) fn has_string(self, attribute: &str) -> bool {
        let length = u32::try_from(attribute.len()).expect("a short name");
        // SAFETY: the function is alive, and the name is a readable range of its length.
        !unsafe { core::LLVMGetStringAttributeAtIndex(self.raw, LLVMAttributeFunctionIndex, attribute.as_ptr().cast(), length) }.is_null()
    }

    /// Whether a parameter, counted from 0, has this attribute.
    pub(crate) fn parameter_has(self, parameter: usize, attribute: &str) -> bool {
        u32::try_from(parameter + 1)
            .is_ok_and(|index| !llvm!(core::LLVMGetEnumAttributeAtIndex(self.raw, index, kind(attribute))).is_null())
    }

    /// Adds an attribute without a value.
    pub(crate) fn add(self, module: Module<'_>, attribute: &str) {
        let made = llvm!(core::LLVMCreateEnumAttribute(module.context, kind(attribute), 0));
        llvm!(core::LLVMAddAttributeAtIndex(self.raw, LLVMAttributeFunctionIndex, made));
    }

    /// Adds `captures(none)` to its last parameter, if that is a pointer.
    pub(crate) fn mark_last_parameter_uncaptured(self, module: Module<'_>) {
        if self.parameters().last().is_some_and(|last| last.ty().is_plain_pointer()) {
            let made = llvm!(core::LLVMCreateEnumAttribute(module.context, kind("captures"), 0));
            // Attributes of parameters are counted from 1.
            let last = llvm!(core::LLVMCountParams(self.raw));
            llvm!(core::LLVMAddAttributeAtIndex(self.raw, last, made));
        }
    }

    /// Has it align its stack on entry, as `-mstackrealign` does.
    pub(crate) fn realign_stack(self, module: Module<'_>) {
        // SAFETY: the context is alive, and name and value are readable ranges of the given lengths.
        let made = unsafe { core::LLVMCreateStringAttribute(module.context, c"stackrealign".as_ptr(), 12, c"".as_ptr(), 0) };
        llvm!(core::LLVMAddAttributeAtIndex(self.raw, LLVMAttributeFunctionIndex, made));
    }

    /// Removes an attribute.
    pub(crate) fn remove(self, attribute: &str) {
        llvm!(core::LLVMRemoveEnumAttributeAtIndex(self.raw, LLVMAttributeFunctionIndex, kind(attribute)));
    }

    /// Takes back what the front end promised about the function.
    pub(crate) fn strip_promises(self) {
        for promise in PROMISES {
            self.remove(promise);
        }
    }
}

impl<'m> Module<'m> {
    /// Whether it is compiled with optimization. Without, the front end marks each function in one of these ways.
    pub(crate) fn is_optimized(self) -> bool {
        self.functions().any(|function| function.is_defined() && !function.has("noinline") && !function.has("alwaysinline"))
    }

    /// Runs `work` while these calls are marked `nounwind`, so that `Function::ways_out` leaves them alone.
    pub(crate) fn sparing(self, mut calls: Vec<Instruction<'m>>, work: impl FnOnce()) {
        let nounwind = kind("nounwind");
        calls.retain(|call| llvm!(core::LLVMGetCallSiteEnumAttribute(call.raw, LLVMAttributeFunctionIndex, nounwind)).is_null());
        let made = llvm!(core::LLVMCreateEnumAttribute(self.context, nounwind, 0));
        for call in &calls {
            llvm!(core::LLVMAddCallSiteAttribute(call.raw, LLVMAttributeFunctionIndex, made));
        }
        work();
        for call in &calls {
            llvm!(core::LLVMRemoveCallSiteEnumAttribute(call.raw, LLVMAttributeFunctionIndex, nounwind));
        }
    }
}

impl<'m> Instruction<'m> {
    /// The type of the memory that an argument of an assembly call points to, where the argument stands for that memory.
    pub(crate) fn element_type(self, argument: u32) -> Option<Type<'m>> {
        // Attributes of arguments are counted from 1.
        let attribute = llvm!(core::LLVMGetCallSiteEnumAttribute(self.raw, argument + 1, kind("elementtype")));
        (!attribute.is_null()).then(|| Type::new(llvm!(core::LLVMGetTypeAttributeValue(attribute))))
    }

    /// Whether a call may return twice, as it or its callee says.
    pub(crate) fn returns_twice(self) -> bool {
        !llvm!(core::LLVMGetCallSiteEnumAttribute(self.raw, LLVMAttributeFunctionIndex, kind("returns_twice"))).is_null()
            || self.called().as_function().is_some_and(|callee| callee.has("returns_twice"))
    }

    /// Has the inliner count this much for a call, whatever it calls. An ordinary instruction counts 5.
    pub(crate) fn set_inline_cost(self, module: Module<'_>, cost: i32) {
        let value = cost.to_string();
        let length = u32::try_from(value.len()).expect("a few digits");
        // SAFETY: the context is alive, and name and value are readable ranges of the given lengths.
        let made =
            unsafe { core::LLVMCreateStringAttribute(module.context, c"call-inline-cost".as_ptr(), 16, value.as_ptr().cast(), length) };
        llvm!(core::LLVMAddCallSiteAttribute(self.raw, LLVMAttributeFunctionIndex, made));
    }

    pub(crate) fn forbid_inlining(self, module: Module<'_>) {
        self.add(module, "noinline");
    }

    /// Adds an attribute without a value to a call.
    pub(crate) fn add(self, module: Module<'_>, attribute: &str) {
        let made = llvm!(core::LLVMCreateEnumAttribute(module.context, kind(attribute), 0));
        llvm!(core::LLVMAddCallSiteAttribute(self.raw, LLVMAttributeFunctionIndex, made));
    }

    /// Takes back what the front end promised about a call.
    pub(crate) fn strip_promises(self) {
        for promise in PROMISES {
            llvm!(core::LLVMRemoveCallSiteEnumAttribute(self.raw, LLVMAttributeFunctionIndex, kind(promise)));
        }
    }
}
