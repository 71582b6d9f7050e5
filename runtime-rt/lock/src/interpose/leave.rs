//! Releases injected locks on exits that bypass the release hooks: `longjmp` and `pthread_exit`.
//!
//! A jump ends the holds of all frames below its target. glibc keeps the target's stack pointer mangled in the buffer; where we
//! cannot read it, and when the jump leaves another stack (a signal handler's), every hold ends.

use core::ffi::c_int;

use super::define::interpose;
use crate::hooks;
use crate::process;

/// Index of the stack pointer in glibc's `jmp_buf`.
#[cfg(target_arch = "x86_64")]
const STACK_POINTER: usize = 6;

/// The stack pointer that a jump restores.
///
/// # Safety
/// `buffer` was filled by glibc's `setjmp`.
#[cfg(target_arch = "x86_64")]
unsafe fn target(buffer: *const usize) -> usize {
    // SAFETY: the buffer holds eight registers.
    let slot = unsafe { buffer.add(STACK_POINTER) };
    // SAFETY: as above.
    let mangled = unsafe { slot.read() };
    mangled.rotate_right(17) ^ crate::sys::clock::pointer_guard()
}

/// Unknown here: above everything.
///
/// # Safety
/// None is asked for.
#[cfg(not(target_arch = "x86_64"))]
unsafe fn target(_: *const usize) -> usize {
    usize::MAX
}

/// Before a jump.
///
/// # Safety
/// As `target`.
unsafe fn before_jump(buffer: *const usize) {
    let Some(me) = process::rouse() else { return };
    hooks::repair(me);
    // SAFETY: the caller's duty.
    let target = unsafe { target(buffer) };
    let marker = 0_u8;
    let here = core::ptr::from_ref(&marker).addr();
    hooks::leave_frames(me, &|frame| frame.0 < target || target < here);
}

/// Defines functions that jump.
macro_rules! interpose_jump {
    ($($(#[$doc:meta])* $name:ident;)*) => {$(
        interpose! {
            $(#[$doc])*
            fn $name(buffer: *const usize, value: c_int) -> (),
            |original| {
                // SAFETY: the caller's buffer.
                unsafe { before_jump(buffer) };
                // SAFETY: the caller's duty, passed on. It does not return.
                unsafe { original(buffer, value) }
            }
        }
    )*};
}

interpose_jump! {
    /// Jumps to where `setjmp` returned.
    longjmp;
    /// Jumps to where `_setjmp` returned.
    _longjmp;
    /// Jumps to where `sigsetjmp` returned.
    siglongjmp;
    /// What fortified builds call for all of these.
    __longjmp_chk;
}

/// Before a thread ends: its frames are gone, and what runs from here on (cleanups, destructors) may wait for others.
fn before_exit() {
    if let Some(me) = process::rouse() {
        hooks::repair(me);
        hooks::leave_frames(me, &|_| true);
    }
}

interpose! {
    /// Ends this thread.
    fn pthread_exit(result: usize) -> (),
    |original| {
        before_exit();
        // SAFETY: the caller's duty, passed on. It does not return.
        unsafe { original(result) }
    }
}

interpose! {
    /// As `pthread_exit`, of C11.
    fn thrd_exit(result: c_int) -> (),
    |original| {
        before_exit();
        // SAFETY: the caller's duty, passed on. It does not return.
        unsafe { original(result) }
    }
}
