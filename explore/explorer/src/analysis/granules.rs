//! The race detector's shadow memory: the earlier accesses to each eight-byte granule, indexed by page. Its allocations are reused from one
//! execution to the next.

use alloc::boxed::Box;
use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::ops::Range;

use model::ids::SiteKey;
use model::pair::Rw;

/// Granules in a page. Few, since a program that touches little of many pages pays for all of each.
const PAGE: usize = 64;
/// Pages that are found without a search.
const RECENT: usize = 1 << 15;

/// An earlier access.
#[derive(Clone, Copy, Debug)]
pub(super) struct Past {
    pub(super) site: SiteKey,
    /// Its thread's own time.
    pub(super) time: u32,
    pub(super) thread: u8,
    pub(super) rw: Rw,
    pub(super) atomic: bool,
    /// Bits: which of the eight bytes. An entry without any is vacant.
    pub(super) bytes: u8,
}

impl Past {
    const VACANT: Self = Self { site: SiteKey(0), time: 0, thread: 0, rw: Rw::Read, atomic: false, bytes: 0 };

    /// Whether the two conflict with the same accesses, on the same bytes.
    #[inline]
    fn is_like(self, other: Self) -> bool {
        self.atomic == other.atomic && self.rw.writes() == other.rw.writes()
    }

    /// Gives up the bytes of a like access that it happens before. Whatever would race with it there races with that one too.
    #[inline]
    pub(super) fn give_way_to(&mut self, later: Self) {
        self.bytes &= if self.is_like(later) { !later.bytes } else { u8::MAX };
    }
}

/// The accesses to one granule. Most have one read and one write, and those need no second cache line.
#[derive(Clone, Copy, Debug)]
enum Granule {
    Few([Past; 2]),
    /// An index of [`Granules::lists`].
    Many(usize),
}

const UNTOUCHED: Granule = Granule::Few([Past::VACANT; 2]);
const _: () = assert!(size_of::<Granule>() == 32);

#[derive(Debug, Default)]
pub(super) struct Granules {
    /// As many as `slots` has are in use.
    #[expect(clippy::vec_box, reason = "growing would copy all pages, which are four times the program's memory")]
    pages: Vec<Box<[Granule; PAGE]>>,
    /// By the number of a page in use: its index.
    slots: BTreeMap<u64, usize>,
    /// Some of those, by [`recent`].
    recent: Vec<(u64, usize)>,
    lists: Vec<Vec<Past>>,
    /// The lists that no granule has.
    spare: Vec<usize>,
}

const NO_PAGE: (u64, usize) = (u64::MAX, 0);

/// The number of a granule's page, and its place there.
#[inline]
fn split(granule: u64) -> (u64, usize) {
    (granule / PAGE as u64, usize::try_from(granule).unwrap_or(0) % PAGE)
}

/// Neighbors stay neighbors. The heaps and stacks of threads lie a power of two apart, so the high bits count too.
#[inline]
fn recent(page: u64) -> usize {
    let offset = (page / RECENT as u64).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32;
    usize::try_from(page.wrapping_add(offset)).unwrap_or(0) % RECENT
}

impl Granules {
    pub(super) fn clear(&mut self) {
        core::mem::take(&mut self.slots).into_keys().for_each(|page| self.recent[recent(page)] = NO_PAGE);
        self.spare = (0..self.lists.len()).rev().collect();
    }

    /// Adds an access if its granule is at hand, no other thread has touched it, and there is room. Otherwise `add` has to follow.
    #[inline(always)]
    pub(super) fn add_private(&mut self, granule: u64, new: Past) -> bool {
        /// It takes a vacant entry, or lets one of the same loop grow.
        #[inline(always)]
        fn add(all: &mut [Past], new: Past) -> bool {
            if all.iter().any(|past| past.bytes != 0 && past.thread != new.thread) {
                return false;
            }
            let mut is_added = false;
            for past in all {
                past.give_way_to(new);
                if !is_added && (past.bytes == 0 || (past.site == new.site && past.time == new.time && past.is_like(new))) {
                    (*past, is_added) = (Past { bytes: past.bytes | new.bytes, ..new }, true);
                }
            }
            is_added
        }
        let (page, at) = split(granule);
        let Some(slot) = self.at_hand(page) else { return false };
        match &mut self.pages[slot][at] {
            Granule::Few(few) => add(few, new),
            Granule::Many(list) => add(&mut self.lists[*list], new),
        }
    }

