//! Functions of the C library that the recorder must know of. Each wrapper stands under the function's name as a weak symbol, so
//! that a program that brings its own (an allocator, say) keeps it. The C library does not lead C11 threads through the POSIX symbols,
//! so their functions have wrappers too.
//!
//! Not handled: calls inside the C library that do not go through the symbol.

mod atomic;
mod channels;
mod condition;
mod connections;
mod heap;
mod lock;
mod meeting;
mod notices;
mod poll;
mod rust;
mod thread;

use core::ffi::{CStr, c_void};
use core::sync::atomic::{AtomicPtr, Ordering};

/// Defines weak symbols that jump to functions of ours.
macro_rules! weak {
    ($($symbol:ident => $function:ident),* $(,)?) => {$(
        core::arch::global_asm!(
            concat!(".weak ", stringify!($symbol)),
            concat!(".type ", stringify!($symbol), ",@function"),
            concat!(stringify!($symbol), ": jmp {function}"),
            function = sym $function,
        );
    )*};
}

/// Defines wrappers that run a block with their first arguments and then jump to the C library's function, so that no frame of ours is on
/// the stack when that is canceled. Each row has the functions, those arguments, and the block.
macro_rules! before {
    ($([$($symbol:ident $(in $version:ident)?),*] $arguments:tt $block:block)*) => {$($(
        extern "C" fn $symbol $arguments -> *mut core::ffi::c_void {
            $block
            crate::interpose::next!($symbol $(in $version)?).address()
        }

        core::arch::global_asm!(
            concat!(".weak ", stringify!($symbol)),
            concat!(".type ", stringify!($symbol), ",@function"),
            concat!(stringify!($symbol), ":"),
            "push rdi", "push rsi", "push rdx", "push rcx", "push r8", "push r9", "sub rsp, 8",
            "call {before}",
            "add rsp, 8", "pop r9", "pop r8", "pop rcx", "pop rdx", "pop rsi", "pop rdi",
            "jmp rax",
            before = sym $symbol,
        );
    )*)*};
}

/// The [`Next`] of a symbol; `in` names its version, for functions of which the C library has several.
macro_rules! next {
    ($symbol:ident $(in $version:ident)?) => {{
        static NEXT: crate::interpose::Next = crate::interpose::Next::named(concat!(stringify!($symbol), "\0"))$(.version($version))?;
        &NEXT
    }};
}

/// The C library's function with this name and these parameters, which returns an `int`.
macro_rules! original {
    ($symbol:ident($($argument:ident: $type:ty),*)) => {{
        let address = crate::interpose::next!($symbol).address();
        // SAFETY: this is its type.
        unsafe { core::mem::transmute::<*mut core::ffi::c_void, unsafe extern "C" fn($($argument: $type),*) -> core::ffi::c_int>(address) }
    }};
}

pub(crate) use heap::{block_size, give_all_back};
pub(crate) use notices::{may_have_handed_over, note_access, note_return};
pub(crate) use poll::IS_SERVER;
use {before, next, original, weak};

/// The C library's own function behind a wrapper.
pub(super) struct Next {
    name: &'static CStr,
    version: Option<&'static CStr>,
    address: AtomicPtr<c_void>,
}

impl Next {
    pub(super) const fn new(name: &'static CStr) -> Self {
        Self { name, version: None, address: AtomicPtr::new(core::ptr::null_mut()) }
    }

    /// The same for a macro, which can make no C string. The name ends with a zero.
    const fn named(name: &'static str) -> Self {
        let Ok(name) = CStr::from_bytes_with_nul(name.as_bytes()) else { panic!("a name ends with a zero") };
        Self::new(name)
    }

    const fn version(self, version: &'static CStr) -> Self {
        Self { version: Some(version), ..self }
    }

    pub(super) fn address(&self) -> *mut c_void {
        let known = self.address.load(Ordering::Relaxed);
        if !known.is_null() {
            return known;
        }
        let found = match self.version {
            // SAFETY: both are C strings.
            Some(version) => unsafe { libc::dlvsym(libc::RTLD_NEXT, self.name.as_ptr(), version.as_ptr()) },
            // SAFETY: a C string.
            None => unsafe { libc::dlsym(libc::RTLD_NEXT, self.name.as_ptr()) },
        };
        self.address.store(found, Ordering::Relaxed);
        found
    }
}
