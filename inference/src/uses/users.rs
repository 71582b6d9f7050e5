//! Some uses of data, by function: what a lock is to cover in each.

use std::collections::BTreeMap;

use model::ids::FunctionId;

use crate::observed::code::Point;

/// Nodes, each with whether it writes.
pub(crate) type Accesses = BTreeMap<Point, bool>;

/// A node that is added twice writes if it does so either time.
#[derive(Default)]
pub(crate) struct Users {
    pub(crate) by_function: BTreeMap<FunctionId, Accesses>,
}

impl Users {
    pub(crate) fn add(&mut self, point: Point, writes: bool) {
        *self.by_function.entry(point.0).or_default().entry(point).or_default() |= writes;
    }

    pub(crate) fn absorb(&mut self, other: Self) {
        for (function, accesses) in other.by_function {
            self.by_function.entry(function).or_default();
            self.extend(accesses);
        }
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (Point, bool)> {
        self.by_function.values().flatten().map(|(&point, &writes)| (point, writes))
    }

    pub(crate) fn contains(&self, point: Point) -> bool {
        self.by_function.get(&point.0).is_some_and(|own| own.contains_key(&point))
    }
}

impl Extend<(Point, bool)> for Users {
    fn extend<T: IntoIterator<Item = (Point, bool)>>(&mut self, accesses: T) {
        accesses.into_iter().for_each(|(point, writes)| self.add(point, writes));
    }
}

impl FromIterator<(Point, bool)> for Users {
    fn from_iter<T: IntoIterator<Item = (Point, bool)>>(accesses: T) -> Self {
        let mut users = Self::default();
        users.extend(accesses);
        users
    }
}
