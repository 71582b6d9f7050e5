//! The accesses of one watched call. Other threads only call `Trail::meet`.

use core::sync::atomic::Ordering::{Acquire, Relaxed, SeqCst};
use core::sync::atomic::{AtomicU32, AtomicU64, AtomicUsize, fence};

use model::watch::{STATIC, STRING, WRITES};

/// The most accesses in a list.
pub(super) const ROOM: usize = 32;
/// The most bytes of an access that are compared.
pub(super) const WIDTH: usize = 16;
/// The values of `Trail::open`.
const CLOSED: u32 = 0;
const ONLY_STATIC: u32 = 1;
const ALL: u32 = 2;
/// In `Trail::frozen`, above the bits of the entries: the tail is complete, and the number of the call.
const IS_FROZEN: u64 = 1 << 32;
const CALL: u64 = 1 << 33;
const PAGE: usize = 4096;

/// A plain access.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Access {
    pub(super) address: usize,
    // invariant: 1 to `WIDTH`, and within the page of `address`.
    pub(super) length: usize,
    /// Those of `model::watch::NOTE`.
    pub(super) flags: u32,
    pub(super) function: u64,
    pub(super) node: u32,
}

impl Access {
    pub(super) fn new(address: usize, length: usize, flags: u32, (function, node): (u64, u32)) -> Option<Self> {
        let length = length.min(WIDTH).min(PAGE - address % PAGE);
        (length != 0).then_some(Self { address, length, flags, function, node })
    }

    /// Of a string, only the first byte is certain.
    fn conflicts_with(self, other: Self) -> bool {
        let end = |one: Self| one.address + if one.flags & STRING == 0 { one.length } else { 1 };
        (self.flags | other.flags) & WRITES != 0 && self.address < end(other) && other.address < end(self)
    }
}

/// Room for an access, with a hash of its memory.
#[derive(Debug, Default)]
pub(super) struct Entry {
    address: AtomicUsize,
    function: AtomicU64,
    /// The node, the flags and the length: 32, 24 and 8 bits.
    rest: AtomicU64,
    pub(super) value: AtomicU64,
}

impl Entry {
    const fn new() -> Self {
        Self { address: AtomicUsize::new(0), function: AtomicU64::new(0), rest: AtomicU64::new(0), value: AtomicU64::new(0) }
    }

    #[inline(never)]
    pub(super) fn get(&self) -> Access {
        let (address, function, rest) = (self.address.load(Relaxed), self.function.load(Relaxed), self.rest.load(Relaxed));
        Access { address, length: (rest & 0xff) as usize, flags: (rest >> 8 & 0xff_ffff) as u32, function, node: (rest >> 32) as u32 }
    }

    #[inline(never)]
    fn set(&self, access: Access) {
        self.address.store(access.address, Relaxed);
        self.function.store(access.function, Relaxed);
        self.rest.store(u64::from(access.node) << 32 | u64::from(access.flags) << 8 | access.length as u64, Relaxed);
    }
}

/// Some accesses.
#[derive(Debug)]
pub(super) struct List {
    /// A bit for each entry in use.
    pub(super) used: AtomicU32,
    entries: [Entry; ROOM],
}

impl List {
    const fn new() -> Self {
        Self { used: AtomicU32::new(0), entries: [const { Entry::new() }; ROOM] }
    }

    /// The entries that have a bit in `mask`, each with that bit.
    pub(super) fn among(&self, mask: u32) -> impl Iterator<Item = (u32, &Entry)> {
        (0..).map(|index| 1_u32.wrapping_shl(index)).zip(&self.entries).filter(move |(bit, _)| mask & bit != 0)
    }

    /// The bits of the accesses that are `chosen`.
    #[inline(never)]
    fn select(&self, chosen: &dyn Fn(Access) -> bool) -> u32 {
        self.among(self.used.load(Relaxed)).filter(|(_, entry)| chosen(entry.get())).map(|(bit, _)| bit).sum()
    }
}

