//! Takes the claims of all sources to placed locks. Stronger sources come first, so that weaker ones claim only what is still open.
//!
//! Repairs and precautions never share a lock. Precautions come first in the lock order, so that a repair never widens for their sake.

use std::collections::{BTreeMap, BTreeSet};

use model::evidence::Evidence;
use model::ids::FunctionId;
use model::plan::{Class, Key, Mechanism, Risk};
use rayon::prelude::*;

use super::budget::fit;
use super::explained::clear_races;
use super::ignored::Ignored;
use super::nesting::{Nesting, Paths};
use super::order::resolve;
use super::place::placements;
use super::precautions::precautions;
use super::promote::{self, Located};
use super::repairs::{Repairs, repairs};
use crate::claim::{Data, Part};
use crate::context::Context;
use crate::held::holds::Holds;
use crate::held::inversions::inversions;
use crate::locate::Progress;
use crate::mechanism::atomic::{add_other_updates, cover, sequences};
use crate::mechanism::choose::{build, keys};
use crate::mechanism::group::{Allowance, Group};
use crate::observed::code::Point;
use crate::observed::totals::Frontier;
use crate::place::operation::Placement;
use crate::regions::refusal::Refusal;
use crate::regions::region::{Region, single};
use crate::sources::discipline::guard::Guards;
use crate::sources::discipline::seen::Seen;
use crate::sources::discipline::unguarded::Cover;
use crate::sources::discipline::{gaps, unguarded};
use crate::sources::pairs::candidate::Candidate;
use crate::sources::pairs::chains::chains;
use crate::sources::witnesses;
use crate::uses::table::Table;

/// One lock of the plan.
pub(crate) struct Chosen {
    pub(crate) group: Group,
    pub(crate) mechanism: Mechanism,
    pub(crate) placements: BTreeMap<FunctionId, Placement>,
}

/// The locks of the plan.
pub(crate) struct Selection {
    pub(crate) locks: Vec<Chosen>,
    /// The program's lock-order inversions that no repair covers, and that the checker does not see.
    pub(crate) inversions: Vec<[Point; 2]>,
    pub(crate) collisions: Vec<Located>,
    /// The rules, by number, that took a precaution off some code or ignore a collision.
    pub(crate) used_rules: BTreeSet<usize>,
}

