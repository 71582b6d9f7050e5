//! Divides the candidates into repairs and precautions, which never share a lock.
//!
//! A *repair* is always on. Every other pair is a *precaution*, which the running program pauses if it costs too much.
//! Precautions come first in the lock order, so that a repair never widens for their sake.

use std::collections::BTreeMap;

use model::hardening::{Class, Mechanism};
use model::ids::FunctionId;
use model::repair::Risk;

use super::discipline::{Holds, gaps, inversions, unguarded, uses, witnessed};
use super::group::{Allowance, Group};
use super::mechanism::keys;
use super::nesting::{Nesting, Paths};
use super::order::resolve;
use super::place::placements;
use super::precautions::precautions;
use super::repairs::{Repairs, repairs};
use super::sequences::{cover, sequences};
use super::updates::add_other_updates;
use crate::calls::program_lock::ProgramLocks;
use crate::context::Context;
use crate::observed::code::Point;
use crate::pairs::candidate::{Candidate, Refusal};
use crate::pairs::chains::chains;
use crate::pairs::loops::Loops;
use crate::place::operation::Placement;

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
}

/// Chooses the locks, in lock order. A precaution without a budget would never be on, so its pairs are refused.
pub(crate) fn select(context: &Context<'_>, program_locks: &ProgramLocks, loops: &Loops, candidates: &mut Vec<Candidate>) -> Selection {
    let [possible, executed, named] =
        [Paths::Possible, Paths::Executed, Paths::Named].map(|paths| Nesting::of(context, program_locks, loops, paths));
    let (keys, chains) = (keys(context, candidates), chains(context, candidates));
    let holds = Holds::of(&possible);
    let mut repairs = repairs(&possible, &holds, candidates, &keys, &chains);
    add_other_updates(context, &mut repairs.atomic, candidates);
    let (named, uses) = (named.with_sections(|function| holds.sections(function)), uses(&holds));
    let shown = witnessed(&holds, &uses, loops, candidates);
    let known = Vec::from_iter(shown.iter().chain(&repairs.locks).cloned());
    let mut deviations = unguarded(&holds, &uses, loops, candidates, &known.iter().chain(&repairs.atomic).collect::<Vec<_>>());
    deviations.extend(gaps(&holds, candidates, &known));
    deviations.extend(shown);
    let (witnessed, suspects) = deviations.into_iter().partition(|group| group.class() == Class::Repair);
    let witnessed = resolve(&named, witnessed, &repairs.locks, Allowance::UNLIMITED);
    let always_on = [&witnessed[..], &repairs.locks].concat();
    let mut suspects = resolve(&named, suspects, &always_on, Allowance::UNLIMITED);
    let inner = Repairs { atomic: repairs.atomic.clone(), locks: [&suspects[..], &always_on].concat() };
    let mut precautions = precautions(&executed, &mut candidates[..keys.len()], &keys, &chains, &inner);
    if context.options.max_overhead <= 0.0 {
        precautions
            .drain(..)
            .chain(suspects.drain(..))
            .flat_map(|group| group.candidates)
            .for_each(|n| candidates[n].region = Err(Refusal::NoBudget));
    }

    for sequence in repairs.locks.iter().filter_map(|group| sequences(context, group)).flatten() {
        precautions.iter_mut().for_each(|precaution| cover(context, precaution, &sequence));
    }

    let mut chosen = Vec::new();
    for (groups, nesting, mechanism) in [
        (precautions, &executed, Mechanism::Lock),
        (suspects, &named, Mechanism::Lock),
        (witnessed, &named, Mechanism::Lock),
        (repairs.locks, &possible, Mechanism::Lock),
        (repairs.atomic, &possible, Mechanism::Atomic),
    ] {
        chosen.extend(groups.into_iter().map(|group| Chosen { placements: placements(context, nesting, &group), group, mechanism }));
    }
    for n in 0..chosen.len() {
        let lists_its_accesses = chosen[n].group.title.is_none() || chosen[n].group.risks.contains(&Risk::Implicated);
        if chosen[n].group.class() == Class::Repair && lists_its_accesses && is_one_swap(context, &chosen, n) {
            chosen[n].mechanism = Mechanism::Atomic;
        } else if chosen[n].group.scratch.is_some() {
            chosen[n].mechanism = Mechanism::Copies;
        }
    }
    let is_gated = |points: &[Point; 2]| always_on.iter().any(|group| points.iter().all(|point| group.usage.contains_key(point)));
    Selection { locks: chosen, inversions: inversions(&holds).into_iter().filter(|points| !is_gated(points)).collect() }
}

/// Whether a lock has only sequences, and no other lock is acquired in the middle of one.
fn is_one_swap(context: &Context<'_>, chosen: &[Chosen], n: usize) -> bool {
    let others = || chosen.iter().enumerate().filter(|&(other, _)| other != n).map(|(_, lock)| &lock.placements);
    let acquires = |(function, node): Point| others().filter_map(|all| all.get(&function)).any(|own| own.acquires.contains_key(&node));
    sequences(context, &chosen[n].group).is_some_and(|all| !all.iter().flat_map(|sequence| sequence.points().skip(1)).any(acquires))
}
