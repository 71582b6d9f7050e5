//! What this copy of the runtime is linked into, which decides whose calls it sees.

/// Whether it is part of a shared library, and so sees that library's calls only.
#[inline(always)]
pub(crate) const fn is_library() -> bool {
    cfg!(feature = "library")
}

// What stands in for the flag that relinking defines for a program with libraries.
#[cfg(panic = "abort")]
core::arch::global_asm!(
    ".pushsection .rodata.atomfix_calls_libraries,\"a\"",
    ".weak __atomfix_calls_libraries",
    "__atomfix_calls_libraries:",
    ".byte 0",
    ".popsection",
);

/// Whether it is part of a program that calls shared libraries beyond those of the language, which may wait unseen.
#[cfg(panic = "abort")]
pub(crate) fn calls_libraries() -> bool {
    unsafe extern "C" {
        safe static __atomfix_calls_libraries: bool;
    }
    __atomfix_calls_libraries
}

/// No program, no libraries.
#[cfg(not(panic = "abort"))]
pub(crate) fn calls_libraries() -> bool {
    false
}
