//! What lies where in a type.

use inkwell::llvm_sys::{LLVMTypeKind, core, target};

use super::handles::{Type, Value};
use super::module::Module;
use super::reading::c_text;

impl<'m> Type<'m> {
    /// The name of a record type, with LLVM's prefix and suffix.
    pub(crate) fn record_name(self) -> Option<String> {
        (self.field_count() > 0).then(|| c_text(llvm!(core::LLVMGetStructName(self.raw)))).filter(|name| !name.is_empty())
    }

    /// The fields of a record type, each with its offset in bytes.
    pub(crate) fn fields(self, module: Module<'m>) -> impl Iterator<Item = (u64, Self)> {
        let field = move |index| Self::new(llvm!(core::LLVMStructGetTypeAtIndex(self.raw, index)));
        (0..self.field_count()).map(move |index| (module.field_offset(self, index).unsigned_abs(), field(index)))
    }

    /// The field or element that has the byte at this offset, and the offset within it.
    pub(crate) fn part_at(self, module: Module<'m>, offset: u64) -> Option<(Self, u64)> {
        if llvm!(core::LLVMGetTypeKind(self.raw)) != LLVMTypeKind::LLVMArrayTypeKind {
            return self.fields(module).filter(|(start, _)| *start <= offset).last().map(|(start, field)| (field, offset - start));
        }
        let (element, layout) = (Self::new(llvm!(core::LLVMGetElementType(self.raw))), llvm!(target::LLVMGetModuleDataLayout(module.raw)));
        let size = llvm!(target::LLVMABISizeOfType(layout, element.raw));
        (offset.checked_div(size)? < llvm!(core::LLVMGetArrayLength2(self.raw))).then(|| (element, offset % size))
    }
}

impl<'m> Value<'m> {
    /// The type of what a global variable holds.
    pub(crate) fn content_type(self) -> Option<Type<'m>> {
        (self.kind() == super::ValueKind::LLVMGlobalVariableValueKind).then(|| Type::new(llvm!(core::LLVMGlobalGetValueType(self.raw))))
    }
}
