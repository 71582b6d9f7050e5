//! A lock under construction: its variables, regions and accesses, and a cost estimate that is updated as they are added.

use std::collections::{BTreeMap, BTreeSet};

use model::address::Address;
use model::evidence::Evidence;
use model::hardening::Class;
use model::ids::VariableId;
use model::repair::{Key, Risk};
use predictor::ordered::Arrange;

use super::cost::{Load, Usage};
use crate::context::Context;
use crate::evidence;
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
    /// invariant: all of it gives one class.
    pub(crate) evidence: BTreeSet<Evidence>,
    /// What it protects, if that is not its variables.
    pub(crate) title: Option<String>,
    /// What its accesses take, if not the accessed address or the mutexes that they hold.
    pub(crate) address: Option<Address>,
    /// The static scratch variables that it protects, if it protects nothing else.
    pub(crate) scratch: Option<BTreeSet<String>>,
    /// Its candidates that need no operation: they lie in critical sections of the mutex at that address.
    pub(crate) enclosed: BTreeSet<usize>,
    pub(crate) variables: BTreeMap<VariableId, Rivals>,
    /// Its candidates, by number.
    pub(crate) candidates: Vec<usize>,
    pub(crate) regions: Vec<Region>,
    pub(crate) risks: BTreeSet<Risk>,
    /// Regions that take it before a mutex of the program.
    pub(crate) hoists: Vec<Region>,
    /// Whether it needs more of these than the budget paid for.
    pub(crate) lacks_hoists: bool,
    /// Whether it has all of them that it can get, until it grows.
    pub(crate) is_hoisted: bool,
    pub(crate) usage: BTreeMap<Point, Usage>,
    pub(crate) load: Load,
}

impl Group {
    pub(crate) fn class(&self) -> Class {
        evidence::class(self.evidence.iter().copied())
    }

    pub(crate) fn add_access(&mut self, context: &Context<'_>, site: Site) {
        let (node, writes) = (context.execution.at(site.point), site.effect.writes());
        let usage =
            Usage { acquires: true, accesses: true, writes, exclusive: writes, held: node.count, inherited: 0.0, length: node.time };
        self.add(context, site.point, usage);
    }

    /// Adds a region; it is exclusive if `writes` holds for any of its nodes.
    pub(crate) fn add_region(&mut self, context: &Context<'_>, region: &Region, writes: impl Fn(Point) -> bool) {
        let (function, head) = (region.frontier.function, region.frontier.head);
        let within = Usage { exclusive: region.points().any(writes), length: region.length, ..Usage::default() };
        region.points().for_each(|point| self.add(context, point, Usage { acquires: point.1 == head, ..within }));
        for &(node, held) in &region.executions {
            self.add(context, (function, node), Usage { held, inherited: if node == head { 0.0 } else { held }, ..within });
        }
    }

    fn add(&mut self, context: &Context<'_>, point: Point, more: Usage) {
        let (usage, node) = (self.usage.entry(point).or_default(), context.execution.at(point));
        self.load -= Load::of(*usage, node);
        *usage = usage.join(more);
        self.load += Load::of(*usage, node);
    }

    /// Makes one lock of two. If one is by type, so is the result.
    pub(crate) fn absorb(&mut self, context: &Context<'_>, mut other: Self) {
        if other.usage.len() > self.usage.len() {
            std::mem::swap(self, &mut other);
        }
        (self.key, self.is_hoisted) = (self.key.min(other.key), false);
        self.scratch = self.scratch.take().zip(other.scratch).map(|(own, more)| &own | &more);
        self.title = self.title.take().or(other.title);
        for (id, rivals) in other.variables {
            self.variables.entry(id).and_modify(|known| *known = rivals.max(*known)).or_insert(rivals);
        }
        self.candidates.extend(other.candidates);
        self.regions.extend(other.regions);
        self.evidence.extend(other.evidence);
        self.risks.extend(other.risks);
        self.hoists.extend(other.hoists);
        other.usage.into_iter().for_each(|(point, usage)| self.add(context, point, usage));
    }

    pub(crate) fn cost(&self, context: &Context<'_>) -> f64 {
        self.load.cost(&context.execution, self.key)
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

/// What one lock of all these would cost.
fn joint_cost(context: &Context<'_>, known: &[&Group], more: &Group) -> f64 {
    let mut all: Vec<&Group> = known.iter().copied().chain([more]).collect();
    all.arrange_by_key(|group| std::cmp::Reverse(group.usage.len()));
    let (mut load, mut changed) = (all[0].load, BTreeMap::new());
    for (&point, &more) in all[1..].iter().flat_map(|group| &group.usage).filter(|(point, _)| context.execution.at(**point).count > 0.0) {
        let usage: &mut Usage = changed.entry(point).or_insert_with(|| all[0].usage.get(&point).copied().unwrap_or_default());
        load -= Load::of(*usage, context.execution.at(point));
        *usage = usage.join(more);
        load += Load::of(*usage, context.execution.at(point));
    }
    load.cost(&context.execution, all.iter().map(|group| group.key).min().unwrap_or_default())
}

/// The cost of making one lock of some locks and an addition, in nanoseconds of one run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Price {
    /// Of the resulting lock.
    pub(crate) whole: f64,
    /// Beyond what the locks cost already.
    pub(crate) extra: f64,
}

impl Price {
    pub(crate) fn of(context: &Context<'_>, known: &[&Group], more: &Group) -> Self {
        let whole = joint_cost(context, known, more);
        Self { whole, extra: whole - known.iter().map(|group| group.cost(context)).sum::<f64>() }
    }
}

/// What one lock may cost in the profiled run, in nanoseconds. The running program limits the sum.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Allowance(pub(crate) f64);

impl Allowance {
    pub(crate) const UNLIMITED: Self = Self(f64::INFINITY);

    pub(crate) fn pays(self, price: Price) -> bool {
        price.extra <= 0.0 || price.whole <= self.0
    }
}
