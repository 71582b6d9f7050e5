//! Finds checks that a function makes before it locks, and relies on afterwards.
//!
//! A *peek* is no such check: the critical section reads the data again, and branches before it acts on what it read.

use model::ids::NodeId;

use crate::base::sets::Set;
use crate::held::guard::Held;
use crate::observed::code::Point;
use crate::uses::row::Uses;

/// The nodes that take the guard after an unlocked read of some data, if that read decides whether they run, and is not repeated.
pub(super) fn relying_locks(held: &Held<'_>, uses: &Uses<'_>, check @ (function, from): Point) -> Vec<Point> {
    let (holds, flow) = (held.holds, held.holds.context.code.flow(function));
    if holds.is_locked(check) || !uses.points().any(|point| point == check) || uses.writes().any(|point| point == check) {
        return Vec::new();
    }
    let is_ahead = |node: NodeId| flow.rank(from) < flow.rank(node);
    let unlocked = flow.after(from, |node| is_ahead(node) && !held.has((function, node)));
    // A loop that polls waits for its data, and then locks.
    let polls = |lock: NodeId| holds.context.code.loop_around(function, from, from).is_some_and(|(_, body)| !body.contains(lock));
    let branches =
        |lock: NodeId| flow.inside(from, lock, &unlocked).iter().chain([from]).any(|node| onward(held, (function, node)).len() > 1);
    let locks = holds.operations(function, held.guard).filter(|&(node, operation)| operation.acquires() && unlocked.contains(node));
    locks.map(|(node, _)| (function, node)).filter(|&lock| !polls(lock.1) && branches(lock.1) && relies(held, uses, lock)).collect()
}

/// Whether the section that begins at a node acts before it has read the data again, or on the first value that it reads.
fn relies(held: &Held<'_>, uses: &Uses<'_>, (function, lock): Point) -> bool {
    let (holds, code, paths) = (held.holds, &held.holds.context.code, &held.holds.paths[function.index()]);
    let is_within = |node: NodeId| held.has((function, node)) && holds.steps((function, node)).is_empty();
    let stores = |node: NodeId| code.node((function, node)).accesses().iter().any(|access| access.rw.writes());
    // A function of the user's may repeat the check.
    let uses_data = holds.context.leads_to(uses.points().collect());
    let reads: Set<NodeId> = code.points(function).filter(|&at| uses_data(at) && !stores(at.1)).map(|at| at.1).collect();
    let before = code.flow(function).after(lock, |node| is_within(node) && !reads.contains(node));
    let mut firsts = before
        .iter()
        .chain([lock])
        .flat_map(|node| onward(held, (function, node)))
        .filter(|&node| is_within(node) && reads.contains(node))
        .peekable();
    if firsts.peek().is_none() {
        return before.iter().any(|node| stores(node) || code.call((function, node)).is_some());
    }
    firsts.filter(|&read| code.call((function, read)).is_none()).any(|read| {
        let next = |&node: &NodeId| <[NodeId; 1]>::try_from(onward(held, (function, node))).ok().map(|[only]| only);
        let mut straight = std::iter::successors(next(&read), next).take(code.flow(function).size()).take_while(|&node| is_within(node));
        match paths.loads_pointer(read) {
            true => straight.any(|node| paths.used(node).any(|pointer| paths.holder(paths.origins.object(pointer)) == Some(uses.place))),
            false => straight.any(|node| uses.writes().any(|point| point == (function, node))),
        }
    })
}

/// The successors of a node that do not only unwind or abort.
fn onward(held: &Held<'_>, (function, node): Point) -> Vec<NodeId> {
    let code = &held.holds.context.code;
    code.flow(function).successors(node).iter().copied().filter(|&next| code.flow(function).may_go_on(next, node)).collect()
}
