//! Detects spin loops in prebuilt code, which has no hooks: a timer interrupts the thread, which is then single-stepped.
//!
//! A loop is a spin if its iterations (*laps*) have the same register values at every instruction. Its state is then the same however long
//! it has run, so the schedule does not depend on when the timer fires.
//!
//! A loop that updates a counter or a random generator in memory repeats its register values only at some instructions. Real computations
//! seldom do even that, so it counts as a spin after a long time without a step. Its memory then depends on when the timer fired, so a
//! replay may diverge.

use alloc::collections::BTreeSet;
use core::cell::{Cell, RefCell};

/// The instructions that are followed for each tick without a step, and at most.
const PER_TICK: u32 = 32;
const MOST: u32 = 1 << 16;
/// A counter in memory shows only in the flags, which never repeat so often.
const EQUAL_LAPS: u32 = 4;
/// From so many ticks without a step on, one repeated state is enough.
const LONG: u32 = 32;

#[derive(Default)]
pub(crate) struct Probe {
    /// How far the execution had come at the last tick, and how many ticks have found it there.
    ticks: Cell<([u64; 2], u32)>,
    laps: Cell<Option<Laps>>,
    /// The states that were followed since the last tick, after a long time.
    seen: RefCell<BTreeSet<u64>>,
    /// The address of a `pause` that was followed.
    pub(crate) pause: Cell<Option<usize>>,
    /// Whether the fiber that lands next was spinning, and is not making a system call.
    pub(crate) has_found: Cell<bool>,
}

#[derive(Clone, Copy, Default)]
struct Laps {
    /// The state in which each begins.
    start: u64,
    /// Hashes of the states of this one and of the one before.
    current: u64,
    last: u64,
    equal: u32,
    instructions_left: u32,
}

/// What an instruction has shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Shown {
    Nothing,
    Spin,
    /// Enough instructions were followed.
    Work,
}

impl Probe {
    /// The timer has found a thread in this state. Whether to follow it, which is done ever more rarely and for ever longer.
    pub(crate) fn begin(&self, progress: [u64; 2], start: u64) -> bool {
        let (before, ticks) = self.ticks.get();
        let ticks = if before == progress { ticks.saturating_add(1) } else { 1 };
        self.ticks.set((progress, ticks));
        self.pause.set(None);
        self.seen.take();
        let laps = Laps { start, instructions_left: ticks.saturating_mul(PER_TICK).min(MOST), ..Laps::default() };
        self.laps.set(ticks.is_power_of_two().then_some(laps));
        self.is_on()
    }

    pub(crate) fn is_on(&self) -> bool {
        self.laps.get().is_some()
    }

    pub(crate) fn end(&self) {
        self.laps.set(None);
    }

    /// An instruction has left the thread in this state.
    pub(crate) fn follow(&self, state: u64) -> Shown {
        let Some(mut laps) = self.laps.take().filter(|laps| laps.instructions_left > 0) else { return Shown::Work };
        laps.instructions_left -= 1;
        laps.current = (laps.current.rotate_left(5) ^ state).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        if state == laps.start {
            laps.equal = if laps.current == laps.last { laps.equal + 1 } else { 1 };
            laps.last = core::mem::take(&mut laps.current);
        }
        let recurs = self.ticks.get().1 >= LONG && !self.seen.borrow_mut().insert(state);
        self.laps.set((laps.equal < EQUAL_LAPS && !recurs).then_some(laps));
        if self.is_on() { Shown::Nothing } else { Shown::Spin }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(ticks: u32, state: fn(u64) -> u64) -> Option<Shown> {
        let probe = Probe::default();
        (0..ticks).for_each(|_| _ = probe.begin([1, 1], state(0)));
        assert!(probe.is_on());
        (1..10_000).map(|at| probe.follow(state(at))).find(|&shown| shown != Shown::Nothing)
    }

    #[test]
    fn a_loop_spins_if_every_instruction_repeats_or_some_do_for_long() {
        let counting = |at| if at % 3 == 1 { at } else { 7 + at % 3 };
        assert_eq!([shown(1, |at| 7 + at % 3), shown(LONG, counting)], [Some(Shown::Spin); 2]);
        assert_eq!([shown(1, counting), shown(LONG, |at| at)], [Some(Shown::Work); 2]);
    }
}
