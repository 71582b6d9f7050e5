//! Happens-before for data races, and which memory orders would have to be stronger to order two accesses.
//!
//! Release sequences are those of C++20: only updates continue one.

use alloc::collections::BTreeSet;
use alloc::vec::Vec;

use model::event::Range;
use model::ids::{SiteKey, ThreadId};
use model::memory::{Operation, Order};

use crate::memory::happens_before::HappensBefore;
use crate::memory::{Clock, Link};

/// A race that comes after more links is not explained.
const MOST_LINKS: usize = 1 << 20;

/// An operation that would order a race if it acquired, or released.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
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
#[derive(Clone, Debug, Default)]
pub(super) struct Clocks {
    order: HappensBefore,
    /// By `StoreId`.
    messages: Vec<Clock>,
}

/// The links from the first whose order could be stronger, and the clocks before it. No stronger order changes those.
#[derive(Debug, Default)]
pub(super) struct Trail {
    start: Clocks,
    links: Vec<(ThreadId, Link)>,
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
            Link::Load(_, order, store) => self.messages.get(store.0).map_or((), |message| self.order.of(thread).load(message, order)),
            Link::Store(_, order, store, updated) => {
                let mut message = updated.and_then(|updated| self.messages.get(updated.0)).cloned().unwrap_or_default();
                message.join(self.order.of(thread).message(order));
                self.messages.resize_with(self.messages.len().max(store.0 + 1), Clock::default);
                self.messages[store.0] = message;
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

impl Trail {
    /// Adds a link that `clocks` are about to follow.
    #[inline]
    pub(super) fn push(&mut self, clocks: &Clocks, thread: ThreadId, link: Link) {
        if self.links.is_empty() {
            if weaknesses(link).next().is_none() {
                return;
            }
            self.start = clocks.clone();
        }
        self.links.extend((self.links.len() < MOST_LINKS).then_some((thread, link)));
    }

    /// How many links it has; `None` if it is full.
    pub(super) fn length(&self) -> Option<usize> {
        Some(self.links.len()).filter(|&length| length < MOST_LINKS)
    }
}

/// A minimal set of orders with which the thread `later`, after so many links, comes after the given time of `earlier`. Empty if none would do.
pub(super) fn too_weak(trail: &Trail, length: usize, (earlier, time): (ThreadId, u32), later: ThreadId) -> Vec<TooWeak> {
    let links = &trail.links[..length];
    let is_ordered = |stronger: &BTreeSet<TooWeak>| {
        let mut clocks = trail.start.clone();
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
