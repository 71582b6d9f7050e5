//! What kind of loop each one is, as far as shared memory goes.
//!
//! A *work loop* synchronizes with other threads in each iteration; a lock around it would serialize the workers. A *spin loop* waits
//! for another thread. A *walk* visits other memory in each iteration, and is one access to the whole structure.

use std::collections::{BTreeMap, BTreeSet};

use model::external::SyncOp;
use model::ids::{FunctionId, NodeId};
use model::operation::Effect;
use model::pair::Rw;

use crate::base::sets::Set;
use crate::context::Context;
use crate::observed::code::{Point, Site};
use crate::observed::totals::Frontier;
use crate::policy::{ITERATES, SPIN_LOOP_NODES};

/// By header: the sites that come back to the memory of an earlier iteration.
type Revisits = BTreeMap<Point, BTreeSet<Site>>;

/// The loops of a program by kind.
#[derive(Default)]
pub(crate) struct Loops {
    /// The accesses or calls on which loops spin, and the calls that lead to them.
    pub(crate) spins: BTreeSet<Point>,
    /// Headers of work loops, and the calls that lead to them.
    pub(crate) work: BTreeSet<Point>,
    /// By header: the nodes of a walk that visit elements, with their accesses.
    pub(crate) walks: BTreeMap<Point, Vec<(NodeId, Site)>>,
}

impl Loops {
    pub(crate) fn of(context: &Context<'_>) -> Self {
        let Context { code, execution, shared, totals, .. } = context;
        let (mut loops, mut revisits) = (Self::default(), Revisits::new());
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
            if execution.at(pair.second.point).spun && !is_counted(context, (function, header)) {
                loops.spins.insert((function, tail));
            }
            let mut variables = shared.of_site(pair.second).iter();
            let writes = variables.any(|&id| body.iter().any(|node| shared.get(id).writers.contains(&(function, node))));
            let retries = pair.second.effect.is_atomic() && is_bare(context, function, (header, body));
            if writes && !retries && !conflicts.races && !counts.is_locked() && iterations(context, function, header) >= ITERATES {
                loops.work.insert((function, header));
            }
        }
        loops.spins.extend(shared.conflicting().filter(|(site, _)| is_spin_lock(context, *site)).map(|(site, _)| site.point));
        loops.find_walks(context, &revisits);
        Self { spins: execution.with_callers(loops.spins), work: execution.with_callers(loops.work), ..loops }
    }

    /// A walk races, or it only reads and locks each element by itself, perhaps in accessors.
    fn find_walks(&mut self, context: &Context<'_>, revisits: &Revisits) {
        let locking = context.executed_calls(|call| matches!(call.sync, Some((SyncOp::Lock | SyncOp::ReadLock, _))));
        let mut accessed_in_loops = BTreeMap::new();
        for (site, conflicts) in context.shared.conflicting().filter(|(site, _)| site.effect != Effect::Free) {
            let calls = accessed_in_loops.entry(site.point.0).or_insert_with(|| calls_in_loops(context, site.point.0));
            for &point @ (function, node) in [&site.point].into_iter().chain(&*calls) {
                let Some((header, body)) = context.code.loop_around(function, node, node) else { continue };
                let is_exposed = conflicts.unlocked_writer || body.iter().any(|node| locking.contains(&(function, node)));
                let is_one_access = (conflicts.races && point == site.point) || (is_exposed && only_reads(context, function, body));
                let moves = !comes_back(context, revisits, (function, header), site) && iterations(context, function, header) >= ITERATES;
                if is_one_access && moves && !self.work.contains(&(function, header)) {
                    self.walks.entry((function, header)).or_default().push((node, site));
                }
            }
        }
    }
}

/// Whether a loop brings a site back to the same memory. Only the first access to an element in a turn shows that, so in an inner loop any
/// access that moves there speaks for the others.
fn comes_back(context: &Context<'_>, revisits: &Revisits, outer: Point, site: Site) -> bool {
    let (function, node) = site.point;
    let inner = context.code.loop_around(function, node, node);
    let moves_beside = |other: Site| {
        inner.is_some_and(|(header, body)| {
            let stays = revisits.get(&(function, header)).is_some_and(|sites| sites.contains(&other));
            other.point.0 == function && body.contains(other.point.1) && !stays
        })
    };
    revisits.get(&outer).into_iter().flatten().any(|&other| other == site || moves_beside(other))
}

/// On each chain of calls that led to a function, the innermost call that lies in a loop.
fn calls_in_loops(context: &Context<'_>, function: FunctionId) -> Vec<Point> {
    let (mut found, mut work, mut entered) = (Vec::new(), vec![function], Set::<FunctionId>::default());
    while let Some(function) = work.pop() {
        for &call @ (caller, node) in if entered.insert(function) { context.execution.callers(function) } else { &[] } {
            if context.code.loop_around(caller, node, node).is_some() { found.push(call) } else { work.push(caller) }
        }
    }
    found
}

/// Whether some nodes write no shared variable.
pub(crate) fn only_reads(context: &Context<'_>, function: FunctionId, nodes: &Set<NodeId>) -> bool {
    !nodes.iter().any(|node| context.shared.writers.contains(&(function, node)))
}

/// Whether a counter ends the loop with this header, whatever other threads do.
pub(crate) fn is_counted(context: &Context<'_>, (function, header): Point) -> bool {
    context.code.program.function(function).counted.iter().any(|counted| counted.header == header)
}

/// Iterations of a loop for each entry, at least 1. Blocks without sites have no count, so the nearest ones that have stand in.
pub(crate) fn iterations(context: &Context<'_>, function: FunctionId, header: NodeId) -> f64 {
    let (flow, loops) = (context.code.flow(function), context.code.loops(function));
    let count = |node: NodeId| context.execution.at((function, node)).count;
    let inner: Vec<&Set<NodeId>> =
        loops.iter().filter(|(other, _)| **other != header && loops[&header].contains(**other)).map(|(_, body)| body).collect();
    let own = loops[&header].iter().filter(|&node| !inner.iter().any(|body| body.contains(node))).map(count).fold(0.0, f64::max);
    let earlier = |&node: &NodeId| {
        flow.predecessors(node).iter().copied().filter(|&from| flow.rank(from) < flow.rank(node)).min_by_key(|&from| flow.rank(from))
    };
    let is_beside = |node: &NodeId| loops.values().all(|body| !body.contains(*node) || body.contains(header));
    let entries = std::iter::successors(earlier(&header), earlier).filter(is_beside).map(count).find(|&count| count > 0.0);
    entries.map_or(1.0, |entries| (own / entries).max(1.0))
}

/// Whether a loop only retries: it is short, is not counted, and calls none of the user's code.
fn is_bare(context: &Context<'_>, function: FunctionId, (header, body): (NodeId, &Set<NodeId>)) -> bool {
    let calls_user_code = |node: NodeId| !context.execution.at((function, node)).callees.is_empty();
    body.len() <= SPIN_LOOP_NODES && !is_counted(context, (function, header)) && !body.iter().any(calls_user_code)
}

/// Whether a site retries an atomic update in a loop that does nothing else, until another thread stores. A lock-free update has
/// no such store.
fn is_spin_lock(context: &Context<'_>, site @ Site { point: (function, node), effect }: Site) -> bool {
    let stores = |rival: &Site| context.totals.sites.get(rival).is_some_and(|seen| seen.rw == Rw::Write);
    effect == Effect::AtomicWrite
        && context.shared.conflicts(site).rivals.iter().any(stores)
        && context.code.loop_around(function, node, node).is_some_and(|around| is_bare(context, function, around))
}
