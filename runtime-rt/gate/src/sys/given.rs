//! Reads and writes through pointers that the program passes to a function or a system call.
//!
//! As in the C library, the pointers are trusted, and a bad one faults. Where that must not happen, see `guarded`.

use core::ffi::{CStr, c_char};

/// An address of the model's as a pointer.
#[inline]
pub(crate) fn place<T>(address: u64) -> *mut T {
    core::ptr::with_exposed_provenance_mut(usize::try_from(address).unwrap_or(0))
}

/// Reads plain data through a pointer that the program may leave null.
pub(crate) fn load<T: Copy>(address: usize) -> Option<T> {
    // SAFETY: the program passes a valid object, or null.
    (address != 0).then(|| unsafe { place::<T>(address as u64).read_unaligned() })
}

/// Stores through one.
pub(crate) fn store<T>(address: usize, value: T) {
    if address != 0 {
        // SAFETY: the program passes a valid place, or null.
        unsafe { place::<T>(address as u64).write_unaligned(value) };
    }
}

/// A C string, or null. The caller uses it no longer than its owner keeps it.
pub(crate) fn text<'a>(pointer: *const c_char) -> Option<&'a CStr> {
    // SAFETY: the program, the compiler and the dynamic linker pass strings that end with a zero.
    (!pointer.is_null()).then(|| unsafe { CStr::from_ptr(pointer) })
}

/// So many bytes, or none for null. The caller uses them only during the call that they were passed to.
pub(crate) fn bytes<'a>(address: usize, length: usize) -> &'a [u8] {
    // SAFETY: the program passes so many bytes, or null.
    if address == 0 { &[] } else { unsafe { core::slice::from_raw_parts(place(address as u64), length) } }
}
