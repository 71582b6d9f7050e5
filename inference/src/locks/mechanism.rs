//! Chooses the cheapest mechanism that keeps a pair atomic. In order of preference: an atomic instruction, the program's own mutex, a lock
//! per object, and one lock for all objects of a type.
//!
//! The choice follows from the code, not from counts: a test that has one object says nothing about how many production has.

use std::collections::BTreeSet;

use model::external::{self, Attribute};
use model::ids::NodeId;
use model::operation::Effect;
use model::pair::Rw;
use model::program::{Access, Call, Callee, NodeKind, Place};
use model::repair::{Key, Risk};
use predictor::ordered::Gather;

use super::group::Group;
use crate::context::Context;
use crate::locate::MutexCalls;
use crate::observed::code::{Point, Site};
use crate::observed::totals::Frontier;
use crate::pairs::candidate::{Candidate, Region, Unit};
use crate::policy::SCALAR_BYTES;

/// The key of each candidate's lock.
pub(super) fn keys(context: &Context<'_>, candidates: &[Candidate]) -> Vec<Key> {
    let other_locks = context.executed_calls(is_other_lock);
    let can_reserve = context.mutex_calls == MutexCalls::Seen && can_reserve(context);
    let key = |candidate: &Candidate| match candidate.unit {
        Unit::Constraint => Key::Type,
        _ if can_reserve && splits_critical_section(context, candidate, &other_locks) => Key::Mutex,
        Unit::Address | Unit::Call if !crosses_mutex(context, candidate) && has_one_address(context, candidate) => Key::Object,
        _ => Key::Type,
    };
    candidates.iter().map(key).collect()
}

/// Whether a call is on a lock that has no reservations.
pub(super) fn is_other_lock(call: &Call) -> bool {
    matches!(&call.callee, Callee::Direct(name) if external::has(name, Attribute::OtherLock))
}

/// Whether the runtime can keep or take the mutexes that the file locks itself. Rust's mutex has no room for a reservation.
pub(super) fn can_reserve(context: &Context<'_>) -> bool {
    let is_rust = |name: &String| name.starts_with(model::rust::PRIMITIVE);
    context.mutex_calls != MutexCalls::Unseen
        && context.executed_calls(|call| matches!(&call.callee, Callee::Direct(name) if is_rust(name))).is_empty()
}

/// Whether a region takes a mutex under which its own variables are accessed. Unless its lock is hoisted, any contention is a cycle.
pub(super) fn crosses_mutex(context: &Context<'_>, candidate: &Candidate) -> bool {
    let takes_mutex = candidate.region.iter().flat_map(Region::points).any(|point| context.execution.at(point).sections > 0.0);
    takes_mutex && sites(context, candidate).any(|site| context.totals.is_locked(site))
}

/// Whether keeping the program's own mutex from the first access to the second makes the pair atomic.
fn splits_critical_section(context: &Context<'_>, candidate: &Candidate, other_locks: &BTreeSet<Point>) -> bool {
    let function = candidate.frontier.function;
    let has_only_mutexes = other_locks.range((function, NodeId(0))..=(function, NodeId(u32::MAX))).next().is_none();
    let locks = |site: Site| context.totals.sites.get(&site).and_then(|seen| seen.locks.clone()).unwrap_or_default();
    // Reserving the first of two mutexes does not keep another thread out of the second.
    let has_one_mutex =
        candidate.unit != Unit::Link || candidate.sites().map(locks).reduce(|a, b| &a & &b).is_some_and(|common| !common.is_empty());
    let is_locked = candidate.firsts.iter().all(|site| context.totals.is_locked(site)) && candidate.has_locked_rivals(context);
    has_only_mutexes && has_one_mutex && is_locked && candidate.risk != Risk::UnrunWrite
}

/// Whether its variable has many instances, and each access names its instance by one address: that of a scalar, or of a library object.
fn has_one_address(context: &Context<'_>, candidate: &Candidate) -> bool {
    let has_instances = |place: &Place| !place.is_single_instance();
    let is_field = |site: &Site| scalar(context, site.point).is_some_and(|access| has_instances(&access.place));
    let receivers: BTreeSet<Option<&Place>> = sites(context, candidate).map(|site| context.operands.receiver(site.point)).gather();
    sites(context, candidate).all(is_field) || matches!(Vec::from_iter(receivers)[..], [Some(place)] if has_instances(place))
}

/// Whether each region of a lock is one update of a scalar, and all its other accesses are single loads or stores. A deallocation
/// cannot come between the halves of one instruction, so it needs nothing.
pub(super) fn is_atomic(context: &Context<'_>, group: &Group) -> bool {
    let mut accesses = group.usage.keys().filter(|&&point| !is_free(context, point));
    group.key != Key::Mutex
        && group.regions.iter().all(|region| is_update(context, region.frontier))
        && accesses.all(|&point| scalar(context, point).is_some_and(|access| !access.atomic))
}

/// Whether two nodes are a plain load of a scalar and, right after it, a store to the same place.
pub(super) fn is_update(context: &Context<'_>, Frontier { function, head, tail }: Frontier) -> bool {
    let plain = |node| scalar(context, (function, node)).filter(|access| !access.atomic);
    let both = plain(head).zip(plain(tail)).filter(|_| context.code.node((function, head)).successors == [tail]);
    both.is_some_and(|(load, store)| {
        (load.rw, store.rw) == (Rw::Read, Rw::Write) && (&load.place, load.bytes) == (&store.place, store.bytes)
    })
}

pub(super) fn is_free(context: &Context<'_>, point: Point) -> bool {
    context.totals.sites.contains_key(&Site { point, effect: Effect::Free })
        || context.code.call(point).is_some_and(|call| call.gives_back())
}

pub(super) fn scalar<'a>(context: &Context<'a>, point: Point) -> Option<&'a Access> {
    let NodeKind::Access(access) = &context.code.node(point).kind else { return None };
    Some(access).filter(|access| access.bytes.is_some_and(|bytes| bytes <= SCALAR_BYTES))
}

/// All accesses of a candidate's variables.
fn sites<'c>(context: &'c Context<'_>, candidate: &'c Candidate) -> impl Iterator<Item = &'c Site> {
    candidate.variables.iter().flat_map(|&id| &context.shared.get(id).sites)
}
