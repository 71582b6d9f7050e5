//! An executable's four words of thread-local storage.
//!
//! `#[thread_local]` is unstable and `thread_local!` needs std, so they are defined in assembly. They lie at a constant offset.

use core::arch::{asm, global_asm};
use core::sync::atomic::{AtomicU32, Ordering};

use crate::protocol::thread::Thread;

global_asm!(
    ".pushsection .tbss,\"awT\",@nobits",
    ".balign 8",
    ".globl __atomfix_lock_self",
    ".hidden __atomfix_lock_self",
    ".type __atomfix_lock_self, @object",
    ".size __atomfix_lock_self, 32",
    "__atomfix_lock_self:",
    ".zero 32",
    ".popsection",
);

/// The counter that is 1 in a barred thread.
const BARRED: usize = 3;

/// Threads can register from the start.
pub(crate) fn open() {}

/// The address of the first word.
#[cfg(target_arch = "x86_64")]
#[inline(always)]
fn word() -> *mut *const Thread {
    let word: *mut *const Thread;
    // SAFETY: computes an address in this thread's own block.
    unsafe {
        asm!("movq %fs:0, {0}", "leaq __atomfix_lock_self@TPOFF({0}), {0}", out(reg) word, options(att_syntax, nostack, preserves_flags, nomem, pure));
    }
    word
}

#[cfg(target_arch = "aarch64")]
#[inline(always)]
fn word() -> *mut *const Thread {
    let word: *mut *const Thread;
    // SAFETY: computes an address in this thread's own block.
    unsafe {
        asm!("mrs {0}, tpidr_el0", "add {0}, {0}, :tprel_hi12:__atomfix_lock_self", "add {0}, {0}, :tprel_lo12_nc:__atomfix_lock_self",
             out(reg) word, options(nostack, preserves_flags, nomem));
    }
    word
}

/// This thread's record. `None` until it has one, while it rests, and after it gave it back.
#[cfg(target_arch = "x86_64")]
#[inline(always)]
#[must_use]
pub fn record() -> Option<&'static Thread> {
    let record: *const Thread;
    // SAFETY: reads eight bytes of this thread's own block, which lives as long as the thread.
    unsafe {
        asm!("movq %fs:__atomfix_lock_self@TPOFF, {0}", out(reg) record, options(att_syntax, nostack, preserves_flags, readonly));
    }
    // SAFETY: the word is only ever set, by `set_record`, to a record of the table, or to null.
    unsafe { record.as_ref() }
}

/// This thread's record. `None` until it has one, while it rests, and after it gave it back.
#[cfg(not(target_arch = "x86_64"))]
#[inline(always)]
#[must_use]
pub fn record() -> Option<&'static Thread> {
    // SAFETY: the word lives as long as the thread, and is zero or was written by `set_record`.
    unsafe { word().cast::<Option<&'static Thread>>().read_volatile() }
}

/// Sets or clears this thread's record.
fn set_record(record: Option<&'static Thread>) {
    // SAFETY: the word lives as long as the thread, and only this module knows it.
    unsafe { word().cast::<Option<&'static Thread>>().write_volatile(record) };
}

/// As `record`, which never misses.
#[inline(always)]
pub(crate) fn find(_search: impl Fn() -> Option<&'static Thread>) -> Option<&'static Thread> {
    record()
}

/// Makes this thread find its record.
pub(crate) fn show(record: &'static Thread) {
    set_record(Some(record));
}

/// Undoes that.
pub(crate) fn hide(_: &Thread) {
    set_record(None);
}

/// Whether this thread must not register, make system calls or read the clock.
pub(crate) fn is_barred() -> bool {
    with_counter(BARRED, |flag| flag.load(Ordering::Relaxed) != 0)
}

/// Sets or clears that.
pub(crate) fn set_barred(is_barred: bool) {
    with_counter(BARRED, |flag| flag.store(is_barred.into(), Ordering::Relaxed));
}

/// This thread's record, also while it rests.
pub(crate) fn registered(_search: impl Fn() -> Option<&'static Thread>) -> Option<&'static Thread> {
    // SAFETY: the second word lives as long as the thread, and is zero or was written by `set_registered`.
    unsafe { word().wrapping_add(1).cast::<Option<&'static Thread>>().read_volatile() }
}

/// Sets or clears it.
pub(crate) fn set_registered(record: Option<&'static Thread>) {
    // SAFETY: the second word lives as long as the thread, and only this module knows it.
    unsafe { word().wrapping_add(1).cast::<Option<&'static Thread>>().write_volatile(record) };
}

/// The last two words have the countdowns, and then `BARRED`.
#[inline(always)]
pub(super) fn with_counter<T>(index: usize, action: impl FnOnce(&AtomicU32) -> T) -> T {
    // SAFETY: the words live as long as the thread.
    action(&unsafe { &*word().wrapping_add(2).cast::<[AtomicU32; 4]>() }[index])
}
