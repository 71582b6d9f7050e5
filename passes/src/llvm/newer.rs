//! A second, newer LLVM in this process. Its symbols have a version of their own, and only bytes pass between the two.

use std::ffi::{CStr, c_char, c_int, c_void};
use std::path::Path;
use std::ptr::null_mut;

use inkwell::context::Context;
use inkwell::memory_buffer::MemoryBuffer;
use libloading::{Library, Symbol};

use super::module::{Module, buffer};
use crate::PassError;

type Handle = *mut c_void;

/// The loaded library. It is never unloaded.
pub(crate) struct NewerLlvm(&'static Library);

/// Calls a function of the C API by its name and signature.
macro_rules! call {
    ($llvm:expr, $name:ident($($argument:expr => $kind:ty),*) $(-> $result:ty)?) => {{
        // SAFETY: each signature is that of LLVM's C API, which is stable.
        let function: Result<Symbol<'_, unsafe extern "C" fn($($kind),*) $(-> $result)?>, _> = unsafe { $llvm.0.get(stringify!($name)) };
        let function = function.map_err(unreadable)?;
        // SAFETY: the handles are live ones of that library and this thread, and the ranges are readable.
        unsafe { function($($argument),*) }
    }};
}

impl NewerLlvm {
    pub(crate) fn load(library: &Path) -> Result<Self, PassError> {
        // SAFETY: it is the LLVM that the user's rustc has loaded, and its initializers touch only its own state.
        let library = unsafe { Library::new(library) };
        library.map(|library| Self(Box::leak(Box::new(library)))).map_err(unreadable)
    }

    /// A module as text.
    pub(crate) fn disassemble(&self, bitcode: &[u8]) -> Result<String, PassError> {
        let (start, length, name, mut module) = (bitcode.as_ptr(), bitcode.len(), c"atomfix".as_ptr(), null_mut());
        let context = call!(self, LLVMContextCreate() -> Handle);
        let input =
            call!(self, LLVMCreateMemoryBufferWithMemoryRangeCopy(start => *const u8, length => usize, name => *const c_char) -> Handle);
        let failed = call!(self, LLVMParseBitcodeInContext2(context => Handle, input => Handle, &raw mut module => *mut Handle) -> c_int);
        if failed != 0 {
            return Err(unreadable("rustc's LLVM does not read it either"));
        }
        let printed = call!(self, LLVMPrintModuleToString(module => Handle) -> *mut c_char);
        // SAFETY: it is a C string, which is freed below.
        let text = unsafe { CStr::from_ptr(printed) }.to_string_lossy().into_owned();
        call!(self, LLVMDisposeMessage(printed => *mut c_char));
        call!(self, LLVMDisposeMemoryBuffer(input => Handle));
        call!(self, LLVMContextDispose(context => Handle));
        Ok(text)
    }
}

/// The bitcode of a module's text.
pub(crate) fn assemble(text: &str) -> Result<Vec<u8>, PassError> {
    let context = Context::create();
    // SAFETY: a fresh buffer that nobody else owns.
    let input = unsafe { MemoryBuffer::new(buffer(text.as_bytes(), c"atomfix")) };
    let module = context.create_module_from_ir(input).map_err(|message| unreadable(message.to_string_lossy()))?;
    Ok(Module::of(&module, &context).bitcode())
}

fn unreadable(why: impl ToString) -> PassError {
    PassError::Unreadable { message: why.to_string() }
}
