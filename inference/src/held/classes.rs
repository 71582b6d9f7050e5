//! Numbers the *classes* of mutexes, and indexes where each is taken and held. A class has all mutexes whose paths end in one global or field.

use std::collections::{BTreeMap, BTreeSet};

use model::address::Address;
use model::ids::{FunctionId, NodeId};
use predictor::ordered::{Gather, set_of};

use super::locking::{Locking, Operation};
use super::paths::Path;
use crate::observed::code::{Code, Point};

/// A class, in the order of their names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct MutexId(usize);

/// The mutexes of one name. Its nodes are those of the user's code, in order.
pub(crate) struct Class {
    pub(crate) name: Address,
    /// The nodes that take one.
    pub(crate) acquisitions: Vec<(Point, Operation)>,
    /// The nodes at which their own function holds one.
    pub(crate) held_at: Vec<Point>,
    /// Whether the user's code takes one, or unlocks its caller's.
    pub(crate) is_used: bool,
}

/// The classes of all mutexes that any function names.
#[derive(Default)]
pub(crate) struct Classes {
    classes: Vec<Class>,
    /// By function and node.
    held: Vec<BTreeMap<NodeId, Vec<MutexId>>>,
}

impl MutexId {
    pub(super) fn index(self) -> usize {
        self.0
    }
}

impl Classes {
    pub(super) fn of(code: &Code<'_>, functions: &[Locking]) -> Self {
        let steps = functions.iter().flat_map(|function| function.steps.values().flatten());
        let names: BTreeSet<&Address> = steps.filter_map(|(_, mutex)| mutex.name.as_ref()).gather();
        let class = |name: &Address| Class { name: name.clone(), acquisitions: Vec::new(), held_at: Vec::new(), is_used: false };
        let mut all = Self { classes: names.into_iter().map(class).collect(), held: Vec::new() };
        for own in functions {
            let ids = Vec::from_iter(own.holds.iter().map(|(_, mutex)| all.of_path(mutex)));
            all.held.push(
                own.arriving.iter().map(|(&node, held)| (node, Vec::from_iter(set_of(held.ones().filter_map(|n| ids[n]))))).collect(),
            );
        }
        for function in code.functions() {
            all.index(function, &functions[function.index()]);
        }
        all
    }

    fn index(&mut self, function: FunctionId, own: &Locking) {
        for (&node, ids) in &self.held[function.index()] {
            ids.iter().for_each(|id| self.classes[id.0].held_at.push((function, node)));
        }
        for (&node, steps) in &own.steps {
            for (operation, mutex) in steps.iter().filter(|(operation, _)| operation.acquires()) {
                self.of_path(mutex).into_iter().for_each(|id| self.classes[id.0].acquisitions.push(((function, node), *operation)));
            }
        }
        for (_, mutex) in &own.holds {
            self.of_path(mutex).into_iter().for_each(|id| self.classes[id.0].is_used = true);
        }
    }

    pub(crate) fn get(&self, id: MutexId) -> &Class {
        &self.classes[id.0]
    }

    pub(crate) fn ids(&self) -> impl Iterator<Item = MutexId> + use<> {
        (0..self.classes.len()).map(MutexId)
    }

    /// Those that the user's code uses.
    pub(crate) fn used(&self) -> impl Iterator<Item = MutexId> {
        self.ids().filter(|&id| self.get(id).is_used)
    }

    /// The class of a mutex, if it has a name.
    pub(crate) fn of_path(&self, mutex: &Path) -> Option<MutexId> {
        let name = mutex.name.as_ref()?;
        self.classes.binary_search_by(|class| class.name.cmp(name)).ok().map(MutexId)
    }

    /// Those that a node's own function holds on arrival there.
    pub(crate) fn at(&self, (function, node): Point) -> &[MutexId] {
        self.held[function.index()].get(&node).map_or(&[], Vec::as_slice)
    }
}
