//! A lock for each object or slot, for a claim whose data lies in one. Threads that use separate ones then do not wait for each other.
//!
//! A part takes the lock at its first accesses. An object stays locked until the thread's outermost scope closes, so a callee may take it too.

use std::collections::BTreeSet;

use model::operation::Effect;
use model::plan::Key;

use super::group::Group;
use crate::claim::{Claim, Entry, Part};
use crate::context::Context;
use crate::locate::Question;
use crate::observed::code::{Point, Site};

/// The nodes of a claim that may have to name its object.
pub(super) fn questions<'c>(claim: &'c Claim<'_>) -> impl Iterator<Item = Question<'c>> {
    claim.data.object.iter().flat_map(|object| {
        let own = claim.parts.iter().flat_map(|part| &part.accesses).map(|site| site.point);
        own.chain(object.inner.iter().flatten().copied()).map(|point| (Key::Object, &object.address, point))
    })
}

/// `None` if the data is in no object, or a part needs the lock and cannot take it.
pub(super) fn by_object(context: &Context<'_>, claim: &Claim<'_>, located: &BTreeSet<Question<'_>>) -> Option<Group> {
    let object = claim.data.object.as_ref()?;
    let names = |point: &Point| located.contains(&(Key::Object, &object.address, *point));
    let (mut parts, mut inner) = (Vec::new(), None);
    for part in &claim.parts {
        let Entry::Takes(taking) = &part.entry else { return None };
        let firsts = Vec::from_iter(taking.nodes.iter().flatten().copied());
        let is_named = firsts.iter().all(names);
        if !is_named && !taking.is_optional {
            inner = Some(object.inner.as_ref()?);
        }
        let takes = |point: &Point| !is_named || firsts.contains(point) || object.users_of_several.contains(&point.0);
        let effect = if part.is_exclusive { Effect::Write } else { Effect::Read };
        let points = part.accesses.iter().map(|site| site.point).filter(|point| names(point) && takes(point));
        let accesses = Vec::from_iter(points.map(|point| Site { point, effect }));
        parts.extend((!accesses.is_empty() || !taking.is_optional).then(|| Part { accesses, ..part.clone() }));
    }
    // Within an exclusive scope, a read locks its object exclusively too.
    let accesses = inner.into_iter().flatten().copied().filter(names).map(|point| Site { point, effect: Effect::Read }).collect();
    parts.push(Part { accesses, ..Part::default() });
    let group = Group { address: Some(object.address.clone()), ..Group::of(context, claim, Key::Object, parts) };
    let takes_any = group.accesses().next().is_some();
    takes_any.then_some(group)
}
