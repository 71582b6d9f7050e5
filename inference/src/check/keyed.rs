//! Finds lock-order cycles through *keyed* injected locks, which have one instance per object or per mutex of the program. Each counts as
//! one lock class, like the program's mutexes.
//!
//! A lock keyed by object is taken at each access that it protects, under the locks held there. A lock keyed by mutex keeps a program mutex
//! held during all acquisitions in its scope; if the plan names a mutex for it, it also takes that one. Deadlocks between instances of one
//! class are left to the runtime. A lock keyed by object that covers several fields counts as several classes, which may be taken in either
//! order, unless all fields use the object's start address as their key.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::{FunctionKey, LockId};
use model::plan::{Key, Lock, Plan};
use model::program::{Node, Program};
use predictor::ordered::Gather;

use super::calls::{AnyLock, Effects};
use super::components::components;
use super::held::Held;
use super::machine::{AllOperations, arriving, by_function};
use super::order::nested;

/// Each of some locks may be held while each of some others is taken.
struct Edges {
    held: Vec<AnyLock>,
    taken: Vec<AnyLock>,
    /// The keyed lock that is the reason, if there is one.
    reason: Option<LockId>,
}

/// The locks that may be on a cycle which a keyed lock closes, or whose reservations may be.
pub(super) fn entangled(program: &Program, plan: &Plan, all: &AllOperations, effects: &Effects) -> BTreeSet<LockId> {
    let keyed: Vec<&Lock> = plan.locks.iter().filter(|lock| lock.enabled && lock.by != Key::Type).collect();
    if keyed.is_empty() {
        return BTreeSet::new();
    }
    let effects = effects.with(program, all);
    let functions: BTreeMap<FunctionKey, usize> = program.functions.iter().enumerate().map(|(f, function)| (function.key, f)).gather();
    let scopes: BTreeMap<AnyLock, &Lock> =
        keyed.iter().filter(|lock| lock.by == Key::Mutex).map(|&lock| (AnyLock::Injected(lock.id), lock)).gather();
    let is_scope = |lock: &AnyLock| scopes.contains_key(lock);
    let (mut within, mut around) = (BTreeMap::<_, Vec<_>>::new(), BTreeMap::<_, Vec<_>>::new());
    for (held, taken) in nested(program, &by_function(all), &effects) {
        within.entry(held).or_default().push(taken);
        around.entry(taken).or_default().push(held);
    }
    let plain = |(&held, taken): (&AnyLock, &Vec<AnyLock>)| Edges {
        held: vec![held],
        taken: taken.iter().copied().filter(|own| !is_scope(own)).collect(),
        reason: None,
    };
    let (mut edges, mut program_holds) = (Vec::from_iter(within.iter().filter(|(held, _)| !is_scope(held)).map(plain)), BTreeMap::new());
    for lock in &keyed {
        let own = AnyLock::Injected(lock.id);
        let [within, around] = [&within, &around].map(|all| all.get(&own).map_or(&[][..], Vec::as_slice));
        let mut inner: BTreeSet<AnyLock> = within.iter().copied().filter(|taken| !is_scope(taken)).gather();
        // A scope within this lock stands for the mutex that it takes.
        let taken: BTreeSet<_> = within.iter().filter_map(|taken| scopes.get(taken)?.address.as_ref()).gather();
        let taken = taken.into_iter().filter(|&taken| Some(taken) != lock.address.as_ref());
        inner.extend(taken.flat_map(|taken| effects.names_at(taken)).map(AnyLock::Program));
        let mutexes = lock.address.iter().flat_map(|address| effects.names_at(address)).map(AnyLock::Program);
        let mutexes = Vec::from_iter(mutexes.filter(|_| lock.by == Key::Mutex));
        // What is held at any of its accesses, and whether one of them has no lock of the program.
        let (mut held, mut is_bare) = (BTreeSet::new(), false);
        for (f, at) in lock.accesses.iter().filter_map(|access| Some((*functions.get(&access.function)?, access.node))) {
            let function = &program.functions[f];
            let holds = program_holds.entry(f).or_insert_with(|| effects.program_holds(f, function)).get(at.index());
            is_bare |= holds.is_none_or(Held::is_empty);
            held.extend(holds.into_iter().flat_map(Held::iter).map(|(name, _)| AnyLock::Program(name)));
            let is_held = |other: &&AnyLock| {
                let AnyLock::Injected(id) = **other else { return false };
                let Some(operations) = all.get(&(id, function.key)) else { return false };
                arriving(function, operations).get(&at).is_some_and(|holds| operations.may_hold(at, holds))
            };
            held.extend(inner.iter().filter(|_| lock.by == Key::Object).filter(is_held));
        }
        let mut add = |held: Vec<AnyLock>, taken: &[AnyLock]| edges.push(Edges { held, taken: taken.to_vec(), reason: Some(lock.id) });
        let inner = Vec::from_iter(inner);
        if lock.accesses.is_empty() {
            continue;
        } else if lock.by == Key::Object {
            add(held.iter().copied().collect(), &[own]);
            add(vec![own], &inner);
            continue;
        }
        add(held.iter().chain(around.iter().filter(|outer| !is_scope(outer))).copied().collect(), &mutexes);
        add(mutexes.clone(), &inner);
        if is_bare && mutexes.is_empty() {
            // A caller holds the mutex, and took it before the scope or within it.
            held.extend(around.iter().chain(&inner).filter(|lock| matches!(lock, AnyLock::Program(_))));
        }
        add(held.iter().copied().collect(), &inner);
    }
    let has_several_classes = |lock: &&&Lock| {
        let nodes = lock.accesses.iter().filter_map(|access| Some(program.functions[*functions.get(&access.function)?].node(access.node)));
        lock.by == Key::Object
            && lock.address.is_none()
            && nodes.flat_map(Node::accesses).map(|access| &access.place).gather::<BTreeSet<_>>().len() > 1
    };
    on_cycles(&edges).into_iter().chain(keyed.iter().filter(has_several_classes).map(|lock| lock.id)).gather()
}

/// The reasons of the edges on cycles, and the injected locks in the components of these.
fn on_cycles(edges: &[Edges]) -> BTreeSet<LockId> {
    let locks = Vec::from_iter(edges.iter().flat_map(|own| own.held.iter().chain(&own.taken)).copied().collect::<BTreeSet<_>>());
    let number = |lock: &AnyLock| locks.partition_point(|other| other < lock);
    // Each set of edges goes through a vertex of its own, so the graph grows with the sum of their ends, and not with the product.
    let mut successors = vec![Vec::new(); locks.len()];
    for Edges { held, taken, .. } in edges {
        let between = successors.len();
        held.iter().for_each(|held| successors[number(held)].push(between));
        successors.push(taken.iter().map(number).collect());
    }
    let (of, mut found, mut closed) = (components(&successors), BTreeSet::new(), BTreeSet::new());
    for (Edges { held, taken, reason }, &component) in edges.iter().zip(&of[locks.len()..]) {
        let [held, taken] = [held, taken].map(|all| Vec::from_iter(all.iter().filter(|lock| of[number(lock)] == component)));
        if let Some(reason) = reason.filter(|_| held.iter().any(|held| taken.iter().any(|taken| taken != held))) {
            found.insert(reason);
            closed.insert(component);
        }
    }
    for (lock, _) in locks.iter().zip(&of).filter(|(_, component)| closed.contains(component)) {
        found.extend(if let AnyLock::Injected(id) = lock { Some(*id) } else { None });
    }
    found
}
