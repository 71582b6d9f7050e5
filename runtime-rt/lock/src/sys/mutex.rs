//! The fields of glibc's `pthread_mutex_t` (and `mtx_t`) that the runtime uses. Static initializers make the layout part of the ABI.

use core::sync::atomic::{AtomicU16, AtomicU32, AtomicU64, Ordering};

/// `__kind`.
const KIND: usize = 16;
/// Its bits for robust, priority-inheriting and priority-protected mutexes.
const SPECIAL: u32 = 16 | 32 | 64;
/// `__elision` on x86-64, the upper half of `__spins` elsewhere. Both only tune how glibc waits, so any value is safe, and default
/// mutexes use neither.
const SPARE: usize = 22;

/// `__list`, which only robust mutexes use.
const LIST: usize = 24;

/// A live mutex. Only the program makes one, by passing it to an interposed function.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Mutex(usize);

impl Mutex {
    /// # Safety
    /// A mutex lives at `address` for as long as the result is used.
    #[inline(always)]
    pub(crate) unsafe fn at(address: usize) -> Self {
        Self(address)
    }

    #[inline(always)]
    pub(crate) fn address(self) -> usize {
        self.0
    }

    /// Whether a failed `trylock` leaves no trace. On an unrecoverable robust mutex, glibc's leaves it locked.
    #[inline(always)]
    pub(crate) fn can_be_tried(self) -> bool {
        // SAFETY: an aligned field of the live mutex.
        unsafe { &*core::ptr::with_exposed_provenance::<AtomicU32>(self.0 + KIND) }.load(Ordering::Relaxed) & SPECIAL == 0
    }

    /// Sixty-four bits that the holder may write, unless the mutex is of a special kind.
    #[inline(always)]
    pub(crate) fn stamp(&self) -> Option<&AtomicU64> {
        // SAFETY: an aligned field of the live mutex.
        self.can_be_tried().then(|| unsafe { &*core::ptr::with_exposed_provenance(self.0 + LIST) })
    }

    /// Sixteen bits that are zero after initialization and that the holder may write.
    #[inline(always)]
    pub(crate) fn spare(&self) -> &AtomicU16 {
        // SAFETY: an aligned field of the live mutex.
        unsafe { &*core::ptr::with_exposed_provenance(self.0 + SPARE) }
    }
}
