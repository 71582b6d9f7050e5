//! The accesses of one watched call. Only the thread that owns a trail uses it; the fields are atomic for its signal handlers.

use core::sync::atomic::Ordering::Relaxed;
use core::sync::atomic::{AtomicU32, AtomicU64, AtomicUsize};

use model::watch::{STATIC, WRITES};

/// The most accesses in a list.
pub(super) const ROOM: usize = 32;
/// The most bytes of an access that are compared.
pub(super) const WIDTH: usize = 16;
/// A call's further notes are dropped, so that a long one is not slowed much.
const MOST_NOTES: u32 = 1 << 14;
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
    /// The bits of those whose memory changed before this call acquired, as long as an access would show a race.
    pub(super) changed: AtomicU32,
    /// The accesses since the call last synchronized.
    pub(super) tail: List,
    /// The first access to a `changed` place, unless its length is 0.
    suspect: Entry,
    has_synchronized: AtomicU32,
    notes: AtomicU32,
    /// The flags of all notes.
    seen: AtomicU32,
    /// The flags that an access needs to count.
    evidence: AtomicU32,
    random: AtomicU32,
}

impl Trail {
    pub(super) const fn new() -> Self {
        Self {
            head: List::new(),
            changed: AtomicU32::new(0),
            tail: List::new(),
            suspect: Entry::new(),
            has_synchronized: AtomicU32::new(0),
            notes: AtomicU32::new(0),
            seen: AtomicU32::new(0),
            evidence: AtomicU32::new(0),
            random: AtomicU32::new(0),
        }
    }

    /// Begins a call in which only accesses with these flags count.
    pub(super) fn restart(&self, evidence: u32) {
        for counter in [&self.changed, &self.tail.used, &self.has_synchronized, &self.notes, &self.seen] {
            counter.store(0, Relaxed);
        }
        self.suspect.rest.store(0, Relaxed);
        self.evidence.store(evidence, Relaxed);
    }

    pub(super) fn note(&self, access: Access) {
        let (notes, evidence, used) = (self.notes.load(Relaxed), self.evidence.load(Relaxed), self.tail.used.load(Relaxed));
        if notes == MOST_NOTES {
            return;
        }
        self.notes.store(notes + 1, Relaxed);
        self.seen.store(self.seen.load(Relaxed) | access.flags, Relaxed);
        if access.flags & evidence != evidence {
            return;
        }
        let is_here = |entry: &Entry| entry.address.load(Relaxed) == access.address;
        if self.head.among(self.changed.load(Relaxed)).any(|(_, entry)| is_here(entry) && entry.get().length <= access.length) {
            self.suspect.set(access);
            self.changed.store(0, Relaxed);
        }
        if self.tail.among(used).any(|(_, entry)| is_here(entry)) {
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
        self.changed.store(0, Relaxed);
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
        self.changed.store(self.changed.load(Relaxed) & self.head.select(&|access| access.flags & STATIC != 0), Relaxed);
    }

    /// Any thread may get this memory next.
    pub(super) fn free(&self, address: usize, length: usize) {
        let is_outside = |access: Access| access.flags & STATIC != 0 || access.address < address || access.address - address >= length;
        self.tail.used.store(self.tail.select(&is_outside), Relaxed);
    }

    /// Whether a race of this call could do harm. One of a lone load cannot: the value might have changed just after it.
    pub(super) fn is_harmful(&self) -> bool {
        self.notes.load(Relaxed) > 1 || self.seen.load(Relaxed) & WRITES != 0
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
        accesses.iter().for_each(|&access| trail.note(access));
        trail.synchronize();
        trail.restart(0);
        trail.changed.store(trail.head.used.load(Relaxed), Relaxed);
        trail
    }

    #[test]
    fn the_tail_has_what_followed_the_last_synchronization_and_is_not_freed() {
        let trail = Trail::new();
        trail.note(at(0x1000, 0));
        trail.synchronize();
        [at(0x2000, 0), at(0x3000, 0), at(0x2000, WRITES), at(0x3010, 0), at(0x4000, STATIC)].into_iter().for_each(|one| trail.note(one));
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
            [at(0x2000, 0), at(0x1000, WRITES)].into_iter().for_each(|one| trail.note(one));
        }
        assert_eq!((early.suspect(), late.suspect()), (Some(at(0x1000, WRITES)), None));
    }

    #[test]
    fn a_new_block_may_have_been_another_threads() {
        let trail = expecting(&[at(0x1000, 0), at(0x2000, STATIC)]);
        trail.allocate();
        trail.note(at(0x1000, 0));
        assert_eq!(trail.suspect(), None);
        trail.note(at(0x2000, STATIC));
        assert_eq!(trail.suspect(), Some(at(0x2000, STATIC)));
    }

    #[test]
    fn a_long_walk_keeps_its_start_its_end_and_its_static_data() {
        let trail = Trail::new();
        (1..=1000).for_each(|step| trail.note(at(8 * step, if step == 500 { STATIC } else { 0 })));
        let kept = addresses(&trail.tail);
        assert!(kept.len() == ROOM && [8, 8 * 500, 8 * 999].iter().all(|address| kept.contains(address)), "{kept:?}");
    }

    #[test]
    fn a_lone_load_is_harmless_and_unlisted_accesses_may_not_count() {
        let trail = Trail::new();
        trail.restart(LISTED);
        trail.note(at(0x1000, LISTED));
        assert!(!trail.is_harmful());
        trail.note(at(0x2000, 0));
        assert!(trail.is_harmful() && addresses(&trail.tail) == [0x1000]);
    }

    #[test]
    fn an_access_is_cut_at_the_end_of_its_page() {
        assert_eq!(
            [0x1ffd, 0x1000].map(|address| Access::new(address, usize::MAX, 0, (0, 0)).map(|one| one.length)),
            [Some(3), Some(WIDTH)]
        );
    }
}
