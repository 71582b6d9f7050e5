//! A lock under construction: its variables, regions and accesses, and a cost estimate that is updated as they are added.

use std::collections::{BTreeMap, BTreeSet};

use model::address::Address;
use model::evidence::Evidence;
use model::ids::NodeId;
use model::plan::{Class, Key, Risk};
use predictor::ordered::{Arrange, set_of};

use super::cost::{Load, Usage};
use crate::base::sets::Set;
use crate::claim::{Claim, Data, Part};
use crate::context::Context;
use crate::evidence;
use crate::observed::code::{Point, Site};
use crate::observed::execution::Behavior;
use crate::observed::spans::Does;
use crate::observed::totals::Frontier;
use crate::policy::MOST_PLACES;
use crate::regions::region::Region;

/// One lock, or something to add to one.
#[derive(Clone, Debug, Default)]
pub(crate) struct Group {
    pub(crate) key: Key,
    /// invariant: all of it gives one class, until a guard turns out to need no lock.
    pub(crate) evidence: BTreeSet<Evidence>,
    pub(crate) data: Data,
    /// What its accesses take, if not the accessed address or the mutexes that they hold.
    pub(crate) address: Option<Address>,
    /// Its candidates that need no operation: they lie in critical sections of the mutex at that address.
    pub(crate) enclosed: BTreeSet<usize>,
    /// Its candidates, by number.
    pub(crate) candidates: Vec<usize>,
    pub(crate) regions: Vec<Region>,
    /// Those of them that are still to become candidates.
    pub(crate) listed: Vec<Region>,
    pub(crate) risks: BTreeSet<Risk>,
    /// Regions that take it before a mutex of the program.
    pub(crate) hoists: Vec<Region>,
    /// Whether it needs more of these than the budget paid for.
    pub(crate) lacks_hoists: bool,
    /// Whether it has all of them that it can get, until it grows.
    pub(crate) is_hoisted: bool,
    pub(crate) usage: BTreeMap<Point, Usage>,
    pub(crate) load: Load,
    /// How many of its nodes take it.
    pub(crate) places: usize,
}

impl Group {
    /// The lock of a claim, over these parts.
    pub(crate) fn of(context: &Context<'_>, claim: &Claim<'_>, key: Key, parts: impl IntoIterator<Item = Part>) -> Self {
        let mut group = Self { key, evidence: set_of([claim.evidence]), data: claim.data.clone(), ..Self::default() };
        parts.into_iter().for_each(|part| group.cover(context, part));
        group
    }

    pub(crate) fn class(&self) -> Class {
        evidence::class(self.evidence.iter().copied())
    }

    /// Whether overlapped calls have shown its race.
    pub(crate) fn is_guard(&self) -> bool {
        self.evidence.iter().any(|evidence| evidence.is_of_guard())
    }

    /// Has it held over a further part.
    pub(crate) fn cover(&mut self, context: &Context<'_>, part: Part) {
        for Site { point, effect } in part.accesses {
            let (&Behavior { count: held, time: length, .. }, writes) = (context.execution.at(point), effect.writes());
            self.add(context, point, Usage { acquires: true, accesses: true, writes, exclusive: writes, held, inherited: 0.0, length });
        }
        for region in part.regions.iter().chain(&part.hoists) {
            let (function, head) = region.head();
            let within = Usage { exclusive: part.is_exclusive, length: region.length, ..Usage::default() };
            region.points().for_each(|point| self.add(context, point, Usage { acquires: point.1 == head, ..within }));
            for &(node, held) in &region.executions {
                self.add(context, (function, node), Usage { held, inherited: if node == head { 0.0 } else { held }, ..within });
            }
        }
        self.regions.extend(part.regions);
        self.listed.extend(part.listed);
        self.hoists.extend(part.hoists);
    }

    fn add(&mut self, context: &Context<'_>, point: Point, more: Usage) {
        let (usage, node) = (self.usage.entry(point).or_default(), context.execution.at(point));
        self.load.add_times(&Load::of(*usage, node), -1.0);
        self.places += usize::from(more.acquires && !usage.acquires);
        *usage = usage.join(more);
        self.load.add_times(&Load::of(*usage, node), 1.0);
    }

