//! Helpers for sorting and for building B-trees that keep the binary small.
//!
//! The standard library instantiates a whole stable sort for each closure of `sort_by`, for each iterator that is collected into a
//! `BTreeMap`, and for each type of `BTreeSet`. Here B-trees are filled by insertion, and all slices share one sort of indices. Hot loops
//! should still use `sort_unstable` for plain values, and `collect` for large sets.

use core::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

/// In place of `collect` into a B-tree.
pub trait Gather: Iterator + Sized {
    /// Inserts the items one by one. Of two values for one key, the last stays.
    fn gather<C: Default + Extend<Self::Item> + FromIterator<Self::Item>>(self) -> C {
        let mut all = C::default();
        all.extend(self);
        all
    }
}

impl<I: Iterator> Gather for I {}

/// In place of the stable sorts of a slice, with the same results.
pub trait Arrange<T> {
    /// As `sort_by`.
    fn arrange_by(&mut self, compare: impl FnMut(&T, &T) -> Ordering);

    /// As `sort_by_key`.
    fn arrange_by_key<K: Ord>(&mut self, mut key: impl FnMut(&T) -> K) {
        self.arrange_by(|one, other| key(one).cmp(&key(other)));
    }
}

impl<T> Arrange<T> for [T] {
    fn arrange_by(&mut self, mut compare: impl FnMut(&T, &T) -> Ordering) {
        for (one, other) in swaps(self.len(), &mut |one, other| compare(&self[one], &self[other])) {
            self.swap(one, other);
        }
    }
}

/// In place of `BTreeSet::from_iter`.
pub fn set_of<T: Ord>(items: impl IntoIterator<Item = T>) -> BTreeSet<T> {
    items.into_iter().gather()
}

/// In place of `BTreeMap::from_iter`.
pub fn map_of<K: Ord, V>(items: impl IntoIterator<Item = (K, V)>) -> BTreeMap<K, V> {
    items.into_iter().gather()
}

/// The swaps that sort so many items.
fn swaps(count: usize, compare: &mut dyn FnMut(usize, usize) -> Ordering) -> Vec<(usize, usize)> {
    let (mut sources, mut swaps) = (Vec::from_iter(0..count), Vec::new());
    sources.sort_by(|&one, &other| compare(one, other));
    for start in 0..count {
        let mut at = start;
        while sources[at] != start {
            let source = core::mem::replace(&mut sources[at], at);
            swaps.push((at, source));
            at = source;
        }
        sources[at] = at;
    }
    swaps
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_short_sequence_is_sorted_and_collected_as_by_the_standard_library() {
        for (length, digits) in (0..=5).flat_map(|length| (0..5_u32.pow(length)).map(move |digits| (length, digits))) {
            let mut own = Vec::from_iter((0..length).map(|at| (digits / 5_u32.pow(at) % 5, at)));
            let mut expected = own.clone();
            assert_eq!(map_of(own.clone()), BTreeMap::from_iter(own.clone()));
            own.arrange_by_key(|item| item.0);
            expected.sort_by_key(|item| item.0);
            assert_eq!(own, expected);
        }
    }
}
