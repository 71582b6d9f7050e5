//! Detects that a new synchronization object has replaced an old one at the same address, by a marker (*stamp*) in its memory.
//!
//! The model keeps each object's state by address, but a program makes a new object at an old address without telling anyone: by a static
//! initializer, a constructor or `memset`. So, like the C library, the gate leaves a word in the object's memory while its state is not the
//! initial one. If that word has changed by the next operation, the object is a new one.
//!
//! | object | offset | word |
//! |---|---|---|
//! | mutex | 24, a link of the robust list | `BUSY` unless it is free and consistent |
//! | reader-writer lock | 16, padding | `BUSY` while it is held |
//! | condition variable | 44, a signal count that is reset before its first use | `BUSY` while threads wait |
//! | semaphore | 0 | its count |
//! | `once` | 0 | the C library's own three states |
//! | Rust's `Mutex` and `RwLock` | 0 | `BUSY` while it is held |
//! | Rust's parker | 0 | its token |
//!
//! None of these words disturbs the C library, which takes over in a forked child. Spin locks and barriers are made only by calls.

use super::lock::Lock;
use super::objects::{Object, State};
use super::waiting::{Condition, Once};

/// Small, like all words of a live object (`engine::runtime::lifetimes`).
const BUSY: u32 = 0xa7f;
const ONCE_RUNNING: u32 = 1;
/// What the C library leaves in a `once` whose routine has returned.
pub(crate) const ONCE_DONE: u32 = 2;

// The length of an object's range tells its type. Most of Rust's have four bytes, so they are named by fewer.
pub(crate) const RUST_MUTEX: u32 = 1;
pub(crate) const RUST_CONDVAR: u32 = 2;
pub(crate) const RUST_PARKER: u32 = 3;
pub(crate) const RUST_RWLOCK: u32 = 8;

/// The word that stands for an object's state, and where it belongs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Stamp {
    pub(crate) address: u64,
    pub(crate) word: u32,
}

impl Object {
    /// `None` for spin locks, barriers, futex words and the events of a test.
    #[inline]
    pub(crate) fn stamp(&self) -> Option<Stamp> {
        let is = |size: usize| self.range.length as usize == size;
        let busy = |is_busy: bool| if is_busy { BUSY } else { 0 };
        let (offset, word) = match &self.state {
            State::Lock(lock) if is(size_of::<libc::pthread_mutex_t>()) => (24, busy(!lock.is_as_new())),
            State::Lock(lock) if is(size_of::<libc::pthread_rwlock_t>()) => (16, busy(!lock.is_as_new())),
            State::Condition(condition) if is(size_of::<libc::pthread_cond_t>()) => (44, busy(!condition.waiters.is_empty())),
            State::Semaphore(count) if is(size_of::<libc::sem_t>()) => (0, *count),
            State::Lock(lock) if [RUST_MUTEX, RUST_RWLOCK].contains(&self.range.length) => (0, busy(!lock.is_as_new())),
            State::Semaphore(count) if self.range.length == RUST_PARKER => (0, *count),
            State::Once(Once::New) => (0, 0),
            State::Once(Once::Running(_)) => (0, ONCE_RUNNING),
            State::Once(Once::Done) => (0, ONCE_DONE),
            State::Lock(_) | State::Condition(_) | State::Semaphore(_) | State::Barrier(_) => return None,
        };
        Some(Stamp { address: self.range.address + offset, word })
    }

    /// The state of the new object in its place, if its memory holds `found` where its stamp should be.
    pub(crate) fn successor(&self, found: u32) -> Option<State> {
        let new = match &self.state {
            State::Lock(lock) => State::Lock(Lock::new(lock.kind)),
            State::Condition(_) => State::Condition(Condition::default()),
            State::Semaphore(_) => State::Semaphore(found),
            State::Once(_) => State::Once(if found == ONCE_DONE { Once::Done } else { Once::New }),
            State::Barrier(_) => return None,
        };
        (new != self.state).then_some(new)
    }
}
