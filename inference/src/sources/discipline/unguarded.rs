//! Claims the functions that access data without the mutex that its other users hold.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::address::Address;
use model::evidence::Evidence;
use model::ids::FunctionId;
use model::plan::{Class, Using};
use predictor::ordered::{Arrange, Gather, set_of};
use rayon::prelude::*;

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
use crate::held::holds::Holds;
use crate::observed::code::{Point, Site};
use crate::observed::operands::source_name;
use crate::policy::MOST_PLACES;
use crate::regions::refusal::Refusal;
use crate::regions::region::{Region, single};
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
    /// Whether the runs shared any of that data, and its best score.
    rank: (bool, f64),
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
    /// All uses of the same, in any function.
    all: BTreeSet<(Point, Using)>,
}

impl Deviation<'_, '_> {
    /// Adds the same function's fault on other data. The clearest fault stands for all.
    fn absorb(&mut self, other: Self) {
        if (!other.is_sole, other.fault) < (!self.is_sole, self.fault) {
            (self.fault, self.is_sole, self.uses) = (other.fault, other.is_sole, other.uses);
        }
        self.evidence = other.evidence.into_iter().chain(self.evidence).min();
        self.rank = (self.rank.0 | other.rank.0, self.rank.1.max(other.rank.1));
        self.checks.extend(other.checks);
        self.faulty.extend(other.faulty);
    }

