//! Time: of the wall, and of one thread on the processor.
//!
//! glibc answers for the wall without entering the kernel. Its function is looked up by version, since the program may simulate time
//! with a `clock_gettime` of its own. The time of a thread, which may be gone, is asked of the kernel itself: libc would set `errno`.

use core::ffi::c_int;
use core::sync::atomic::{AtomicUsize, Ordering};

use super::sandbox::optional;

/// glibc's `clock_gettime`; 0 until `prepare`. It is writable, so it is mangled as glibc mangles its own pointers to functions.
static GET_TIME: AtomicUsize = AtomicUsize::new(0);
const ROTATION: u32 = 17;

/// A length of time, or a point in it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Nanoseconds(pub u64);

const BILLION: u64 = 1_000_000_000;

impl Nanoseconds {
    /// So many milliseconds.
    #[must_use]
    pub const fn milliseconds(number: u64) -> Self {
        Self(number * 1_000_000)
    }

    /// How much later than `earlier` it is.
    #[must_use]
    pub const fn since(self, earlier: Self) -> Self {
        Self(self.0.saturating_sub(earlier.0))
    }

    /// As the kernel takes it.
    #[must_use]
    pub fn timespec(self) -> libc::timespec {
        libc::timespec {
            tv_sec: i64::try_from(self.0 / BILLION).unwrap_or(i64::MAX),
            tv_nsec: i64::try_from(self.0 % BILLION).unwrap_or(0),
        }
    }
}

/// Finds glibc's clock.
pub(crate) fn prepare() {
    // SAFETY: both names are zero-terminated.
    let found = unsafe { libc::dlvsym(libc::RTLD_NEXT, c"clock_gettime".as_ptr(), c"GLIBC_2.17".as_ptr()) }.expose_provenance();
    if found != 0 {
        GET_TIME.store((found ^ pointer_guard()).rotate_left(ROTATION), Ordering::Relaxed);
    }
}

/// The secret with which glibc mangles pointers.
#[cfg(target_arch = "x86_64")]
pub(crate) fn pointer_guard() -> usize {
    let guard: usize;
    // SAFETY: glibc keeps it at this place of the thread's control block.
    unsafe {
        core::arch::asm!("mov {}, qword ptr fs:[0x30]", out(reg) guard, options(nostack, preserves_flags, readonly));
    }
    guard
}

/// Unknown here.
#[cfg(not(target_arch = "x86_64"))]
fn pointer_guard() -> usize {
    0
}

/// Now, on a clock that never goes back.
#[must_use]
#[inline(never)]
pub fn now() -> Nanoseconds {
    type GetTime = unsafe extern "C" fn(c_int, *mut libc::timespec) -> c_int;
    let get_time = match GET_TIME.load(Ordering::Relaxed) {
        0 => libc::clock_gettime,
        mangled => {
            let address = core::ptr::with_exposed_provenance(mangled.rotate_right(ROTATION) ^ pointer_guard());
            // SAFETY: the function of this type that `prepare` found.
            unsafe { core::mem::transmute::<*const (), GetTime>(address) }
        }
    };
    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: the call writes the live `time` only.
    let failed = unsafe { get_time(libc::CLOCK_MONOTONIC, &raw mut time) } != 0;
    if failed { Nanoseconds(0) } else { of(time).unwrap_or(Nanoseconds(0)) }
}

/// How long the thread with this kernel number has run. `None`: it is gone, or the kernel may not be asked.
#[must_use]
pub fn cpu_of(tid: u32) -> Option<Nanoseconds> {
    of(thread_clock(tid).ok()?)
}

/// The processor time of a thread, or the negative error number.
pub(super) fn thread_clock(tid: u32) -> Result<libc::timespec, isize> {
    // The kernel's encoding of "scheduled time of this thread": the number inverted, shifted, 4 (a thread) and 2 (scheduled).
    let (clock, mut time) = ((!tid << 3 | 0b110) as usize, libc::timespec { tv_sec: 0, tv_nsec: 0 });
    // SAFETY: the kernel writes the live `time` only.
    let result = unsafe { optional(libc::SYS_clock_gettime, [clock, (&raw mut time).addr(), 0, 0, 0, 0]) };
    if result == 0 { Ok(time) } else { Err(result) }
}

fn of(time: libc::timespec) -> Option<Nanoseconds> {
    let seconds = u64::try_from(time.tv_sec).ok()?;
    Some(Nanoseconds(seconds * BILLION + u64::try_from(time.tv_nsec).unwrap_or(0)))
}

/// Bits that look random, from a reading of the clock.
pub(crate) fn random(time: u64) -> u32 {
    (time.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32) as u32
}
