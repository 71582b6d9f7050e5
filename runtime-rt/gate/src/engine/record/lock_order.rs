//! Looks for a cycle in the order in which one thread nests locks. This only decides whether to search the trace for lock-order inversions,
//! so false positives are harmless.

use alloc::collections::BTreeSet;
use alloc::vec::Vec;

use crate::gate::graph::leads;

/// Locks are named by their addresses.
#[derive(Default)]
pub(crate) struct LockOrder {
    held: Vec<u64>,
    /// From the innermost lock that was held to the one that was taken. The outer ones lead there by earlier edges.
    edges: BTreeSet<(u64, u64)>,
}

impl LockOrder {
    /// Whether this closes a cycle.
    pub(crate) fn lock(&mut self, lock: u64) -> bool {
        let outer = self.held.last().copied().filter(|_| !self.held.contains(&lock));
        // A recursive lock keeps its place.
        self.held.insert(if outer.is_some() { self.held.len() } else { 0 }, lock);
        outer.is_some_and(|outer| self.edges.insert((outer, lock)) && leads(lock, outer, |from| self.inner(from)))
    }

    fn inner(&self, lock: u64) -> impl Iterator<Item = u64> {
        self.edges.range((lock, 0)..=(lock, u64::MAX)).map(|&(_, inner)| inner)
    }

    pub(crate) fn unlock(&mut self, lock: u64) {
        if let Some(at) = self.held.iter().position(|&held| held == lock) {
            self.held.remove(at);
        }
    }
}
