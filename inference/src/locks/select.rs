//! Divides the candidates into repairs and precautions, which never share a lock.
//!
//! A *repair* is what a failure or the user asks for, or a harmful data race while the budget pays for those. Every other pair is a
//! *precaution*, which the running program pauses if it costs too much; only one that the profile already shows to be hot is left out.
//! Precautions come first in the lock order, so that a repair never widens for their sake.

use std::collections::{BTreeMap, BTreeSet};

use model::hardening::{Class, Mechanism};
use model::ids::FunctionId;
use model::repair::{Key, Risk};

use super::addressed::addressed;
use super::group::{Allowance, Group};
use super::grow::Locks;
use super::mechanism::{crosses_mutex, is_atomic, is_free, keys};
use super::mutexes::Mutexes;
use super::nesting::{Nesting, Paths};
use super::order::resolve;
use super::place::placements;
use crate::calls::program_lock::ProgramLocks;
use crate::context::Context;
use crate::pairs::candidate::{Candidate, Refusal, Region};
use crate::place::operation::Placement;
use crate::policy::{DEFAULT_OVERHEAD, UNNOTICED_NS};

/// One lock of the plan.
pub(crate) struct Chosen {
    pub(crate) group: Group,
    pub(crate) class: Class,
    pub(crate) mechanism: Mechanism,
    pub(crate) placements: BTreeMap<FunctionId, Placement>,
}

/// Chooses the locks, in lock order, and refuses the candidates that are too hot.
pub(crate) fn select(context: &Context<'_>, program_locks: &ProgramLocks, candidates: &mut [Candidate]) -> Vec<Chosen> {
    // The processes of one run share its minimum, or a suite of many short tests would have no budget to keep.
    let least = UNNOTICED_NS / DEFAULT_OVERHEAD / context.execution.processes;
    let budget = context.options.max_overhead * (context.execution.cpu_ns / 100.0).max(least);
    let [possible, executed] = [Paths::Possible, Paths::Executed].map(|paths| Nesting::of(context, program_locks, paths));
    let mut keys = keys(context, candidates);

    let (atomic, repairs) = repairs(&possible, candidates, &keys, budget);
    // A keyed lock cannot be hoisted above a repair that is taken within it.
    let typed = executed.with_callers(repairs.iter().filter(|group| group.key == Key::Type).flat_map(Group::acquirers));
    for (key, candidate) in keys.iter_mut().zip(&*candidates) {
        if candidate.region.iter().flat_map(Region::points).any(|point| typed.contains(&point)) {
            *key = Key::Type;
        }
    }
    let repaired: BTreeSet<usize> = atomic.iter().chain(&repairs).flat_map(|group| group.candidates.clone()).collect();
    let precautions = precautions(&executed, candidates, &keys, (&repairs, &repaired), budget);

    let mut chosen = Vec::new();
    for (groups, nesting, class, mechanism) in [
        (precautions, &executed, Class::Precaution, Mechanism::Lock),
        (repairs, &possible, Class::Repair, Mechanism::Lock),
        (atomic, &possible, Class::Repair, Mechanism::Atomic),
    ] {
        chosen.extend(groups.into_iter().map(|group| Chosen { placements: placements(context, nesting, &group), group, class, mechanism }));
    }
    chosen
}

/// The repairs that are one atomic instruction, and the others in lock order.
///
/// A function that forgets a mutex takes it for all its races on the same data, as a guard in the source would.
fn repairs(nesting: &Nesting<'_>, candidates: &[Candidate], keys: &[Key], budget: f64) -> (Vec<Group>, Vec<Group>) {
    let is_wanted = |one: &Candidate| one.region.is_ok() && (one.risk.ignores_budget() || one.is_harmful_race(nesting.context));
    let wanted: BTreeSet<usize> = (0..candidates.len()).filter(|&n| is_wanted(&candidates[n])).collect();
    if wanted.is_empty() {
        return (Vec::new(), Vec::new());
    }
    let mutexes = Mutexes::of(nesting);
    let least = repairs_of(nesting, &mutexes, candidates, keys, wanted.iter().copied().collect(), budget);
    let by_mutex = |groups: &[Group]| -> BTreeSet<usize> {
        groups.iter().filter(|group| group.takes_mutex()).flat_map(|group| group.candidates.clone()).collect()
    };
    let more: BTreeSet<usize> =
        least.1.iter().filter(|group| group.takes_mutex()).flat_map(|group| beside(nesting, candidates, group)).collect();
    if more.is_subset(&by_mutex(&least.1)) {
        return least;
    }
    let whole = repairs_of(nesting, &mutexes, candidates, keys, wanted.union(&more).copied().collect(), budget);
    if by_mutex(&whole.1).is_superset(&(&by_mutex(&least.1) | &more)) { whole } else { least }
}

