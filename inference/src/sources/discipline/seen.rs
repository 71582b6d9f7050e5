//! Uses the profile to confirm or dismiss accesses that lack their mutex. Code alone cannot tell a forgotten lock from data that needs
//! none.
//!
//! Ordering by thread creation or join dismisses no access, since the test may merely have made its calls one after another.

use std::collections::{BTreeMap, BTreeSet};

use model::evidence::Evidence;
use model::ids::{FunctionId, NodeId};
use predictor::ordered::Gather;

use super::fault::Lack;
use super::guard::functions;
use crate::base::sets::{Set, closure};
use crate::context::Context;
use crate::held::guard::Held;
use crate::observed::code::{Point, Site};
use crate::observed::spans::Does;
use crate::sources::pairs::candidate::Candidate;
use crate::uses::row::Uses;

/// The recorded order and ownership.
pub(crate) struct Seen<'a> {
    pub(super) context: &'a Context<'a>,
    /// The accesses of harmful races, and of pairs behind a failure.
    harmful: BTreeSet<Site>,
    /// The accesses that repairs make atomic instructions.
    atomic: BTreeSet<Point>,
    /// Accesses that a release and an acquire ordered with a conflicting one of another thread.
    ordered: BTreeSet<Site>,
    /// Those that a wait for a condition, a semaphore or a barrier ordered so. That is no chance.
    received: BTreeSet<Site>,
    /// For each access, those that came next to it on the same memory.
    neighbors: BTreeMap<Site, Vec<Site>>,
    /// Those of them that followed each other in one thread, with the most threads of one run that did so.
    threads: BTreeMap<(Site, Site), u32>,
    /// The functions that a created thread ran.
    in_threads: Set<FunctionId>,
}

impl<'a> Seen<'a> {
    pub(crate) fn of(context: &'a Context<'a>, candidates: &[Candidate], atomic: BTreeSet<Point>) -> Self {
        let Context { code, totals, execution, .. } = context;
        let ends = |one: &Candidate| [one.head(), one.tail()].into_iter().flat_map(|point| context.totals.recorded(point));
        let harmful = candidates.iter().filter(|one| one.is_harmful(context)).flat_map(|one| one.sites().chain(ends(one))).gather();
        let mut threads = BTreeMap::<_, u32>::new();
        for (pair, counts) in &totals.pairs {
            for sites in [(pair.first, pair.second), (pair.second, pair.first)] {
                threads.entry(sites).and_modify(|most| *most = counts.threads.max(*most)).or_insert(counts.threads);
            }
        }
        let ordered: BTreeSet<Site> = totals.weakly_ordered.iter().flat_map(|&(a, b)| [a, b]).gather();
        let (mut neighbors, mut received, woken) = (BTreeMap::<_, Vec<_>>::new(), BTreeSet::new(), after_waits(context));
        for (a, b) in totals.together.iter().flat_map(|&(a, b)| [(a, b), (b, a)]) {
            neighbors.entry(a).or_default().push(b);
            let changes_threads = execution.at(b.point).migrates > 0.0 && !threads.contains_key(&(a, b));
            // A helper that also runs without a wait may have been ordered by anything.
            if changes_threads && (a.effect.writes() || b.effect.writes()) && context.is_within(b.point, |own| woken.contains(&own)) {
                received.extend([a, b]);
            }
        }
        let starts_thread = |&function: &FunctionId| {
            let (body, entry) = (code.program.function(function), execution.at((function, NodeId(0))));
            entry.ran
                && entry.threaded
                && execution.callers(function).is_empty()
                && (body.local || !execution.is_open())
                && body.name != "main"
        };
        let parallel = totals.pairs.iter().filter(|(_, counts)| counts.threads > 1).map(|(pair, _)| pair.frontier.function);
        let in_threads = called_from(context, code.functions().filter(starts_thread).chain(parallel).collect());
        Self { context, harmful, atomic, ordered, received, neighbors, threads, in_threads }
    }

