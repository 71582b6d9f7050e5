//! How a hardened build looks for data races in the regions of its precautions: the hooks, and each lock's *watch record*.
//!
//! The records follow the other parts of [`budget::TABLE`], and are zero at first. A lock's meter has the number of its record plus one,
//! as 16 bits at [`NUMBER`].
//!
//! | bytes | content |
//! |---|---|
//! | 0 | not zero while calls are to be watched. Hardened code tests it |
//! | 1 to 127 | the runtime's own |
//! | 128 to 639 | a byte for each thread and function, by a hash: not zero if the paused lock *knows* them. Otherwise hardened code calls [`VISIT`] |

use super::abi::Type::{Pointer, U32, U64, Void};
use super::abi::{Archive, Hook, Type};
use super::budget::{self, LINE};

/// A byte in the table's first line: not zero while the runtime wants to hear of accesses.
pub const NOTING: usize = 16;
/// Where a meter has the number of its record.
pub const NUMBER: usize = 62;
/// Where a record has its known threads. A function adds a byte of its key, and a byte of the thread's number.
pub const KNOWN: usize = 2 * LINE;
/// The bytes of a record.
pub const BYTES: usize = KNOWN + 2 * 256;
/// Where glibc keeps a thread's number in its control block. If a version does not, all threads count as one.
pub const THREAD: u64 = 0x2d0;

/// Where the record of this number is, in the table of so many locks.
#[must_use]
pub const fn record(number: usize, locks: usize) -> usize {
    (budget::needs(locks) + locks).next_multiple_of(LINE) + number * BYTES
}

const fn hook(name: &'static str, result: Type, arguments: &'static [Type]) -> Hook {
    Hook { name, result, arguments, archives: &[Archive::Lock] }
}

/// `visit(lock, known, writes)`: the lock is not on, and this byte of its record is zero. `writes` is 0 if the function acquires it only in read mode.
pub const VISIT: Hook = hook("__atomfix_watch_visit", Void, &[Pointer, Pointer, U32]);
/// `begin(lock, function_key, evidence, frame) -> watches`: before an acquire. `evidence` has [`LISTED`] and [`STATIC`] if only such
/// accesses count, and [`BY_OBJECT`], [`IN_REGIONS`] and [`SHARED`].
pub const BEGIN: Hook = hook("__atomfix_watch_begin", U32, &[Pointer, U64, U32, Pointer]);
/// `note(address, length, function_key, node, flags)`: a watched call has made a plain access.
pub const NOTE: Hook = hook("__atomfix_watch_note", Void, &[Pointer, U64, U64, U32, U32]);
/// `step(what, address, length)`: a watched call is about to do what `ACQUIRES` or a constant beside it says. The address is
/// null where it is not known.
pub const STEP: Hook = hook("__atomfix_watch_step", Void, &[U32, Pointer, U64]);
/// `close(lock, frame)`: before a release.
pub const CLOSE: Hook = hook("__atomfix_watch_close", Void, &[Pointer, Pointer]);
/// `end(lock, frame) -> watches`: after that release. The call is still watched if that is for another lock.
pub const END: Hook = hook("__atomfix_watch_end", U32, &[Pointer, Pointer]);

/// A flag of `NOTE`: the access writes.
pub const WRITES: u32 = 1;
/// It ends with the first zero byte.
pub const STRING: u32 = 1 << 1;
/// It lies in a static variable.
pub const STATIC: u32 = 1 << 2;
/// A precaution of the plan names it.
pub const LISTED: u32 = 1 << 3;
/// A flag of `BEGIN`: the lock keeps apart only calls that lock the same object.
pub const BY_OBJECT: u32 = 1 << 4;
/// Another: every use of the lock's data lies in its regions, so only a race of two holds that exclude each other counts.
pub const IN_REGIONS: u32 = 1 << 5;
/// Another: the acquire is in read mode.
pub const SHARED: u32 = 1 << 6;

/// A `STEP`: later accesses may be ordered after those of other threads.
pub const ACQUIRES: u32 = 0;
/// The same, and earlier ones may be ordered before theirs.
pub const SYNCHRONIZES: u32 = 1;
/// It may get memory that another thread has freed.
pub const ALLOCATES: u32 = 2;
/// It may free at most `length` bytes at `address`.
pub const FREES: u32 = 3;
/// An exception leaves the region.
pub const LEAVES: u32 = 4;
/// It locks the object at `address` for the lock whose address is in `length`.
pub const LOCKS: u32 = 5;