    /// Adds an access behind the earlier ones, each of which is visited first.
    #[inline]
    pub(super) fn add(&mut self, granule: u64, new: Past, mut visit: impl FnMut(&mut Past)) {
        let mut keep = |past: &mut Past| {
            visit(past);
            past.bytes != 0
        };
        let (page, at) = split(granule);
        let slot = self.at_hand(page).unwrap_or_else(|| self.find(page));
        let granule = &mut self.pages[slot][at];
        *granule = match *granule {
            Granule::Few([mut one, mut other]) => match [keep(&mut one).then_some(one), keep(&mut other).then_some(other)] {
                [None, None] => Granule::Few([new, Past::VACANT]),
                [Some(kept), None] | [None, Some(kept)] => Granule::Few([kept, new]),
                [Some(first), Some(second)] => {
                    let list = self.spare.pop().unwrap_or(self.lists.len());
                    self.lists.resize_with(self.lists.len().max(list + 1), Vec::new);
                    self.lists[list].clear();
                    self.lists[list].extend([first, second, new]);
                    Granule::Many(list)
                }
            },
            Granule::Many(list) => {
                self.lists[list].retain_mut(keep);
                return self.lists[list].push(new);
            }
        };
    }

    #[cold]
    fn find(&mut self, page: u64) -> usize {
        let next = self.slots.len();
        let slot = *self.slots.entry(page).or_insert_with(|| {
            match self.pages.get_mut(next) {
                Some(old) => old.fill(UNTOUCHED),
                None => self.pages.push(Box::new([UNTOUCHED; PAGE])),
            }
            next
        });
        self.recent.resize(RECENT, NO_PAGE);
        self.recent[recent(page)] = (page, slot);
        slot
    }

    /// Forgets the accesses to the granules from the first to the last.
    pub(super) fn forget(&mut self, (mut first, last): (u64, u64)) {
        while let Some((granules, slot)) = self.next_in_use(first, last) {
            first = granules.end;
            for granule in granules {
                if let Granule::Many(list) = core::mem::replace(&mut self.pages[slot][split(granule).1], UNTOUCHED) {
                    self.spare.push(list);
                }
            }
        }
    }

    /// The first access to those granules that `is_wanted` with its granule.
    pub(super) fn first(&self, (mut first, last): (u64, u64), is_wanted: impl Fn(u64, &Past) -> bool) -> Option<Past> {
        while let Some((granules, slot)) = self.next_in_use(first, last) {
            first = granules.end;
            for granule in granules {
                let all = match &self.pages[slot][split(granule).1] {
                    Granule::Few(few) => &few[..],
                    Granule::Many(list) => &self.lists[*list],
                };
                if let Some(&past) = all.iter().find(|past| past.bytes != 0 && is_wanted(granule, past)) {
                    return Some(past);
                }
            }
        }
        None
    }

    /// Of the granules from `first` to `last`, those in the first page that is in use, and its index.
    #[inline]
    fn next_in_use(&self, first: u64, last: u64) -> Option<(Range<u64>, usize)> {
        let from = (first <= last).then(|| split(first).0)?;
        let search = || self.slots.range(from..=split(last).0).next().map(|(&page, &slot)| (page, slot));
        let (page, slot) = self.at_hand(from).map(|slot| (from, slot)).or_else(search)?;
        let start = page * PAGE as u64;
        Some((first.max(start)..(last + 1).min(start + PAGE as u64), slot))
    }

    /// The index of a page, if that needs no search.
    #[inline(always)]
    fn at_hand(&self, page: u64) -> Option<usize> {
        self.recent.get(recent(page)).filter(|(known, _)| *known == page).map(|&(_, slot)| slot)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_span_reaches_its_granules_beyond_pages_that_are_not_in_use() {
        let mut granules = Granules::default();
        for granule in [63, 64, 500, 501] {
            granules.add(granule, Past { bytes: 1, ..Past::VACANT }, |_| {});
        }
        granules.forget((64, 500));
        let is_known = |granule| granules.first((0, 1000), |at, _| at == granule).is_some();
        assert_eq!([63, 64, 500, 501].map(is_known), [true, false, false, true]);
    }

    #[test]
    fn a_loop_over_the_bytes_of_a_granule_leaves_one_entry_for_each_however_often_it_runs() {
        let mut granules = Granules::default();
        for (time, byte) in (1..100).flat_map(|time| (0..8).map(move |byte| (time, byte))) {
            let new = Past { time, bytes: 1 << byte, ..Past::VACANT };
            if !granules.add_private(7, new) {
                granules.add(7, new, |past| past.give_way_to(new));
            }
        }
        assert!(granules.first((7, 7), |_, past| past.time < 99).is_none());
        assert!((0..8).all(|byte| granules.first((7, 7), |_, past| past.bytes >> byte & 1 == 1).is_some()));
    }
}
