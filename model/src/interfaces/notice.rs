//! What the gate and the recorder are told of synchronization within libraries: by the passes around calls, and by the tool that
//! OpenMP's runtime calls (`driver/src/build/support/openmp_tasks.c`, which has these numbers too).

use super::abi::{Archive, Hook, Type};

/// `notice(address, what, site)`.
pub const HOOK: Hook = Hook {
    name: "__atomfix_notice",
    result: Type::Void,
    arguments: &[Type::Pointer, Type::U32, Type::U64],
    archives: &[Archive::Gate, Archive::Record],
};

/// `library_mutex(address, what)`: the notices from `Locks` to `Waited`, for the lock runtime.
pub const LOCK_HOOK: Hook =
    Hook { name: "__atomfix_library_mutex", result: Type::Void, arguments: &[Type::Pointer, Type::U32], archives: &[Archive::Lock] };

/// A bit of `what`: the address is that of a pointer to the mutex, which may be null.
pub const BEHIND: u32 = 1 << 8;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum Notice {
    /// What the thread has done happens before what follows an `Acquires` of this address.
    Releases = 0,
    Acquires = 1,
    /// The runtime hands out work, and another thread could take the next piece.
    SharesWork = 2,
    /// Before a call that waits for a mutex.
    Locks = 3,
    LocksShared = 4,
    /// After a call that has got one.
    Locked = 5,
    LockedShared = 6,
    /// Before a call that gives one up.
    Unlocks = 7,
    /// The same for the time of a wait, and after that wait.
    Waits = 8,
    Waited = 9,
    /// Before a call of the prebuilt function at this address.
    CallsPrebuilt = 10,
    /// Around a call of a mutex whose code has hooks. Its accesses are not the program's.
    Mutes = 11,
    Unmutes = 12,
    /// The thread has found no work, and waits for others.
    Polls = 13,
    /// After `CallsPrebuilt`: the first argument of that function is this address.
    Passes = 14,
}

impl Notice {
    #[must_use]
    pub fn from_abi(what: u32) -> Option<Self> {
        use Notice::{Acquires, CallsPrebuilt, Locked, LockedShared, Locks, LocksShared, Releases, SharesWork, Unlocks, Waited, Waits};
        let all = [Releases, Acquires, SharesWork, Locks, LocksShared, Locked, LockedShared, Unlocks, Waits, Waited, CallsPrebuilt];
        all.into_iter().chain([Self::Mutes, Self::Unmutes, Self::Polls, Self::Passes]).nth((what & !BEHIND) as usize)
    }
}
