//! The fields of glibc's `pthread_mutex_t` (and `mtx_t`) that the runtime reads. Static initializers make the layout part of the ABI.

use core::sync::atomic::{AtomicU32, Ordering};

use super::clock::Nanoseconds;

/// `__lock`, `__count` and `__owner`.
const WORD: usize = 0;
const COUNT: usize = 4;
const OWNER: usize = 8;
/// `__kind`.
const KIND: usize = 16;
/// Its bits for robust, priority-inheriting and priority-protected mutexes.
const SPECIAL: u32 = 16 | 32 | PROTECTED;
const PROTECTED: u32 = 64;
/// The bit of one that several processes may use.
const SHARED: u32 = 128;

/// A live mutex. The program makes one by passing it to a stand-in, or by accessing the object that has it.
#[derive(Clone, Copy, Debug)]
#[repr(transparent)]
pub(crate) struct Mutex(usize);

/// The first word of a lock that this thread is about to write.
///
/// # Safety
/// A lock lives at `address`.
#[inline(always)]
pub(crate) unsafe fn peek(address: usize) -> u32 {
    super::memory::claim_line(address);
    // SAFETY: an aligned field of the caller's lock.
    unsafe { &*core::ptr::with_exposed_provenance::<AtomicU32>(address) }.load(Ordering::Relaxed)
}

/// Sleeps for so long if the mutex at `address` is owned by this thread, and returns whether it was. The mutex may have been freed.
pub(crate) fn nap_while_owned(address: usize, tid: u32, length: Nanoseconds) -> bool {
    super::futex::wait_at(address + OWNER, tid, length)
}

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
        self.field(KIND) & SPECIAL == 0
    }

    /// False if it is destroyed, and for most memory that was never initialized.
    pub(crate) fn is_valid(self) -> bool {
        self.has_valid_kind() && (!self.can_be_tried() || self.field(WORD) <= 2)
    }

    #[inline(always)]
    pub(crate) fn has_valid_kind(self) -> bool {
        self.field(KIND) & !model::abi::MUTEX_KINDS == 0
    }

    /// Whether a lock call is unlikely to wait.
    #[inline(always)]
    pub(crate) fn seems_free(self) -> bool {
        // SAFETY: the live mutex.
        unsafe { peek(self.0) == 0 }
    }

    /// Whether it is unlocked, and of a kind whose word is then zero.
    #[inline(always)]
    pub(crate) fn is_plainly_free(self) -> bool {
        self.field(WORD) == 0
    }

    /// Whether its owner is no thread of this process: it has ended, or stayed with the parent at a fork.
    pub(crate) fn is_orphaned(self) -> bool {
        let owner = self.owner();
        owner != 0 && self.field(KIND) & SHARED == 0 && !super::thread::lives(owner) && self.owner() == owner
    }

    /// Whether threads may sleep for it. Only for one that `can_be_tried`.
    pub(crate) fn may_have_sleepers(self) -> bool {
        self.field(WORD) > 1
    }

    /// Whether some thread has it locked.
    pub(crate) fn is_locked(self) -> bool {
        // The other bits are the priority ceiling, or the flags of a robust futex.
        self.field(WORD) & if self.field(KIND) & PROTECTED == 0 { 0x3fff_ffff } else { 3 } != 0
    }

    /// The kernel's number of that thread; 0 for a moment after it has locked and before it unlocks.
    pub(crate) fn owner(self) -> u32 {
        self.field(OWNER)
    }

    /// Whether its owner has locked it more than once.
    pub(crate) fn is_relocked(self) -> bool {
        self.field(COUNT) > 1
    }

    #[inline(always)]
    fn field(self, offset: usize) -> u32 {
        // SAFETY: an aligned field of the live mutex.
        unsafe { &*core::ptr::with_exposed_provenance::<AtomicU32>(self.0 + offset) }.load(Ordering::Acquire)
    }
}
