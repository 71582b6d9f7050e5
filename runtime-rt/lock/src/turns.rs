//! Lets threads that keep meeting at a lock take turns of many regions each.
//!
//! Handing a lock and its data to another processor costs more than a short region does. A mutex avoids that by putting the loser to sleep.
//! Here a thread *gives way* if its conflicts have lately come in a row: it stays away for one `TURN`. For as long again it does not, so
//! the other thread does. A thread that others may be waiting for never gives way. None of this matters for exclusion.

use core::sync::atomic::Ordering::Relaxed;

use crate::protocol::lock::Me;
use crate::protocol::watch::Turns;
use crate::sys::clock::now;

/// In nanoseconds: about the time that a mutex takes to put a thread to sleep and wake it.
const TURN: u64 = 12_000;
/// A thread that works for so many nanoseconds between conflicts gains more by running beside the others than a hand-over costs.
const WORK: u64 = 1_000;
/// Turns make conflicts rare, so a thread goes on taking them for so many nanoseconds.
const MEMORY: u64 = 2_000_000;
/// The pauses between two readings of the clock.
const PAUSES: u32 = 32;
/// How often a spinning thread looks, with one more pause each time.
const LOOKS: u32 = 24;

/// The conflicts of one acquisition, which ends when this is dropped.
#[derive(Default)]
pub(crate) struct Conflict {
    /// The thread's, from the first conflict on.
    turns: Option<&'static Turns>,
    gives_way: bool,
}

impl Conflict {
    /// This thread has met another one. Returns whether it has yet to give way.
    #[inline(never)]
    pub(crate) fn must_give_way(&mut self, me: Me) -> bool {
        let turns = &me.thread.turns;
        if self.turns.replace(turns).is_none() {
            let time = now().0;
            if time < turns.conflict.load(Relaxed) + WORK {
                turns.busy_until.store(time + MEMORY, Relaxed);
            }
            self.gives_way = (turns.until.load(Relaxed)..turns.busy_until.load(Relaxed)).contains(&time);
        }
        self.gives_way
    }

    /// Gives way, if it must.
    #[inline(never)]
    pub(crate) fn give_way(&mut self, me: Me) {
        if self.must_give_way(me) {
            let end = now().0 + TURN;
            // Counted too, since a clock may stand still.
            (0..TURN / u64::from(PAUSES)).take_while(|_| !me.thread.can_block_others() && now().0 < end).for_each(|_| pause(PAUSES));
            me.thread.turns.until.store(end + TURN, Relaxed);
            self.gives_way = false;
        }
    }
}

impl Drop for Conflict {
    fn drop(&mut self) {
        if let Some(turns) = self.turns {
            turns.conflict.store(now().0, Relaxed);
        }
    }
}

#[inline(never)]
pub(crate) fn pause(times: u32) {
    // The bound is hidden, or the loop is unrolled.
    (0..core::hint::black_box(times)).for_each(|_| core::hint::spin_loop());
}

/// Spins for some microseconds at most, and returns whether that was enough.
#[inline(never)]
pub(crate) fn spin(is_done: &dyn Fn() -> bool) -> bool {
    // The bound is hidden, or the loop is unrolled.
    (1..core::hint::black_box(LOOKS + 1)).any(|pauses| {
        pause(pauses);
        is_done()
    })
}
