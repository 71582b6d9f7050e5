//! Updates that lack the lock which the other updates of the same global or field hold: Eraser's lock sets, by calling context and on the
//! code, as in Engler, Chen, Hallem, Chou and Chelf, "Bugs as Deviant Behavior".
//!
//! An update reads the memory before it writes it, which initialization does not. The function at fault then holds one lock from its first
//! to its last use of anything that this lock guards: the program's mutex if it can name that, or else a lock that the critical sections
//! share and it takes exclusively.

use std::collections::{BTreeMap, BTreeSet};

use model::address::Address;
use model::ids::{FunctionId, NodeId};
use model::operation::Effect;
use model::program::{NodeKind, Place};
use model::repair::{Key, Risk};

use super::class::Held;
use super::holds::{Guard, Holds};
use super::intent::is_meant;
use crate::context::Context;
use crate::locate::Sought;
use crate::locks::forgotten::is_misnamed;
use crate::locks::group::Group;
use crate::locks::mechanism::can_reserve;
use crate::locks::mutexes::Mutexes;
use crate::locks::nesting::Nesting;
use crate::observed::code::{Point, Site};
use crate::observed::operands::Memory;
use crate::observed::totals::Frontier;
use crate::pairs::candidate::{Candidate, Region, Unit};
use crate::pairs::loops::Loops;
use crate::pairs::region::{Span, single};
use crate::pairs::ruled;
use crate::policy::LONGEST_REGION_NS;

/// The accesses of one global or field that can run beside another thread.
#[derive(Default)]
struct Uses {
    all: BTreeSet<Site>,
    updates: BTreeSet<Site>,
    /// Whether there is one in each of many objects.
    is_field: bool,
}

/// One function that lacks one class of locks.
#[derive(Default)]
struct Deviation {
    /// The updates that show it, and its nodes that lead to them.
    updates: BTreeSet<Site>,
    faulty: BTreeSet<Point>,
    /// Its nodes that use anything that the lock guards, and those of the critical sections that use the same.
    bare: BTreeSet<Point>,
    holding: BTreeSet<Point>,
}

/// A lock for each deviation that the locks of `known` do not cover. Their candidates are added.
pub(crate) fn unguarded(holds: &Holds<'_>, loops: &Loops, candidates: &mut Vec<Candidate>, known: &[&Group]) -> Vec<Group> {
    let (nesting, context) = (holds.nesting, holds.nesting.context);
    let (uses, mut calls) = (uses(context), vec![Vec::new(); context.code.flows.len()]);
    for callee in context.code.functions() {
        nesting.known_callers(callee).for_each(|(caller, node)| calls[caller.index()].push((node, callee)));
    }
    let is_covered = |&point: &Point| is_within(nesting, known, point, &mut BTreeSet::new());
    let classes: BTreeMap<Guard, Held<'_>> = holds.guards().into_iter().map(|each| (each.0, Held::of(holds, each, &calls))).collect();
    let mut found = deviations(holds, &classes, &uses);
    found.retain(|_, one| !one.faulty.iter().all(is_covered));
    if found.is_empty() {
        return Vec::new();
    }
    let mutexes = Mutexes::of(nesting);
    found.iter().filter_map(|(&(class, _), one)| lock(context, loops, (one, &classes[&class]), &mutexes, candidates)).collect()
}

/// Whether a node, or each call that leads to it, runs under one of these locks.
fn is_within(nesting: &Nesting<'_>, locks: &[&Group], point: Point, seen: &mut BTreeSet<FunctionId>) -> bool {
    let mut callers = nesting.known_callers(point.0).peekable();
    locks.iter().any(|group| group.usage.contains_key(&point))
        || !seen.insert(point.0)
        || (callers.peek().is_some() && callers.all(|call| is_within(nesting, locks, call, seen)))
}

