//! Claims the functions that access data without the mutex that its other users hold.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use model::address::Address;
use model::evidence::Evidence;
use model::ids::FunctionId;
use model::plan::Class;
use predictor::ordered::Gather;

use super::extent::{extent, search, sections_around, shared_by, up_to_locks};
use super::fault::{Fault, Lack, calls_in, in_function, lacks};
use super::guard::{Guarded, Guards};
use super::recheck::relying_locks;
use super::seen::Seen;
use crate::base::sets::Set;
use crate::claim::{Claim, Data, Entry, Guard, Part, Rivals, Taking};
use crate::context::Context;
use crate::evidence;
use crate::held::guard::{Contexts, Held};
use crate::observed::code::Point;
use crate::observed::operands::source_name;
use crate::policy::MOST_PLACES;
use crate::regions::region::Region;
use crate::sources::pairs::candidate::Candidate;
use crate::sources::pairs::ruled;
use crate::uses::row::Uses;
use crate::uses::table::Table;

/// One function that lacks one guard.
struct Deviation<'a, 'h> {
    held: &'a Held<'h>,
    function: FunctionId,
    /// It, and the functions that only it leads to.
    below: Set<FunctionId>,
    fault: Fault,
    is_sole: bool,
    evidence: Option<Evidence>,
    /// The memory that shows it best.
    uses: &'a Uses<'a>,
    /// Its nodes that show it.
    faulty: BTreeSet<Point>,
    /// The regions from those that are checks to the critical sections that rely on them.
    checks: Vec<Region>,
    /// Its nodes that use anything that the lock guards.
    bare: BTreeSet<Point>,
    /// The nodes that use the same under another lock, which may be the same mutex behind another pointer.
    aliased: BTreeSet<Point>,
}

impl Deviation<'_, '_> {
    /// To set a field without reading it is what initialization does.
    fn may_initialize(&self) -> bool {
        self.fault == Fault::Accesses && self.uses.writes().any(|point| self.faulty.contains(&point))
    }
}

/// The lock that a node has from another source, the weakest first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Cover {
    /// A precaution that excludes only the code which its witnesses have led to, and not every holder of the mutex.
    InjectedLock,
    /// Any other precaution.
    Precaution,
    Repair,
}

/// A claim for each deviation that its locks leave open. `cover` gives the strongest lock of a node that excludes some updates.
pub(crate) fn claims<'a>(
    (guards, uses): (&'a Guards<'_>, &'a Table<'a>),
    candidates: &[Candidate],
    cover: &dyn Fn(Point, &[Point]) -> Option<Cover>,
) -> Vec<Claim<'a>> {
    let context = guards.holds.context;
    let has = |one: &Deviation<'_, '_>, least: Cover| {
        let updates = Vec::from_iter(one.uses.updates().filter(|&at| context.execution.at(at).ran && context.code.call(at).is_none()));
        // A precaution that has collided keeps its extent, which may be wider than that of the other lock.
        context.target.collisions.iter().all(|collision| collision.region != context.code.program.function(one.function).key)
            && one.faulty.iter().all(|&point| context.is_within(point, |own| cover(own, &updates) >= Some(least)))
    };
    let open = |one: Deviation<'a, '_>| {
        let [injected, precaution, repair] = [Cover::InjectedLock, Cover::Precaution, Cover::Repair].map(|least| has(&one, least));
        let mut claim = (!repair).then(|| claim(one, uses)).flatten()?;
        // A precaution may pause, so it does not stand in for a repair.
        if evidence::class([claim.evidence]) == Class::Repair {
            return Some(claim);
        }
        // A second injected lock would add nothing, but the program's mutex does.
        claim.guard.iter_mut().filter(|_| injected).for_each(|guard| guard.sections = Box::new(|| None));
        (!precaution).then_some(claim)
    };
    let found = deviations(&Seen::of(context, candidates), &guards.guarded(uses)).into_iter();
    found.filter(|one| context.code.is_open(one.function)).filter_map(open).collect()
}

