//! The table of locks that relinking a hardened build defines.

use core::ffi::CStr;

use crate::protocol::lock::Lock;

/// The locks, by `LockId`.
#[cfg(panic = "abort")]
pub fn locks() -> &'static [Lock] {
    unsafe extern "C" {
        static __atomfix_locks: [Lock; 0];
        static __atomfix_lock_count: u32;
    }
    // SAFETY: relinking defines the count as a constant.
    let count = unsafe { __atomfix_lock_count } as usize;
    // SAFETY: only the address is taken.
    let first = unsafe { __atomfix_locks.as_ptr() };
    // SAFETY: relinking defines so many locks there, zeroed, aligned and alive for ever.
    unsafe { core::slice::from_raw_parts(first, count) }
}

/// No program, no table.
#[cfg(not(panic = "abort"))]
pub fn locks() -> &'static [Lock] {
    &[]
}

/// Where a lock is among them; beyond their end if it is none of them.
pub(crate) fn number(lock: &Lock) -> usize {
    lock.address().wrapping_sub(locks().as_ptr().addr()) / size_of::<Lock>()
}

/// Their names, in the same order; none where the array ends early.
#[cfg(panic = "abort")]
pub fn names() -> impl Iterator<Item = &'static CStr> {
    unsafe extern "C" {
        static __atomfix_lock_names: [*const core::ffi::c_char; 0];
    }
    // SAFETY: only the address is taken.
    let first = unsafe { __atomfix_lock_names.as_ptr() };
    (0..locks().len()).map_while(move |index| {
        // SAFETY: the array has one more entry than there are locks, and this stops at the first that is null.
        let entry = unsafe { first.add(index) };
        // SAFETY: as above.
        let name = unsafe { entry.read() };
        // SAFETY: an entry that is not null points to a zero-terminated constant.
        (!name.is_null()).then(|| unsafe { CStr::from_ptr(name) })
    })
}

/// No program, no names.
#[cfg(not(panic = "abort"))]
pub fn names() -> impl Iterator<Item = &'static CStr> {
    core::iter::empty()
}

/// The name of the lock of this number; empty if it has none.
#[inline(never)]
pub(crate) fn name(number: u64) -> &'static [u8] {
    usize::try_from(number).ok().and_then(|number| names().nth(number)).map_or(b"", CStr::to_bytes)
}

// What stands in for `model::budget::TABLE` in a program that does not define it.
#[cfg(panic = "abort")]
core::arch::global_asm!(
    ".pushsection .rodata.atomfix_no_budget,\"a\"",
    ".balign 64",
    ".weak __atomfix_budget",
    ".hidden __atomfix_budget",
    "__atomfix_budget:",
    ".zero 64",
    ".popsection",
);

/// The start of `model::budget::TABLE`, if the program defines it.
#[cfg(panic = "abort")]
pub(crate) fn budget() -> Option<*const u8> {
    unsafe extern "C" {
        static mut __atomfix_budget: [u64; 0];
    }
    let first = (&raw const __atomfix_budget).cast::<u64>();
    // SAFETY: either definition begins with a word that never changes.
    (unsafe { first.read() } != 0).then_some(first.cast())
}

/// No program, no budget.
#[cfg(not(panic = "abort"))]
pub(crate) fn budget() -> Option<*const u8> {
    None
}
