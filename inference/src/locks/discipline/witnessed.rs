//! Repairs witnesses: calls that failed when overlapped. A *party* is one function's use of the data, and is *at fault* unless one critical
//! section contains it. All witnesses on the same data share one repair, by the first mechanism that fits:
//!
//! 1. Each party at fault keeps the program's mutex from its first critical section on, or takes it. The other parties pay nothing.
//! 2. One lock by type: exclusive for the parties at fault, and shared for the critical sections, also for those that no test ran.
//!
//! A test exercises only one path. So a party's locked region covers all nodes of its function that lead to the same globals and fields,
//! and other functions that use the data without its lock (`siblings`) become parties too. A region ends at a callback that the
//! program makes without a mutex, unless a witness with a party in that function needs more.

use std::collections::{BTreeMap, BTreeSet};

use model::address::Address;
use model::evidence::Evidence;
use model::ids::{FunctionId, NodeId, SiteKey};
use model::operation::Effect;
use model::program::Place;
use model::repair::{Key, Risk};
use predictor::ordered::{Gather, set_of};

use super::callbacks::is_open_call;
use super::class::{Held, calls_by_function};
use super::extent::spanning;
use super::holds::{Holds, callees};
use super::siblings::siblings;
use super::unguarded::namers;
use super::uses::Uses;
use crate::base::sets::Set;
use crate::context::Context;
use crate::locks::group::Group;
use crate::locks::mechanism::can_reserve;
use crate::observed::code::{Point, Site};
use crate::observed::operands::source_name;
use crate::observed::totals::Frontier;
use crate::pairs::candidate::{Candidate, Region, Unit};
use crate::pairs::loops::Loops;
use crate::pairs::region::{measured, single};
use crate::pairs::ruled;
use crate::witness::Witness;

/// The parties of one kind in one function.
#[derive(Default)]
struct Member {
    points: BTreeSet<Point>,
    /// The stacks on which it was called.
    callers: BTreeSet<Vec<Point>>,
    writes: bool,
    may_begin_unlocked: bool,
    /// Whether no witness has it. Then it does not decide the mechanism.
    is_sibling: bool,
}

/// The witnesses on the same data.
#[derive(Default)]
struct Cluster<'w> {
    witnesses: Vec<&'w Witness>,
    /// Their own nodes, and all other uses of the globals and fields that those use.
    data: BTreeSet<Point>,
}

struct Repairer<'r> {
    context: &'r Context<'r>,
    holds: &'r Holds<'r>,
    loops: &'r Loops,
    data: &'r BTreeSet<Point>,
    /// By function, and whether they are at fault.
    members: BTreeMap<(FunctionId, bool), Member>,
    /// The mutexes that parties held, as far as they have names.
    guards: Vec<Held<'r>>,
    /// Whether one has none.
    has_unnamed_guard: bool,
    /// The functions whose regions span callbacks.
    wide: Set<FunctionId>,
}

