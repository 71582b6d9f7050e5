//! Four words of thread-local storage.
//!
//! `#[thread_local]` is unstable and `thread_local!` needs std, so they are defined in assembly. An executable reads them at a constant offset.
//! A library uses a TLS descriptor: any access by offset would put all of its thread-local data into the static block, in which `dlopen` has
//! little room.

use core::arch::{asm, global_asm};
use core::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use crate::protocol::thread::Thread;
use crate::sys::linkage::is_library;

global_asm!(
    ".pushsection .tbss,\"awT\",@nobits",
    ".balign 8",
    ".type __atomfix_lock_self, @object",
    ".size __atomfix_lock_self, 32",
    "__atomfix_lock_self:",
    ".zero 32",
    ".popsection",
);

/// Whether a library's constructor has run. An ifunc resolver may call its code before the descriptor is relocated.
static IS_OPEN: AtomicBool = AtomicBool::new(false);
/// The words of all threads until then, which bar them.
static CLOSED: [AtomicUsize; 4] = [AtomicUsize::new(0), AtomicUsize::new(0), AtomicUsize::new(0), AtomicUsize::new(1)];

/// Lets the threads in a library use their own words.
pub(crate) fn open() {
    IS_OPEN.store(true, Ordering::Release);
}

/// The address of the first word.
#[inline(always)]
fn word() -> *mut *const Thread {
    if is_library() && !IS_OPEN.load(Ordering::Acquire) { CLOSED.as_ptr().cast_mut().cast() } else { own_word() }
}

#[cfg(all(target_arch = "x86_64", not(feature = "library")))]
#[inline(always)]
fn own_word() -> *mut *const Thread {
    let word: *mut *const Thread;
    // SAFETY: computes an address in this thread's own block.
    unsafe {
        asm!("mov {0}, qword ptr fs:[0]", "lea {0}, [{0} + __atomfix_lock_self@TPOFF]", out(reg) word, options(nostack, preserves_flags, nomem, pure));
    }
    word
}

#[cfg(all(target_arch = "x86_64", feature = "library"))]
#[inline(always)]
fn own_word() -> *mut *const Thread {
    let word: *mut *const Thread;
    // SAFETY: the sequence of the ABI. The call keeps all other registers, but before glibc 2.40 not the vector registers.
    unsafe {
        asm!("leaq __atomfix_lock_self@TLSDESC(%rip), %rax", "call *__atomfix_lock_self@TLSCALL(%rax)", "addq %fs:0, %rax", out("rax") word,
             out("xmm0") _, out("xmm1") _, out("xmm2") _, out("xmm3") _, out("xmm4") _, out("xmm5") _, out("xmm6") _, out("xmm7") _,
             out("xmm8") _, out("xmm9") _, out("xmm10") _, out("xmm11") _, out("xmm12") _, out("xmm13") _, out("xmm14") _, out("xmm15") _,
             options(att_syntax, nomem, pure));
    }
    word
}

#[cfg(target_arch = "aarch64")]
#[inline(always)]
fn own_word() -> *mut *const Thread {
    let word: *mut *const Thread;
    // SAFETY: computes an address in this thread's own block.
    unsafe {
        asm!("mrs {0}, tpidr_el0", "add {0}, {0}, :tprel_hi12:__atomfix_lock_self", "add {0}, {0}, :tprel_lo12_nc:__atomfix_lock_self",
             out(reg) word, options(nostack, preserves_flags, nomem));
    }
    word
}

/// This thread's record. `None` until it has one, while it rests, and after it gave it back.
#[cfg(all(target_arch = "x86_64", not(feature = "library")))]
#[inline(always)]
#[must_use]
pub fn record() -> Option<&'static Thread> {
    let record: *const Thread;
    // SAFETY: reads eight bytes of this thread's own block, which lives as long as the thread.
    unsafe {
        asm!("mov {0}, qword ptr fs:[__atomfix_lock_self@TPOFF]", out(reg) record, options(nostack, preserves_flags, readonly));
    }
    // SAFETY: the word is only ever set, by `set_record`, to a record of the table, or to null.
    unsafe { record.as_ref() }
}

/// This thread's record. `None` until it has one, while it rests, and after it gave it back.
#[cfg(not(all(target_arch = "x86_64", not(feature = "library"))))]
#[inline(always)]
#[must_use]
pub fn record() -> Option<&'static Thread> {
    // SAFETY: the word lives as long as the thread, and is zero or was written by `set_record`.
    unsafe { word().cast::<Option<&'static Thread>>().read_volatile() }
}

/// Sets or clears this thread's record.
pub fn set_record(record: Option<&'static Thread>) {
    // SAFETY: the word lives as long as the thread, and only this module knows it.
    unsafe { word().cast::<Option<&'static Thread>>().write_volatile(record) };
}

/// Whether this thread must not register, make system calls or read the clock.
pub(crate) fn is_barred() -> bool {
    // SAFETY: the fourth word lives as long as the thread.
    unsafe { word().wrapping_add(3).cast::<usize>().read_volatile() != 0 }
}

/// Sets or clears that.
pub(crate) fn set_barred(is_barred: bool) {
    // SAFETY: the fourth word lives as long as the thread, and only this module knows it.
    unsafe { word().wrapping_add(3).cast::<usize>().write_volatile(is_barred.into()) };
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

    /// As `runs_out` of `Resume`, but leaves zero if it does. In an executable that is two instructions.
    #[inline(always)]
    pub(crate) fn resume_runs_out(steps: u32) -> bool {
        #[cfg(all(target_arch = "x86_64", not(feature = "library")))]
        // SAFETY: changes four bytes of this thread's own block.
        unsafe {
            asm!("sub dword ptr fs:[__atomfix_lock_self@TPOFF + 20], {:e}", "jbe {}", in(reg) steps, label {
                Self::Resume.set(0);
                return true;
            }, options(nostack));
        }
        #[cfg(not(all(target_arch = "x86_64", not(feature = "library"))))]
        if Self::Resume.runs_out(steps) {
            Self::Resume.set(0);
            return true;
        }
        false
    }

    pub(crate) fn was_never_set(self) -> bool {
        // SAFETY: as in `set`.
        unsafe { self.cell().read_volatile() == 0 }
    }
}
