//! Finds lock-order cycles through *keyed* injected locks, which have one instance per object or per mutex of the program. Each counts as
//! one lock class, like the program's mutexes.
//!
//! A lock keyed by object is taken at each access that it protects, under the locks held there. A lock keyed by mutex keeps a program mutex
//! held during all acquisitions in its scope; if the plan names a mutex for it, it also takes that one. Deadlocks between instances of one
//! class are left to the runtime. A lock keyed by object that covers several fields counts as several classes, which may be taken in either
//! order, unless all fields use the object's start address as their key.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::{FunctionKey, LockId};
use model::plan::{At, Key, Lock, Plan};
use model::program::{Node, Program};
use predictor::ordered::Gather;

use super::calls::{AnyLock, Effects};
use super::components::components;
use super::machine::{AllOperations, arriving, by_function};
use super::order::nested;

/// The first may be held while the second is taken.
type Edge = (AnyLock, AnyLock);

/// The locks that may be on a cycle which a keyed lock closes, or whose reservations may be.
pub(super) fn entangled(program: &Program, plan: &Plan, all: &AllOperations) -> BTreeSet<LockId> {
    let keyed: Vec<&Lock> = plan.locks.iter().filter(|lock| lock.enabled && lock.by != Key::Type).collect();
    if keyed.is_empty() {
        return BTreeSet::new();
    }
    let effects = Effects::of(program, all, &[]);
    let functions: BTreeMap<FunctionKey, usize> = program.functions.iter().enumerate().map(|(f, function)| (function.key, f)).gather();
    let nested = nested(program, &by_function(all), &effects);
    let is_scope =
        |lock: &AnyLock| matches!(lock, AnyLock::Injected(id) if keyed.iter().any(|lock| lock.id == *id && lock.by == Key::Mutex));
    // Each edge with the keyed lock that is the reason for it, if there is one.
    let mut edges: Vec<(Edge, Option<LockId>)> =
        nested.iter().filter(|(held, taken)| !is_scope(held) && !is_scope(taken)).map(|&edge| (edge, None)).collect();
    for lock in &keyed {
        let own = AnyLock::Injected(lock.id);
        let within = || nested.iter().filter(|(held, _)| *held == own).map(|&(_, taken)| taken);
        let mut inner: Vec<AnyLock> = within().filter(|taken| !is_scope(taken)).collect();
        // A scope within this lock stands for the mutex that it takes.
        let scopes = keyed.iter().filter(|other| other.by == Key::Mutex && within().any(|taken| taken == AnyLock::Injected(other.id)));
        let taken = scopes.filter_map(|other| other.address.clone()).filter(|taken| Some(taken) != lock.address.as_ref());
        inner.extend(taken.flat_map(|taken| effects.names_at(&taken)).map(AnyLock::Program));
        let (mutexes, mut more) = (lock.address.as_ref().map(|address| effects.names_at(address)).unwrap_or_default(), Vec::<Edge>::new());
        for (f, at) in lock.accesses.iter().filter_map(|access| Some((*functions.get(&access.function)?, access.node))) {
            let function = &program.functions[f];
            let holds = effects.program_holds(f, function).remove(&at).unwrap_or_default();
            let mut held: Vec<AnyLock> = holds.into_iter().map(|(name, _)| AnyLock::Program(name)).collect();
            if lock.by == Key::Object {
                let is_held = |other: &&AnyLock| {
                    let AnyLock::Injected(id) = **other else { return false };
                    let Some(operations) = all.get(&(id, function.key)) else { return false };
                    arriving(function, operations)
                        .get(&at)
                        .into_iter()
                        .flatten()
                        .any(|&hold| operations.after(At::Before(at), hold).is_some())
                };
                held.extend(inner.iter().filter(is_held));
                more.extend(held.iter().map(|&held| (held, own)).chain(inner.iter().map(|&taken| (own, taken))));
                continue;
            }
            let outer = nested.iter().filter(|(outer, taken)| *taken == own && !is_scope(outer)).map(|&(outer, _)| outer);
            for mutex in mutexes.iter().map(|&name| AnyLock::Program(name)) {
                more.extend(held.iter().copied().chain(outer.clone()).map(|held| (held, mutex)));
                more.extend(inner.iter().map(|&taken| (mutex, taken)));
            }
            if held.is_empty() && !mutexes.is_empty() {
                continue;
            }
            if held.is_empty() {
                // A caller holds the mutex, and took it before the scope or within it.
                let outer = nested.iter().filter(|(_, taken)| *taken == own).map(|(held, _)| held);
                held.extend(outer.chain(&inner).filter(|lock| matches!(lock, AnyLock::Program(_))));
            }
            more.extend(held.iter().flat_map(|&held| inner.iter().map(move |&taken| (held, taken))));
        }
        edges.extend(more.into_iter().map(|edge| (edge, Some(lock.id))));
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
fn on_cycles(edges: &[(Edge, Option<LockId>)]) -> BTreeSet<LockId> {
    let locks = Vec::from_iter(edges.iter().flat_map(|&((held, taken), _)| [held, taken]).collect::<BTreeSet<_>>());
    let number = |lock: &AnyLock| locks.partition_point(|other| other < lock);
    let mut successors = vec![Vec::new(); locks.len()];
    edges.iter().for_each(|((held, taken), _)| successors[number(held)].push(number(taken)));
    let of = components(&successors);
    let cyclic = edges.iter().filter(|((held, taken), _)| held != taken && of[number(held)] == of[number(taken)]);
    let (mut found, closed): (BTreeSet<LockId>, BTreeSet<usize>) =
        cyclic.filter_map(|((held, _), reason)| Some(((*reason)?, of[number(held)]))).unzip();
    for (lock, _) in locks.iter().zip(&of).filter(|(_, component)| closed.contains(component)) {
        found.extend(if let AnyLock::Injected(id) = lock { Some(*id) } else { None });
    }
    found
}
