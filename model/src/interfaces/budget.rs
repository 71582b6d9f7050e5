//! The table through which the runtime pauses the locks of a hardened build (plan schema 3), and the hooks that precautions call.
//!
//! [`TABLE`] is an array of cache lines of [`LINE`] bytes. Words default to 64 bits; unlisted bytes are zero.
//!
//! | lines | content |
//! |---|---|
//! | 1 | word 0: 1. Word 1: the budget in millionths of the wall time, or [`DEFAULT`] or [`UNLIMITED`]. Word 2: the number of regions |
//! | as many as needed | a *switch* for each lock: one byte, 0 while the lock is on. Hardened code tests it before it calls a hook |
//! | 1 for each lock | its *meter*. Word 0: [`PRECAUTION`] and [`LISTS_USES`], and in the upper half where its known threads are. Word 1 of a repair: a byte for each [`Pending`] |
//! | as many as needed | a *live bit* for each lock, in 32-bit words: 1 while its switch is on. One instruction tests a function's locks |
//! | as many as needed | a byte for each lock: which calls on the program's mutexes the runtime must observe for it |
//! | as many as needed | each [`Region`] of the precautions that have a known fault |
//! | 5 for each of those | its known threads ([`ARRIVE`]) |

use super::abi::Type::{Pointer, U32, Void};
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

/// Hooks of locks, each with the one that a precaution calls in its place. That does the same, and counts the call.
pub const METERED: [(Hook, Hook); 5] = [
    metered(abi::LOCK_ACQUIRE, "__atomfix_metered_acquire"),
    metered(abi::LOCK_GLANCE, "__atomfix_metered_glance"),
    metered(abi::SCOPE_OPEN, "__atomfix_metered_scope_open"),
    metered(abi::SCOPE_LOCK, "__atomfix_metered_scope_lock"),
    metered(abi::SCOPE_PIN, "__atomfix_metered_scope_pin"),
];

/// `touch(lock, address, bytes, writes)`: the lock [wants that](WANTS_USES), and a use of its data follows. A null address stands for all of it.
pub const TOUCH: Hook =
    Hook { name: "__atomfix_touch", result: Void, arguments: &[Pointer, Pointer, U32, U32], archives: &[Archive::Lock] };
/// The bit in a meter of a lock that may pause.
pub const PRECAUTION: u32 = 1;
/// That of one whose plan lists its uses.
pub const LISTS_USES: u32 = 2;
/// The byte of a meter that is 1 from a wait for its lock until that pauses or is pinned.
pub const WANTS_USES: usize = 63;

/// `arrive(lock, known)`: the lock is not on, and this byte among its known threads is zero. The byte's place there is the lowest byte of the
/// thread's number, plus a hash of the function from 1 to 64.
pub const ARRIVE: Hook = Hook { name: "__atomfix_arrive", result: Void, arguments: &[Pointer, Pointer], archives: &[Archive::Lock] };
/// The bytes of a lock's known threads.
pub const KNOWN: usize = 256 + 64;
/// Where glibc keeps a thread's number in its control block. If a version does not, all threads count as one.
pub const THREAD: u64 = 0x2d0;

/// What the log says of a region at which threads have met.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub struct Region {
    /// The key of its function.
    pub function: u64,
    /// The number of its lock.
    pub lock: u32,
    /// That of its acquire.
    pub label: u32,
    /// Its first access.
    pub node: u32,
    /// 1 if that writes.
    pub writes: u32,
}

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

/// Where the byte [`WANTS_USES`] is for one of so many locks.
#[must_use]
pub const fn wants_uses(lock: usize, locks: usize) -> usize {
    meters(locks) + lock * LINE + WANTS_USES
}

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

/// Where the first [`Region`] is, in bytes.
#[must_use]
pub const fn regions(locks: usize) -> usize {
    (needs(locks) + locks).next_multiple_of(LINE)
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
