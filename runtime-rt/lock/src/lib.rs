//! The runtime of the hardened build: fast locks that can be revoked from a holder that makes no progress.
//!
//! `hooks` has the entry points for hardened code, and `interpose` wraps calls that block or exit nonlocally. Both act on `protocol`, the
//! locks' state machine, with `block` (spin, park, inspect) and `revoke` beside it. `budget` pauses and pins precautions, whose hooks are
//! `metered`. It also makes any lock step back where its holders keep others waiting in vain.
//! A *hold* is one acquisition, and a *tenure* all of one thread's holds on one lock. `docs/internals/locks.md` states the semantics.
//!
//! No std, no allocator, no formatting, nothing read or written unless `ATOMFIX_OPTIONS` asks for it.
#![no_std]

// With unwinding (ordinary builds of the workspace) the linker wants std's handlers; the archive is built to abort.
#[cfg(not(panic = "abort"))]
extern crate std;

pub mod protocol;
#[cfg(not(feature = "loom"))]
pub mod sys;
#[cfg(not(feature = "loom"))]
pub mod tls;

#[cfg(not(feature = "loom"))]
pub mod events;
#[cfg(not(feature = "loom"))]
pub mod options;
#[cfg(not(feature = "loom"))]
pub mod table;
#[cfg(not(feature = "loom"))]
mod text;

#[cfg(not(feature = "loom"))]
pub mod block;
#[cfg(not(feature = "loom"))]
mod budget;
#[cfg(not(feature = "loom"))]
mod deadlock;
#[cfg(not(feature = "loom"))]
mod hand_over;
#[cfg(not(feature = "loom"))]
mod held;
#[cfg(not(feature = "loom"))]
mod inspect;
#[cfg(not(feature = "loom"))]
mod lobby;
#[cfg(not(feature = "loom"))]
mod log;
#[cfg(not(feature = "loom"))]
pub mod owner;
#[cfg(not(feature = "loom"))]
pub mod process;
#[cfg(not(feature = "loom"))]
pub mod revoke;
#[cfg(not(feature = "loom"))]
mod turns;

#[cfg(not(feature = "loom"))]
pub mod fork;
#[cfg(not(feature = "loom"))]
pub mod start;

#[cfg(not(feature = "loom"))]
pub mod hooks;
#[cfg(not(feature = "loom"))]
pub mod interpose;
#[cfg(not(feature = "loom"))]
pub mod metered;
#[cfg(not(feature = "loom"))]
pub mod order;
#[cfg(not(feature = "loom"))]
mod resume;
#[cfg(not(feature = "loom"))]
pub mod scopes;

#[cfg(not(feature = "loom"))]
pub use budget::{meetings::__atomfix_touch, statistics};

#[cfg(panic = "abort")]
#[panic_handler]
fn panic(_: &core::panic::PanicInfo<'_>) -> ! {
    // SAFETY: the call has no preconditions.
    unsafe { libc::abort() }
}

/// Nothing here allocates; `model` could, so the compiler asks for an allocator. This one has no memory.
#[cfg(panic = "abort")]
mod without_memory {
    use core::alloc::{GlobalAlloc, Layout};

    struct WithoutMemory;

    // SAFETY: it never gives memory out, which an allocator is free to do.
    unsafe impl GlobalAlloc for WithoutMemory {
        unsafe fn alloc(&self, _: Layout) -> *mut u8 {
            core::ptr::null_mut()
        }

        unsafe fn dealloc(&self, _: *mut u8, _: Layout) {}
    }

    #[global_allocator]
    static ALLOCATOR: WithoutMemory = WithoutMemory;
}

/// Frames of this archive are unwound through (cancellation inside an interposed call), but have nothing to clean up, so their
/// personality is never called; precompiled parts of core refer to it.
#[cfg(panic = "abort")]
#[unsafe(no_mangle)]
extern "C" fn rust_eh_personality() -> i32 {
    // `_URC_CONTINUE_UNWIND`
    8
}