/// What a watched call has done so far.
#[derive(Debug)]
pub(super) struct Trail {
    /// What earlier calls accessed before they first synchronized.
    pub(super) head: List,
    /// The bits of those whose memory changed before this call acquired.
    pub(super) changed: AtomicU32,
    /// Which accesses to those, or to what another thread has written since the call began, would still show a race.
    open: AtomicU32,
    /// With `IS_FROZEN`, the bits of the tail's accesses that another thread's have conflicted with.
    frozen: AtomicU64,
    /// The accesses since the call last synchronized.
    pub(super) tail: List,
    /// The first access to a `changed` place, unless its length is 0.
    suspect: Entry,
    has_synchronized: AtomicU32,
    notes: AtomicU32,
    /// The flags of all notes.
    seen: AtomicU32,
    /// The flags of which an access needs one to count, if there are any.
    evidence: AtomicU32,
    random: AtomicU32,
}

impl Trail {
    pub(super) const fn new() -> Self {
        Self {
            head: List::new(),
            changed: AtomicU32::new(0),
            open: AtomicU32::new(CLOSED),
            frozen: AtomicU64::new(0),
            tail: List::new(),
            suspect: Entry::new(),
            has_synchronized: AtomicU32::new(0),
            notes: AtomicU32::new(0),
            seen: AtomicU32::new(0),
            evidence: AtomicU32::new(0),
            random: AtomicU32::new(0),
        }
    }

    /// Begins a call in which only accesses with one of these flags count, or else all.
    pub(super) fn restart(&self, evidence: u32) {
        for counter in [&self.changed, &self.tail.used, &self.has_synchronized, &self.notes, &self.seen] {
            counter.store(0, Relaxed);
        }
        self.suspect.rest.store(0, Relaxed);
        self.evidence.store(evidence, Relaxed);
        self.open.store(ALL, SeqCst);
    }

    pub(super) fn counts(&self, access: Access) -> bool {
        let evidence = self.evidence.load(Relaxed);
        evidence == 0 || access.flags & evidence != 0
    }

    /// Another thread is about to make an access.
    pub(super) fn meet(&self, access: Access) {
        let frozen = self.frozen.load(Acquire);
        if frozen & IS_FROZEN != 0 && self.counts(access) {
            let bits = u64::from(self.tail.select(&|own| own.conflicts_with(access)));
            fence(Acquire);
            // If the call has ended meanwhile, those were another's accesses.
            _ = bits != 0 && self.frozen.compare_exchange(frozen, frozen | bits, Relaxed, Relaxed).is_ok();
        }
    }

    /// The region has made its last access.
    pub(super) fn freeze(&self) {
        self.acquire();
        self.frozen.fetch_or(IS_FROZEN, SeqCst);
    }

    /// The thread moves on. Returns the bits of the tail's accesses that another thread's have conflicted with.
    pub(super) fn thaw(&self) -> u32 {
        self.acquire();
        let next = (self.frozen.load(Relaxed) & !(CALL - 1)).wrapping_add(CALL);
        (self.frozen.swap(next, SeqCst) & 0xffff_ffff) as u32
    }

