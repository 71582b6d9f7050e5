//! Adds locks to functions that access data without the mutex that its other users hold.
//!
//! Such a function takes the program's mutex if it can compute its address. Otherwise it takes an injected lock exclusively, and the
//! existing critical sections take that lock in shared mode.

use std::collections::{BTreeMap, BTreeSet};

use model::address::Address;
use model::evidence::Evidence;
use model::hardening::Class;
use model::ids::{FunctionId, NodeId};
use model::operation::Effect;
use model::repair::{Key, Risk};
use predictor::ordered::{Gather, set_of};

use super::class::{Contexts, Held};
use super::evidence::Seen;
use super::extent::{extent, global_sections, spanning};
use super::fault::{Fault, Lack, calls_in, lacks};
use super::guard::{Guarded, Guards};
use super::holds::Holds;
use super::uses::Uses;
use crate::context::Context;
use crate::locate::Sought;
use crate::locks::group::Group;
use crate::locks::mechanism::can_reserve;
use crate::locks::nesting::Nesting;
use crate::observed::code::{Point, Site};
use crate::observed::operands::source_name;
use crate::pairs::candidate::{Candidate, Region, Unit};
use crate::pairs::loops::Loops;
use crate::pairs::ruled;

/// The address of a mutex, and the nodes that take it by that.
type Taking = (Address, Vec<Point>);

/// One function that lacks one guard.
struct Deviation<'a> {
    function: FunctionId,
    fault: Fault,
    is_sole: bool,
    evidence: Option<Evidence>,
    /// The memory that shows it best.
    uses: &'a Uses<'a>,
    /// Its nodes that show it.
    faulty: BTreeSet<Point>,
    /// Its nodes that use anything that the lock guards.
    bare: BTreeSet<Point>,
    /// The nodes that use the same under another lock, which may be the same mutex behind another pointer.
    aliased: BTreeSet<Point>,
}

impl Deviation<'_> {
    /// To set a field without reading it is what initialization does.
    fn may_initialize(&self) -> bool {
        self.fault == Fault::Accesses && self.uses.writes().any(|point| self.faulty.contains(&point))
    }

    /// The addresses by which it may take its guard. During initialization no pointer leads there yet.
    fn routes(&self, held: &Held<'_>) -> Vec<Address> {
        let is_usable = |route: &Address| !matches!(route, Address::Behind { .. }) || !self.may_initialize();
        held.routes(self.uses.record()).into_iter().filter(is_usable).collect()
    }
}

/// A lock for each deviation that the locks of `known` do not cover. Their candidates are added.
pub(crate) fn unguarded(
    holds: &Holds<'_>,
    uses: &[Uses<'_>],
    loops: &Loops,
    candidates: &mut Vec<Candidate>,
    known: &[&Group],
) -> Vec<Group> {
    let (nesting, context) = (holds.nesting, holds.nesting.context);
    let guards = Guards::of(holds);
    let guarded = guards.guarded(uses);
    let is_covered = |deviation: &Deviation<'_>| {
        // An injected lock excludes only the updates that take it.
        let updates = || deviation.uses.updates().filter(|&point| context.execution.at(point).ran && context.code.call(point).is_none());
        let is_whole = |group: &&Group| group.key == Key::Mutex || updates().all(|point| group.usage.contains_key(&point));
        let whole: Vec<&Group> = known.iter().copied().filter(is_whole).collect();
        let is_locked = |point: Point| whole.iter().any(|group| group.usage.contains_key(&point));
        deviation.faulty.iter().all(|&point| is_within(nesting, &is_locked, point, &mut BTreeSet::new()))
    };
    let found = deviations(&Seen::of(context, candidates), &guarded).into_values();
    let found = found.filter(|(_, one)| is_open(context, one.function) && !is_covered(one));
    let found: Vec<_> = found.filter_map(|(held, one)| Some((held, regions(held, loops, &one)?, one))).collect();
    let routes: Vec<Vec<Address>> = found.iter().map(|(held, _, one)| one.routes(held)).collect();
    let ways = found.iter().zip(&routes).flat_map(|((.., one), routes)| routes.iter().map(move |route| (route, &one.bare)));
    let namers = namers(context, ways.flat_map(|(route, points)| points.iter().map(move |&point| (route, point))).collect());
    let (mut taking, mut replacing) = (Vec::new(), BTreeMap::<(&Address, Class), Group>::new());
    for ((held, regions, one), routes) in found.into_iter().zip(&routes) {
        let by = |route: &Address| Some((route.clone(), takers(&one.bare, &regions, |point| namers.contains(&(route, point)))?));
        let takers = routes.iter().find_map(by);
        match lock(held, (loops, uses), (&one, regions, takers), candidates) {
            // The functions that lack one guard must also exclude each other, and its critical sections pay for one lock only.
            Some(group) if group.key == Key::Type => replacing.entry((held.guard, group.class())).or_default().absorb(context, group),
            group => taking.extend(group),
        }
    }
    // No lock serves both classes, so a suspect excludes a repaired function only if that takes the precaution too.
    for (guard, repair) in Vec::from_iter(replacing.iter().filter(|(key, _)| key.1 == Class::Repair).map(|(key, own)| (key.0, own.clone())))
    {
        if let Some((_, precaution)) = replacing.iter_mut().find(|(key, _)| key.0 == guard && key.1 == Class::Precaution) {
            precaution.absorb(context, Group { candidates: Vec::new(), title: None, evidence: BTreeSet::new(), ..repair });
        }
    }
    replacing.into_values().chain(taking).collect()
}

