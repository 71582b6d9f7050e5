//! What this copy of the runtime is linked into, which decides whose calls it sees.

use core::ops::Range;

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

/// The addresses of the file's static variables: the segment that has this one. `None` if the linker has not named the file's header.
#[cfg(all(target_arch = "x86_64", panic = "abort"))]
pub(crate) fn static_data<T>(variable: &'static T) -> Option<Range<u64>> {
    let header: *const libc::Elf64_Ehdr;
    // SAFETY: it only loads the address of a weak symbol.
    unsafe {
        core::arch::asm!(
            ".weak __ehdr_start", ".hidden __ehdr_start", "mov {}, qword ptr [rip + __ehdr_start@GOTPCREL]",
            out(reg) header, options(nostack, preserves_flags, readonly),
        );
    }
    // SAFETY: the linker defines that symbol only if the header is loaded.
    let own = unsafe { header.as_ref() }?;
    let first = header.wrapping_byte_add(usize::try_from(own.e_phoff).ok()?).cast::<libc::Elf64_Phdr>();
    // SAFETY: the program headers are then loaded with it.
    let segments = unsafe { core::slice::from_raw_parts(first, own.e_phnum.into()) };
    let mut loaded = segments.iter().filter(|one| one.p_type == libc::PT_LOAD);
    let base = (header.addr() as u64).wrapping_sub(loaded.next()?.p_vaddr);
    let mut ranges = loaded.map(|one| base.wrapping_add(one.p_vaddr)..base.wrapping_add(one.p_vaddr).wrapping_add(one.p_memsz));
    ranges.find(|range| range.contains(&(core::ptr::from_ref(variable).addr() as u64)))
}

#[cfg(not(all(target_arch = "x86_64", panic = "abort")))]
pub(crate) fn static_data<T>(_: &'static T) -> Option<Range<u64>> {
    None
}