/// The locks of all witnesses. Their candidates are added.
pub(crate) fn witnessed(holds: &Holds<'_>, uses: &[Uses<'_>], loops: &Loops, candidates: &mut Vec<Candidate>) -> Vec<Group> {
    let (context, mut groups) = (holds.nesting.context, Vec::new());
    for cluster in clusters(context, uses) {
        let locks = cluster.witnesses.iter().flat_map(|witness| &witness.parties).map(|party| points(context, &party.lock));
        let locks: BTreeSet<Vec<Point>> = locks.filter(|stack| !stack.is_empty()).gather();
        let named = |stack: &Vec<Point>| stack.iter().flat_map(|&point| holds.steps(point)).find_map(|(_, mutex)| mutex.name.as_ref());
        let (names, calls): (BTreeSet<&Address>, _) = (locks.iter().filter_map(named).gather(), calls_by_function(holds));
        let guards = names.into_iter().map(|guard| Held::of(holds, guard, &calls)).collect();
        let has_unnamed_guard = locks.iter().any(|stack| named(stack).is_none());
        let members = members(holds, &cluster);
        let wide = cluster.witnesses.iter().filter(|witness| !witness.ends_at_callbacks).flat_map(|witness| &witness.parties);
        let wide = wide.flat_map(|party| points(context, &party.sites)).map(|point| point.0).collect();
        let mut repairer = Repairer { context, holds, loops, data: &cluster.data, members, guards, has_unnamed_guard, wide };
        let may_use_mutex = can_reserve(context)
            && !cluster.witnesses.iter().any(|witness| witness.needs_lock)
            && locks.iter().all(|stack| stack.last().is_some_and(|&lock| holds.is_reservable(lock)));
        let own: BTreeSet<Point> = cluster.witnesses.iter().flat_map(|witness| points(context, &witness.data)).gather();
        let used = Vec::from_iter(uses.iter().filter(|uses| is_witnessed(context, uses, &own)));
        if cluster.witnesses.iter().any(|witness| witness.scratch.is_empty() && !witness.is_first_use && !witness.is_precaution) {
            repairer.add_siblings(&used, &cluster.witnesses);
        }
        repairer.leave_out_callbacks();
        let written = own.iter().flat_map(|&point| context.code.node(point).accesses()).filter(|access| access.rw.writes());
        let global = written.map(|access| &access.place).find(|place| matches!(place, Place::Global { .. } | Place::GlobalElement { .. }));
        let is_faulty = |point: Point| repairer.members.get(&(point.0, true)).is_some_and(|member| !member.is_sibling);
        let faulty = used.iter().find(|uses| uses.points().any(|point| own.contains(&point) && is_faulty(point)));
        let place = global.filter(|_| locks.is_empty()).or(faulty.or(used.first()).map(|uses| uses.place));
        let subject = place.map_or_else(|| "shared data".to_owned(), |place| source_name(&context.code, place));
        let title = Some(format!("{subject}, which overlapped calls damage"));
        let made = may_use_mutex.then(|| repairer.by_mutex(&used)).flatten().unwrap_or_else(|| vec![repairer.by_type()]);
        let is_scratch = cluster.witnesses.iter().all(|witness| !witness.scratch.is_empty());
        let scratch: BTreeSet<String> = cluster.witnesses.iter().flat_map(|witness| witness.scratch.clone()).gather();
        let is_precaution = cluster.witnesses.iter().all(|witness| witness.is_precaution);
        let (evidence, risk) = if is_precaution { (Evidence::FirstUse, Risk::Race) } else { (Evidence::Witness, Risk::Implicated) };
        for (group, claimed) in made {
            let first = candidates.len();
            candidates.extend(claimed.into_iter().map(|region| candidate(context, region, risk)));
            let enforced = (first..candidates.len()).filter(|&n| candidates[n].region.is_ok()).collect();
            let scratch = (is_scratch && group.key == Key::Type).then(|| scratch.clone());
            let group =
                Group { title: title.clone(), evidence: set_of([evidence]), scratch, candidates: enforced, risks: set_of([risk]), ..group };
            groups.extend((!group.candidates.is_empty()).then_some(group));
        }
    }
    groups
}

fn candidate(context: &Context<'_>, region: Region, risk: Risk) -> Candidate {
    let mut candidate = Candidate::new(Unit::Discipline, region.frontier);
    (candidate.risk, candidate.region) = (risk, Ok(region));
    ruled::apply(context, &mut candidate);
    candidate
}

fn points(context: &Context<'_>, sites: &[SiteKey]) -> Vec<Point> {
    sites.iter().filter_map(|&site| context.code.open_point(site)).collect()
}

/// Whether a witness with these nodes may conflict on some data. The nodes include the calls that lead to its accesses, and a global that
/// such a call is only given to read takes no part.
fn is_witnessed(context: &Context<'_>, uses: &Uses<'_>, nodes: &BTreeSet<Point>) -> bool {
    let mut sites = uses.all.iter().filter(|site| nodes.contains(&site.point));
    sites.any(|site| uses.record().is_some() || site.effect.writes() || context.code.call(site.point).is_none())
}