/// The likely ones, by guard and function.
fn deviations<'g, 'a>(seen: &Seen<'_>, guarded: &[Guarded<'g, 'a>]) -> Vec<Deviation<'g, 'a>> {
    let mut found = BTreeMap::new();
    let all = guarded.iter().flat_map(|&data| lacks(data).into_iter().filter(|lack| lack.is_likely).map(move |lack| (data, lack)));
    for (Guarded { uses, held, .. }, lack) in all {
        let (evidence, Lack { fault, function, points, is_sole, .. }) = (seen.evidence(held, uses, &lack), lack);
        let deviation = found.entry((held.id, function)).or_insert_with(|| {
            let ([faulty, bare, aliased], below) = (Default::default(), held.holds.only_below(function));
            Deviation { held, function, below, fault, is_sole, evidence, uses, faulty, checks: Vec::new(), bare, aliased }
        });
        if (!is_sole, fault) < (!deviation.is_sole, deviation.fault) {
            (deviation.fault, deviation.is_sole, deviation.uses) = (fault, is_sole, uses);
        }
        deviation.evidence = evidence.into_iter().chain(deviation.evidence).min();
        deviation.checks.extend(points.iter().flat_map(|&check| up_to_locks(held.holds, check, &relying_locks(held, uses, check))));
        deviation.faulty.extend(points);
    }
    for Guarded { uses, held, .. } in guarded {
        let (holds, contexts) = (held.holds, LazyCell::new(|| held.contexts(uses.points())));
        let locked = LazyCell::new(|| Vec::from_iter(contexts.bare.iter().copied().filter(|&other| holds.is_locked(other))));
        for (&(_, function), deviation) in found.range_mut((held.id, FunctionId(0))..=(held.id, FunctionId(u32::MAX))) {
            let mut own = nodes_of(deviation, &contexts);
            if deviation.faulty.iter().any(|&point| !held.is_bare(point)) {
                own.extend(uses.points().filter(|&point| point.0 == function && !holds.is_locked(point)));
            }
            if deviation.fault == Fault::HoldsAnother && uses.points().any(|point| deviation.faulty.contains(&point)) {
                own.extend(uses.points().filter(|&point| point.0 == function && held.is_bare(point)));
            }
            if !own.is_empty() {
                deviation.bare.extend(own);
                deviation.aliased.extend(locked.iter());
            }
        }
    }
    for (&(_, function), deviation) in &mut found {
        // Only a global mutex can be taken before its object is found.
        let holds = deviation.held.holds;
        if holds.is_global(deviation.held.guard) && !holds.locks_any(function) {
            deviation.bare.extend(search(holds, function, &deviation.bare));
        }
    }
    found.into_values().collect()
}

/// The nodes of its function that lead to some accesses with no lock.
fn nodes_of(&Deviation { held: &Held { holds, .. }, function, ref below, .. }: &Deviation<'_, '_>, contexts: &Contexts) -> Vec<Point> {
    let bare = below.iter().flat_map(|own| in_function(&contexts.bare, own));
    let bare = bare.filter_map(|point| calls_in(holds.context, function, point, &mut BTreeSet::new())).flatten();
    bare.chain(contexts.exposed.iter().copied().filter(|point| point.0 == function)).filter(|&point| !holds.is_locked(point)).collect()
}

/// Where a function is to hold the lock, unless that would change nothing.
fn regions(deviation @ Deviation { held, .. }: &Deviation<'_, '_>) -> Option<Vec<Region>> {
    let context = held.holds.context;
    let regions = extent(held, deviation.function, &deviation.bare, deviation.fault);
    if !deviation.checks.is_empty() {
        return Some([regions, deviation.checks.clone()].concat());
    }
    let is_getter = |point: Point| deviation.fault == Fault::Accesses && only_loads(context, point, &mut BTreeSet::new());
    let is_access = |point: &Point| context.code.call(*point).is_none() || is_getter(*point);
    // A lock around one access changes nothing.
    regions.iter().find(|region| !region.is_single() || !region.points().all(|point| is_access(&point)))?;
    // Nor does one after a single read of a number: nothing is reached through that.
    let reads_number = |(function, node): Point| {
        deviation.fault == Fault::Accesses
            && !deviation.may_initialize()
            && context.code.call((function, node)).is_none()
            && !held.holds.paths[function.index()].loads_pointer(node)
    };
    let is_needless = matches!(Vec::from_iter(&deviation.bare)[..], [only] if reads_number(*only));
    let repeats = |region: &Region| !region.is_single() && region.frontier.head == region.frontier.tail;
    (!is_needless || regions.iter().any(repeats)).then_some(regions)
}