/// Whether locks can be placed in a function.
fn is_open(context: &Context<'_>, function: FunctionId) -> bool {
    context.code.program.function(function).refused.is_none()
}

/// Whether a node is locked, or each call that leads to it.
pub(super) fn is_within(nesting: &Nesting<'_>, is_locked: &dyn Fn(Point) -> bool, point: Point, seen: &mut BTreeSet<FunctionId>) -> bool {
    let mut callers = nesting.known_callers(point.0).peekable();
    is_locked(point) || !seen.insert(point.0) || (callers.peek().is_some() && callers.all(|call| is_within(nesting, is_locked, call, seen)))
}

/// The likely ones, by guard and function.
fn deviations<'g, 'a>(seen: &Seen<'_>, guarded: &[Guarded<'g, 'a>]) -> BTreeMap<(&'a Address, FunctionId), (&'g Held<'a>, Deviation<'g>)> {
    let mut found = BTreeMap::new();
    let all = guarded.iter().flat_map(|&data| lacks(data).into_iter().filter(|lack| lack.is_likely).map(move |lack| (data, lack)));
    for (Guarded { uses, held, .. }, Lack { fault, function, points, is_sole, .. }) in all {
        let evidence = seen.evidence(held, uses, &points);
        let new = || Deviation {
            function,
            fault,
            is_sole,
            evidence,
            uses,
            faulty: BTreeSet::new(),
            bare: BTreeSet::new(),
            aliased: BTreeSet::new(),
        };
        let (_, deviation) = found.entry((held.guard, function)).or_insert_with(|| (held, new()));
        if (!is_sole, fault) < (!deviation.is_sole, deviation.fault) {
            (deviation.fault, deviation.is_sole, deviation.uses) = (fault, is_sole, uses);
        }
        deviation.evidence = evidence.into_iter().chain(deviation.evidence).min();
        deviation.faulty.extend(points);
    }
    for (&(guard, function), (_, deviation)) in &mut found {
        for Guarded { uses, held, .. } in guarded.iter().filter(|data| data.held.guard == guard) {
            let (holds, contexts) = (held.holds, held.contexts(uses.points()));
            let mut own = nodes_of(holds, function, &contexts);
            if deviation.faulty.iter().any(|&point| !held.is_bare(point)) {
                own.extend(uses.points().filter(|&point| point.0 == function && !holds.is_locked(point)));
            }
            if deviation.fault == Fault::HoldsAnother && uses.points().any(|point| deviation.faulty.contains(&point)) {
                own.extend(uses.points().filter(|&point| point.0 == function && held.is_bare(point)));
            }
            if !own.is_empty() {
                deviation.bare.extend(own);
                deviation.aliased.extend(contexts.bare.iter().filter(|&&other| holds.is_locked(other)));
            }
        }
    }
    found
}

/// The nodes of a function that lead to some accesses with no lock.
fn nodes_of(holds: &Holds<'_>, function: FunctionId, contexts: &Contexts) -> Vec<Point> {
    let bare = contexts.bare.iter().filter_map(|&point| calls_in(holds.nesting, function, point, &mut BTreeSet::new())).flatten();
    bare.chain(contexts.exposed.iter().copied().filter(|point| point.0 == function)).filter(|&point| !holds.is_locked(point)).collect()
}

/// Where a function is to hold the lock, unless that would change nothing.
fn regions(held: &Held<'_>, loops: &Loops, deviation: &Deviation<'_>) -> Option<Vec<Region>> {
    let context = held.holds.nesting.context;
    let regions = extent(held, loops, (deviation.function, &deviation.bare), deviation.fault);
    let is_getter = |point: Point| deviation.fault == Fault::Accesses && only_loads(context, point, &mut BTreeSet::new());
    let is_access = |point: &Point| context.code.call(*point).is_none() || is_getter(*point);
    // A lock around one access changes nothing. Only a run can show that the calls after that one are quick.
    regions.iter().find(|region| !region.is_single() || !region.points().all(|point| is_access(&point)))?;
    // Nor does one after a single read of a number: nothing is reached through that.
    let reads_number = |(function, node): Point| {
        deviation.fault == Fault::Accesses
            && !deviation.may_initialize()
            && context.code.call((function, node)).is_none()
            && !held.holds.paths[function.index()].loads_pointer(node)
    };
    let is_needless = matches!(Vec::from_iter(&deviation.bare)[..], [only] if is_access(only) && (!context.execution.at(*only).ran || reads_number(*only)));
    (!is_needless).then_some(regions)
}