fn clusters<'w>(context: &Context<'w>, uses: &[Uses<'_>]) -> Vec<Cluster<'w>> {
    let mut found: Vec<Cluster<'_>> = Vec::new();
    for witness in context.witnesses {
        let own = set_of(points(context, &witness.data));
        // A witness has run all users of its scratch variables. Its other nodes are in helpers that are handed their addresses.
        let others = uses
            .iter()
            .filter(|uses| witness.scratch.is_empty() && !uses.is_generic && is_witnessed(context, uses, &own))
            .flat_map(Uses::points);
        let mut joined = Cluster { witnesses: vec![witness], data: others.chain(own.iter().copied()).gather() };
        for other in Vec::from_iter(found.extract_if(.., |other| !other.data.is_disjoint(&joined.data))) {
            joined.witnesses.extend(other.witnesses);
            joined.data.extend(other.data);
        }
        found.push(joined);
    }
    found
}

fn members(holds: &Holds<'_>, cluster: &Cluster<'_>) -> BTreeMap<(FunctionId, bool), Member> {
    let (context, mut found) = (holds.nesting.context, BTreeMap::<_, Member>::new());
    for party in cluster.witnesses.iter().flat_map(|witness| &witness.parties) {
        for point in points(context, &party.sites) {
            let member = found.entry((point.0, party.is_at_fault)).or_default();
            member.points.insert(point);
            member.callers.insert(points(context, &party.callers));
            member.writes |= party.writes;
            member.may_begin_unlocked |= party.lock.is_empty();
        }
    }
    let (mut pending, mut entered) = (Vec::from_iter(cluster.data.iter().copied()), Set::<FunctionId>::default());
    while let Some(point) = pending.pop() {
        for is_at_fault in [true, !holds.is_locked(point)] {
            if let Some(member) = found.get_mut(&(point.0, is_at_fault)).filter(|_| context.code.may_go_on(point, NodeId(0))) {
                member.points.insert(point);
                member.writes |= stores(context, point);
            }
        }
        if entered.insert(point.0) {
            pending.extend(holds.nesting.known_callers(point.0));
        }
    }
    found
}

fn stores(context: &Context<'_>, point: Point) -> bool {
    context.code.node(point).accesses().iter().any(|access| access.rw.writes())
}

/// A lock, and the regions that it is said to repair.
type Made = (Group, Vec<Region>);

impl Repairer<'_> {
    /// With several mutexes, or one without a name, nothing tells which of them a function lacks.
    fn add_siblings(&mut self, used: &[&Uses<'_>], witnesses: &[&Witness]) {
        if self.guards.len() > 1 || self.has_unnamed_guard {
            return;
        }
        let at_fault = self.members.iter().filter(|((_, is_at_fault), _)| *is_at_fault);
        let covered = at_fault.flat_map(|(_, member)| &member.points).copied().gather();
        for (function, (points, writes)) in siblings(self.holds, self.guards.first(), used, &covered) {
            if witnesses.iter().all(|witness| witness.excluded.contains(&function)) {
                continue;
            }
            let new = Member { points, callers: set_of([Vec::new()]), writes, may_begin_unlocked: true, is_sibling: true };
            self.members.entry((function, true)).or_insert(new);
        }
    }

    /// Whether the regions of a function end before this node.
    fn avoids(&self, function: FunctionId, point: Point) -> bool {
        !self.wide.contains(function) && is_open_call(self.holds, point)
    }

    /// Takes the calls that lead to callbacks out of the parties. What their callees do to the data without a mutex becomes a party.
    fn leave_out_callbacks(&mut self) {
        let (code, mut leading) = (&self.context.code, self.data.clone());
        let (mut pending, mut entered) = (Vec::from_iter(self.data.iter().map(|point| point.0)), Set::<FunctionId>::default());
        while let Some(function) = pending.pop() {
            if entered.insert(function) {
                leading.extend(self.holds.nesting.known_callers(function).inspect(|call| pending.push(call.0)));
            }
        }
        let (mut pending, mut entered) = (Vec::from_iter(self.members.keys().copied()), BTreeSet::new());
        while let Some(key @ (function, is_at_fault)) = pending.pop() {
            let Some(mut member) = self.members.remove(&key) else { continue };
            let calls = Vec::from_iter(member.points.extract_if(.., |&point| self.avoids(function, point)));
            let (writes, is_sibling) = (member.writes, member.is_sibling);
            self.members.extend((!member.points.is_empty()).then_some((key, member)));
            for callee in
                calls.into_iter().flat_map(|call| callees(self.context, call)).filter(|&callee| entered.insert((callee, is_at_fault)))
            {
                let own = Vec::from_iter(code.points(callee).filter(|point| leading.contains(point) && code.may_go_on(*point, NodeId(0))));
                let is_open = !code.is_library(callee) && code.program.function(callee).refused.is_none();
                if is_open && !own.iter().all(|&point| self.holds.is_locked(point)) {
                    let inner = self.members.entry((callee, is_at_fault)).or_insert_with(|| Member { is_sibling, ..Member::default() });
                    inner.points.extend(own);
                    inner.callers.insert(Vec::new());
                    (inner.writes, inner.may_begin_unlocked, inner.is_sibling) =
                        (inner.writes || writes, true, inner.is_sibling && is_sibling);
                    pending.push((callee, is_at_fault));
                }
            }
        }
    }

    /// The nodes that lead to the data in the innermost functions that hold any mutex there.
    fn locked_uses(&self) -> Vec<Point> {
        let (mut pending, mut entered, mut found) = (Vec::from_iter(self.data.iter().copied()), Set::<FunctionId>::default(), Vec::new());
        while let Some(point) = pending.pop() {
            if self.holds.is_locked(point) {
                found.push(point);
            } else if entered.insert(point.0) {
                pending.extend(self.holds.nesting.known_callers(point.0));
            }
        }
        found
    }

    /// `None` unless there is one mutex that every party at fault can keep or take.
    fn by_mutex(&self, used: &[&Uses<'_>]) -> Option<Vec<Made>> {
        let records: BTreeSet<Option<&str>> = used.iter().map(|uses| uses.record()).chain([None]).gather();
        let routes: BTreeSet<Address> = match &self.guards[..] {
            [] => BTreeSet::new(),
            [held] => records.into_iter().flat_map(|record| held.routes(record)).gather(),
            _ => return None,
        };
        let at_fault = || self.members.iter().filter(|((_, is_at_fault), _)| *is_at_fault).map(|(_, member)| member);
        let takers =
            at_fault().filter(|member| member.may_begin_unlocked).flat_map(|own| own.points.iter().chain(own.callers.iter().flatten()));
        let namers = namers(self.context, takers.flat_map(|&point| routes.iter().map(move |route| (route, point))).collect());
        let is_kept_at = |call: &Point| at_fault().any(|member| !member.may_begin_unlocked && member.points.contains(call));
        let mut made: BTreeMap<Option<&Address>, Made> = BTreeMap::new();
        for member in at_fault() {
            let taking = |route| {
                let names = |point: &Point| namers.contains(&(route, *point));
                if self.firsts(&member.points).all(|first| names(&first)) {
                    return Some((Some(route), self.regions(&member.points), self.firsts(&member.points).gather()));
                }
                let function = member.points.first()?.0;
                let naming = |stack: &Vec<Point>| stack.iter().copied().find(names).filter(|&call| !self.avoids(function, call));
                let calls: BTreeSet<Point> = member.callers.iter().map(naming).collect::<Option<_>>()?;
                Some((Some(route), calls.iter().map(|&call| single(self.context, call)).collect(), calls))
            };
            let (route, regions, accesses) = if member.may_begin_unlocked {
                match routes.iter().find_map(taking) {
                    Some(taken) => taken,
                    None if member.is_sibling => continue,
                    // A caller covers it, at less cost than a lock by type.
                    None if self.holds.nesting.with_callers(member.points.iter().copied()).iter().any(is_kept_at) => continue,
                    None => return None,
                }
            } else {
                (None, self.regions(&member.points), self.data.clone())
            };
            let (group, claimed) = made.entry(route).or_default();
            (group.key, group.address) = (Key::Mutex, route.cloned());
            accesses.into_iter().for_each(|point| group.add_access(self.context, Site { point, effect: Effect::Write }));
            regions.iter().for_each(|region| self.cover(group, region, Effect::Write));
            claimed.extend(regions);
        }
        Some(made.into_values().collect())
    }

    fn by_type(&self) -> Made {
        let (mut group, mut claimed) = Made::default();
        // Critical sections share the lock, so a reader that lacks their mutex needs it exclusively.
        let has_sections = !self.guards.is_empty() || self.has_unnamed_guard || self.members.keys().any(|(_, is_at_fault)| !is_at_fault);
        for (&(_, is_at_fault), member) in &self.members {
            let effect = if is_at_fault && (member.writes || has_sections) { Effect::Write } else { Effect::Read };
            for &point in member.points.iter().filter(|&&point| !self.loops.waits(self.context, point)) {
                group.add_access(self.context, Site { point, effect: if stores(self.context, point) { effect } else { Effect::Read } });
            }
            // A lone load or store needs no region, and then leaves room for atomic instructions.
            let is_needed =
                |region: &Region| has_sections || !region.is_single() || region.points().any(|own| self.context.code.call(own).is_some());
            for region in self.regions(&member.points).into_iter().filter(is_needed) {
                self.cover(&mut group, &region, effect);
                claimed.extend(is_at_fault.then_some(region));
            }
        }
        let sections = self.guards.iter().flat_map(|held| held.contexts(self.data.iter().copied()).holding);
        let sections = sections.chain(self.has_unnamed_guard.then(|| self.locked_uses()).into_iter().flatten());
        let sections = sections.filter(|point| self.context.code.program.function(point.0).refused.is_none()).gather();
        for region in spanning(self.holds, self.loops, &sections, &|point| self.holds.is_locked(point)) {
            self.cover(&mut group, &region, Effect::Read);
        }
        (group, claimed)
    }

    fn cover(&self, group: &mut Group, region: &Region, effect: Effect) {
        group.add_region(self.context, region, |_| effect.writes());
        group.regions.push(region.clone());
    }

    /// Those of a function's nodes that it can reach without passing another, or again after a hold has ended.
    fn firsts(&self, points: &BTreeSet<Point>) -> impl Iterator<Item = Point> {
        let others: Set<NodeId> = points.iter().map(|point| point.1).collect();
        points.iter().copied().filter(move |&(function, node)| {
            let mut starts = [NodeId(0)].into_iter().chain(Vec::from_iter(self.ends((function, node)).iter()));
            starts.any(|start| self.context.code.flow(function).between(start, node, &others).is_some())
        })
    }

    /// Where a hold ends that covers this node: at a wait or a callback, and with each turn of a loop around it that may be polling.
    fn ends(&self, (function, node): Point) -> Set<NodeId> {
        let code = &self.context.code;
        let synchronizes = |at: Point| {
            !self.holds.steps(at).is_empty()
                || self.context.execution.at(at).sections > 0.0
                || code.node(at).accesses().iter().any(|own| own.atomic)
        };
        let is_counted = |header: NodeId| code.program.function(function).counted.iter().any(|counted| counted.header == header);
        let around = code.loops(function).iter().filter(|(header, body)| body.contains(node) && !is_counted(**header));
        let polling = around.filter(|(_, body)| body.iter().any(|at| synchronizes((function, at)))).map(|(header, _)| *header);
        code.points(function)
            .filter(|&point| self.loops.waits(self.context, point) || self.avoids(function, point))
            .map(|point| point.1)
            .chain(polling)
            .collect()
    }

    /// Regions that lie end to end over all paths between some nodes of one function.
    fn regions(&self, points: &BTreeSet<Point>) -> Vec<Region> {
        let points = Vec::from_iter(points.iter().copied().filter(|&point| !self.loops.waits_unseen(self.context, point)));
        let mut found: Vec<Region> = Vec::new();
        for &(function, head) in &points {
            let (flow, mut barred) = (self.context.code.flow(function), self.ends((function, head)));
            barred.extend(points.iter().map(|point| point.1));
            for (tail, interior) in points.iter().filter_map(|&(_, tail)| Some((tail, flow.between(head, tail, &barred)?))) {
                let next = interior.iter().chain([head]).flat_map(|node| flow.successors(node)).copied();
                let ends_at: BTreeSet<NodeId> = next.filter(|&node| node != tail && !interior.contains(node)).gather();
                found.push(Region {
                    ends_at: ends_at.into_iter().collect(),
                    ..measured(self.context, Frontier { function, head, tail }, interior)
                });
            }
        }
        // A path may begin at a node that otherwise only ends a region.
        let begins = |point: &Point| found.iter().any(|region| region.frontier.head == point.1);
        let lone = Vec::from_iter(self.firsts(&points.iter().copied().gather()).filter(|point| !begins(point)));
        found.extend(lone.into_iter().map(|point| single(self.context, point)));
        found
    }
}
