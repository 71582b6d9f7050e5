//! A list for each eight bytes of memory, found by its page. Lists keep their room from one execution to the next.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use smallvec::SmallVec;

/// Granules in a page. Small, since a program that touches little of many pages pays for all of each.
const PAGE: u64 = 64;
/// Pages that are found without a search.
const RECENT: usize = 1 << 14;

/// Most memory has one read and one write, and those need no second cache line.
pub(super) type List<T> = SmallVec<[T; 2]>;

#[derive(Debug)]
pub(super) struct Granules<T> {
    /// The lists of one page after another.
    lists: Vec<List<T>>,
    /// By page in use: where its lists begin.
    pages: BTreeMap<u64, usize>,
    recent: Vec<Option<(u64, usize)>>,
}

impl<T> Default for Granules<T> {
    fn default() -> Self {
        Self { lists: Vec::new(), pages: BTreeMap::new(), recent: Vec::new() }
    }
}

fn index(number: u64) -> usize {
    usize::try_from(number).unwrap_or(0)
}

impl<T> Granules<T> {
    pub(super) fn clear(&mut self) {
        self.lists[..self.pages.len() * index(PAGE)].iter_mut().for_each(List::clear);
        core::mem::take(&mut self.pages).into_keys().for_each(|page| self.recent[index(page) % RECENT] = None);
    }

    #[inline]
    pub(super) fn at(&mut self, granule: u64) -> &mut List<T> {
        let page = granule / PAGE;
        let start = match self.recent.get(index(page) % RECENT) {
            Some(&Some((known, start))) if known == page => start,
            _ => self.find(page),
        };
        &mut self.lists[start + index(granule % PAGE)]
    }

    #[cold]
    fn find(&mut self, page: u64) -> usize {
        let next = self.pages.len() * index(PAGE);
        let start = *self.pages.entry(page).or_insert(next);
        self.lists.resize_with(self.lists.len().max(start + index(PAGE)), List::new);
        self.recent.resize(RECENT, None);
        self.recent[index(page) % RECENT] = Some((page, start));
        start
    }

    /// Visits the lists from `first` to `last` whose page is in use, until `visit` finds something.
    pub(super) fn find_map<R>(&mut self, (first, last): (u64, u64), mut visit: impl FnMut(u64, &mut List<T>) -> Option<R>) -> Option<R> {
        self.pages.range(first / PAGE..=last / PAGE).find_map(|(&page, &start)| {
            let mut within = first.max(page * PAGE)..=last.min(page * PAGE + PAGE - 1);
            within.find_map(|granule| visit(granule, &mut self.lists[start + index(granule % PAGE)]))
        })
    }
}
