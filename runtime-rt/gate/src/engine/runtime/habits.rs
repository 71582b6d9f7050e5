//! On-demand scheduling points (*habits*), enabled when a program first uses a feature that needs them, such as cancellation.
//!
//! A habit stays on once it is learned. The execution that reveals it lacks the earlier points, so it ends there, and the exploration (or
//! replay) restarts with them.

use core::cell::Cell;

use explorer::protocol::machine::{CURRENT, STALL_BITS};
use explorer::protocol::page::{
    COARSE, FIXED_PROCESS_ID, LATE_WAKE_UPS, LEARNED, LINUX_SIGNALS, REUSES_THREADS, TASKS, UNTIL_WEAK, VIRTUAL_FILE_TIMES, Word,
};
use model::event::Range;

use super::instance::{Engine, Stop};
use crate::engine::host::control;

/// Something that few programs do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub(crate) enum Habit {
    /// It looks whether threads have ended without waiting for that: the end of a thread shows in a word.
    LooksForEnds = 0,
    /// Threads interrupt each other, by signals or cancellation: each point of a thread is preceded by a look whether it was.
    Interrupts = 1,
    /// Signals are sent to the process, which any thread may take: those who look for one have to do with each other.
    SignalsForAll = 2,
    /// A thread asks for a name that another one gives: each name shows in a word.
    AsksForNames = 3,
    /// A call initializes a synchronization object while a thread that uses it is alive: such calls are writes.
    InitializesLate = 7,
    /// A small block goes to the thread that frees it, as in glibc's thread cache, and not back to the one that allocated it.
    ReusesFreed = 4,
    /// It runs async tasks: the choices of their runtime are steps.
    Tasks = 13,
    /// It draws random numbers from the kernel: their seed is a choice in the first step.
    Random = 14,
    /// It hands out pointers to pointers, whose number of accesses does not depend on uninitialized memory. In older schedules it does.
    FixedNumbers = 26,
    /// It has failed after too long a stall across a timer of the initial thread (`time::stall_limit`).
    HoldsInitialTimers = 22,
    /// The same for any other thread.
    HoldsOtherTimers = 23,
    /// Not learned but asked for: `page::LATE_WAKE_UPS`.
    LateWakeUps = 11,
    /// Likewise: `page::REUSES_THREADS`.
    ReusesThreads = 12,
    /// Likewise: `page::FIXED_PROCESS_ID`.
    FixedProcessId = 27,
    /// Likewise: `page::COARSE`.
    Coarse = 28,
    /// Likewise: `page::LINUX_SIGNALS`.
    LinuxSignals = 29,
    /// Likewise: `page::VIRTUAL_FILE_TIMES`.
    VirtualFileTimes = 30,
}

impl Habit {
    /// Habits are told to other processes together with the memory that is shared, as a byte of it at which there is none.
    pub(crate) fn range(self) -> Range {
        const NOWHERE: u64 = 0xffff_ff00_0000_0000;
        Range { address: NOWHERE + 16 * self as u64, length: 1 }
    }
}

const _: () = assert!(1 << Habit::LateWakeUps as u8 == LATE_WAKE_UPS && 1 << Habit::ReusesThreads as u8 == REUSES_THREADS);
const _: () = assert!(1 << Habit::Tasks as u8 == TASKS && 1 << Habit::FixedProcessId as u8 == FIXED_PROCESS_ID);
const _: () = assert!(1 << Habit::Coarse as u8 == COARSE && 1 << Habit::LinuxSignals as u8 == LINUX_SIGNALS);
const _: () = assert!(1 << Habit::VirtualFileTimes as u8 == VIRTUAL_FILE_TIMES);

const LEARNED_HABITS: [Habit; LEARNED.count_ones() as usize] = [
    Habit::LooksForEnds,
    Habit::Interrupts,
    Habit::SignalsForAll,
    Habit::AsksForNames,
    Habit::InitializesLate,
    Habit::Random,
    Habit::FixedNumbers,
    Habit::HoldsInitialTimers,
    Habit::HoldsOtherTimers,
];
const _: () = {
    let mut rest = LEARNED_HABITS.as_slice();
    while let [habit, later @ ..] = rest {
        assert!(LEARNED & 1 << *habit as u8 != 0);
        rest = later;
    }
};

/// The habits of a program.
#[derive(Default)]
pub(crate) struct Habits {
    known: Cell<u64>,
    /// Set while failing schedules are run again. They are stored with the habits that they were found with, so none may be added.
    pub(crate) are_final: Cell<bool>,
}

impl Habits {
    /// Takes over what is known with the memory that is shared.
    pub(crate) fn know(&self, shared: &[Range]) {
        for habit in LEARNED_HABITS.into_iter().chain([Habit::Tasks]) {
            if shared.contains(&habit.range()) {
                self.add(habit);
            }
        }
    }

    pub(crate) fn add(&self, habit: Habit) {
        self.known.set(self.known.get() | 1 << habit as u8);
    }

    /// Takes over what is known from another run.
    pub(crate) fn adopt(&self, habits: u64) {
        const REPORTED: u64 =
            (0xffff & !UNTIL_WEAK) | LEARNED | CURRENT | STALL_BITS | FIXED_PROCESS_ID | COARSE | LINUX_SIGNALS | VIRTUAL_FILE_TIMES;
        self.known.set(self.known.get() | habits & REPORTED);
    }

    /// All of them, as others are told.
    pub(crate) fn all(&self) -> u64 {
        self.known.get()
    }

    /// False in the schedules and checkpoints of older releases.
    pub(crate) fn is_current(&self) -> bool {
        self.known.get() & CURRENT != 0
    }

    /// Whether it is one of the program's.
    #[inline]
    pub(crate) fn has(&self, habit: Habit) -> bool {
        self.known.get() & (1 << habit as u8) != 0
    }
}

/// In a fiber: the program does this. Returns when that was known from the beginning.
pub(crate) fn show(engine: &Engine, habit: Habit) {
    if !learn(engine, habit) && !engine.prebuilt.is_starting.get() {
        engine.leave_for_good(Stop::Learnt);
    }
}

/// The program does this. Whether that was known; if not, the execution has to end.
pub(crate) fn learn(engine: &Engine, habit: Habit) -> bool {
    let is_known = engine.points.habits.has(habit) || (engine.serves() && matches!(habit, Habit::Interrupts | Habit::SignalsForAll));
    if !is_known && !engine.points.habits.are_final.get() {
        engine.points.habits.add(habit);
        engine.shadow.borrow_mut().share(&[habit.range()]);
        control::set(Word::Habits, engine.points.habits.all());
    }
    is_known
}
