//! Whether any thread may have a pin, a reservation or a precaution's hold. While none can, the program's mutex calls skip their checks.
//!
//! | state | `LIVE` | `FRESH` | becomes |
//! |---|---|---|---|
//! | dormant | 0 | 0 | fresh, by a hook |
//! | fresh | 1 | 1 | fading, by `fade` |
//! | fading | 1 | 0 | fresh, by a hook; dormant, by `end` |
//!
//! A hook writes its thread's record, fences, and then reads the word, which it writes only if that is not fresh. `end` reads the word, fences,
//! and then reads all records. So it either sees the record, or the hook changes the word.
//!
//! Bits 2-7 are the caller's flags, so that one instruction tests all. Bits 8-31 tell one fading from the next, and are zero when dormant.

use super::atomic::{AtomicU32, Ordering, constructor, fence, fence_after_swap};
use super::domain::Domain;

/// See the module's table.
pub const LIVE: u32 = 1;
const FRESH: u32 = 2;
const FLAGS: u32 = 0xfc;

/// The state. Every lock call reads its first word, so it shares its cache line with nothing.
#[derive(Debug, Default)]
#[repr(C, align(64))]
pub struct Activity {
    word: AtomicU32,
    fadings: AtomicU32,
}

impl Activity {
    constructor! {
        /// Dormant, without flags.
        #[must_use]
        pub fn new() -> Self {
            Self { word: AtomicU32::new(0), fadings: AtomicU32::new(0) }
        }
    }

    /// The word now.
    #[inline(always)]
    #[must_use]
    pub fn word(&self) -> u32 {
        self.word.load(Ordering::Acquire)
    }

    /// After a hook has written its record and fenced. If not, `refresh` must follow.
    #[inline(always)]
    #[must_use]
    pub fn is_fresh(&self) -> bool {
        self.word() & FRESH != 0
    }

    /// Makes it fresh.
    pub fn refresh(&self) {
        self.word.fetch_or(LIVE | FRESH, Ordering::SeqCst);
        fence_after_swap();
    }

    /// Makes it fade, and returns whether it was fresh.
    pub fn fade(&self) -> bool {
        let number = self.fadings.fetch_add(1, Ordering::Relaxed) << 8;
        self.update(|word| (word & FRESH != 0).then_some(word & FLAGS | LIVE | number))
    }

    /// Makes it dormant if it is fading, no thread has anything, and it `may` then.
    pub fn end(&self, domain: &Domain, may: fn() -> bool) {
        let seen = self.word();
        fence(Ordering::SeqCst);
        let _ = seen & (LIVE | FRESH) == LIVE && are_quiet(domain) && may() && self.update(|word| (word == seen).then_some(word & FLAGS));
    }

    /// Replaces the flags, and returns whether that changed them.
    pub fn set_flags(&self, flags: u32) -> bool {
        self.update(|word| Some(word & !FLAGS | flags).filter(|&next| next != word))
    }

    fn update(&self, change: impl Fn(u32) -> Option<u32>) -> bool {
        self.word.try_update(Ordering::SeqCst, Ordering::SeqCst, change).is_ok()
    }
}

/// Of all threads, since one that rests may have a pin.
#[inline(never)]
fn are_quiet(domain: &Domain) -> bool {
    domain.slots().all(|slot| domain.thread(slot).is_quiet())
}
