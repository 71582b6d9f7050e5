//! Unconfirmed data races: an uninstrumented library may synchronize them. A race is confirmed once both of its accesses are pending at the
//! same time, and random executions are steered toward that.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::rc::Rc;
use core::cell::RefCell;

use explorer::guided::Spot;
use explorer::races::Race;
use model::event::Range;
use model::ids::SiteKey;

#[derive(Default)]
pub(crate) struct Unconfirmed {
    /// By their sites: how many executions were aimed at each, and the memory of its latest occurrence.
    open: RefCell<BTreeMap<[SiteKey; 2], (u32, Range)>>,
    confirmed: RefCell<BTreeSet<[SiteKey; 2]>>,
    /// Where this execution holds threads.
    pub(crate) aim: Rc<Spot>,
}

fn sites(Race { first, second }: &Race) -> [SiteKey; 2] {
    [first.site.min(second.site), first.site.max(second.site)]
}

impl Unconfirmed {
    pub(crate) fn add(&self, race: &Race, range: Range) {
        if !self.confirmed.borrow().contains(&sites(race)) {
            self.open.borrow_mut().entry(sites(race)).or_insert((0, range)).1 = range;
        }
    }

    pub(crate) fn confirm(&self, race: &Race) {
        self.open.borrow_mut().remove(&sites(race));
        self.confirmed.borrow_mut().insert(sites(race));
    }

    /// An execution begins. It is aimed at the race that has had the fewest.
    pub(crate) fn begin(&self) {
        let mut open = self.open.borrow_mut();
        let next = open.iter_mut().min_by_key(|(_, (aimed, _))| *aimed);
        self.aim.0.set(next.map(|(&sites, (aimed, range))| {
            *aimed += 1;
            (sites, *range)
        }));
    }

    /// A search is over. Returns how many are left.
    pub(crate) fn end(&self) -> u64 {
        self.confirmed.take();
        self.open.take().len() as u64
    }
}
