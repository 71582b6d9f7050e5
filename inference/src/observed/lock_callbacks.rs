//! Locks that are taken in code without bitcode: by another library, as `pool_lock(queue->mutex)`, or through callbacks which the host has
//! installed, as `hooks.lock(queue->mutex)`.
//!
//! Two such callees are taken as lock and unlock if a function passes both the same object, and the profile shows a newly held mutex
//! between the two calls. All their calls then count, even where the tests disable locking.
//!
//! Another callee whose first pointer argument is such a mutex is taken to initialize or destroy it, if the caller does not lock. A callee
//! with the mutex as its second is taken as a condition wait.

use std::collections::{BTreeMap, BTreeSet};

use model::external::SyncOp;
use model::ids::{FunctionId, NodeId, PointerId, SiteKey};
use model::pointer::{Called, Flow};
use model::program::{Callee, NodeKind, Place, Program};
use predictor::ordered::{Arrange, Gather};

use super::code::{Code, Point, is_foreign};
use super::execution::Execution;
use super::totals::{Frontier, Totals, pairs_in};
use crate::base::sets::Set;
use crate::pointers::origin::Origins;

/// A program with these calls as lock operations.
pub(crate) struct Marked {
    pub(crate) program: Program,
    /// Whether some go through pointers. The link does not show whether the runtime sees what those lock.
    pub(crate) has_callbacks: bool,
}

/// What tells one callee from another.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Slot<'a> {
    /// The global or field that holds the function.
    Pointer(&'a Place),
    Name(&'a str),
}

/// A call of code that may have no bitcode.
struct Callback<'a> {
    point: Point,
    slot: Slot<'a>,
    /// The global or field that its first pointer argument comes from, or points to.
    object: Option<&'a Place>,
    /// The same of the second.
    second: Option<&'a Place>,
}

/// Marks them, if the program has any. A lock's class is the field that points to it.
pub(crate) fn with_lock_callbacks(code: &Code<'_>, totals: &Totals, execution: &Execution) -> Option<Marked> {
    let all: Vec<Callback<'_>> = code.functions().flat_map(|function| callbacks(code, function)).collect();
    // Code between an unlock and a lock may look like a section too, by the mutexes of its callees.
    let mut votes = BTreeMap::<Slot<'_>, i32>::new();
    for own in all.chunk_by(|one, other| one.point.0 == other.point.0) {
        for (n, lock) in own.iter().enumerate().filter(|(_, lock)| lock.object.is_some() && execution.at(lock.point).sections == 0.0) {
            let next = own[n + 1..].iter().find(|other| other.object == lock.object).filter(|next| next.slot != lock.slot);
            if let Some(unlock) = next.filter(|unlock| is_section(code, totals, lock.point, unlock.point.1)) {
                *votes.entry(lock.slot).or_default() += 1;
                *votes.entry(unlock.slot).or_default() -= 1;
            }
        }
    }
    votes.retain(|_, first| *first != 0);
    let mut program = (!votes.is_empty()).then(|| code.program.clone())?;
    let mutexes: BTreeSet<&Place> =
        all.iter().filter(|callback| votes.contains_key(&callback.slot)).filter_map(|callback| callback.object).gather();
    let lockers: Set<FunctionId> =
        all.iter().filter(|callback| votes.contains_key(&callback.slot)).map(|callback| callback.point.0).collect();
    for Callback { point: (function, node), slot, object, second } in all {
        let operation = match votes.get(&slot) {
            Some(1..) => SyncOp::Lock,
            Some(_) => SyncOp::Unlock,
            None if !lockers.contains(function) && object.is_some_and(|object| mutexes.contains(object)) => SyncOp::Manage,
            None if object.is_some() && second.is_some_and(|second| mutexes.contains(second)) => SyncOp::Wait,
            None => continue,
        };
        if let NodeKind::Call(call) = &mut program.functions[function.index()].nodes[node.index()].kind {
            let mutex = object.cloned().unwrap_or(Place::Pointer { site: SiteKey(0) });
            call.sync = Some((operation, [mutex].into_iter().chain(second.filter(|_| operation == SyncOp::Wait).cloned()).collect()));
            if let Slot::Pointer(_) = slot {
                // Any function of that type would seem to be called otherwise.
                call.callee = Callee::OneOf(Vec::new());
            }
        }
    }
    Some(Marked { program, has_callbacks: votes.keys().any(|slot| matches!(slot, Slot::Pointer(_))) })
}

/// Those of a function, in the order of its code.
fn callbacks<'a>(code: &Code<'a>, function: FunctionId) -> Vec<Callback<'a>> {
    let body = code.program.function(function);
    let origins = std::cell::LazyCell::new(|| Origins::of(body));
    let place = |value: PointerId| {
        let mut named = body.pointers.behind.iter().filter(|(place, _)| !matches!(place, Place::Pointer { .. }));
        named.find(|(_, pointer)| *pointer == value).map(|(place, _)| place)
    };
    let holder = |value: PointerId| if let Flow::Load { from, .. } = origins.source(value)? { place(*from) } else { None };
    let callback = |flow: &'a Flow| {
        let Flow::Call { site, callee, arguments, .. } = flow else { return None };
        let point = code.point((*site)?)?;
        let slot = match callee {
            Called::Through(callee) => Slot::Pointer(holder(*callee)?),
            Called::Named(name) => is_foreign(code, point).then_some(Slot::Name(name))?,
        };
        let mut objects = arguments.iter().flatten().map(|&argument| holder(argument).or_else(|| place(argument)));
        Some(Callback { point, slot, object: objects.next()?, second: objects.next().flatten() })
    };
    let mut found: Vec<Callback<'a>> = body.pointers.flows.iter().filter_map(callback).collect();
    found.arrange_by_key(|callback| code.flow(function).rank(callback.point.1));
    found
}

/// Whether half of the pairs between two calls always lay in a critical section, and none that begins before the first did.
fn is_section(code: &Code<'_>, totals: &Totals, (function, lock): Point, unlock: NodeId) -> bool {
    let flow = code.flow(function);
    let Some(inside) = flow.between(lock, unlock, &Set::default()) else { return false };
    let links = pairs_in(&totals.links, function).map(|(pair, (counts, _))| (pair, counts));
    let (mut within, mut entering) = (Vec::new(), Vec::new());
    for (pair, counts) in pairs_in(&totals.pairs, function).chain(links) {
        let Frontier { head, tail, .. } = pair.frontier;
        // The recorder has a call read its object before it begins, and write it when it has returned.
        let spans_lock = (head, tail) == (lock, lock) && !pair.first.effect.writes() && pair.second.effect.writes();
        if inside.contains(head) && inside.contains(tail) {
            // A pair may also lead from one pass of the section to the next.
            within.extend((counts.is_locked() || flow.rank(head) < flow.rank(tail)).then(|| counts.is_locked()));
        } else if spans_lock || (flow.rank(head) < flow.rank(lock) && inside.contains(tail)) {
            entering.push(counts.is_locked());
        }
    }
    let locks_itself = code.points(function).any(|point| code.call(point).is_some_and(|call| call.sync.is_some()));
    let locked = within.iter().filter(|&&is_locked| is_locked).count();
    !locks_itself && 2 * locked >= within.len().max(1) && entering.contains(&false) && !entering.contains(&true)
}
