//! The table through which the runtime pauses the locks of a hardened build (plan schema 3), and the hooks that precautions call.
//!
//! [`TABLE`] is an array of cache lines of [`LINE`] bytes. Words default to 64 bits; unlisted bytes are zero. Version 1 lacks the last
//! three parts. To choose which precaution to pause, the runtime divides the cost of each by its *weight*.
//!
//! | lines | content |
//! |---|---|
//! | 1 | word 0: the version, 1 or 2. Word 1: the budget in millionths of the wall time, or [`DEFAULT`] or [`UNLIMITED`] |
//! | as many as needed | a *switch* for each lock: one byte, 0 while the lock is on. Hardened code tests it before it calls a hook |
//! | 1 for each lock | its *meter*. Word 0: 0 for a repair, else the weight. Word 1 of a repair: a byte for each [`Pending`] |
//! | as many as needed | a *live bit* for each lock, in 32-bit words: 1 while its switch is on. One instruction tests a function's locks |
//! | as many as needed | a byte for each lock: which calls on the program's mutexes the runtime must observe for it |
//! | as many as needed | a watch record for each precaution that looks for data races (`watch`) |

use super::abi::{self, Archive, Hook};

/// The symbol, which is hidden. A program that does not define it has no precautions.
pub const TABLE: &str = "__atomfix_budget";
/// The bytes of a line, and the table's alignment.
pub const LINE: usize = 64;
/// Where the switch of the first lock is, in bytes.
pub const SWITCHES: usize = LINE;
/// The budget of a plan that names none.
pub const DEFAULT: u64 = u64::MAX - 1;
/// The budget under which nothing pauses.
pub const UNLIMITED: u64 = u64::MAX;
/// One percent as a budget.
pub const PERCENT: u64 = 10_000;

/// The weight of a precaution on a data race. Lighter ones have no known fault, and get a smaller part of the budget.
pub const RACE: u64 = 16;
/// The weight of one that only closes gaps between critical sections, and of no other.
pub const GAP: u64 = 1024;

/// Hooks of locks, each with the one that a precaution calls in its place. That does the same, and now and then times it.
pub const METERED: [(Hook, Hook); 7] = [
    metered(abi::LOCK_ACQUIRE, "__atomfix_metered_acquire"),
    metered(abi::LOCK_RELEASE, "__atomfix_metered_release"),
    metered(abi::LOCK_GLANCE, "__atomfix_metered_glance"),
    metered(abi::SCOPE_OPEN, "__atomfix_metered_scope_open"),
    metered(abi::SCOPE_CLOSE, "__atomfix_metered_scope_close"),
    metered(abi::SCOPE_LOCK, "__atomfix_metered_scope_lock"),
    metered(abi::SCOPE_PIN, "__atomfix_metered_scope_pin"),
];

const fn metered(hook: Hook, name: &'static str) -> (Hook, Hook) {
    (hook, Hook { name, archives: &[Archive::Lock], ..hook })
}

/// What a repair has yet to do in this process. Each is a byte of its meter that is 1 until then.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Pending {
    /// To be acquired. Hardened code clears it.
    Entry = 8,
    /// To keep a mutex of the program between two critical sections. Whatever keeps it clears it.
    Reservation = 9,
}

impl Pending {
    /// All of them, in the order in which they happen.
    pub const ALL: [Self; 2] = [Self::Entry, Self::Reservation];

    /// Its word in statistics.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Entry => "never-entered",
            Self::Reservation => "never-reserved",
        }
    }

    /// Where its byte is for one of so many locks.
    #[must_use]
    pub const fn place(self, lock: usize, locks: usize) -> usize {
        meters(locks) + lock * LINE + self as usize
    }
}

/// Where the meter of the first lock is, in bytes.
#[must_use]
pub const fn meters(locks: usize) -> usize {
    SWITCHES + locks.next_multiple_of(LINE)
}

/// Word 0 of a table that has all parts.
pub const VERSION: u64 = 2;

/// Where the live bits are, in bytes.
#[must_use]
pub const fn live_bits(locks: usize) -> usize {
    meters(locks) + locks * LINE
}

/// Where the [`Need`] of the first lock is, in bytes.
#[must_use]
pub const fn needs(locks: usize) -> usize {
    live_bits(locks) + locks.div_ceil(8).next_multiple_of(LINE)
}

/// What a lock needs to see of the calls on the program's mutexes, the most first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum Need {
    /// Every call, since it reserves mutexes.
    Calls = 0,
    /// Those that wait, since a cycle may pass through them.
    Waits = 1,
    /// None: it has no holds in the runtime.
    Nothing = 2,
}