    /// The call makes an access, to memory that another thread may have written since it began.
    pub(super) fn note(&self, access: Access, is_written: bool) {
        let used = self.tail.used.load(Relaxed);
        self.notes.store(self.notes.load(Relaxed).saturating_add(1), Relaxed);
        self.seen.store(self.seen.load(Relaxed) | access.flags, Relaxed);
        if !self.counts(access) {
            return;
        }
        let is_here = |entry: &Entry| entry.address.load(Relaxed) == access.address;
        let has_changed =
            || self.head.among(self.changed.load(Relaxed)).any(|(_, entry)| is_here(entry) && entry.get().length <= access.length);
        let is_open = self.open.load(Relaxed) >= if access.flags & STATIC == 0 { ALL } else { ONLY_STATIC };
        if is_open && (is_written || has_changed()) {
            self.suspect.set(access);
            self.acquire();
        }
        if let Some((_, entry)) = self.tail.among(used).find(|(_, entry)| is_here(entry)) {
            // A write conflicts with more.
            if access.flags & WRITES != 0 {
                entry.set(access);
            }
            return;
        }
        // A full list keeps its first half. In the other, the latest accesses are the likeliest to stay, since a walk ends at what matters.
        let random = self.random.load(Relaxed).wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        self.random.store(random, Relaxed);
        let index = if used == u32::MAX { 16 + (random >> 28) } else { used.trailing_ones() };
        // Static data is rarely private.
        let may_go = |entry: &Entry| used != u32::MAX || entry.get().flags & STATIC <= access.flags & STATIC;
        if let Some((bit, entry)) = self.tail.among(1 << index).find(|(_, entry)| may_go(entry)) {
            entry.set(access);
            self.tail.used.store(used | bit, Relaxed);
        }
    }

    /// Later accesses may be ordered after those of other threads.
    pub(super) fn acquire(&self) {
        self.open.store(CLOSED, Relaxed);
    }

    /// Earlier ones may also be ordered before theirs. The first ones are what the next call expects.
    pub(super) fn synchronize(&self) {
        let used = self.tail.used.load(Relaxed);
        if self.has_synchronized.load(Relaxed) == 0 && used != 0 {
            self.head.entries.iter().zip(&self.tail.entries).for_each(|(expected, entry)| expected.set(entry.get()));
            self.head.used.store(used, Relaxed);
        }
        self.has_synchronized.store(1, Relaxed);
        self.tail.used.store(0, Relaxed);
        self.acquire();
    }

    /// The thread may get memory that another one has changed and then freed.
    pub(super) fn allocate(&self) {
        self.open.store(self.open.load(Relaxed).min(ONLY_STATIC), Relaxed);
    }

    /// Any thread may get this memory next.
    pub(super) fn free(&self, address: usize, length: usize) {
        let is_outside = |access: Access| access.flags & STATIC != 0 || access.address < address || access.address - address >= length;
        self.tail.used.store(self.tail.select(&is_outside), Relaxed);
    }

    /// Whether a race of this call could do harm. One of a lone load cannot, unless the call acts on it: the value might have changed just after it.
    pub(super) fn is_harmful(&self) -> bool {
        self.notes.load(Relaxed) > 1 || self.seen.load(Relaxed) & WRITES != 0 || self.has_synchronized()
    }

    fn has_synchronized(&self) -> bool {
        self.has_synchronized.load(Relaxed) != 0
    }

    /// Whether the call has made no access yet.
    pub(super) fn is_empty(&self) -> bool {
        self.notes.load(Relaxed) == 0
    }

    /// The access whose memory changed just before the call acquired.
    pub(super) fn suspect(&self) -> Option<Access> {
        Some(self.suspect.get()).filter(|access| access.length != 0)
    }
}

#[cfg(test)]
mod tests {
    use std::vec::Vec;

    use model::watch::LISTED;

    use super::*;

    fn at(address: usize, flags: u32) -> Access {
        Access::new(address, 8, flags, (7, 3)).expect("it has a length")
    }

    fn addresses(list: &List) -> Vec<usize> {
        list.among(list.used.load(Relaxed)).map(|(_, entry)| entry.get().address).collect()
    }

    /// A trail whose next call expects these accesses, and has seen their memory change.
    fn expecting(accesses: &[Access]) -> Trail {
        let trail = Trail::new();
        accesses.iter().for_each(|&access| trail.note(access, false));
        trail.synchronize();
        trail.restart(0);
        trail.changed.store(trail.head.used.load(Relaxed), Relaxed);
        trail
    }

