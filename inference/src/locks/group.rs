//! A lock in the making: its variables, regions and accesses.

use std::collections::{BTreeMap, BTreeSet};

use model::address::Address;
use model::ids::VariableId;
use model::repair::Key;

use super::cost::{Load, Usage};
use crate::context::Context;
use crate::observed::code::{Point, Site};
use crate::pairs::candidate::Region;

/// Which accesses of a variable take its lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rivals {
    Writers,
    All,
}

/// One lock, or something to add to one.
#[derive(Clone, Debug, Default)]
pub(crate) struct Group {
    pub(crate) key: Key,
    /// What its accesses take, if not the accessed address or the mutexes that they hold.
    pub(crate) address: Option<Address>,
    /// Its candidates that need no operation: they lie in critical sections of the mutex at that address.
    pub(crate) enclosed: BTreeSet<usize>,
    pub(crate) variables: BTreeMap<VariableId, Rivals>,
    /// Its candidates, by number.
    pub(crate) candidates: Vec<usize>,
    pub(crate) regions: Vec<Region>,
    /// Regions that take it before a mutex of the program.
    pub(crate) hoists: Vec<Region>,
    pub(crate) usage: BTreeMap<Point, Usage>,
}

impl Group {
    pub(crate) fn add_access(&mut self, context: &Context<'_>, site: Site) {
        let (node, writes) = (context.execution.at(site.point), site.effect.writes());
        let usage =
            Usage { acquires: true, accesses: true, writes, exclusive: writes, held: node.count, inherited: 0.0, length: node.time };
        self.add(site.point, usage);
    }

    /// Adds a region; it is exclusive if `writes` holds for any of its nodes.
    pub(crate) fn add_region(&mut self, region: &Region, writes: impl Fn(Point) -> bool) {
        let (function, head) = (region.frontier.function, region.frontier.head);
        let within = Usage { exclusive: region.points().any(writes), length: region.length, ..Usage::default() };
        region.points().for_each(|point| self.add(point, Usage { acquires: point.1 == head, ..within }));
        for &(node, held) in &region.executions {
            self.add((function, node), Usage { held, inherited: if node == head { 0.0 } else { held }, ..within });
        }
    }

    fn add(&mut self, point: Point, more: Usage) {
        let usage = self.usage.entry(point).or_default();
        *usage = usage.join(more);
    }

    /// Makes one lock of two. If one is by type, so is the result.
    pub(crate) fn absorb(&mut self, mut other: Self) {
        if other.usage.len() > self.usage.len() {
            std::mem::swap(self, &mut other);
        }
        self.key = self.key.min(other.key);
        for (id, rivals) in other.variables {
            self.variables.entry(id).and_modify(|known| *known = rivals.max(*known)).or_insert(rivals);
        }
        self.candidates.extend(other.candidates);
        self.regions.extend(other.regions);
        self.hoists.extend(other.hoists);
        other.usage.into_iter().for_each(|(point, usage)| self.add(point, usage));
    }

    /// What it does in an average run.
    pub(crate) fn load(&self, context: &Context<'_>) -> Load {
        let mut load = Load::default();
        self.usage.iter().for_each(|(&point, &usage)| load += Load::of(usage, context.execution.at(point)));
        load
    }

    /// Its listed accesses.
    pub(crate) fn accesses(&self) -> impl Iterator<Item = Point> + '_ {
        self.usage.iter().filter(|(_, usage)| usage.accesses).map(|(point, _)| *point)
    }

    /// Whether it takes a mutex that the program forgot.
    pub(crate) fn takes_mutex(&self) -> bool {
        self.key == Key::Mutex && self.address.is_some()
    }

    /// Whether it only keeps mutexes that the program has locked, and so never waits.
    pub(crate) fn only_keeps(&self) -> bool {
        self.key == Key::Mutex && self.address.is_none()
    }

    /// The nodes that take the lock.
    pub(crate) fn acquirers(&self) -> impl Iterator<Item = Point> + '_ {
        self.usage.iter().filter(|(_, usage)| usage.acquires).map(|(point, _)| *point)
    }
}