/// Chooses the locks, in lock order. A precaution without a budget would never be on, so its pairs are refused.
pub(crate) fn select(context: &Context<'_>, candidates: &mut Vec<Candidate>, begins: Progress<'_>) -> Selection {
    begins(4);
    let holds = Holds::of(context);
    let [possible, executed, named] = [Paths::Possible, Paths::Executed, Paths::Named].map(|paths| Nesting::of(&holds, paths));
    witnesses::leave_to_loads(context, candidates);
    let uses = Table::of(&holds);
    let mut ignored = Ignored::of(&holds, &uses);
    let mut collisions = promote::locate(&mut ignored);
    promote::pairs(&mut ignored, &collisions, candidates);
    begins(5);
    let (keys, chains) = (keys(context, candidates), chains(context, candidates));
    let mut repairs = repairs(&possible, &uses, candidates, &keys, &chains);
    add_other_updates(context, &mut repairs.atomic, candidates);

    begins(6);
    let (mut claimed, mut unlocked) = beyond_pairs(&holds, &uses, &repairs, candidates);
    ignored.leave(&mut claimed, candidates);
    promote::locks(&holds, &collisions, &mut claimed);
    let (witnessed, mut suspects) = claimed.into_iter().partition(|group| group.class() == Class::Repair);
    let witnessed = resolve(&named, witnessed, &repairs.locks, Allowance::UNLIMITED);
    let always_on = [&witnessed[..], &repairs.locks].concat();
    clear_races(&holds, &always_on, &mut candidates[..keys.len()]);
    // Ordering only adds to a lock, so it is spared for those that do not fit already.
    fit(context, &mut [&mut suspects], candidates);
    let mut suspects =
        resolve(&named, suspects, &always_on, Allowance { limits_size: context.execution.is_closed(), ..Allowance::UNLIMITED });
    let inner = Repairs { atomic: repairs.atomic.clone(), locks: [&suspects[..], &always_on].concat() };
    begins(7);
    let mut precautions = precautions((&executed, &uses), &mut candidates[..keys.len()], &keys, &chains, &inner);
    ignored.leave(&mut precautions, candidates);
    if context.options.max_overhead <= 0.0 {
        let unpaid = precautions.drain(..).chain(suspects.drain(..)).flat_map(|group| group.candidates);
        unpaid.for_each(|n| candidates[n].region = Err(Refusal::NoBudget));
    }
    fit(context, &mut [&mut suspects, &mut precautions], candidates);

    for sequence in repairs.locks.iter().filter_map(|group| sequences(context, group)).flatten() {
        precautions.iter_mut().for_each(|precaution| cover(context, precaution, &sequence));
    }

    let mut chosen = Vec::<Chosen>::new();
    for (groups, nesting, mechanism) in [
        (precautions, &executed, Mechanism::Lock),
        (suspects, &named, Mechanism::Lock),
        (witnessed, &named, Mechanism::Lock),
        (repairs.locks, &possible, Mechanism::Lock),
        (repairs.atomic, &possible, Mechanism::Atomic),
    ] {
        chosen.par_extend(groups.into_par_iter().map(|group| Chosen { placements: placements(nesting, &group), group, mechanism }));
    }
    for n in 0..chosen.len() {
        let group = &chosen[n].group;
        let is_guard = group.is_guard();
        let lists_its_accesses = group.data.title.is_none() || group.risks.contains(&Risk::Implicated);
        if ((is_guard && group.key == Key::Type) || (group.class() == Class::Repair && lists_its_accesses))
            && is_one_swap(context, &chosen, n)
        {
            chosen[n].mechanism = Mechanism::Atomic;
        } else if group.key == Key::Type && group.data.scratch.is_some() {
            chosen[n].mechanism = Mechanism::Copies;
        }
        // What is no lock makes no thread wait, and cannot pause.
        if is_guard && chosen[n].mechanism != Mechanism::Lock {
            chosen[n].group.evidence.insert(Evidence::CheapRace);
        }
    }
    let is_locked = |at: Point| chosen.iter().any(|lock| lock.group.usage.contains_key(&at));
    let mut known: BTreeSet<Frontier> = candidates.iter().map(|candidate| candidate.frontier).collect();
    unlocked.retain(|region| known.insert(region.frontier) && !context.is_within(region.head(), is_locked));
    candidates.extend(unlocked);
    let is_gated = |points: &[Point; 2]| always_on.iter().any(|group| points.iter().all(|point| group.usage.contains_key(point)));
    let inversions = inversions(&holds).into_iter().filter(|points| !is_gated(points)).collect();
    let repaired = chosen.iter().map(|lock| &lock.group).filter(|group| group.class() == Class::Repair);
    promote::settle(&holds, &mut collisions, &Vec::from_iter(repaired));
    Selection { locks: chosen, inversions, collisions, used_rules: ignored.used }
}

