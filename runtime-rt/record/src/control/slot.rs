//! The one way in which a thread is paused: at some memory, until another thread makes a conflicting access or its patience ends.
//!
//! `pauses`, `trap` and `wanted` decide where, when and for how long. A slot has at most one paused thread, and at most one other thread
//! ends that pause.

use core::sync::atomic::AtomicU64;
use core::sync::atomic::Ordering::Relaxed;

/// Where a thread is paused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Paused {
    /// Not 0. Addresses of a process have at most 48 bits.
    pub(super) address: usize,
    /// What else the thread that ends the pause must know.
    pub(super) tag: u16,
}

/// One word, which orders no other memory.
///
/// | value | meaning |
/// |---|---|
/// | `FREE` | No thread is paused. |
/// | `OVER` | The pause has ended, and its thread has yet to free the slot. |
/// | any other | A thread is paused: its address, and below that its tag. |
#[derive(Debug, Default)]
pub(super) struct Slot(AtomicU64);

const FREE: u64 = 0;
const OVER: u64 = u64::MAX;

impl Slot {
    pub(super) fn is_free(&self) -> bool {
        self.0.load(Relaxed) == FREE
    }

    /// Whether this thread gets the slot. It then calls [`Self::wait`] and [`Self::free`].
    pub(super) fn take(&self, Paused { address, tag }: Paused) -> bool {
        self.0.compare_exchange(FREE, (address as u64) << u16::BITS | u64::from(tag), Relaxed, Relaxed).is_ok()
    }

    /// Sleeps once for each of the `steps`, until another thread ends the pause. Returns whether one did.
    pub(super) fn wait(&self, steps: impl Iterator, mut sleep: impl FnMut()) -> bool {
        steps.take_while(|_| self.0.load(Relaxed) != OVER).for_each(|_| sleep());
        self.0.swap(OVER, Relaxed) == OVER
    }

    /// Also for a forked child, which lacks the paused thread.
    pub(super) fn free(&self) {
        self.0.store(FREE, Relaxed);
    }

    /// Before an access: ends the pause if the access conflicts with it, and returns it.
    #[inline]
    #[expect(clippy::cast_possible_truncation, reason = "both parts are kept")]
    pub(super) fn end_if(&self, conflicts: impl FnOnce(Paused) -> bool) -> Option<Paused> {
        let word = self.0.load(Relaxed);
        let paused = Paused { address: (word >> u16::BITS) as usize, tag: word as u16 };
        (word != FREE && word != OVER && conflicts(paused) && self.0.compare_exchange(word, OVER, Relaxed, Relaxed).is_ok())
            .then_some(paused)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PAUSED: Paused = Paused { address: 0x7fff_ffff_fff8, tag: u16::MAX };

    #[test]
    fn one_conflicting_access_ends_a_pause() {
        let (slot, mut steps) = (Slot::default(), 0);
        assert!(slot.end_if(|_| true).is_none() && slot.take(PAUSED) && !slot.take(PAUSED));
        let was_ended = slot.wait(0..10, || {
            steps += 1;
            assert_eq!(slot.end_if(|_| steps == 3), (steps == 3).then_some(PAUSED));
        });
        assert_eq!((was_ended, steps, slot.end_if(|_| true), slot.is_free()), (true, 3, None, false));
    }

    #[test]
    fn a_pause_that_has_run_out_cannot_be_ended() {
        let slot = Slot::default();
        assert!(slot.take(PAUSED) && !slot.wait(0..10, || ()) && slot.end_if(|_| true).is_none());
        slot.free();
        assert!(slot.take(PAUSED));
    }
}