/// The races in the functions that take a lock's mutex, as far as they share variables with it or with each other.
fn beside(nesting: &Nesting<'_>, candidates: &[Candidate], group: &Group) -> BTreeSet<usize> {
    let functions: BTreeSet<FunctionId> = group.accesses().map(|(function, _)| function).collect();
    let is_plain = |region: &Region| !region.points().any(|point| nesting.context.callbacks.contains(&point));
    let fits =
        |one: &Candidate| one.risk == Risk::Race && functions.contains(&one.frontier.function) && one.region.as_ref().is_ok_and(is_plain);
    let (mut left, mut found): (Vec<usize>, BTreeSet<usize>) =
        ((0..candidates.len()).filter(|&n| fits(&candidates[n])).collect(), BTreeSet::new());
    let mut variables: BTreeSet<_> = group.variables.keys().copied().collect();
    while let Some(at) = left.iter().position(|&n| !candidates[n].variables.is_disjoint(&variables)) {
        variables.extend(&candidates[left[at]].variables);
        found.insert(left.swap_remove(at));
    }
    found
}

fn repairs_of(
    nesting: &Nesting<'_>,
    mutexes: &Mutexes,
    candidates: &[Candidate],
    keys: &[Key],
    mut wanted: Vec<usize>,
    budget: f64,
) -> (Vec<Group>, Vec<Group>) {
    let context = nesting.context;
    let open = || (0..candidates.len()).filter(|&n| candidates[n].region.is_ok());
    loop {
        let (mut locks, mut allowance) = (Locks::new(context, candidates, keys), Allowance::Together(budget));
        locks.add_within(&wanted, &mut allowance);
        open().filter(|n| wanted.binary_search(n).is_err()).for_each(|n| locks.add_if_covered(n));
        let (mut atomic, others): (Vec<Group>, Vec<Group>) = locks.into_groups().into_iter().partition(|group| is_atomic(context, group));
        let ordered = resolve(nesting, addressed(nesting, mutexes, candidates, others), &[], &mut allowance);
        let (before, unhoisted) = (wanted.len(), unhoisted(context, &ordered, candidates));
        wanted.retain(|n| !unhoisted.contains(n));
        if wanted.len() == before {
            for group in &mut atomic {
                group.key = Key::Type;
                group.usage.retain(|&point, _| !is_free(context, point));
            }
            return (atomic, ordered);
        }
    }
}

/// The precautions in lock order, given the repairs' locks and candidates.
fn precautions(
    nesting: &Nesting<'_>,
    candidates: &mut [Candidate],
    keys: &[Key],
    (repairs, repaired): (&[Group], &BTreeSet<usize>),
    budget: f64,
) -> Vec<Group> {
    let (context, mut allowance) = (nesting.context, Allowance::Each(budget));
    loop {
        let wanted: Vec<usize> = (0..candidates.len()).filter(|n| candidates[*n].region.is_ok() && !repaired.contains(n)).collect();
        let mut locks = Locks::new(context, candidates, keys);
        let hot = locks.add_within(&wanted, &mut allowance);
        let ordered = resolve(nesting, locks.into_groups(), repairs, &mut allowance);
        let unhoisted = unhoisted(context, &ordered, candidates);
        unhoisted.iter().for_each(|&n| candidates[n].region = Err(Refusal::HoistOverBudget));
        if unhoisted.is_empty() {
            let percent = |cost: f64| 100.0 * cost / context.execution.cpu_ns.max(1.0);
            hot.into_iter().for_each(|(n, cost)| candidates[n].region = Err(Refusal::OverBudget(percent(cost))));
            return ordered;
        }
    }
}

/// The candidates that any contention would leave unprotected, because their lock could not be hoisted above their own mutex.
fn unhoisted(context: &Context<'_>, groups: &[Group], candidates: &[Candidate]) -> BTreeSet<usize> {
    let lacking = groups.iter().filter(|group| group.lacks_hoists).flat_map(|group| &group.candidates);
    lacking.copied().filter(|&n| crosses_mutex(context, &candidates[n])).collect()
}
