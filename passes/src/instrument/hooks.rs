//! Declares hooks of `model::abi` in a module, with the signature that the table gives.

use model::abi::{Hook, Type as AbiType};

use crate::llvm::{Builder, Function, Module, Signature, Type, Value};

/// Whether a module may go into a shared library, while the runtime of its hooks is in the executable.
pub(super) fn may_be_shared(module: Module<'_>) -> bool {
    module.has_flag("PIC Level") && !module.has_flag("PIE Level")
}

/// Has a library call its hooks through the global offset table, which is filled before its ifunc resolvers run. Its PLT may not be.
pub(crate) fn bind_hooks_early(module: Module<'_>) {
    let is_hook = |function: &Function<'_>| !function.is_defined() && function.name().starts_with("__atomfix_");
    if may_be_shared(module) {
        module.functions().filter(is_hook).for_each(|hook| hook.add(module, "nonlazybind"));
    }
}

/// Declares hooks as they are needed.
#[derive(Clone, Copy)]
pub(crate) struct Declared<'m> {
    module: Module<'m>,
}

impl<'m> Declared<'m> {
    pub(crate) fn new(module: Module<'m>) -> Self {
        Self { module }
    }

    /// The hook, declared.
    pub(crate) fn hook(self, hook: &Hook) -> Signature<'m> {
        let arguments: Vec<Type<'m>> = hook.arguments.iter().map(|&ty| self.ty(ty)).collect();
        Signature::declare(self.module, hook.name, self.ty(hook.result), &arguments)
    }

    fn ty(self, ty: AbiType) -> Type<'m> {
        match ty {
            AbiType::Void => self.module.void(),
            AbiType::Pointer => self.module.pointer(),
            AbiType::U32 => self.module.integer(32),
            AbiType::U64 => self.module.integer(64),
        }
    }

    /// A 32-bit constant.
    pub(crate) fn u32(self, value: u32) -> Value<'m> {
        self.module.constant(self.module.integer(32), value.into())
    }

    /// A 64-bit constant.
    pub(crate) fn u64(self, value: u64) -> Value<'m> {
        self.module.constant(self.module.integer(64), value)
    }
}

impl<'m> Builder<'m> {
    /// Calls a hook.
    pub(crate) fn hook(&self, hook: &Hook, arguments: &[Value<'m>]) -> Value<'m> {
        self.call(Declared::new(self.module).hook(hook), arguments)
    }

    pub(crate) fn u32(&self, value: u32) -> Value<'m> {
        Declared::new(self.module).u32(value)
    }

    pub(crate) fn u64(&self, value: u64) -> Value<'m> {
        Declared::new(self.module).u64(value)
    }
}