/// Only accesses that name their global or field count. Points-to classes would join memory that has different guards.
fn uses(context: &Context<'_>) -> Vec<Uses> {
    let (code, mut found) = (&context.code, BTreeMap::<(bool, &Place), Uses>::new());
    for point in code.functions().flat_map(|function| code.points(function)).filter(|&point| context.execution.at(point).threaded) {
        let plain = if let NodeKind::Access(access) = &code.node(point).kind {
            Some((false, &access.place, Effect::of_access(access)))
        } else {
            None
        };
        let of_library = |(memory, effect)| if let Memory::Object(place) = memory { Some((true, place, effect)) } else { None };
        for (is_object, place, effect) in context.operands.of_node(code, point).into_iter().filter_map(of_library).chain(plain) {
            if !effect.is_atomic() && !matches!(place, Place::Pointer { .. }) && code.call(point).is_none_or(|call| call.sync.is_none()) {
                found.entry((is_object, place)).or_default().all.insert(Site { point, effect });
            }
        }
    }
    for (&(is_object, place), uses) in &mut found {
        uses.is_field = matches!(place, Place::Field { .. });
        let is_read_before = |write: &Site| {
            let rank = |site: &Site| code.flow(site.point.0).rank(site.point.1);
            uses.all.iter().any(|read| read.point.0 == write.point.0 && !read.effect.writes() && rank(read) < rank(write))
        };
        let is_update = |site: &&Site| site.effect.writes() && (is_object || is_read_before(site));
        uses.updates = uses.all.iter().filter(is_update).copied().collect();
    }
    // A field that no run shared may belong to one thread, whatever locks that happens to hold.
    let is_shared = |site: &Site| context.shared.conflicts(*site).rivals.iter().any(|rival| rival.effect != Effect::Free);
    found.retain(|_, uses| !uses.updates.is_empty() && (!uses.is_field || uses.all.iter().any(is_shared)));
    found.into_values().collect()
}

/// By class and function. Memory shows a deviation if only one function lacks its guard. Where several do, that is the design.
fn deviations(holds: &Holds<'_>, classes: &BTreeMap<Guard, Held<'_>>, uses: &[Uses]) -> BTreeMap<(Guard, FunctionId), Deviation> {
    let mut found = BTreeMap::<_, Deviation>::new();
    let guarded: Vec<_> = uses.iter().filter_map(|uses| Some((uses, guard(holds, classes, uses)?))).collect();
    for (uses, (class, faulty)) in &guarded {
        if let [function] = &Vec::from_iter(functions(faulty))[..] {
            let deviation = found.entry((*class, *function)).or_default();
            deviation.updates.extend(&uses.updates);
            deviation.faulty.extend(faulty);
        }
    }
    let suspected: BTreeSet<Guard> = found.keys().map(|&(class, _)| class).collect();
    for (uses, (class, _)) in guarded.iter().filter(|(_, (class, _))| suspected.contains(class)) {
        let contexts = classes[class].contexts(uses.all.iter().map(|site| site.point));
        for point in contexts.bare.iter().filter(|&&point| !holds.is_locked(point)) {
            if let Some(deviation) = found.get_mut(&(*class, point.0)) {
                deviation.bare.insert(*point);
                // A section that reaches the mutex through a pointer seems to hold another class.
                deviation.holding.extend(contexts.holding.iter().chain(contexts.bare.iter().filter(|&&other| holds.is_locked(other))));
            }
        }
    }
    found
}

/// The class that guards some memory, with the executed nodes that update it without: of those that are taken closest to its writes,
/// the one that the fewest functions lack.
fn guard(holds: &Holds<'_>, classes: &BTreeMap<Guard, Held<'_>>, uses: &Uses) -> Option<(Guard, BTreeSet<Point>)> {
    let (context, writes) = (holds.nesting.context, uses.all.iter().filter(|site| site.effect.writes()).map(|site| site.point));
    let rated = holds.closest(writes).into_iter().map(|lock| {
        let held = &classes[&lock];
        let contexts = held.contexts(uses.updates.iter().map(|site| site.point));
        let is_faulty = |&point: &Point| {
            context.execution.at(point).ran && !is_apart(context, held, uses, point) && !is_meant(holds, &held.locks, point)
        };
        let faulty: BTreeSet<Point> = contexts.bare.into_iter().filter(is_faulty).collect();
        (functions(&faulty).len(), lock, faulty, functions(&contexts.holding).len())
    });
    let (lacking, class, faulty, holding) = rated.min()?;
    (lacking <= holding).then_some((class, faulty))
}

/// Whether a node updates a field of other objects than the guarded ones: no run had it and a guarded access meet on one address.
fn is_apart(context: &Context<'_>, held: &Held<'_>, uses: &Uses, point: Point) -> bool {
    let totals = &context.totals;
    let is_guarded = |site: Site| uses.all.contains(&site) && !held.is_bare(site.point);
    let meets = |(a, b): (Site, Site)| {
        [(a, b), (b, a)]
            .into_iter()
            .any(|(own, other)| own.point.0 == point.0 && uses.all.contains(&own) && held.is_bare(own.point) && is_guarded(other))
    };
    let others = totals.conflicts.keys().chain(&totals.weakly_ordered).chain(&totals.together).copied();
    uses.is_field
        && uses.updates.iter().any(|site| site.point == point)
        && !others.chain(totals.pairs.keys().map(|pair| (pair.first, pair.second))).any(meets)
}

