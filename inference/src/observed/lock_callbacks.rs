//! Locks that a library takes through callbacks which its host has installed, as `hooks.lock(queue->mutex)`.
//!
//! Two function pointers lock and unlock if a function calls them with the same object, and the runs saw its thread hold a mutex between
//! the two calls that it did not hold before. All calls through these pointers then count, also where the tests leave locking off.
//! Any other callback that is given such a mutex destroys it.

use std::collections::{BTreeMap, BTreeSet};

use model::external::SyncOp;
use model::ids::{FunctionId, NodeId, PointerId, SiteKey};
use model::pointer::{Called, Flow};
use model::program::{Callee, NodeKind, Place, Program};

use super::code::{Code, Point};
use super::execution::Execution;
use super::totals::Totals;
use crate::base::sets::Set;
use crate::pointers::origin::Origins;

/// A call through a pointer.
struct Callback<'a> {
    point: Point,
    /// The global or field that holds the function.
    slot: &'a Place,
    /// The one that holds its first pointer argument.
    object: Option<&'a Place>,
}

/// The program with these calls as lock operations, if it has any. A lock's class is the field that points to it.
pub(crate) fn with_lock_callbacks(code: &Code<'_>, totals: &Totals, execution: &Execution) -> Option<Program> {
    let all: Vec<Callback<'_>> = code.functions().flat_map(|function| callbacks(code, function)).collect();
    // Code between an unlock and a lock may look like a section too, by the mutexes of its callees.
    let mut votes = BTreeMap::<&Place, i32>::new();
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
        all.iter().filter(|callback| votes.contains_key(callback.slot)).filter_map(|callback| callback.object).collect();
    for Callback { point: (function, node), slot, object } in all {
        let operation = match votes.get(slot) {
            Some(1..) => SyncOp::Lock,
            Some(_) => SyncOp::Unlock,
            None if object.is_some_and(|object| mutexes.contains(object)) => SyncOp::Manage,
            None => continue,
        };
        if let NodeKind::Call(call) = &mut program.functions[function.index()].nodes[node.index()].kind {
            let mutex = object.cloned().unwrap_or(Place::Pointer { site: SiteKey(0) });
            // Any function of that type would seem to be called otherwise.
            (call.sync, call.callee) = (Some((operation, vec![mutex])), Callee::OneOf(Vec::new()));
        }
    }
    Some(program)
}

/// Those of a function, in the order of its code.
fn callbacks<'a>(code: &Code<'a>, function: FunctionId) -> Vec<Callback<'a>> {
    let body = code.program.function(function);
    let origins = std::cell::LazyCell::new(|| Origins::of(body));
    let holder = |value: PointerId| {
        let Flow::Load { from, .. } = origins.source(value)? else { return None };
        body.pointers
            .behind
            .iter()
            .find(|(place, pointer)| pointer == from && !matches!(place, Place::Pointer { .. }))
            .map(|(place, _)| place)
    };
    let callback = |flow: &Flow| {
        let Flow::Call { site, callee: Called::Through(callee), arguments, .. } = flow else { return None };
        let object = holder(arguments.iter().find_map(|&argument| argument)?);
        Some(Callback { point: code.point((*site)?)?, slot: holder(*callee)?, object })
    };
    let mut found: Vec<Callback<'a>> = body.pointers.flows.iter().filter_map(callback).collect();
    found.sort_by_key(|callback| code.flow(function).rank(callback.point.1));
    found
}

/// Whether some pair between two calls always lay in a critical section, and one that begins before the first did not.
fn is_section(code: &Code<'_>, totals: &Totals, (function, lock): Point, unlock: NodeId) -> bool {
    let flow = code.flow(function);
    let Some(inside) = flow.between(lock, unlock, &Set::default()) else { return false };
    let pairs = totals.pairs.iter().chain(totals.links.iter().map(|(pair, (counts, _))| (pair, counts)));
    let pairs = pairs.filter(|(pair, _)| pair.frontier.function == function && inside.contains(pair.frontier.tail));
    let (within, entering): (Vec<_>, Vec<_>) = pairs.partition(|(pair, _)| inside.contains(pair.frontier.head));
    let locks_itself = code.points(function).any(|point| code.call(point).is_some_and(|call| call.sync.is_some()));
    !locks_itself && within.iter().any(|(_, counts)| counts.is_locked()) && entering.iter().any(|(_, counts)| !counts.is_locked())
}
