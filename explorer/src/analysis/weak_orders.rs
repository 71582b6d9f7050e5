//! Happens-before for data races, and which memory orders would have to be stronger to order two accesses.
//!
//! Release sequences are those of C++20: only updates continue one.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;

use model::event::Range;
use model::ids::{SiteKey, ThreadId};
use model::memory::{Operation, Order};

use crate::memory::happens_before::HappensBefore;
use crate::memory::{Clock, Link, StoreId};

/// An operation that would order a race if it acquired, or released.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct TooWeak {
    /// A load, a store or a fence. An update counts as the half that is too weak.
    pub operation: Operation,
    /// Where it is.
    pub site: SiteKey,
    /// Its order.
    pub order: Order,
    /// What that lacks: `Acquire` or `Release`.
    pub needs: Order,
}

/// The clocks after some links.
#[derive(Debug, Default)]
pub(super) struct Clocks {
    order: HappensBefore,
    messages: BTreeMap<StoreId, Clock>,
}

impl Clocks {
    pub(super) fn now(&mut self, thread: ThreadId) -> &Clock {
        &self.order.of(thread).now
    }

    pub(super) fn forget(&mut self, memory: Range) {
        self.order.forget(memory);
    }

    pub(super) fn follow(&mut self, thread: ThreadId, link: Link) {
        match link {
            Link::Load(_, order, store) => self.messages.get(&store).map_or((), |message| self.order.of(thread).load(message, order)),
            Link::Store(_, order, store, updated) => {
                let mut message = updated.and_then(|updated| self.messages.get(&updated)).cloned().unwrap_or_default();
                message.join(self.order.of(thread).message(order));
                self.messages.insert(store, message);
                self.order.tick(thread);
            }
            link => self.order.follow(thread, link),
        }
    }
}

fn weaknesses(link: Link) -> impl Iterator<Item = TooWeak> {
    let parts = match link {
        Link::Load(site, order, _) => Some((Operation::Load, site, order)),
        Link::Store(site, order, ..) => Some((Operation::Store, site, order)),
        Link::Fence(site, order) => Some((Operation::Fence, site, order)),
        _ => None,
    };
    let both = parts
        .into_iter()
        .flat_map(|(operation, site, order)| [Order::Acquire, Order::Release].map(|needs| TooWeak { operation, site, order, needs }));
    both.filter(|weak| weak.operation.allows(weak.needs) && weak.order.join(weak.needs) != weak.order)
}

/// A minimal set of orders with which the thread `later`, after these links, comes after the given time of `earlier`. Empty if none would do.
pub(super) fn too_weak(links: &[(ThreadId, Link)], (earlier, time): (ThreadId, u32), later: ThreadId) -> Vec<TooWeak> {
    let is_ordered = |stronger: &BTreeSet<TooWeak>| {
        let mut clocks = Clocks::default();
        for &(thread, mut link) in links {
            for weak in weaknesses(link).filter(|weak| stronger.contains(weak)) {
                if let Link::Load(_, order, _) | Link::Store(_, order, ..) | Link::Fence(_, order) = &mut link {
                    *order = order.join(weak.needs);
                }
            }
            clocks.follow(thread, link);
        }
        clocks.now(later).get(earlier) >= time
    };
    let mut needed: BTreeSet<TooWeak> = links.iter().flat_map(|&(_, link)| weaknesses(link)).collect();
    if needed.is_empty() || !is_ordered(&needed) {
        return Vec::new();
    }
    for weak in needed.clone() {
        needed.remove(&weak);
        if !is_ordered(&needed) {
            needed.insert(weak);
        }
    }
    needed.into_iter().collect()
}
