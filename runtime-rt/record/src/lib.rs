//! Linked into the program under test for profiling: it watches accesses to memory and aggregates what Weeratunge et al., section 6,
//! derive from them into a shared file mapping (`model::recording`).
//!
//! The modules below are layers, from the kernel (`sys`) to the symbols that the program sees (`interpose`, `doors`).
//!
//! Silent, keeps `errno`, never calls the allocator, tolerates signals at any instruction. Not handled: static executables,
//! coroutines that switch stacks, memory that is unmapped and mapped again without `malloc`.
#![no_std]
#![cfg_attr(test, expect(dead_code, reason = "doors into the process are left out of tests"))]

// With unwinding (ordinary builds of the workspace) the compiler wants std's handlers; the archive is built to abort.
#[cfg(any(test, not(panic = "abort")))]
extern crate std;

mod sys;

mod output;

mod memory;

mod sync;

mod control;

mod events;

mod process;

#[cfg(not(test))]
mod interpose;

#[cfg(not(test))]
mod doors;

#[cfg(test)]
mod tests;

/// The archive has nobody to tell and nothing to unwind.
#[cfg(all(not(test), panic = "abort"))]
#[panic_handler]
fn panic(_: &core::panic::PanicInfo<'_>) -> ! {
    sys::abort()
}

/// Nothing here allocates; `model` could, so the compiler asks for an allocator. This one has no memory.
#[cfg(all(not(test), panic = "abort"))]
mod no_memory {
    use core::alloc::{GlobalAlloc, Layout};

    struct NoMemory;

    // SAFETY: it never hands out memory.
    unsafe impl GlobalAlloc for NoMemory {
        unsafe fn alloc(&self, _: Layout) -> *mut u8 {
            core::ptr::null_mut()
        }

        unsafe fn dealloc(&self, _: *mut u8, _: Layout) {}
    }

    #[global_allocator]
    static ALLOCATOR: NoMemory = NoMemory;
}

/// Nothing of this archive is unwound through; precompiled parts of core and alloc refer to a personality all the same.
#[cfg(all(not(test), panic = "abort"))]
#[unsafe(no_mangle)]
extern "C" fn rust_eh_personality() -> i32 {
    // `_URC_CONTINUE_UNWIND`
    8
}