    #[test]
    fn the_tail_has_what_followed_the_last_synchronization_and_is_not_freed() {
        let trail = Trail::new();
        trail.note(at(0x1000, 0), false);
        trail.synchronize();
        [at(0x2000, 0), at(0x3000, 0), at(0x2000, WRITES), at(0x3010, 0), at(0x4000, STATIC)]
            .into_iter()
            .for_each(|one| trail.note(one, false));
        trail.acquire();
        trail.free(0x3000, 16);
        assert_eq!(addresses(&trail.tail), [0x2000, 0x3010, 0x4000]);
        trail.free(0x2008, usize::MAX);
        assert_eq!(addresses(&trail.tail), [0x2000, 0x4000]);
    }

    #[test]
    fn a_changed_place_counts_only_before_the_thread_acquires() {
        let (early, late) = (expecting(&[at(0x1000, 0)]), expecting(&[at(0x1000, 0)]));
        late.acquire();
        for trail in [&early, &late] {
            [at(0x2000, 0), at(0x1000, WRITES)].into_iter().for_each(|one| trail.note(one, false));
        }
        assert_eq!((early.suspect(), late.suspect()), (Some(at(0x1000, WRITES)), None));
    }

    #[test]
    fn a_new_block_may_have_been_another_threads() {
        let trail = expecting(&[at(0x1000, 0), at(0x2000, STATIC)]);
        trail.allocate();
        trail.note(at(0x1000, 0), false);
        assert_eq!(trail.suspect(), None);
        trail.note(at(0x2000, STATIC), false);
        assert_eq!(trail.suspect(), Some(at(0x2000, STATIC)));
    }

    #[test]
    fn another_threads_write_counts_if_this_one_comes_there_before_it_acquires() {
        let trail = Trail::new();
        trail.restart(0);
        trail.note(at(0x1000, WRITES), false);
        assert_eq!(trail.suspect(), None);
        trail.note(at(0x2000, 0), true);
        assert_eq!(trail.suspect(), Some(at(0x2000, 0)));
    }

    #[test]
    fn another_threads_access_counts_while_the_tail_is_frozen_if_one_of_the_two_writes() {
        let trail = Trail::new();
        [at(0x1000, 0), at(0x2000, 0), at(0x2000, WRITES), at(0x3000, 0), at(0x4000, WRITES)]
            .into_iter()
            .for_each(|one| trail.note(one, false));
        trail.meet(at(0x4000, WRITES));
        trail.freeze();
        [at(0x1000, 0), at(0x2004, 0), at(0x3000, WRITES), at(0x4008, WRITES)].into_iter().for_each(|one| trail.meet(one));
        assert_eq!(trail.thaw(), 0b110);
        trail.meet(at(0x4000, WRITES));
        assert_eq!(trail.thaw(), 0);
    }

    #[test]
    fn a_long_walk_keeps_its_start_its_end_and_its_static_data() {
        let trail = Trail::new();
        (1..=1000).for_each(|step| trail.note(at(8 * step, if step == 500 { STATIC } else { 0 }), false));
        let kept = addresses(&trail.tail);
        assert!(kept.len() == ROOM && [8, 8 * 500, 8 * 999].iter().all(|address| kept.contains(address)), "{kept:?}");
    }

    #[test]
    fn a_lone_load_is_harmless_and_unlisted_accesses_may_not_count() {
        let trail = Trail::new();
        trail.restart(LISTED);
        trail.note(at(0x1000, LISTED), false);
        assert!(!trail.is_harmful());
        trail.note(at(0x2000, 0), false);
        assert!(trail.is_harmful() && addresses(&trail.tail) == [0x1000]);
    }

    #[test]
    fn a_check_before_a_lock_is_no_lone_load() {
        let trail = Trail::new();
        trail.note(at(0x1000, 0), false);
        trail.synchronize();
        assert!(trail.is_harmful());
    }

    #[test]
    fn an_access_is_cut_at_the_end_of_its_page() {
        assert_eq!(
            [0x1ffd, 0x1000].map(|address| Access::new(address, usize::MAX, 0, (0, 0)).map(|one| one.length)),
            [Some(3), Some(WIDTH)]
        );
    }
}