/// Whether a call stays in the C++ library and has no loop, as `size` does, and a lookup or a copy does not.
fn only_loads(context: &Context<'_>, (function, node): Point, seen: &mut BTreeSet<FunctionId>) -> bool {
    let code = &context.code;
    code.calls.from_node(function, node).first().is_some_and(|&callee| {
        let mut calls = code.points(callee).filter(|&point| code.call(point).is_some() && code.may_go_on(point, NodeId(0)));
        code.is_library(callee)
            && code.loops(callee).is_empty()
            && (!seen.insert(callee) || calls.all(|call| only_loads(context, call, seen)))
    })
}

/// Whether a deviation is worth a lock that all critical sections pay for. That of a function which they call would make them exclusive too.
fn is_clear(held: &Held<'_>, deviation: &Deviation<'_>) -> bool {
    let is_global = held.holds.is_global(held.guard) && deviation.faulty.iter().all(|&point| held.is_bare(point));
    (deviation.is_sole || is_global) && deviation.fault != Fault::HoldsAnother && !deviation.may_initialize()
}

fn lock(
    held: &Held<'_>,
    (loops, all): (&Loops, &[Uses<'_>]),
    (deviation, regions, takers): (&Deviation<'_>, Vec<Region>, Option<Taking>),
    candidates: &mut Vec<Candidate>,
) -> Option<Group> {
    let (context, function) = (held.holds.nesting.context, deviation.function);
    if takers.is_none() && !is_clear(held, deviation) {
        return None;
    }
    let name = source_name(&context.code, deviation.uses.place);
    let mut group = Group { title: Some(format!("{name}, which is locked elsewhere")), ..Group::default() };
    let mut own = Vec::new();
    for region in regions.iter().filter(|region| region.is_single() && region.points().any(|point| deviation.faulty.contains(&point))) {
        let mut candidate = Candidate::new(Unit::Discipline, region.frontier);
        candidate.variables.extend(deviation.uses.all.iter().flat_map(|&site| context.shared.of_site(site)));
        (candidate.risk, candidate.region) = (Risk::Opportunity, Ok(region.clone()));
        ruled::apply(context, &mut candidate);
        own.push(candidate);
    }
    group.evidence = set_of([own.iter().filter_map(Candidate::demonstration).chain(deviation.evidence).min()?]);
    for candidate in own {
        group.candidates.extend(candidate.region.is_ok().then_some(candidates.len()));
        candidates.push(candidate);
    }
    group.candidates.first()?;
    regions.iter().for_each(|region| group.add_region(context, region, |_| true));
    group.regions = regions;
    if let Some((address, takers)) = takers {
        takers.into_iter().for_each(|point| group.add_access(context, Site { point, effect: Effect::Write }));
        return Some(Group { key: Key::Mutex, address: Some(address), ..group });
    }
    let mut rivals = &deviation.aliased | &held.virtual_calls();
    for contexts in all.iter().map(|uses| held.contexts(uses.points())) {
        if nodes_of(held.holds, function, &contexts).iter().any(|point| group.usage.contains_key(point)) {
            rivals.extend(contexts.holding);
        }
    }
    rivals.retain(|point| is_open(context, point.0));
    rivals.first()?;
    for region in spanning(held.holds, loops, &rivals, &|point| held.holds.is_locked(point)) {
        group.add_region(context, &region, |_| false);
        group.regions.push(region);
    }
    // In place of a global mutex, the lock keeps no thread waiting that the mutex would not.
    for section in global_sections(held.holds, &rivals) {
        group.add_region(context, &section, |_| false);
        group.hoists.push(section);
    }
    Some(group)
}

/// Those of some nodes that can name their mutex. The passes are asked once, since they read the code anew each time.
pub(super) fn namers<'a>(context: &Context<'_>, wanted: Vec<(&'a Address, Point)>) -> BTreeSet<(&'a Address, Point)> {
    let sought = |&(mutex, (function, node)): &(&Address, Point)| Sought {
        by: Key::Mutex,
        address: mutex.clone(),
        function: context.code.program.function(function).key,
        node,
    };
    let answers = if can_reserve(context) { (context.locator)(&wanted.iter().map(sought).collect::<Vec<_>>()) } else { Vec::new() };
    wanted.into_iter().zip(answers).filter_map(|(one, is_found)| is_found.then_some(one)).gather()
}

/// The nodes that take the mutex, if each use can name it or comes after one that does.
fn takers(uses: &BTreeSet<Point>, regions: &[Region], names: impl Fn(Point) -> bool) -> Option<Vec<Point>> {
    let is_covered = |point: &Point| regions.iter().any(|region| region.points().any(|own| own == *point));
    let points: Vec<Point> = uses.iter().copied().filter(is_covered).collect();
    let takers: Vec<Point> = points.iter().copied().filter(|&point| names(point)).collect();
    let follows = |point: &Point| {
        let leads = |region: &&Region| takers.contains(&(region.frontier.function, region.frontier.head));
        regions.iter().filter(leads).any(|region| region.points().any(|own| own == *point))
    };
    (!takers.is_empty() && points.iter().all(follows)).then_some(takers)
}
