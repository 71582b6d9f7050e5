//! Makes a lock by type of a stored lock whose address the passes refuse. It needs no profile, so all code counts as concurrent.
//!
//! The lock is held where it was. If it took a mutex, all that this mutex excluded now shares it: the critical sections, and the regions
//! of other locks that take or keep the mutex.

use std::collections::BTreeSet;

use model::address::Address;
use model::ids::{LockId, NodeId};
use model::pair::Mode;
use model::plan::{Action, At, Key, Lock, Plan};
use predictor::ordered::{Arrange, Gather};

use crate::base::sets::Set;
use crate::check::machine::{AllOperations, arriving, operations};
use crate::claim::Part;
use crate::context::Context;
use crate::held::holds::Holds;
use crate::locks::nesting::{Nesting, Paths};
use crate::locks::order::resolve;
use crate::locks::place::placements;
use crate::mechanism::group::{Allowance, Group};
use crate::observed::code::Point;
use crate::observed::totals::Frontier;
use crate::place::actions::{Labels, operations_of};
use crate::regions::region::measured;
use crate::sources::discipline::extent::{sections_around, shared_by};

/// The plan with these locks by type. One stays as it is if no code is seen to lock its mutex, since it would then exclude nothing.
pub(crate) fn by_type(context: &Context<'_>, old: &Plan, locks: &[LockId]) -> Plan {
    let (code, holds, all) = (&context.code, Holds::of(context), operations(old));
    let named = Nesting::of(&holds, Paths::Named);
    let (mut plan, mut labels) = (old.clone(), Labels::after(old.locks.iter().flat_map(|lock| &lock.operations)));
    for lock in plan.locks.iter_mut().filter(|lock| locks.contains(&lock.id)) {
        let mut parts = held(context, &all, lock);
        if let Some(address) = lock.address.as_ref().filter(|_| lock.by == Key::Mutex) {
            let Some(rivals) = rivals(&holds, (old, &all), address) else { continue };
            parts.push(rivals);
        }
        let mut group = Group::default();
        parts.into_iter().for_each(|part| group.cover(context, part));
        let group = resolve(&named, vec![group], &[], Allowance::UNLIMITED).swap_remove(0);
        let placed = placements(&named, &group);
        lock.operations =
            placed.iter().flat_map(|(&function, own)| operations_of(code.program.function(function), own, &mut labels)).collect();
        lock.operations.arrange_by(Ord::cmp);
        (lock.by, lock.resumes, lock.address) = (Key::Type, !group.hoists.is_empty(), None);
    }
    plan
}

/// A part for each acquisition of a lock, over the nodes that its hold reaches.
fn held(context: &Context<'_>, all: &AllOperations, lock: &Lock) -> Vec<Part> {
    let (code, mut parts) = (&context.code, Vec::new());
    for function in code.calls.functions() {
        let (body, flow) = (code.program.function(function), code.flow(function));
        let Some(own) = all.get(&(lock.id, body.key)) else { continue };
        let arriving = arriving(body, own);
        let onward = |from: NodeId| {
            let running = Vec::from_iter(arriving[&from].iter().map(|&hold| own.after(At::Before(from), hold)));
            let is_carried = move |to: &NodeId| running.iter().any(|&hold| own.after(At::Edge(from, *to), hold).is_some());
            flow.successors(from).iter().copied().filter(is_carried)
        };
        for &head in arriving.keys() {
            let Some(&Action::Acquire(mode, _)) = own.at(At::Before(head)).last() else { continue };
            // The ends lie in the interior too, so that the hold goes round the loops that it went round.
            let interior = Set::closure(onward(head), onward);
            let frontier = Frontier { function, head, tail: interior.iter().next().unwrap_or(head) };
            parts.push(Part { regions: vec![measured(context, frontier, interior)], is_exclusive: mode != Mode::R, ..Part::default() });
        }
    }
    parts
}

/// The code that runs under the mutex at an address, if the program has any.
fn rivals(holds: &Holds<'_>, (plan, all): (&Plan, &AllOperations), address: &Address) -> Option<Part> {
    let (context, classes) = (holds.context, holds.classes_at(address));
    let routes: BTreeSet<&Address> = classes.iter().flat_map(|&id| holds.routes(id)).gather();
    let is_locked = |point: Point| classes.iter().any(|&id| holds.has(id, point));
    let locked: BTreeSet<Point> = classes.iter().flat_map(|&id| &holds.classes.get(id).held_at).copied().gather();
    // A function that returns with the mutex has no whole section.
    let mut part = shared_by(holds, &locked.iter().copied().filter(|&point| !context.code.node(point).accesses().is_empty()).gather());
    part.hoists = sections_around(holds, &locked, &|id| classes.contains(&id));
    for other in plan.locks.iter().filter(|other| other.by == Key::Mutex) {
        let mut regions = Vec::from_iter(held(context, all, other).into_iter().flat_map(|own| own.regions));
        regions.retain(|region| other.address.as_ref().map_or_else(|| region.points().any(is_locked), |taken| routes.contains(taken)));
        part.regions.extend(regions);
    }
    (!locked.is_empty()).then_some(part)
}
