//! Names of fields and elements from debug information (`fields.cpp`).
//!
//! Fields of a struct without debug information get no names. Template arguments are ignored, so a field gets the name that all instances
//! of the template give it.

use std::ffi::c_char;
use std::ptr::NonNull;

use inkwell::llvm_sys::core;
use inkwell::llvm_sys::prelude::{LLVMModuleRef, LLVMValueRef};

use super::handles::Value;
use super::memory::owned;
use super::module::Module;

/// `AtomfixRecords`.
#[repr(C)]
struct Raw {
    opaque: [u8; 0],
}

unsafe extern "C" {
    fn atomfix_records(module: LLVMModuleRef) -> *mut Raw;
    fn atomfix_records_free(records: *mut Raw);
    fn atomfix_field_path(records: *const Raw, name: *const c_char, size: usize, offset: u64) -> *mut c_char;
    fn atomfix_layouts(module: LLVMModuleRef) -> *mut c_char;
    fn atomfix_global_path(global: LLVMValueRef, offset: u64) -> *mut c_char;
}

/// The records that a module's debug information describes.
pub(crate) struct Records<'m> {
    raw: NonNull<Raw>,
    module: Module<'m>,
}

impl<'m> Records<'m> {
    /// Reads a module's debug information.
    pub(crate) fn of(module: Module<'m>) -> Self {
        let raw = llvm!(atomfix_records(module.raw));
        Self { raw: NonNull::new(raw).expect("made by `new`"), module }
    }

    /// What follows the name of a record (as LLVM's type has it, without prefix) for the field at `offset` bytes: `.head`,
    /// `.slots[].next`. `None` when nothing is known of it.
    pub(crate) fn field(&self, record: &str, offset: u64) -> Option<String> {
        // LLVM's types keep the template arguments of the classes that they are nested in.
        let record = outline::without_arguments(record);
        owned(llvm!(atomfix_field_path(self.raw.as_ptr(), record.as_ptr().cast(), record.len(), offset)))
    }

    /// The same for a global variable by its linkage name.
    pub(crate) fn in_global(&self, name: &str, offset: u64) -> Option<String> {
        let global = Value::maybe(llvm!(core::LLVMGetNamedGlobalWithLength(self.module.raw, name.as_ptr().cast(), name.len())))?;
        owned(llvm!(atomfix_global_path(global.raw, offset)))
    }
}

impl Drop for Records<'_> {
    fn drop(&mut self) {
        llvm!(atomfix_records_free(self.raw.as_ptr()));
    }
}

impl Module<'_> {
    /// The records and globals that its debug information describes, in lines of tab-separated columns. `INNER` is the key of the record
    /// that something is, or, if `ARRAY` is 1, is an array of.
    ///
    /// ```text
    /// record         KEY     BYTES
    /// name|spelled   KEY     NAME
    /// file           KEY     PATH
    /// member|base    KEY     NAME   START  END|open  INNER  ARRAY
    /// aligned        KEY     BYTES of the member above
    /// global|static  SYMBOL  INNER  ARRAY
    /// ```
    pub(crate) fn layouts(self) -> String {
        owned(llvm!(atomfix_layouts(self.raw))).unwrap_or_default()
    }
}
