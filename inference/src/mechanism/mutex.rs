//! The program's own mutex: a region keeps it from its first critical section on, or takes it. The other users of the data pay nothing.

use std::collections::{BTreeMap, BTreeSet};

use model::address::Address;
use model::operation::Effect;
use model::plan::{Key, Risk};
use predictor::ordered::set_of;

use super::group::Group;
use crate::claim::{Claim, Entry, Part, Taking};
use crate::context::Context;
use crate::locate::{MutexCalls, Question};
use crate::observed::code::{Point, Site};
use crate::observed::spans::Does;
use crate::regions::region::single;
use crate::sources::pairs::candidate::{Candidate, Unit};

/// A lock for the parts of a claim that keep the mutex, and one for each address by which others take it. `None` if a part can do neither.
pub(super) fn locks(context: &Context<'_>, claim: &Claim<'_>, located: &BTreeSet<Question<'_>>) -> Option<Vec<Group>> {
    let mut found = BTreeMap::<_, Vec<Part>>::new();
    for part in &claim.parts {
        let (route, part) = match &part.entry {
            Entry::Impossible => return None,
            Entry::Holds => continue,
            Entry::Keeps(nodes) => (None, held_from(nodes.iter().copied(), part.clone())),
            Entry::Takes(taking) => {
                let by = |route| Some((Some(route), taken(context, part, taking, &|at| located.contains(&(Key::Mutex, route, at)))?));
                match claim.guard.iter().flat_map(|guard| &guard.routes).find_map(by) {
                    None if taking.is_optional => continue,
                    taken => taken?,
                }
            }
        };
        found.entry(route).or_default().push(part);
    }
    Some(found.into_iter().map(|(route, own)| Group { address: route.cloned(), ..Group::of(context, claim, Key::Mutex, own) }).collect())
}

/// Whether a claim is worth an injected lock. A doubtful one is if it could compute the mutex's address, and only lacks the proof that
/// there is one: the mutex lies behind a pointer, or in an object that a callee uses on some paths.
pub(super) fn may_stand_in(claim: &Claim<'_>, located: &BTreeSet<Question<'_>>) -> bool {
    let is_in_reach = |route| {
        let names = |&at: &Point| [Key::Mutex, Key::Object].iter().any(|&by| located.contains(&(by, route, at)));
        matches!(route, Address::Behind { .. }) || takings(claim).any(|own| own.nodes.iter().all(|any| any.iter().any(names)))
    };
    claim.guard.iter().all(|guard| !guard.is_doubtful || guard.routes.iter().any(is_in_reach))
}

/// The nodes of a claim that may have to name the mutex, and the calls of a doubtful one that may be given its object.
pub(super) fn questions<'c>(context: &Context<'_>, claim: &'c Claim<'_>) -> Vec<Question<'c>> {
    let (Some(guard), mut found) = (&claim.guard, Vec::new()) else { return Vec::new() };
    for &node in takings(claim).flat_map(|own| own.nodes.iter().flatten().chain(own.stacks.iter().flatten().map(|(call, _)| call))) {
        let object = (guard.is_doubtful && context.code.call(node).is_some()).then_some(Key::Object);
        found.extend(object.into_iter().chain([Key::Mutex]).flat_map(|by| guard.routes.iter().map(move |route| (by, route, node))));
    }
    found
}

fn takings<'c>(claim: &'c Claim<'_>) -> impl Iterator<Item = &'c Taking> {
    claim.parts.iter().filter_map(|part| if let Entry::Takes(taking) = &part.entry { Some(taking) } else { None })
}

/// The part with the nodes that take the mutex, or else the calls around it that do.
fn taken(context: &Context<'_>, part: &Part, Taking { nodes, stacks, .. }: &Taking, names: &dyn Fn(Point) -> bool) -> Option<Part> {
    if nodes.iter().all(|any| any.iter().copied().any(names)) {
        return Some(held_from(set_of(nodes.iter().flatten().copied().filter(|&node| names(node))), part.clone()));
    }
    let calls = stacks.iter().map(|stack| stack.iter().find(|own| names(own.0)).and_then(|&(call, may_span)| may_span.then_some(call)));
    let calls = calls.collect::<Option<BTreeSet<Point>>>().filter(|calls| !calls.is_empty())?;
    let regions = Vec::from_iter(calls.iter().map(|&call| single(context, call)));
    Some(held_from(calls, Part { listed: regions.clone(), regions, ..Part::default() }))
}

/// A part under the mutex that these nodes keep or take.
pub(super) fn held_from(nodes: impl IntoIterator<Item = Point>, part: Part) -> Part {
    Part { accesses: nodes.into_iter().map(|point| Site { point, effect: Effect::Write }).collect(), is_exclusive: true, ..part }
}

/// Whether the runtime can keep or take the mutexes that the file locks itself. Rust's mutex has no room for a reservation.
pub(crate) fn can_reserve(context: &Context<'_>) -> bool {
    let locks_as_rust = |function| context.spans.has_in(function, Does::RUST_LOCK);
    context.target.mutex_calls != MutexCalls::Unseen && !context.code.functions().any(locks_as_rust)
}

/// Whether keeping the program's own mutex from the first access to the second makes the pair atomic.
pub(super) fn splits_critical_section(context: &Context<'_>, candidate: &Candidate) -> bool {
    let has_only_mutexes = !context.spans.has_in(candidate.frontier.function, Does::OTHER_LOCK);
    let locks = |site: Site| context.totals.sites.get(&site).and_then(|seen| seen.locks.clone()).unwrap_or_default();
    // Reserving the first of two mutexes does not keep another thread out of the second.
    let has_one_mutex =
        candidate.unit != Unit::Link || candidate.sites().map(locks).reduce(|a, b| &a & &b).is_some_and(|common| !common.is_empty());
    let is_locked = candidate.firsts.iter().all(|site| context.totals.is_locked(site)) && candidate.has_locked_rivals(context);
    has_only_mutexes && has_one_mutex && is_locked && candidate.risk != Risk::UnrunWrite
}
