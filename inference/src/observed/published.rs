//! Finds pairs that publish their object in the middle, as in `node->next = top; swap(&top, node); use(node->next)`.
//!
//! The publication orders only the first access. The receiver may change or recycle the object before the second, even if no run showed that.

use std::collections::BTreeSet;

use model::ids::PointerId;
use model::operation::Effect;
use model::pointer::Flow;

use super::code::{Code, Site, is_foreign};
use super::totals::{Frontier, Pair, Totals, pairs_in};
use crate::base::sets::Set;
use crate::pointers::origin::Origins;

/// Each access of such a pair, with an access of the thread that received the object.
pub(super) fn published(code: &Code<'_>, totals: &Totals) -> Vec<(Site, Site)> {
    let handed = Vec::from_iter(totals.weakly_ordered.iter().filter(|(first, _)| first.effect == Effect::Write));
    let mut found = Vec::new();
    for same in handed.chunk_by(|a, b| a.0 == b.0) {
        let own = pairs_in(&totals.pairs, same[0].0.point.0).map(|own| own.0).filter(|pair| pair.first == same[0].0);
        for pair in own.filter(|pair| !totals.is_locked(&pair.second) && publishes(code, totals, pair)) {
            found.extend(same.iter().flat_map(|&&(first, remote)| [(first, remote), (pair.second, remote)]));
        }
    }
    found
}

/// Whether an atomic access or a prebuilt call between the two stores their object's address in a global or a field.
fn publishes(code: &Code<'_>, totals: &Totals, &Pair { frontier: Frontier { function, head, tail }, second, .. }: &Pair) -> bool {
    let (body, accesses) = (code.program.function(function), |node| code.node((function, node)).accesses());
    let Some(inside) = code.flow(function).between(head, tail, &Set::default()).filter(|_| second.point.0 == function) else {
        return false;
    };
    let origins = Origins::of(body);
    let pointers = |node| body.pointers.behind.iter().filter(move |(place, _)| accesses(node).iter().any(|own| own.place == *place));
    let objects = BTreeSet::from_iter(pointers(tail).map(|own| origins.object(own.1)));
    let is_own = |pointer: &PointerId| objects.contains(&origins.object(*pointer));
    let is_atomic = |node| totals.sites.contains_key(&Site { point: (function, node), effect: Effect::AtomicWrite });
    let is_named = |pointer: &PointerId| body.pointers.behind.iter().any(|own| own.1 == *pointer) && !is_own(pointer);
    body.pointers.flows.iter().any(|flow| match flow {
        Flow::Store { at, value } => is_own(value) && inside.iter().any(|node| is_atomic(node) && pointers(node).any(|own| own.1 == *at)),
        Flow::Call { site: Some(site), arguments, .. } if arguments.iter().skip(1).flatten().any(is_own) => {
            let call = code.point(*site).filter(|call| inside.contains(call.1));
            call.is_some_and(|call| is_atomic(call.1) || (is_foreign(code, call) && arguments[0].as_ref().is_some_and(is_named)))
        }
        _ => false,
    })
}