/// Whether a call stays in the C++ library and has no loop, as `size` does, and a lookup or a copy does not.
fn only_loads(context: &Context<'_>, (function, node): Point, seen: &mut BTreeSet<FunctionId>) -> bool {
    let code = &context.code;
    code.calls.callees_at(function, node).first().is_some_and(|&callee| {
        let mut calls = code.points(callee).filter(|&point| code.call(point).is_some() && code.may_return(point));
        code.is_library(callee)
            && code.loops(callee).is_empty()
            && (!seen.insert(callee) || calls.all(|call| only_loads(context, call, seen)))
    })
}

fn claim<'a>(one: Deviation<'a, '_>, table: &'a Table<'a>) -> Option<Claim<'a>> {
    let (context, regions) = (one.held.holds.context, regions(&one)?);
    let variables = one.uses.sites().flat_map(|site| context.shared.of_site(site)).map(|&id| (id, Rivals::All)).gather();
    let title = Some(format!("{}, which is locked elsewhere", source_name(&context.code, one.uses.place)));
    let data = Data { variables, title, ..Data::default() };
    let listed = Vec::from_iter(regions.iter().filter(|region| region.is_single() && one.faulty.contains(&region.head())).cloned());
    let evidence = listed.iter().find_map(|region| ruled::required(context, region, &data)).or(one.evidence)?;
    // Each use takes the mutex, or comes after one that does.
    let covered: BTreeSet<Point> = regions.iter().flat_map(Region::points).gather();
    let heads = |point| regions.iter().filter(move |region| region.contains(point)).map(Region::head).filter(|at| one.bare.contains(at));
    let nodes = Vec::from_iter(one.bare.intersection(&covered).map(|&point| heads(point).chain([point]).collect()));
    let entry = if nodes.is_empty() { Entry::Impossible } else { Entry::Takes(Taking { nodes, ..Taking::default() }) };
    // During initialization no pointer leads to the mutex yet.
    let mut routes = one.held.routes(one.uses.record());
    routes.retain(|route| !matches!(route, Address::Behind { .. }) || !one.may_initialize());
    let is_global = one.held.holds.is_global(one.held.guard) && one.faulty.iter().all(|&point| one.held.is_bare(point));
    let is_clear = one.is_sole || is_global || one.evidence == Some(Evidence::ConfirmedBreak);
    let is_doubtful = !is_clear || one.fault == Fault::HoldsAnother || one.may_initialize();
    let guard = Some(Guard { class: Some(one.held.id), routes, is_doubtful, sections: Box::new(move || sections(&one, table, &covered)) });
    Some(Claim { parts: vec![Part { regions, listed, is_exclusive: true, entry, ..Part::default() }], data, guard, evidence })
}

/// The critical sections that use the same data as the `covered` nodes.
/// The lock of a function which they call would make them exclusive too.
fn sections(one @ Deviation { held, .. }: &Deviation<'_, '_>, table: &Table<'_>, covered: &BTreeSet<Point>) -> Option<Part> {
    let mut rivals = &one.aliased | &held.virtual_calls();
    let code = &held.holds.context.code;
    let reached = held.holds.called_under(covered.iter().copied(), |_, _| true);
    for uses in table.at(covered.iter().copied().chain(reached.iter().flat_map(|function| code.points(function)))) {
        let (contexts, under_another) = (held.contexts(uses.points()), uses.points().filter(|_| one.fault == Fault::HoldsAnother));
        if nodes_of(one, &contexts).into_iter().chain(under_another).any(|point| covered.contains(&point)) {
            rivals.extend(&contexts.holding);
        }
    }
    rivals.retain(|point| code.is_open(point.0));
    // A program's guess would exceed the budget of code.
    let is_too_large = rivals.len() > MOST_PLACES && one.evidence == Some(Evidence::Break) && !held.holds.context.execution.is_open();
    // In place of a global mutex, the lock keeps no thread waiting that the mutex would not.
    (!rivals.is_empty() && !is_too_large).then(|| Part {
        hoists: sections_around(held.holds, &rivals, &|id| held.holds.is_global(&held.holds.classes.get(id).name)),
        ..shared_by(held.holds, &rivals)
    })
}
