//! The stores of each atomic location, in modification order.
//!
//! The program's memory holds the value of the last one. Locations of different sizes may overlap; each then knows the others.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use model::event::Range;
use model::ids::{SiteKey, ThreadId};

use super::clock::Clock;

/// A load may read one of so many last stores of its location.
pub const HISTORY: usize = 8;
/// So often a thread may miss the last store of a location at one site. That ends spin loops.
pub const MISSES: usize = 2;
/// Bytes of the largest location.
const WIDEST: u64 = 8;

/// A store. A later one takes its id once it can no longer be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct StoreId(pub(crate) usize);

#[derive(Clone, Debug, Default)]
pub(super) struct Store {
    /// Known once it is not the last.
    pub(super) value: u64,
    /// `None` for an initial value.
    pub(super) by: Option<(ThreadId, SiteKey)>,
    /// Whether it is an update, which nothing may separate from the store before it.
    pub(super) is_update: bool,
    /// Its place in modification order.
    pub(super) rank: usize,
    /// Its number among the events.
    pub(super) event: usize,
    pub(super) message: Clock,
    /// When each thread first wrote or read it.
    pub(super) seen: Clock,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Location {
    /// Indices of its stores; never empty.
    pub(super) order: Vec<usize>,
    /// The rank of the oldest that can still be read.
    pub(super) oldest: usize,
    /// Who has missed the last store, once for each time.
    pub(super) misses: Vec<(ThreadId, SiteKey)>,
    /// Each thread's clock at its last release store, which in RC11 its later stores here carry too.
    pub(super) heads: Vec<(ThreadId, Clock)>,
    pub(super) overlaps: Vec<usize>,
    /// Whether it was accessed atomically since it was last overwritten otherwise.
    pub(super) is_live: bool,
}

#[derive(Clone, Debug, Default)]
pub(super) struct History {
    pub(super) stores: Vec<Store>,
    /// The first `used` are in use. The others keep their memory for the next execution.
    pub(super) locations: Vec<Location>,
    used: usize,
    by_range: BTreeMap<Range, usize>,
}

impl Location {
    #[inline]
    pub(super) fn last(&self) -> usize {
        self.order[self.order.len() - 1]
    }
}

impl History {
    pub(super) fn clear(&mut self) {
        self.used = 0;
        self.stores.clear();
        self.by_range.clear();
    }

    /// `None` for an initial value, from which nothing is acquired.
    #[inline]
    pub(super) fn id(&self, store: usize) -> Option<StoreId> {
        self.stores[store].by.map(|_| StoreId(store))
    }

    #[inline]
    pub(super) fn location(&mut self, range: Range) -> usize {
        self.by_range.get(&range).copied().unwrap_or_else(|| self.add(range))
    }

    fn add(&mut self, range: Range) -> usize {
        let (new, overlaps) = (self.used, self.within(range));
        overlaps.iter().for_each(|&(_, other)| self.locations[other].overlaps.push(new));
        self.used += 1;
        if self.locations.len() < self.used {
            self.locations.push(Location::default());
        }
        let location = &mut self.locations[new];
        location.order.clear();
        location.order.push(self.stores.len());
        location.misses.clear();
        location.heads.clear();
        location.is_live = false;
        (location.oldest, location.overlaps) = (0, overlaps.into_iter().map(|(_, other)| other).collect());
        self.stores.push(Store::default());
        self.by_range.insert(range, new);
        new
    }

    /// The locations that overlap a range.
    #[inline]
    pub(super) fn within(&self, range: Range) -> Vec<(Range, usize)> {
        let near = self.by_range.range(Range { address: range.address.saturating_sub(WIDEST - 1), length: 0 }..);
        let near = near.take_while(|(other, _)| other.address < range.address.saturating_add(range.length.into()));
        near.filter(|(other, _)| other.overlaps(range)).map(|(&other, &location)| (other, location)).collect()
    }

    /// Something else than an atomic store writes here, so no older value can be read any more.
    #[inline]
    pub(super) fn overwrite(&mut self, range: Range) {
        for (_, location) in self.within(range) {
            let location = &mut self.locations[location];
            (location.oldest, location.is_live) = (location.order.len() - 1, false);
        }
    }

    /// Memory was allocated, and has no past.
    pub(super) fn forget(&mut self, range: Range) {
        for (known, location) in self.within(range) {
            self.locations[location].is_live = false;
            self.by_range.remove(&known);
        }
    }

    /// The same where only last stores are read: its locations stay, with initial values.
    pub(super) fn reset(&mut self, range: Range) {
        for (_, location) in self.within(range) {
            let location = &mut self.locations[location];
            (self.stores[location.last()].by, location.is_live) = (None, false);
        }
    }

    /// The rank of the oldest store that coherence and the bound leave to a thread with this clock, which sees all events before `settled`.
    #[inline]
    pub(super) fn floor(&self, location: usize, now: &Clock, settled: usize) -> usize {
        let Location { order, oldest, .. } = &self.locations[location];
        let oldest = order.len().saturating_sub(HISTORY).max(*oldest);
        let is_seen = |store: &Store| store.event < settled || now.includes_any(&store.seen);
        (oldest + 1..order.len()).rev().find(|&rank| is_seen(&self.stores[order[rank]])).unwrap_or(oldest)
    }

    /// Puts a store right behind the one of this rank, and returns its index.
    #[inline]
    pub(super) fn insert(&mut self, location: usize, behind: usize, store: Store) -> usize {
        let (new, location) = (self.stores.len(), &mut self.locations[location]);
        self.stores.push(Store { rank: behind + 1, ..store });
        location.order[behind + 1..].iter().for_each(|&later| self.stores[later].rank += 1);
        location.order.insert(behind + 1, new);
        if location.last() == new {
            location.misses.clear();
        }
        new
    }
}
