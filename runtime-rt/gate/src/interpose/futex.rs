//! Interposes `syscall` for futexes, as used by C++20's `wait`, `latch`, `barrier` and semaphores. Raw `syscall` instructions are handled
//! in `engine::syscalls::calls`.
//!
//! Other system calls pass through, except `fstat` and `fstatat` (`files`). Not handled, but noted in the result: futex operations other
//! than wait and wake, and the atomic accesses of uninstrumented libraries.

use core::ffi::c_long;

use super::files;
use crate::engine::host::real::real;
use crate::engine::runtime::instance::running;
use crate::engine::syscalls::futexes::{note_caller, perform};
use crate::sys::call::{self, Errno};
use crate::sys::real::Real;

pub(super) static SYSCALL: Real = Real::new(c"syscall");

/// Passes on where it was called from, behind its own arguments.
#[cfg_attr(not(test), unsafe(no_mangle))]
#[unsafe(naked)]
extern "C" fn syscall(_: c_long, _: usize, _: usize, _: usize, _: usize, _: usize, _: usize) -> c_long {
    core::arch::naked_asm!(
        ".cfi_startproc",
        "mov rax, [rsp]",
        "mov r10, [rsp + 8]",
        "sub rsp, 8",
        "push rax",
        "push r10",
        ".cfi_def_cfa_offset 32",
        "call {to}",
        "add rsp, 24",
        ".cfi_def_cfa_offset 8",
        "ret",
        ".cfi_endproc",
        to = sym syscall_from,
    )
}

extern "C" fn syscall_from(number: c_long, a: usize, b: usize, c: usize, d: usize, e: usize, f: usize, caller: u64) -> c_long {
    if let Some(engine) = running().filter(|_| number == libc::SYS_futex) {
        note_caller(caller);
        if let Some(result) = perform(engine, [a, b, c, d, e, f]) {
            return match result {
                Ok(value) => c_long::try_from(value).unwrap_or(c_long::MAX),
                Err(Errno(error)) => crate::interpose::fail(error).into(),
            };
        }
    }
    // Streams make these by instructions of their own.
    match number {
        libc::SYS_fstat => return files::ask_of(call::descriptor(a), core::ptr::with_exposed_provenance_mut(b)).into(),
        libc::SYS_newfstatat => {
            let (path, place) = (core::ptr::with_exposed_provenance(b), core::ptr::with_exposed_provenance_mut(c));
            return files::ask(call::descriptor(a), path, place, d).into();
        }
        _ => {}
    }
    real!(SYSCALL, fn(c_long, usize, usize, usize, usize, usize, usize) -> c_long, number, a, b, c, d, e, f)
}