    /// Finds its uses of all the data that its guard has.
    fn add_uses(&mut self, guarded: &[(&Uses<'_>, Arc<Contexts>)]) {
        let (held @ &Held { holds, .. }, function) = (self.held, self.function);
        self.below = holds.only_below(function);
        let is_called_with_it = self.faulty.iter().any(|&point| !held.is_bare(point));
        for (uses, contexts) in guarded {
            let (mut own, direct) = (nodes_of(self, contexts), || uses.points().filter(|point| point.0 == function));
            if is_called_with_it {
                own.extend(direct().filter(|&point| !holds.is_locked(point)));
            }
            if self.fault == Fault::HoldsAnother && uses.points().any(|point| self.faulty.contains(&point)) {
                own.extend(direct().filter(|&point| held.is_bare(point)));
            }
            if !own.is_empty() {
                self.bare.extend(own);
                self.all.extend(uses.sites().map(Site::using));
                self.aliased.extend(contexts.bare.iter().filter(|&&other| holds.is_locked(other)));
            }
        }
        // Only a global mutex can be taken before its object is found.
        if holds.is_global(held.guard) && !holds.locks_any(function) {
            self.bare.extend(search(holds, function, &self.bare));
        }
    }

    fn has_collided(&self) -> bool {
        let Context { code, target, .. } = self.held.holds.context;
        target.collisions.iter().any(|collision| collision.region == code.program.function(self.function).key)
    }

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
    seen: &Seen<'_>,
    cover: &(dyn Fn(Point, &[Point]) -> Option<Cover> + Sync),
) -> Vec<Claim<'a>> {
    let context = guards.holds.context;
    let has = |one: &Deviation<'_, '_>, least: Cover| {
        let updates = Vec::from_iter(one.uses.updates().filter(|&at| context.execution.at(at).ran && context.code.call(at).is_none()));
        // A precaution that has collided keeps its extent, which may be wider than that of the other lock.
        !one.has_collided() && one.faulty.iter().all(|&point| context.is_within(point, |own| cover(own, &updates) >= Some(least)))
    };
    let open = |one: Deviation<'a, '_>| {
        let [injected, precaution, repair] = [Cover::InjectedLock, Cover::Precaution, Cover::Repair].map(|least| has(&one, least));
        let mut claim = (!repair).then(|| claim(one, uses)).flatten()?;
        // A precaution may pause, so it does not stand in for a repair.
        if evidence::class([claim.evidence]) == Class::Repair {
            return Some(claim);
        }
        // A second injected lock would add nothing, but the program's mutex does.
        claim.guard.iter_mut().filter(|_| injected).for_each(|guard| guard.sections = Box::new(|| Err(Refusal::MutexOutOfReach)));
        (!precaution).then_some(claim)
    };
    deviations(seen, &guards.guarded(uses)).into_par_iter().filter_map(open).collect()
}

/// The likely ones in functions that can take a lock, by guard and function.
fn deviations<'g, 'a>(seen: &Seen<'_>, guarded: &[Guarded<'g, 'a>]) -> Vec<Deviation<'g, 'a>> {
    let likely = |&data @ Guarded { uses, held, .. }: &Guarded<'g, 'a>| {
        let own = lacks(data).into_iter().filter(move |lack| lack.is_likely && held.holds.context.code.is_open(lack.function));
        own.map(move |lack| {
            let checks = lack.points.iter().flat_map(|&check| up_to_locks(held.holds, check, &relying_locks(held, uses, check))).collect();
            let (evidence, Lack { fault, function, points: faulty, is_sole, score, .. }) = (seen.evidence(held, uses, &lack), lack);
            let ((below, bare, aliased, all), rank) = (Default::default(), (uses.is_shared(), score));
            Deviation { held, function, below, fault, is_sole, rank, evidence, uses, faulty, checks, bare, aliased, all }
        })
    };
    let mut found = BTreeMap::<_, Deviation<'g, 'a>>::new();
    for one in guarded.par_iter().flat_map_iter(likely).collect::<Vec<_>>() {
        match found.get_mut(&(one.held.id, one.function)) {
            Some(known) => known.absorb(one),
            None => _ = found.insert((one.held.id, one.function), one),
        }
    }
    let mut rows = BTreeMap::<_, Vec<_>>::new();
    let mut found = likeliest(seen.context, found.into_values().collect());
    let lacked = set_of(found.iter().map(|one| one.held.id));
    for Guarded { uses, held, .. } in guarded.iter().filter(|data| lacked.contains(&data.held.id)) {
        rows.entry(held.id).or_default().push((*uses, held.contexts(uses.points())));
    }
    found.par_iter_mut().for_each(|one| one.add_uses(&rows[&one.held.id]));
    found
}

/// Each needs a place in the budget of code, so no more of a program's are examined than that has, besides those that ran.
fn likeliest<'g, 'a>(context: &Context<'_>, all: Vec<Deviation<'g, 'a>>) -> Vec<Deviation<'g, 'a>> {
    let has_run = |one: &Deviation<'_, '_>| one.faulty.iter().any(|&point| context.execution.at(point).ran);
    let is_asked = |one: &Deviation<'_, '_>| {
        one.faulty.iter().any(|&point| ruled::required(context, &single(context, point), &data(one)).is_some()) || one.has_collided()
    };
    let (mut found, mut unrun): (Vec<_>, Vec<_>) =
        all.into_iter().partition(|one| !context.execution.is_closed() || has_run(one) || is_asked(one));
    unrun.arrange_by(|a, b| b.rank.0.cmp(&a.rank.0).then(b.rank.1.total_cmp(&a.rank.1)));
    found.extend(unrun.into_iter().take(MOST_PLACES));
    found.arrange_by_key(|one| (one.held.id, one.function));
    found
}

fn data(Deviation { held, uses, all, .. }: &Deviation<'_, '_>) -> Data {
    let Context { code, shared, .. } = held.holds.context;
    let variables = uses.sites().flat_map(|site| shared.of_site(site)).map(|&id| (id, Rivals::All)).gather();
    let title = Some(format!("{}, which is locked elsewhere", source_name(code, uses.place)));
    let all = uses.sites().map(Site::using).chain(all.iter().copied());
    Data { variables, title, uses: Some(all.gather()), ..Data::default() }
}

/// The nodes of its function that lead to some accesses with no lock.
fn nodes_of(&Deviation { held: &Held { holds, .. }, function, ref below, .. }: &Deviation<'_, '_>, contexts: &Contexts) -> Vec<Point> {
    let bare = below.iter().flat_map(|own| in_function(&contexts.bare, own));
    let bare = bare.filter_map(|point| calls_in(holds.context, function, point)).flatten();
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
    let (context, regions, data) = (one.held.holds.context, regions(&one)?, data(&one));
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
    let guard = Some(Guard {
        class: Some(one.held.id),
        routes,
        is_doubtful,
        sections: Box::new(move || sections(&one, evidence, table, &covered)),
    });
    Some(Claim { parts: vec![Part { regions, listed, is_exclusive: true, entry, ..Part::default() }], data, guard, evidence })
}

/// The critical sections that use the same data as the `covered` nodes.
/// The lock of a function which they call would make them exclusive too.
fn sections(
    one @ Deviation { held, .. }: &Deviation<'_, '_>,
    evidence: Evidence,
    table: &Table<'_>,
    covered: &BTreeSet<Point>,
) -> Result<Part, Refusal> {
    let under_another = covered.iter().copied().filter(|_| one.fault == Fault::HoldsAnother);
    let uses = table.at(unguarded_below(one, covered).into_iter().chain(under_another)).flat_map(Uses::points);
    let mut rivals = &(&one.aliased | &held.virtual_calls()) | &held.climb(&Vec::from_iter(uses)).holding;
    rivals.retain(|point| held.holds.context.code.is_open(point.0));
    match rivals.len() {
        0 => Err(Refusal::MutexOutOfReach),
        // The races and failures that confirm a break have locks of their own.
        count if count > MOST_PLACES && evidence >= Evidence::ConfirmedBreak && held.holds.context.execution.is_closed() => {
            Err(Refusal::TooLarge)
        }
        // In place of a global mutex, the lock keeps no thread waiting that the mutex would not.
        _ => Ok(Part {
            hoists: sections_around(held.holds, &rivals, &|id| held.holds.is_global(&held.holds.classes.get(id).name)),
            ..shared_by(held.holds, &rivals)
        }),
    }
}

/// The nodes that some of its own lead to without the guard: those for which [`nodes_of`] gives one of these.
fn unguarded_below(&Deviation { held, function, ref below, .. }: &Deviation<'_, '_>, own: &BTreeSet<Point>) -> Vec<Point> {
    let (holds @ Holds { context, .. }, lacks) = (held.holds, |point: Point| held.holds.has_rivals(point) && !held.has(point));
    let nodes = |functions: Set<FunctionId>| Vec::from_iter(functions.iter().flat_map(|function| context.code.points(function)));
    let own = || own.iter().copied().filter(|&point| !holds.is_locked(point));
    let inner = nodes(holds.called_under(own(), |_, callee| callee != function && below.contains(callee)));
    let is_exposed = |point: Point| point.0 == function && context.execution.is_called_from_outside(function);
    let outermost = set_of(own().chain(inner).filter(|&point| lacks(point) && (held.is_outermost(point) || is_exposed(point))));
    let is_passed = |point: Point| lacks(point) && !held.is_outermost(point);
    let helpers = holds.called_under(outermost.iter().copied(), |call, _| outermost.contains(&call) || is_passed(call));
    nodes(helpers).into_iter().filter(|&point| is_passed(point)).chain(outermost).collect()
}
