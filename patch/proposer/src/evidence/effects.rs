//! What a call does to mutexes, condition variables and threads, through any depth of wrappers.
//!
//! If a function both acquires and releases, the two cancel out for its caller. So lock wrappers and guards are recognized by their net
//! effect, whatever their names. Not detected: which mutex is used, and a lock wrapper that unlocks again on some path.

use model::external::{self, Attribute, SyncOp};

bitflags::bitflags! {
    /// A set of effects.
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
    pub(crate) struct Effects: u16 {
        const ACQUIRES = 1;
        /// With `ACQUIRES` or `TRIES`: as a reader.
        const SHARES = 1 << 1;
        const TRIES = 1 << 2;
        const RELEASES = 1 << 3;
        /// Of a mutex.
        const INITIALIZES = 1 << 4;
        /// On a condition variable.
        const WAITS = 1 << 5;
        /// With `WAITS`: with a time limit.
        const TIMED = 1 << 6;
        const SIGNALS = 1 << 7;
        const BROADCASTS = 1 << 8;
        const STARTS = 1 << 9;
        const JOINS = 1 << 10;
        /// Somewhere within, a whole critical section.
        const LOCKS_WITHIN = 1 << 11;
    }
}

impl Effects {
    pub(crate) const NONE: Self = Self::empty();

    /// Whether it has any of these.
    pub(crate) fn has(self, others: Self) -> bool {
        self.intersects(others)
    }

    /// Whether it acquires or releases any mutex, at any depth.
    pub(crate) fn touches_mutex(self) -> bool {
        self.has(Self::ACQUIRES | Self::TRIES | Self::RELEASES | Self::LOCKS_WITHIN)
    }

    /// What is left for the code around.
    pub(crate) fn net(self) -> Self {
        let locking = Self::ACQUIRES | Self::SHARES | Self::TRIES | Self::RELEASES;
        let is_balanced = self.has(Self::ACQUIRES | Self::TRIES) && self.has(Self::RELEASES);
        if is_balanced { (self - locking) | Self::LOCKS_WITHIN } else { self }
    }

    /// Of a function of POSIX, C or C++, by its linkage name.
    pub(crate) fn of_external(name: &str) -> Self {
        let has = |attribute| external::has(name, attribute);
        match external::lookup(name).and_then(|known| known.sync).map(|(operation, _)| operation) {
            Some(SyncOp::Lock) => Self::ACQUIRES,
            Some(SyncOp::ReadLock) => Self::ACQUIRES | Self::SHARES,
            Some(SyncOp::TryLock) => Self::TRIES,
            Some(SyncOp::TryReadLock) => Self::TRIES | Self::SHARES,
            Some(SyncOp::Unlock) => Self::RELEASES,
            Some(SyncOp::Wait) if has(Attribute::Timed) => Self::WAITS | Self::TIMED,
            Some(SyncOp::Wait) => Self::WAITS,
            Some(SyncOp::Signal) if has(Attribute::Broadcasts) => Self::BROADCASTS,
            Some(SyncOp::Signal) => Self::SIGNALS,
            Some(SyncOp::Create) => Self::STARTS,
            Some(SyncOp::Join) => Self::JOINS,
            Some(SyncOp::Manage) if has(Attribute::Initializes) && (has(Attribute::Mutex) || has(Attribute::OtherLock)) => {
                Self::INITIALIZES
            }
            // `std::lock` backs off, and so also releases.
            _ if has(Attribute::LocksSeveral) => Self::ACQUIRES,
            _ => Self::NONE,
        }
    }

    /// Of a method of the C++ library, by its name.
    pub(crate) fn of_method(name: &str) -> Self {
        match name {
            "lock" => Self::ACQUIRES,
            "lock_shared" => Self::ACQUIRES | Self::SHARES,
            "try_lock" | "try_lock_for" | "try_lock_until" | "try_lock_shared" => Self::TRIES,
            "unlock" | "unlock_shared" => Self::RELEASES,
            "wait" => Self::WAITS,
            "wait_for" | "wait_until" => Self::WAITS | Self::TIMED,
            "notify_one" => Self::SIGNALS,
            "notify_all" => Self::BROADCASTS,
            "join" => Self::JOINS,
            _ => Self::NONE,
        }
    }
}

/// The net effects of each function, from its own and from the functions that it calls. A recursive call adds nothing.
pub(super) fn summaries(functions: &[(Effects, Vec<usize>)]) -> Vec<Effects> {
    let (mut done, mut seen) = (vec![Effects::NONE; functions.len()], vec![false; functions.len()]);
    for root in 0..functions.len() {
        let mut stack = Vec::from_iter((!std::mem::replace(&mut seen[root], true)).then_some((root, 0)));
        while let Some((f, next)) = stack.pop() {
            let (own, callees) = &functions[f];
            match callees.get(next) {
                Some(&callee) => {
                    stack.push((f, next + 1));
                    stack.extend((!std::mem::replace(&mut seen[callee], true)).then_some((callee, 0)));
                }
                None => done[f] = (*own | callees.iter().map(|&callee| done[callee]).collect()).net(),
            }
        }
    }
    done
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wrapper_has_the_effect_of_its_callee_and_a_whole_section_has_none() {
        let [lock, unlock] = ["pthread_rwlock_rdlock", "pthread_rwlock_unlock"].map(Effects::of_external);
        let functions = [(Effects::NONE, vec![0, 1]), (unlock, vec![2]), (Effects::NONE, vec![3]), (lock, vec![])];
        assert_eq!(summaries(&functions), [Effects::LOCKS_WITHIN, Effects::LOCKS_WITHIN, lock, lock]);
    }
}
