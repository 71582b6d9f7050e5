//! The order from the `close` of a connection to the `accept` that returns its descriptor again. Servers rely on it when they keep the
//! record of a connection in a table by descriptor.
//!
//! It orders threads as an atomic variable does, but only once two connections have been open together. Under clients that come one after
//! another it would order all requests, and hide every race between them.

use core::ffi::{c_int, c_void};
use core::sync::atomic::Ordering::Relaxed;
use core::sync::atomic::{AtomicBool, AtomicU32};

use model::pair::Rw;

use super::channels::order;
use super::{before, next};

/// By descriptor: whether it is an accepted connection.
static IS_OPEN: [AtomicBool; 1 << 16] = [const { AtomicBool::new(false) }; 1 << 16];
static OPEN: AtomicU32 = AtomicU32::new(0);
static HAVE_OVERLAPPED: AtomicBool = AtomicBool::new(false);

/// The flag of a descriptor, and the address that stands for it in the order.
fn flag(descriptor: c_int) -> Option<(&'static AtomicBool, u64)> {
    let is_open = IS_OPEN.get(usize::try_from(descriptor).ok()?)?;
    // Atomics within four bytes share a clock, so the flags' own addresses would not do.
    Some((is_open, (IS_OPEN.as_ptr().addr() as u64) + 4 * u64::from(descriptor.unsigned_abs())))
}

extern "C" fn accepted(descriptor: c_int) -> c_int {
    if let Some((is_open, address)) = flag(descriptor) {
        // A descriptor that is still marked was closed unseen, as by `fclose`.
        if !is_open.swap(true, Relaxed) && OPEN.fetch_add(1, Relaxed) > 0 {
            HAVE_OVERLAPPED.store(true, Relaxed);
        }
        if HAVE_OVERLAPPED.load(Relaxed) {
            order(address, Rw::Read);
        }
    }
    descriptor
}

before! {
    [close](descriptor: c_int) {
        if let Some((_, address)) = flag(descriptor).filter(|(is_open, _)| is_open.swap(false, Relaxed)) {
            OPEN.fetch_sub(1, Relaxed);
            order(address, Rw::Write);
        }
    }
}

/// Defines wrappers that give the result of the C library's function to [`accepted`]. They are assembly, so that cancellation can unwind them.
macro_rules! acceptors {
    ($($symbol:ident),*) => {$(
        extern "C" fn $symbol() -> *mut c_void {
            next!($symbol).address()
        }

        core::arch::global_asm!(
            concat!(".weak ", stringify!($symbol)),
            concat!(".type ", stringify!($symbol), ",@function"),
            concat!(stringify!($symbol), ":"),
            ".cfi_startproc",
            "push rdi", "push rsi", "push rdx", "push rcx", "push rax", ".cfi_adjust_cfa_offset 40",
            "call {original}",
            "mov rcx, [rsp + 8]", "mov rdx, [rsp + 16]", "mov rsi, [rsp + 24]", "mov rdi, [rsp + 32]",
            "call rax",
            "mov edi, eax", "add rsp, 40", ".cfi_adjust_cfa_offset -40",
            "jmp {accepted}",
            ".cfi_endproc",
            original = sym $symbol,
            accepted = sym accepted,
        );
    )*};
}

acceptors!(accept, accept4);
