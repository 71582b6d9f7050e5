//! Which events take and release locks. Every analysis of a trace asks here.

use super::event::{EventKind, KindCode};
use crate::base::pair::Mode;

/// What an event does to a lock, if its result is success.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Locking {
    /// Takes its object.
    Acquire {
        /// What that is.
        lock: LockKind,
        /// Whether readers can hold it together.
        shared: bool,
        /// What the thread does while it is taken.
        waits: Waits,
    },
    /// Releases its object.
    Release(LockKind),
    /// Releases the mutex of a condition wait. Its object is the condition.
    Wait,
}

/// What can be taken and released.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LockKind {
    /// A mutex, spin lock or reader-writer lock of the program.
    Mutex,
    /// A semaphore, which is a lock only by the program's convention.
    Semaphore,
    /// A lock that hardening has injected.
    Injected,
}

/// How long an acquisition waits for its lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Waits {
    /// Until it is free.
    Forever,
    /// Until it is free, or its time limit has passed.
    UntilTimeout,
    /// It fails at once.
    Never,
}

impl KindCode {
    /// What it does to a lock.
    #[must_use]
    pub fn locking(self) -> Option<Locking> {
        use EventKind::*;
        use LockKind::{Injected, Mutex, Semaphore};
        let acquire = |lock, shared, waits| Some(Locking::Acquire { lock, shared, waits });
        match self.kind() {
            Lock | WaitReacquire => acquire(Mutex, false, Waits::Forever),
            TimedLock => acquire(Mutex, false, Waits::UntilTimeout),
            TryLock => acquire(Mutex, false, Waits::Never),
            ReadLock => acquire(Mutex, true, Waits::Forever),
            TryReadLock => acquire(Mutex, true, Waits::Never),
            SemWait => acquire(Semaphore, false, Waits::Forever),
            SemTryWait => acquire(Semaphore, false, Waits::Never),
            Acquire { mode } => acquire(Injected, mode == Mode::R, Waits::Forever),
            Unlock => Some(Locking::Release(Mutex)),
            SemPost => Some(Locking::Release(Semaphore)),
            Release | Revoke => Some(Locking::Release(Injected)),
            WaitRelease { .. } => Some(Locking::Wait),
            Start | Exit | ExitProcess | Fail | Create { .. } | Join { .. } | Access { .. } | CompareAndSwap { .. } => None,
            LockTimeout { .. } | Waiting | WaitTimeout { .. } | WaitSpurious { .. } | Interrupted { .. } | Signal | Broadcast => None,
            Degrade | BarrierArrive | BarrierLeave | OnceEnter | OnceLeave | FutexWait | FutexReturn | FutexWake => None,
            Yield | Sleep | External => None,
        }
    }

    /// Whether it takes a mutex or reader-writer lock of the program, and then how long it waits for that.
    #[must_use]
    pub fn takes_mutex(self) -> Option<Waits> {
        match self.locking()? {
            Locking::Acquire { lock: LockKind::Mutex, waits, .. } => Some(waits),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_code_has_its_kind() {
        KindCode::all().for_each(|code| assert_eq!(code.kind().code(), code));
    }

    #[test]
    fn attempts_and_the_ends_of_waits_take_mutexes_too() {
        let taking: Vec<_> = KindCode::all().filter(|code| code.takes_mutex().is_some()).map(KindCode::word).collect();
        assert_eq!(taking, ["lock", "try-lock", "read-lock", "try-read-lock", "wait-return", "timed-lock"]);
    }
}
