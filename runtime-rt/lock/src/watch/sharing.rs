//! Tells whether another thread uses what a watched call has written, wherever in their regions the two accesses lie.
//!
//! That is a data race, unless the threads have synchronized in between. Known synchronization counts if both use the same mutex or atomic
//! variable. Unknown code may order them too, so this proves nothing: it only keeps the lock on for a time.

use core::sync::atomic::Ordering::Relaxed;
use core::sync::atomic::{AtomicBool, AtomicU64};

use model::watch::{STATIC, WRITES};

use super::marks::{By, Marks};
use super::trail::Access;

/// What is known of one watched call.
#[derive(Debug)]
pub(super) struct Sharing {
    marks: Marks,
    is_shared: AtomicBool,
    /// Whether it has written static data, and released nothing since.
    is_exposed: AtomicBool,
    /// A bit for each thread that may have synchronized with it, by its number.
    ordered: AtomicU64,
    /// A bit for each hash of a mutex or atomic variable that it may have released.
    released: [AtomicU64; 16],
}

fn hash(address: usize) -> u64 {
    (address as u64).wrapping_mul(0x9e37_79b9_7f4a_7c15)
}

impl Sharing {
    pub(super) const fn new() -> Self {
        Self {
            marks: Marks::new(),
            is_shared: AtomicBool::new(false),
            is_exposed: AtomicBool::new(false),
            ordered: AtomicU64::new(0),
            released: [const { AtomicU64::new(0) }; _],
        }
    }

    pub(super) fn restart(&self) {
        self.marks.restart();
        self.released.iter().for_each(|word| word.store(0, Relaxed));
        self.ordered.store(0, Relaxed);
        self.is_shared.store(false, Relaxed);
        self.is_exposed.store(false, Relaxed);
    }

    fn bit(&self, address: usize) -> (&AtomicU64, u64) {
        (&self.released[(hash(address) >> 60) as usize], 1 << (hash(address) >> 54 & 63))
    }

    /// The watched call makes an access.
    pub(super) fn note(&self, access: Access) {
        if access.flags & WRITES != 0 {
            self.marks.set(access.address, By::Watcher);
            if access.flags & STATIC != 0 {
                self.is_exposed.store(true, Relaxed);
            }
        }
    }

    /// Whether another thread has written there since the call began, and the call has not.
    pub(super) fn is_written(&self, address: usize) -> bool {
        self.marks.get(address) == Some(By::Other)
    }

    /// It may release what lies at this address.
    pub(super) fn release(&self, address: usize) {
        let (word, bit) = self.bit(address);
        word.store(word.load(Relaxed) | bit, Relaxed);
        self.is_exposed.store(false, Relaxed);
    }

    /// Another thread may acquire that.
    pub(super) fn acquire(&self, thread: u32, address: usize) {
        let (word, bit) = self.bit(address);
        if word.load(Relaxed) & bit != 0 {
            self.ordered.fetch_or(1 << (thread % 64), Relaxed);
        }
    }

    /// Another thread makes an access. A block of the heap that it first writes may be a new one at the same address.
    pub(super) fn meet(&self, thread: u32, access: Access) {
        let may_be_new = access.flags & (WRITES | STATIC) == WRITES;
        let is_ordered = self.ordered.load(Relaxed) & 1 << (thread % 64) != 0;
        if self.marks.get(access.address) == Some(By::Watcher) && !may_be_new && !is_ordered {
            self.is_shared.store(true, Relaxed);
        } else if access.flags & WRITES != 0 {
            self.marks.set(access.address, By::Other);
        }
    }

    pub(super) fn is_shared(&self) -> bool {
        self.is_shared.load(Relaxed)
    }

    /// Whether any other call of the same code would use its data.
    pub(super) fn is_exposed(&self) -> bool {
        self.is_exposed.load(Relaxed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether a call that writes at `address` and then releases a mutex shares data with a thread that does this.
    fn is_shared(address: usize, other: impl Fn(&Sharing, &dyn Fn(u32) -> Access)) -> bool {
        let (sharing, access) = (Sharing::new(), |flags| Access::new(address, 8, flags, (0, 0)).expect("it has a length"));
        sharing.restart();
        sharing.note(access(WRITES));
        sharing.release(0x9000);
        other(&sharing, &access);
        sharing.is_shared()
    }

    #[test]
    fn a_use_counts_unless_it_follows_the_same_mutex() {
        for (thread, mutex, expected) in [(1, 0x9000, false), (1, 0x9040, true), (2, 0x9000, true)] {
            let locks_and_reads = |sharing: &Sharing, access: &dyn Fn(u32) -> Access| {
                sharing.acquire(thread, mutex);
                sharing.meet(1, access(0));
            };
            assert_eq!(is_shared(0x1000, locks_and_reads), expected);
        }
    }

    #[test]
    fn a_write_of_static_data_is_exposed_until_the_call_releases_something() {
        let sharing = Sharing::new();
        let is_exposed = |flags| {
            sharing.note(Access::new(0x1000, 8, flags, (0, 0)).expect("it has a length"));
            sharing.is_exposed()
        };
        assert_eq!([STATIC, WRITES, WRITES | STATIC].map(is_exposed), [false, false, true]);
        sharing.release(0x9000);
        assert!(!sharing.is_exposed());
    }

    #[test]
    fn the_writes_of_other_threads_displace_none_of_the_calls() {
        let floods_and_reads = |sharing: &Sharing, access: &dyn Fn(u32) -> Access| {
            (0..20_000).for_each(|word| sharing.meet(1, Access { address: 0x10_0000 + 8 * word, ..access(WRITES) }));
            assert!(sharing.is_written(0x10_0000 + 8 * 19_999) && !sharing.is_written(0x3000));
            sharing.meet(1, access(0));
        };
        assert!(is_shared(0x3000, floods_and_reads));
    }

    #[test]
    fn only_static_data_counts_if_the_other_thread_first_writes_it() {
        for (flags, expected) in [(0, false), (STATIC, true)] {
            let writes_and_reads = |sharing: &Sharing, access: &dyn Fn(u32) -> Access| {
                [flags | WRITES, flags].into_iter().for_each(|flags| sharing.meet(1, access(flags)));
            };
            assert_eq!(is_shared(0x2000, writes_and_reads), expected);
        }
    }
}
