//! Emulates `getrandom` and the random devices with a seeded generator.
//!
//! Once the program is known to use random numbers ([`Habit::Random`]), the strategy chooses the seed in each execution's first step. So
//! the schedule still determines the whole execution. Schedules without that choice use seed 0.

use explorer::interface::strategy::{Pick, Strategy};
use explorer::protocol::page::RANDOM_NUMBERS;
use explorer::random::split_mix;

use crate::engine::host::control;
use crate::engine::runtime::habits::{self, Habit};
use crate::engine::runtime::instance::Engine;
use crate::sys::given;

/// A systematic search is repeated for each.
const SEEDS: u32 = 32;

/// In the first step of an execution: has the strategy choose the seed, if the program draws numbers. Returns that option.
#[cold]
pub(crate) fn choose_seed(engine: &Engine, strategy: &mut dyn Strategy) -> Option<u32> {
    let option = engine.points.habits.has(Habit::Random).then(|| strategy.pick(&Pick::Value { options: SEEDS }))?;
    engine.syscalls.entropy.set(u64::from(option) << 32);
    Some(option)
}

/// Fills the program's memory with random bytes.
pub(crate) fn fill(engine: &Engine, address: usize, length: usize) {
    if length > 0 && !engine.prebuilt.is_starting.get() && engine.overlap.get().is_none() && !engine.serves() {
        if !engine.search.is_replay.get() {
            habits::show(engine, Habit::Random);
        }
        control::note_bit(RANDOM_NUMBERS);
        engine.syscalls.has_drawn.set(true);
    }
    let mut state = engine.syscalls.entropy.get();
    for at in 0..length {
        let [byte, ..] = split_mix(&mut state).to_le_bytes();
        // SAFETY: the program passes so many bytes.
        unsafe { given::place::<u8>((address + at) as u64).write(byte) };
    }
    engine.syscalls.entropy.set(state);
}
