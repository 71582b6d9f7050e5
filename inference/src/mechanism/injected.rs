//! Injected locks: one for each object where every access names its object by one address, and otherwise one for all objects of a type.
//!
//! The choice follows from the code, not from counts: a test that has one object says nothing about how many production has.

use std::collections::BTreeSet;

use model::address::Address;
use model::plan::Key;
use model::program::{NodeKind, Place};
use predictor::ordered::Gather;

use super::atomic::scalar;
use super::group::Group;
use crate::claim::Claim;
use crate::context::Context;
use crate::held::paths::record_of;
use crate::observed::code::{Point, Site};
use crate::observed::mutation::field;
use crate::observed::spans::Does;
use crate::regions::refusal::Refusal;
use crate::sources::pairs::candidate::{Candidate, Unit};

/// One lock by type, which the critical sections of the claim's guard take too.
pub(super) fn by_type(context: &Context<'_>, claim: &Claim<'_>) -> Result<Group, Refusal> {
    let mut parts = claim.parts.clone();
    match &claim.guard {
        Some(guard) => parts.push((guard.sections)()?),
        // A lone load or store needs no region, and then leaves room for atomic instructions.
        None => {
            let lists = parts.iter_mut().flat_map(|part| [&mut part.regions, &mut part.listed]);
            lists.for_each(|list| list.retain(|region| !region.is_single() || context.code.call(region.head()).is_some()));
        }
    }
    Ok(Group::of(context, claim, Key::Type, parts))
}

/// Whether a region takes a mutex under which its own variables are accessed. Unless its lock is hoisted, any contention is a cycle.
pub(crate) fn crosses_mutex(context: &Context<'_>, candidate: &Candidate) -> bool {
    candidate.spans(context, Does::SECTION) && sites(context, candidate).any(|site| context.totals.is_locked(site))
}

/// Whether its variable has many instances, and each access names its instance by one address: that of a scalar, or of a library object.
pub(super) fn has_one_address(context: &Context<'_>, candidate: &Candidate) -> bool {
    let has_instances = |place: &Place| !place.is_single_instance();
    let is_field = |site: &Site| scalar(context, site.point).is_some_and(|access| has_instances(&access.place));
    let receivers: BTreeSet<Option<&Place>> = sites(context, candidate).map(|site| context.operands.receiver(site.point)).gather();
    sites(context, candidate).all(is_field) || matches!(Vec::from_iter(receivers)[..], [Some(place)] if has_instances(place))
}

/// All accesses of a candidate's variables.
fn sites<'c>(context: &'c Context<'_>, candidate: &'c Candidate) -> impl Iterator<Item = &'c Site> {
    candidate.variables.iter().flat_map(|&id| &context.shared.get(id).sites)
}

/// The start of the record, if a lock by type has only fields of one, and each of its pairs stays within one object.
pub(super) fn one_object(context: &Context<'_>, candidates: &[Candidate], group: &Group) -> Option<Address> {
    let record = only_record(context, group)?;
    let is_fit = group.key == Key::Type && group.candidates.iter().all(|&n| stays_within(context, &candidates[n], record));
    is_fit.then(|| Address::Field { record: record.to_owned(), offset: 0 })
}

/// The pairs without which a lock by type may have a key: those that leave their object or take a mutex, or else all that have no key by themselves.
pub(crate) fn in_way_of_key(context: &Context<'_>, candidates: &[Candidate], keys: &[Key], group: &Group) -> Vec<usize> {
    let (record, own) = (only_record(context, group), group.candidates.iter().copied());
    let leaves = |pair: &Candidate| record.is_some_and(|record| !stays_within(context, pair, record) || pair.spans(context, Does::SECTION));
    let leaving = Vec::from_iter(own.clone().filter(|&n| leaves(&candidates[n])));
    if leaving.is_empty() { own.filter(|&n| keys[n] == Key::Type).collect() } else { leaving }
}

fn only_record<'c>(context: &'c Context<'_>, group: &Group) -> Option<&'c str> {
    let record = |point: Point| match &context.code.node(point).kind {
        NodeKind::Access(access) => record_of(&access.place),
        _ => record_of(context.operands.receiver(point)?),
    };
    if let [record] = Vec::from_iter(group.accesses().map(record).gather::<BTreeSet<_>>())[..] { record } else { None }
}

fn stays_within(context: &Context<'_>, candidate: &Candidate, record: &str) -> bool {
    match candidate.unit {
        Unit::Walk | Unit::Constraint | Unit::Discipline => false,
        _ if crosses_mutex(context, candidate) => false,
        Unit::Link => has_one_object(context, candidate, record),
        Unit::Address | Unit::Call => true,
    }
}

/// Whether a pair lies in a function that reaches the fields of this record through one pointer only.
fn has_one_object(context: &Context<'_>, candidate: &Candidate, record: &str) -> bool {
    let (function, pointers) = (candidate.frontier.function, &context.code.program.function(candidate.frontier.function).pointers);
    let fields = pointers.behind.iter().filter(|(place, _)| record_of(place) == Some(record));
    let root = |pointer| if let (object, 0..) = field(&pointers.flows, pointer) { object } else { pointer };
    let roots: BTreeSet<_> = fields.map(|&(_, pointer)| root(pointer)).gather();
    roots.len() == 1 && candidate.sites().all(|site| site.point.0 == function)
}