    /// Makes one lock of two. If one is by type, so is the result.
    pub(crate) fn absorb(&mut self, context: &Context<'_>, mut other: Self) {
        if other.usage.len() > self.usage.len() {
            std::mem::swap(self, &mut other);
        }
        (self.key, self.is_hoisted) = (self.key.min(other.key), false);
        // A part without evidence has no data of its own.
        let [own, uses] = [&mut *self, &mut other].map(|one| one.data.uses.take().or_else(|| one.evidence.is_empty().then(BTreeSet::new)));
        self.data.uses = own.zip(uses).map(|(own, more)| &own | &more);
        self.data.scratch = self.data.scratch.take().zip(other.data.scratch).map(|(own, more)| &own | &more);
        self.data.is_seldom_written &= other.data.is_seldom_written;
        self.data.title = self.data.title.take().or(other.data.title);
        for (id, rivals) in other.data.variables {
            self.data.variables.entry(id).and_modify(|known| *known = rivals.max(*known)).or_insert(rivals);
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

    /// The nodes that every path reaches with the lock held by their own frame.
    pub(crate) fn held_on_arrival(&self, context: &Context<'_>) -> BTreeSet<Point> {
        let mut carried: BTreeMap<Point, Set<NodeId>> = BTreeMap::new();
        for region in self.regions.iter().chain(&self.hoists) {
            let Frontier { function, head, tail } = region.frontier;
            // After a wait the lock is acquired again.
            let waits = region.spans(context, Does::WAITED);
            for to in region.interior.iter().chain([tail]).filter(|_| !waits && !region.is_single()) {
                let sources = context.code.flow(function).predecessors(to).iter().copied();
                carried.entry((function, to)).or_default().extend(sources.filter(|&from| from == head || region.interior.contains(from)));
            }
        }
        let predecessors = |(function, node): Point| context.code.flow(function).predecessors(node).iter().copied();
        let mut held: BTreeSet<Point> =
            carried.iter().filter(|(point, from)| predecessors(**point).all(|node| from.contains(node))).map(|(point, _)| *point).collect();
        loop {
            let is_held_after = |point: Point| held.contains(&point) || self.acquires(point);
            let lost: Vec<Point> =
                held.iter().copied().filter(|&point| !predecessors(point).all(|from| is_held_after((point.0, from)))).collect();
            if lost.is_empty() {
                return held;
            }
            held.retain(|point| lost.binary_search(point).is_err());
        }
    }

    pub(crate) fn acquires(&self, point: Point) -> bool {
        self.usage.get(&point).is_some_and(|usage| usage.acquires)
    }

    /// The nodes that take the lock.
    pub(crate) fn acquirers(&self) -> impl Iterator<Item = Point> + '_ {
        self.usage.iter().filter(|(_, usage)| usage.acquires).map(|(point, _)| *point)
    }
}

/// The cost of making one lock of some locks and an addition, in nanoseconds of one run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Price {
    /// Of the resulting lock.
    pub(crate) whole: f64,
    /// Beyond what the locks cost already.
    pub(crate) extra: f64,
    /// Whether that lock would be taken in more places than before, and than `MOST_PLACES`. Code that never ran costs no time.
    pub(crate) is_too_large: bool,
}

impl Price {
    pub(crate) fn of(context: &Context<'_>, known: &[&Group], more: &Group) -> Self {
        let mut all: Vec<&Group> = known.iter().copied().chain([more]).collect();
        all.arrange_by_key(|group| std::cmp::Reverse(group.usage.len()));
        let mut joint = Group { load: all[0].load, ..Group::default() };
        for (&point, &more) in all[1..].iter().flat_map(|group| &group.usage).filter(|(at, _)| context.execution.at(**at).count > 0.0) {
            joint.usage.entry(point).or_insert_with(|| all[0].usage.get(&point).copied().unwrap_or_default());
            joint.add(context, point, more);
        }
        let whole = joint.load.cost(&context.execution, all.iter().map(|group| group.key).min().unwrap_or_default());
        let added = set_of(all[1..].iter().flat_map(|group| group.acquirers()).filter(|&point| !all[0].acquires(point)));
        let is_too_large = all[0].places + added.len() > MOST_PLACES.max(known.iter().map(|group| group.places).max().unwrap_or(0));
        Self { whole, extra: whole - known.iter().map(|group| group.cost(context)).sum::<f64>(), is_too_large }
    }
}

/// What one lock may cost. The budgets limit the sum.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Allowance {
    /// In the profiled run.
    pub(crate) ns: f64,
    pub(crate) limits_size: bool,
}

impl Allowance {
    pub(crate) const UNLIMITED: Self = Self { ns: f64::INFINITY, limits_size: false };

    pub(crate) fn pays(self, price: Price) -> bool {
        !(self.limits_size && price.is_too_large) && (price.extra <= 0.0 || price.whole <= self.ns)
    }
}
