//! What kind of loop each one is, as far as shared memory goes.
//!
//! A *work loop* synchronizes with other threads in each iteration; a lock around it would serialize the workers. A *spin loop* waits
//! for another thread. A *walk* visits other memory in each iteration, and is one access to the whole structure.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::{FunctionId, NodeId};
use model::operation::Effect;
use model::pair::Rw;

use super::code::{Code, Point, Site};
use super::execution::Execution;
use super::shared::Shared;
use super::spans::{Does, Spans};
use super::totals::{Frontier, Totals};
use crate::base::sets::Set;
use crate::policy::{ITERATES, SPIN_LOOP_NODES};

/// By header: the sites that come back to the memory of an earlier iteration.
type Revisits = BTreeMap<Point, BTreeSet<Site>>;

/// By header: the nodes of a walk that visit elements, with their accesses.
pub(crate) type Walks = BTreeMap<Point, Vec<(NodeId, Site)>>;

/// What tells the kinds apart.
pub(crate) struct Seen<'s> {
    pub(crate) code: &'s Code<'s>,
    pub(crate) totals: &'s Totals,
    pub(crate) execution: &'s Execution,
    pub(crate) shared: &'s Shared,
}

/// Adds the spin loops and the work loops to `spans`, and returns the walks.
pub(crate) fn classify(seen: &Seen<'_>, spans: &mut Spans) -> Walks {
    let Seen { code, execution, shared, totals } = seen;
    let mut revisits = Revisits::new();
    for (pair, counts) in &totals.pairs {
        let (Frontier { function, head, tail }, conflicts) = (pair.frontier, shared.conflicts(pair.second));
        if conflicts.rivals.is_empty() || code.flow(function).rank(head) < code.flow(function).rank(tail) {
            continue;
        }
        let Some((header, body)) = code.loop_around(function, head, tail) else { continue };
        // A library call also revisits its private iterator.
        if counts.shared > 0 || code.call(pair.second.point).is_none() {
            revisits.entry((function, header)).or_default().insert(pair.second);
        }
        if execution.at(pair.second.point).spun && !seen.code.is_counted((function, header)) {
            spans.add(execution, (function, tail), Does::SPIN);
        }
        let mut variables = shared.of_site(pair.second).iter();
        let writes = variables.any(|&id| body.iter().any(|node| shared.get(id).writers.contains(&(function, node))));
        let retries = pair.second.effect.is_atomic() && is_bare(seen, function, (header, body));
        if writes
            && !retries
            && !conflicts.races()
            && !counts.is_locked()
            && seen.execution.iterations(seen.code, function, header) >= ITERATES
        {
            spans.add(execution, (function, header), Does::WORK_LOOP);
        }
    }
    for (site, _) in shared.conflicting().filter(|(site, _)| is_spin_lock(seen, *site)) {
        spans.add(execution, site.point, Does::SPIN);
    }
    walks(seen, spans, &revisits)
}

/// A walk races, or it only reads and locks each element by itself, perhaps in accessors.
fn walks(seen: &Seen<'_>, spans: &Spans, revisits: &Revisits) -> Walks {
    let (mut walks, mut accessed_in_loops) = (Walks::new(), BTreeMap::new());
    for (site, conflicts) in seen.shared.conflicting().filter(|(site, _)| site.effect != Effect::Free) {
        let calls = accessed_in_loops.entry(site.point.0).or_insert_with(|| calls_in_loops(seen, site.point.0));
        for &point @ (function, node) in [&site.point].into_iter().chain(&*calls) {
            let Some((header, body)) = seen.code.loop_around(function, node, node) else { continue };
            let is_exposed = conflicts.unlocked_writer || body.iter().any(|node| spans.has((function, node), Does::LOCK));
            let is_one_access = (conflicts.races() && point == site.point) || (is_exposed && seen.shared.only_reads(function, body));
            let moves =
                !comes_back(seen, revisits, (function, header), site) && seen.execution.iterations(seen.code, function, header) >= ITERATES;
            if is_one_access && moves && !spans.has((function, header), Does::WORK_LOOP) {
                walks.entry((function, header)).or_default().push((node, site));
            }
        }
    }
    walks
}

/// Whether a loop brings a site back to the same memory. Only the first access to an element in a turn shows that, so in an inner loop any
/// access that moves there speaks for the others.
fn comes_back(seen: &Seen<'_>, revisits: &Revisits, outer: Point, site: Site) -> bool {
    let (function, node) = site.point;
    let inner = seen.code.loop_around(function, node, node);
    let moves_beside = |other: Site| {
        inner.is_some_and(|(header, body)| {
            let stays = revisits.get(&(function, header)).is_some_and(|sites| sites.contains(&other));
            other.point.0 == function && body.contains(other.point.1) && !stays
        })
    };
    revisits.get(&outer).into_iter().flatten().any(|&other| other == site || moves_beside(other))
}

/// On each chain of calls that led to a function, the innermost call that lies in a loop.
fn calls_in_loops(seen: &Seen<'_>, function: FunctionId) -> Vec<Point> {
    let (mut found, mut work, mut entered) = (Vec::new(), vec![function], Set::<FunctionId>::default());
    while let Some(function) = work.pop() {
        for &call @ (caller, node) in if entered.insert(function) { seen.execution.callers(function) } else { &[] } {
            if seen.code.loop_around(caller, node, node).is_some() { found.push(call) } else { work.push(caller) }
        }
    }
    found
}

/// Whether a loop only retries: it is short, is not counted, and calls none of the user's code.
fn is_bare(seen: &Seen<'_>, function: FunctionId, (header, body): (NodeId, &Set<NodeId>)) -> bool {
    let calls_user_code = |node: NodeId| !seen.execution.at((function, node)).callees.is_empty();
    body.len() <= SPIN_LOOP_NODES && !seen.code.is_counted((function, header)) && !body.iter().any(calls_user_code)
}

/// Whether a site retries an atomic update in a loop that does nothing else, until another thread stores. A lock-free update has
/// no such store.
fn is_spin_lock(seen: &Seen<'_>, site @ Site { point: (function, node), effect }: Site) -> bool {
    let stores = |rival: &Site| seen.totals.sites.get(rival).is_some_and(|own| own.rw == Rw::Write);
    effect == Effect::AtomicWrite
        && seen.shared.conflicts(site).rivals.iter().any(stores)
        && seen.code.loop_around(function, node, node).is_some_and(|around| is_bare(seen, function, around))
}
