//! Sets of dense ids as bit vectors: small, ordered, and quick to unite and intersect.
//!
//! Sets grow on demand, and compare by their members alone, whatever their capacity.

use core::fmt;
use core::marker::PhantomData;
use std::collections::BTreeSet;

use fixedbitset::{Block, FixedBitSet};
use model::ids::{FunctionId, NodeId, VariableId};

/// An index into a table.
pub trait Dense: Copy {
    /// The id of the entry at `index`.
    fn at(index: usize) -> Self;
    /// Its index.
    fn position(self) -> usize;
}

macro_rules! dense {
    ($($name:ident),*) => {$(
        impl Dense for $name {
            fn at(index: usize) -> Self {
                Self::new(index)
            }

            fn position(self) -> usize {
                self.index()
            }
        }
    )*};
}

dense!(FunctionId, NodeId, VariableId);

/// Sets grow by whole blocks, since growing is slow even within one.
const GROWTH: usize = Block::BITS as usize;

/// A set of dense ids.
#[derive(Clone)]
pub struct Set<I> {
    bits: FixedBitSet,
    of: PhantomData<I>,
}

impl<I> Default for Set<I> {
    fn default() -> Self {
        Self { bits: FixedBitSet::new(), of: PhantomData }
    }
}

impl<I: Dense> Set<I> {
    /// What `next` leads to from these ids, with them.
    pub(crate) fn closure<N: IntoIterator<Item = I>>(first: impl IntoIterator<Item = I>, mut next: impl FnMut(I) -> N) -> Self {
        let (mut seen, mut work) = (Self::default(), Vec::from_iter(first));
        while let Some(id) = work.pop() {
            if seen.insert(id) {
                work.extend(next(id));
            }
        }
        seen
    }

    /// Puts `id` in; whether it is new.
    pub fn insert(&mut self, id: I) -> bool {
        self.bits.grow((id.position() + 1).next_multiple_of(GROWTH));
        !self.bits.put(id.position())
    }

    /// Takes `id` out; whether it was in.
    pub fn remove(&mut self, id: I) -> bool {
        let was = self.contains(id);
        if was {
            self.bits.remove(id.position());
        }
        was
    }

    /// Whether `id` is in.
    #[must_use]
    pub fn contains(&self, id: I) -> bool {
        self.bits.contains(id.position())
    }

    /// Whether nothing is in.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.bits.is_clear()
    }

    /// How many are in.
    #[must_use]
    pub fn len(&self) -> usize {
        self.bits.count_ones(..)
    }

    /// Adds all of `other`; whether any was new.
    pub fn unite(&mut self, other: &Self) -> bool {
        let new = !other.bits.is_subset(&self.bits);
        if new {
            self.bits.union_with(&other.bits);
        }
        new
    }

    /// Keeps only what is in `other` too.
    pub fn intersect(&mut self, other: &Self) {
        self.bits.intersect_with(&other.bits);
    }

    /// Whether any id is in both.
    #[must_use]
    pub fn meets(&self, other: &Self) -> bool {
        !self.bits.is_disjoint(&other.bits)
    }

    /// In ascending order.
    pub fn iter(&self) -> impl Iterator<Item = I> + '_ {
        self.bits.ones().map(I::at)
    }
}

impl<I> PartialEq for Set<I> {
    fn eq(&self, other: &Self) -> bool {
        self.bits.symmetric_difference_count(&other.bits) == 0
    }
}

impl<I> Eq for Set<I> {}

impl<I: Dense> FromIterator<I> for Set<I> {
    fn from_iter<T: IntoIterator<Item = I>>(ids: T) -> Self {
        let mut set = Self::default();
        set.extend(ids);
        set
    }
}

impl<I: Dense> Extend<I> for Set<I> {
    fn extend<T: IntoIterator<Item = I>>(&mut self, ids: T) {
        for id in ids {
            self.insert(id);
        }
    }
}

impl<I: Dense + fmt::Debug> fmt::Debug for Set<I> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.iter()).finish()
    }
}

/// What `next` leads to from these states, with them.
pub(crate) fn closure<T: Copy + Ord, I: IntoIterator<Item = T>>(
    first: impl IntoIterator<Item = T>,
    mut next: impl FnMut(T) -> I,
) -> BTreeSet<T> {
    let (mut seen, mut work) = (BTreeSet::new(), Vec::from_iter(first));
    while let Some(state) = work.pop() {
        if seen.insert(state) {
            work.extend(next(state));
        }
    }
    seen
}

#[cfg(test)]
mod tests;