/// The locks of the witnesses and of the discipline, and a refusal for each of their regions that may be left without one.
fn beyond_pairs(holds: &Holds<'_>, uses: &Table<'_>, repairs: &Repairs, candidates: &mut Vec<Candidate>) -> (Vec<Group>, Vec<Candidate>) {
    let (context, guards, mut unlocked) = (holds.context, Guards::of(holds), Vec::new());
    let witnessed = witnesses::claims(holds, uses);
    let mut shown = Vec::from_iter(build(context, &witnessed, candidates, &mut unlocked).into_iter().map(|(_, group)| group));
    // A guard adds nothing to an atomic instruction on the same accesses.
    let is_atomic = |guard: &Group| repairs.atomic.iter().any(|repair| guard.usage.keys().all(|at| repair.usage.contains_key(at)));
    shown.retain(|group| group.class() == Class::Repair || !is_atomic(group));
    let known = || shown.iter().chain(&repairs.locks);
    // An injected lock excludes only the updates that take it.
    let excludes = |group: &Group, updates: &[Point]| group.key == Key::Mutex || updates.iter().all(|at| group.usage.contains_key(at));
    let locks = |own: &Group, at: Point, updates: &[Point]| own.usage.contains_key(&at) && excludes(own, updates);
    let kind = |own: &Group| match own.key {
        _ if own.class() == Class::Repair => Cover::Repair,
        Key::Mutex => Cover::Precaution,
        _ if own.data.scratch.is_some() || sequences(context, own).is_some() => Cover::Precaution,
        _ => Cover::InjectedLock,
    };
    let cover = |at, updates: &[Point]| known().chain(&repairs.atomic).filter(|own| locks(own, at, updates)).map(kind).max();
    let seen = Seen::of(context, candidates, repairs.atomic.iter().flat_map(Group::accesses).collect());
    let missing = unguarded::claims((&guards, uses), &seen, &cover);
    let is_closed = |gap: &Region| {
        let covers = |group: &&Group| gap.points().all(|point| group.usage.contains_key(&point));
        let closes = |group: &Group| group.key == Key::Mutex || !gaps::stays_open(holds, gap, &group.usage);
        repairs.locks.iter().any(|group| covers(&group)) || shown.iter().filter(covers).any(closes)
    };

    // The functions that lack one guard must also exclude each other, and its critical sections pay for one lock only.
    let (mut taking, mut by_guard) = (Vec::new(), BTreeMap::<_, Group>::new());
    for (claim, group) in build(context, &missing, candidates, &mut unlocked) {
        match claim.guard.as_ref().filter(|_| group.key == Key::Type) {
            Some(guard) => by_guard.entry((guard.class, group.class())).or_default().absorb(context, group),
            None => taking.push(group),
        }
    }
    // A suspect excludes a repaired function only if that takes the precaution too.
    for ((guard, _), repair) in by_guard.clone().into_iter().filter(|(key, _)| key.1 == Class::Repair) {
        if let Some((_, precaution)) = by_guard.iter_mut().find(|(key, _)| key.0 == guard && key.1 == Class::Precaution) {
            let data = Data { uses: repair.data.uses.clone(), ..Data::default() };
            precaution.absorb(context, Group { candidates: Vec::new(), data, evidence: BTreeSet::new(), ..repair });
        }
    }
    // One that takes the mutex is a critical section like any other.
    for ((guard, _), group) in &mut by_guard {
        let routes = guard.map(|guard| holds.routes(guard)).unwrap_or_default();
        let takes = |own: &&Group| own.takes_mutex() && own.address.as_ref().is_some_and(|address| routes.contains(address));
        for taker in taking.iter().chain(known()).filter(takes) {
            let regions = taker.accesses().map(|access| single(context, access)).chain(taker.regions.iter().cloned()).collect();
            group.cover(context, Part { regions, ..Part::default() });
        }
    }
    let mut by_function = BTreeMap::new();
    for (_, gap @ Group { key, .. }) in build(context, &gaps::claims(holds, candidates, &is_closed), candidates, &mut Vec::new()) {
        let alike = by_function.entry((gap.regions[0].frontier.function, gap.class(), key));
        alike.or_insert(Group { key, ..Group::default() }).absorb(context, gap);
    }
    let taking = Vec::from_iter(taking.into_iter().filter_map(|group| join(context, &mut shown, group)));
    let mut all = Vec::from_iter(by_guard.into_values().chain(taking).chain(by_function.into_values()).chain(shown));
    let by_type = Vec::from_iter(all.iter().chain(&repairs.locks).filter(|group| group.key != Key::Object).chain(&repairs.atomic));
    let has_lock = |at: Point| by_type.iter().any(|group| group.usage.contains_key(&at));
    let statics = witnesses::statics::claims(holds, uses, &has_lock);
    all.extend(build(context, &statics, candidates, &mut unlocked).into_iter().map(|(_, group)| group));
    (all, unlocked)
}

/// Adds a precaution to a guard that takes the same mutex at one of its nodes, or else returns it. A race at either shows that the function
/// lacks this mutex, so both must stay on.
fn join(context: &Context<'_>, shown: &mut [Group], group: Group) -> Option<Group> {
    let is_alike = |own: &Group| own.takes_mutex() && own.address == group.address && own.class() == Class::Precaution;
    let meets = |guard: &&mut Group| is_alike(guard) && is_alike(&group) && group.usage.keys().any(|at| guard.usage.contains_key(at));
    let Some(guard) = shown.iter_mut().find(meets) else { return Some(group) };
    guard.absorb(context, group);
    None
}

/// Whether a lock has only sequences, and no other lock is acquired in the middle of one.
fn is_one_swap(context: &Context<'_>, chosen: &[Chosen], n: usize) -> bool {
    let others = || chosen.iter().enumerate().filter(|&(other, _)| other != n).map(|(_, lock)| &lock.placements);
    let acquires = |(function, node): Point| others().filter_map(|all| all.get(&function)).any(|own| own.acquires.contains_key(&node));
    sequences(context, &chosen[n].group).is_some_and(|all| !all.iter().flat_map(|sequence| sequence.points().skip(1)).any(acquires))
}
