//! Three words of thread-local storage, in the static block, so that reading one calls nothing.
//!
//! `#[thread_local]` is unstable and `thread_local!` needs std, so they are defined in assembly. Initial-exec access works in shared libraries
//! too, and the linker makes a constant of it in executables.

use core::arch::{asm, global_asm};
use core::ptr::NonNull;

use crate::protocol::thread::Thread;

global_asm!(
    ".pushsection .tbss,\"awT\",@nobits",
    ".balign 8",
    ".type __atomfix_lock_self, @object",
    ".size __atomfix_lock_self, 24",
    "__atomfix_lock_self:",
    ".zero 24",
    ".popsection",
);

/// This thread's record. `None` until it has one, while it rests, and after it gave it back.
#[cfg(target_arch = "x86_64")]
#[inline(always)]
#[must_use]
pub fn record() -> Option<&'static Thread> {
    let record: *const Thread;
    // SAFETY: reads eight bytes of this thread's own block, which lives as long as the thread.
    unsafe {
        asm!("mov {0}, qword ptr [rip + __atomfix_lock_self@GOTTPOFF]", "mov {0}, qword ptr fs:[{0}]", out(reg) record, options(nostack, preserves_flags, readonly));
    }
    // SAFETY: the word is only ever set, by `set_record`, to a record of the static table, or to null.
    NonNull::new(record.cast_mut()).map(|record| unsafe { record.as_ref() })
}

/// Sets or clears this thread's record.
#[cfg(target_arch = "x86_64")]
pub fn set_record(record: Option<&'static Thread>) {
    let record = record.map_or(core::ptr::null(), core::ptr::from_ref);
    // SAFETY: writes eight bytes of this thread's own block, which only this module knows.
    unsafe {
        asm!("mov {0}, qword ptr [rip + __atomfix_lock_self@GOTTPOFF]", "mov qword ptr fs:[{0}], {1}", out(reg) _, in(reg) record, options(nostack, preserves_flags));
    }
}

/// The address of the word.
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
#[cfg(target_arch = "aarch64")]
#[inline(always)]
#[must_use]
pub fn record() -> Option<&'static Thread> {
    // SAFETY: the word lives as long as the thread.
    let record = unsafe { word().read_volatile() };
    // SAFETY: the word is only ever set, by `set_record`, to a record of the static table, or to null.
    NonNull::new(record.cast_mut()).map(|record| unsafe { record.as_ref() })
}

/// Sets or clears this thread's record.
#[cfg(target_arch = "aarch64")]
pub fn set_record(record: Option<&'static Thread>) {
    let record = record.map_or(core::ptr::null(), core::ptr::from_ref);
    // SAFETY: the word lives as long as the thread, and only this module knows it.
    unsafe { word().write_volatile(record) };
}

/// The address of the first word.
#[cfg(target_arch = "x86_64")]
#[inline(always)]
fn word() -> *mut *const Thread {
    let word: *mut *const Thread;
    // SAFETY: computes an address in this thread's own block.
    unsafe {
        asm!("mov {0}, qword ptr [rip + __atomfix_lock_self@GOTTPOFF]", "add {0}, qword ptr fs:[0]", out(reg) word, options(nostack, readonly));
    }
    word
}

/// This thread's record, also while it rests.
pub(crate) fn registered() -> Option<&'static Thread> {
    // SAFETY: the second word lives as long as the thread, and is zero or was written by `set_registered`.
    unsafe { word().wrapping_add(1).cast::<Option<&'static Thread>>().read_volatile() }
}

/// Sets or clears it.
pub(crate) fn set_registered(record: Option<&'static Thread>) {
    // SAFETY: the second word lives as long as the thread, and only this module knows it.
    unsafe { word().wrapping_add(1).cast::<Option<&'static Thread>>().write_volatile(record) };
}

/// The two counters in the third word.
#[derive(Clone, Copy)]
pub(crate) enum Countdown {
    /// Calls of precautions' hooks until the next sample.
    Sample,
    /// Interposed calls until the next reading of the clock.
    Resume,
}

impl Countdown {
    #[inline(always)]
    fn cell(self) -> *mut u32 {
        word().wrapping_add(2).cast::<u32>().wrapping_add(self as usize)
    }

    #[inline(always)]
    pub(crate) fn set(self, value: u32) {
        // SAFETY: the counter lives as long as the thread, and only this module knows it.
        unsafe { self.cell().write_volatile(value) };
    }

    /// Counts down, unless that would reach zero.
    #[inline(always)]
    pub(crate) fn runs_out(self, steps: u32) -> bool {
        let cell = self.cell();
        // SAFETY: as in `set`.
        let left = unsafe { cell.read_volatile() };
        if left > steps {
            // SAFETY: as in `set`.
            unsafe { cell.write_volatile(left - steps) };
        }
        left <= steps
    }

    pub(crate) fn was_never_set(self) -> bool {
        // SAFETY: as in `set`.
        unsafe { self.cell().read_volatile() == 0 }
    }
}
