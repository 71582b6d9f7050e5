//! Library calls as single accesses. When operations are recorded, whatever the C++ library's templates, or a function without bitcode,
//! do to memory counts for the call in the user's code.
//!
//! One call may read one object and write another, so each [`Effect`] of it is a site of its own.

use crate::base::ids::{FunctionKey, SiteKey};
use crate::code::program::Access;
use crate::code::rust::LIBRARY_MARK;

/// A bit of a recording hook's `kind`: the access is in library code and counts for the user's innermost call.
pub const KIND_IN_LIBRARY: u32 = 1 << 9;
/// A bit of `kind`: the atomic instruction has acquire or release ordering.
pub const KIND_ORDERS: u32 = 1 << 10;
/// A range length: the thread is about to wait for time, another thread or a peer.
pub const LENGTH_WAIT: u64 = u64::MAX - 2;
/// A range length: the pointer is passed to code without bitcode. It is announced as a read before the call and as a write after it;
/// the write counts only if the first bytes have changed.
pub const LENGTH_PASSED: u64 = u64::MAX - 3;
/// A range length: the call uses the C library's static state with the number in the upper half of `kind`.
pub const LENGTH_STATE: u64 = u64::MAX - 4;

/// What a library call does to some memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Effect {
    /// Plain reads.
    Read,
    /// Plain writes.
    Write,
    /// Atomic loads.
    AtomicRead,
    /// Atomic stores and updates.
    AtomicWrite,
    /// Deallocation.
    Free,
}

impl Effect {
    /// All of them.
    pub const ALL: [Self; 5] = [Self::Read, Self::Write, Self::AtomicRead, Self::AtomicWrite, Self::Free];

    /// What an access does.
    #[must_use]
    pub fn of_access(access: &Access) -> Self {
        match (access.atomic, access.rw.writes()) {
            (false, false) => Self::Read,
            (false, true) => Self::Write,
            (true, false) => Self::AtomicRead,
            (true, true) => Self::AtomicWrite,
        }
    }

    /// The site of this effect of a call. Reads keep the call's own key.
    #[must_use]
    #[inline]
    pub fn of(self, call: SiteKey) -> SiteKey {
        SiteKey(call.0 ^ (self as u64).wrapping_mul(0x9e37_79b9_7f4a_7c15))
    }

    /// Whether it changes memory.
    #[must_use]
    pub fn writes(self) -> bool {
        !matches!(self, Self::Read | Self::AtomicRead)
    }

    /// Whether it is made by atomic instructions.
    #[must_use]
    pub fn is_atomic(self) -> bool {
        matches!(self, Self::AtomicRead | Self::AtomicWrite)
    }
}

/// The key under which the entry of a function is counted.
#[must_use]
pub fn entry_of(function: FunctionKey) -> SiteKey {
    SiteKey(function.0)
}

/// Whether a linkage name belongs to the standard library of C, C++ or Rust, lambdas within its functions included.
#[must_use]
pub fn is_standard_library(name: &str) -> bool {
    const NAMESPACES: [&str; 8] = ["St", "Sa", "Sb", "Ss", "Si", "So", "Sd", "9__gnu_cxx"];
    // clang gives this suffix to the wrappers that `_FORTIFY_SOURCE` puts around functions such as `memcpy`.
    if name.contains(LIBRARY_MARK) || name.split('@').next().is_some_and(|own| own.ends_with(".inline")) {
        return true;
    }
    let Some(rest) = name.strip_prefix("_Z") else { return false };
    let rest = rest.trim_start_matches('Z');
    let rest = rest.strip_prefix('N').map_or(rest, |nested| nested.trim_start_matches(['V', 'K', 'R', 'O']));
    NAMESPACES.iter().any(|namespace| rest.starts_with(namespace)) || name.contains("__gthread_")
}

/// Whether a function of the standard library synchronizes its own accesses, so that they are no concern of its caller.
#[must_use]
pub fn is_self_synchronized(name: &str) -> bool {
    const PARTS: [&str; 5] = ["__is_single_threaded", "_State_baseV2", "__atomic_futex", "__waiter", "St5ctypeI"];
    PARTS.iter().any(|part| name.contains(part))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_library_is_known_by_its_outermost_namespace() {
        for name in
            ["_ZNKSt6vectorIiSaIiEE4sizeEv", "_ZSt4findIPiiET_S1_S1_RKT0_", "_ZNKRSt8optionalIiEdeEv", "_ZZSt9call_onceENKUlvE_clEv"]
        {
            assert!(is_standard_library(name), "{name}");
        }
        for name in ["main", "_ZN5Stack4pushERKSt6vectorIiSaIiEE", "_ZZ4mainENK3$_0clEv", "_ZL5Startv"] {
            assert!(!is_standard_library(name), "{name}");
        }
    }
}