    /// That for a function which uses some data without its guard. `None` if that was handed over. That it seemed published or
    /// private may be chance, and dismisses only a suspect with another reason for doubt.
    pub(super) fn evidence(&self, held: &Held<'_>, uses: &Uses<'_>, Lack { points, is_clear, .. }: &Lack) -> Option<Evidence> {
        let context = self.context;
        let (own, reached) = (functions(points), with_callees(context, points.iter().copied()));
        let is_meant = |point: &Point| (own.contains(&point.0) || reached.contains(point)) && !held.has(*point);
        let (bare, at) = (self.accesses(uses.points().filter(is_meant)), |point: &Point| context.execution.at(*point));
        // A callee that only counts needs no mutex once it does so atomically.
        let conflicting = Vec::from_iter(bare.iter().filter(|&&site| !context.shared.conflicts(site).rivals.is_empty()));
        let only_calls = points.iter().all(|point| at(point).ran && context.code.call(*point).is_some());
        if only_calls && !conflicting.is_empty() && conflicting.iter().all(|site| self.atomic.contains(&site.point)) {
            return None;
        }
        let mut harmful = bare.intersection(&self.harmful).map(|&site| context.shared.conflicts(site));
        if harmful.any(|conflicts| !conflicts.races() || conflicts.is_removed_by(|point| !held.is_bare(point))) {
            return Some(Evidence::ConfirmedBreak);
        }
        // A helper may also run under the guard, and be ordered by that.
        let is_ordered = |by: &BTreeSet<Site>| bare.iter().any(|site| by.contains(site) && !context.totals.is_locked(site));
        let is_cleared = if bare.is_empty() {
            // An access that ran and left no record has no hook: the passes have proved that its memory stays in one thread.
            points.iter().all(|point| at(point).ran && context.code.call(*point).is_none())
        } else {
            points.iter().any(|point| at(point).ran && at(point).threaded)
                && !bare.iter().any(|&site| context.shared.conflicts(site).races())
                && (is_ordered(&self.received) || !is_clear && (is_ordered(&self.ordered) || self.is_private(held, uses, &bare)))
        };
        (!is_cleared).then_some(Evidence::Break)
    }

    /// Whether threads shared data under the guard, but never the memory of these accesses. One thread alone shows nothing.
    fn is_private(&self, held: &Held<'_>, uses: &Uses<'_>, bare: &BTreeSet<Site>) -> bool {
        let Context { totals, shared, .. } = self.context;
        let is_shared = |site: &Site| totals.sites.get(site).is_some_and(|seen| seen.shared > 0);
        let among_threads = bare.iter().any(|site| is_shared(site) || self.in_threads.contains(site.point.0));
        if !among_threads || !totals.conflicts.keys().any(|(a, b)| !held.is_bare(a.point) && !held.is_bare(b.point)) {
            return false;
        }
        let (all, mut same_memory, mut work) = (self.accesses(uses.points()), bare.clone(), Vec::from_iter(bare.iter().copied()));
        // A holder may know the memory by another name. A call that copies a whole object holds the mutex of the original, and is left out.
        let is_followed = |site: &&Site| all.contains(site) || (self.context.code.call(site.point).is_none() && !held.is_bare(site.point));
        let mut changes_threads = false;
        while let Some(site) = work.pop() {
            changes_threads |= !shared.conflicts(site).rivals.is_empty();
            for &next in self.neighbors.get(&site).into_iter().flatten().filter(is_followed) {
                changes_threads |= is_shared(&next) && self.threads.get(&(site, next)) != Some(&1);
                work.extend(same_memory.insert(next).then_some(next));
            }
        }
        !changes_threads || same_memory.iter().all(|site| held.is_bare(site.point))
    }

    /// The recorded accesses of some uses. A call that is given the data stands for those of its callees.
    fn accesses(&self, uses: impl Iterator<Item = Point>) -> BTreeSet<Site> {
        with_callees(self.context, uses).into_iter().flat_map(|point| self.context.totals.recorded(point)).gather()
    }
}

/// The nodes that follow an executed wait for a condition, a semaphore or a barrier, in the function of that or in a caller.
fn after_waits(context: &Context<'_>) -> BTreeSet<Point> {
    let waits = context.code.all_points().filter(|&point| context.spans.has(point, Does::CONDITION | Does::MEETING));
    let next = |(function, node): Point| context.code.flow(function).successors(node).iter().map(move |&next| (function, next));
    closure(waits.flat_map(next), next)
}

/// These nodes, and those of the functions that they were seen to lead to.
fn with_callees(context: &Context<'_>, points: impl Iterator<Item = Point>) -> BTreeSet<Point> {
    let points = Vec::from_iter(points);
    let callees = called_from(context, points.iter().flat_map(|&point| context.execution.at(point).callees.keys().copied()).collect());
    points.into_iter().chain(callees.iter().flat_map(|function| context.code.points(function))).gather()
}

/// These functions, and those that they were seen to lead to.
fn called_from(context: &Context<'_>, functions: Vec<FunctionId>) -> Set<FunctionId> {
    Set::closure(functions, |function| context.code.points(function).flat_map(|point| context.execution.at(point).callees.keys().copied()))
}
