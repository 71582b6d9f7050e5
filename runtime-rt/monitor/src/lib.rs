//! Linked into the program under test: holds a thread until the monitors of all properties allow its next event.
//!
//! One mutex guards all monitors, so an event is tried and committed on all of them at once. A held thread sleeps at a futex of its own,
//! and the thread whose event enables it wakes it. Both go through libc, where the lock runtime and the gate see them: a held thread gives
//! up its injected locks, and under `atomfix check` it is not enabled.
#![no_std]

extern crate alloc;

// The layers, from the bottom up.
#[cfg(panic = "abort")]
mod heap;
mod sys;

mod host;
mod tasks;

mod filter;
mod occurrence;

mod detour;

mod world;

mod lock;
mod report;
mod stall;

mod enforce;

mod hooks;

#[cfg(panic = "abort")]
#[panic_handler]
fn panic(_: &core::panic::PanicInfo<'_>) -> ! {
    sys::print("atomfix: the property monitors ran out of memory, or have a bug\n");
    sys::abort()
}

/// Precompiled parts of `alloc` refer to it.
#[cfg(panic = "abort")]
#[unsafe(no_mangle)]
extern "C" fn rust_eh_personality() -> i32 {
    const CONTINUE_UNWIND: i32 = 8;
    CONTINUE_UNWIND
}