fn functions(points: &BTreeSet<Point>) -> BTreeSet<FunctionId> {
    points.iter().map(|point| point.0).collect()
}

fn lock(
    context: &Context<'_>,
    loops: &Loops,
    (deviation, held): (&Deviation, &Held<'_>),
    mutexes: &Mutexes,
    candidates: &mut Vec<Candidate>,
) -> Option<Group> {
    let name = context.operands.name(&context.code, &deviation.updates);
    let regions = spanning(context, loops, &deviation.bare, &|point| held.is_bare(point));
    let mut group = Group { title: Some(format!("{name}, which is locked elsewhere")), ..Group::default() };
    for region in regions.iter().filter(|region| region.is_single() && region.points().any(|point| deviation.faulty.contains(&point))) {
        let mut candidate = Candidate::new(Unit::Discipline, region.frontier);
        candidate.variables.extend(deviation.updates.iter().flat_map(|&site| context.shared.of_site(site)));
        (candidate.risk, candidate.region) = (Risk::Opportunity, Ok(region.clone()));
        ruled::apply(context, &mut candidate);
        group.candidates.extend(candidate.region.is_ok().then_some(candidates.len()));
        candidates.push(candidate);
    }
    group.candidates.first()?;
    regions.iter().for_each(|region| group.add_region(context, region, |_| true));
    group.regions = regions;
    if let Some((address, takers)) = mutex(context, deviation, mutexes, &group) {
        takers.into_iter().for_each(|point| group.add_access(context, Site { point, effect: Effect::Write }));
        return Some(Group { key: Key::Mutex, address: Some(address), ..group });
    }
    for region in spanning(context, loops, &deviation.holding, &|point| held.holds.is_locked(point)) {
        group.add_region(context, &region, |_| false);
        group.regions.push(region);
    }
    Some(group)
}

/// A region for each node that does not wait, and for each two of one function that only nodes of one kind lie between.
fn spanning(context: &Context<'_>, loops: &Loops, points: &BTreeSet<Point>, is_alike: &dyn Fn(Point) -> bool) -> Vec<Region> {
    let mut points: Vec<Point> = points.iter().copied().filter(|&point| !loops.waits(context, point)).collect();
    points.sort_by_key(|&(function, node)| (function, context.code.flow(function).rank(node)));
    let mut regions: Vec<Region> = points.iter().map(|&point| single(context, point)).collect();
    for own in points.chunk_by(|a, b| a.0 == b.0) {
        let between = |head: NodeId, tail: NodeId| {
            let region = loops.region(context, Frontier { function: own[0].0, head, tail }, Span::OverLoops).ok();
            region.filter(|region| region.points().all(is_alike))
        };
        for (n, &(_, tail)) in own.iter().enumerate() {
            // The first node that leads to it: that region contains those from the nodes between.
            regions.extend(own[..n].iter().find_map(|&(_, head)| between(head, tail)));
        }
    }
    regions.retain(|region| region.length <= LONGEST_REGION_NS);
    regions
}

/// The mutex that most of the critical sections name, and the nodes that take it, if each node of the lock can or comes after one that does.
fn mutex(context: &Context<'_>, deviation: &Deviation, mutexes: &Mutexes, group: &Group) -> Option<(Address, Vec<Point>)> {
    let mut votes: BTreeMap<&Address, Vec<Point>> = BTreeMap::new();
    deviation.holding.iter().for_each(|&point| mutexes.at(point).for_each(|address| votes.entry(address).or_default().push(point)));
    votes.retain(|address, holders| 2 * holders.len() > deviation.holding.len() && !is_misnamed(context, address, holders.iter().copied()));
    let points: Vec<Point> = deviation.bare.iter().copied().filter(|point| group.usage.contains_key(point)).collect();
    let mut named: Vec<&Address> = votes.into_keys().filter(|_| can_reserve(context)).collect();
    named.sort_by_key(|address| matches!(address, Address::Global { .. }));
    named.into_iter().find_map(|address| {
        let sought = |&(function, node): &Point| Sought {
            by: Key::Mutex,
            address: address.clone(),
            function: context.code.program.function(function).key,
            node,
        };
        let answers = (context.locator)(&points.iter().map(sought).collect::<Vec<_>>());
        let takers: Vec<Point> = points.iter().zip(answers).filter_map(|(&point, is_found)| is_found.then_some(point)).collect();
        let follows = |point: &Point| {
            let leads = |region: &&Region| takers.contains(&(region.frontier.function, region.frontier.head));
            group.regions.iter().filter(leads).any(|region| region.points().any(|own| own == *point))
        };
        points.iter().all(follows).then(|| (address.clone(), takers))
    })
}
