//! Repeats the proofs of the mechanisms that are no lock. A wrong lock only forbids schedules, but these change what the code does to data.
//!
//! The passes prove each on the bitcode, down to bytes and types. This check reads only the program's model, and shares no code with them.
//! A lock keeps its mechanism only if both agree.

use std::collections::{BTreeMap, BTreeSet};

use model::external::{self, Attribute, PointerEffect};
use model::ids::{LockId, NodeId, PointerId};
use model::pair::Rw;
use model::plan::{Lock, Mechanism, Plan};
use model::pointer::{Called, Flow, Pointers};
use model::program::{Access, Callee, Function, Node, NodeKind, Program};

/// The enabled locks whose mechanism has no proof, each with the reason.
#[must_use]
pub fn unproven(program: &Program, plan: &Plan) -> BTreeMap<LockId, String> {
    let fault = |lock: &Lock| match lock.mechanism {
        Mechanism::Atomic => program.functions.iter().find_map(|function| broken_update(function, lock)),
        Mechanism::Copies => lock.copies().iter().find_map(|name| carried_value(program, name).map(|why| format!("{name} {why}"))),
        _ => None,
    };
    plan.locks.iter().filter(|lock| lock.enabled).filter_map(|lock| Some((lock.id, fault(lock)?))).collect()
}

/// An atomic instruction moves a pair's last access up to its first. So one path must lead between them, with only the lock's pairs on it.
fn broken_update(function: &Function, lock: &Lock) -> Option<String> {
    let pairs = || lock.pairs.iter().filter(|pair| pair.function == function.key);
    let is_passed = |node: NodeId| match function.nodes.get(node.index()).map(|own| &own.kind) {
        Some(NodeKind::Block) => true,
        Some(NodeKind::Access(_)) => pairs().any(|pair| pair.head == node || pair.tail == node),
        _ => false,
    };
    let only_predecessor = |&node: &NodeId| {
        let mut all = (0..function.nodes.len()).map(NodeId::new).filter(|&from| function.node(from).successors.contains(&node));
        all.next().filter(|&from| all.next().is_none() && is_passed(from))
    };
    let is_straight =
        |head, tail| std::iter::successors(Some(tail), only_predecessor).skip(1).take(function.nodes.len()).any(|at| at == head);
    let is_broken = pairs().any(|pair| !is_passed(pair.tail) || !is_straight(pair.head, pair.tail));
    is_broken.then(|| format!("in {}, a call, another access or a second path lies between the ends of a pair", function.name))
}

/// How a variable may carry a value into or out of a call, which a copy would lose.
fn carried_value(program: &Program, name: &str) -> Option<String> {
    if program.data.iter().any(|data| !pointers_to(data, name).is_empty()) {
        return Some("is referenced from data".to_owned());
    }
    program.functions.iter().find_map(|function| {
        let pointers = Some(pointers_to(&function.pointers, name)).filter(|pointers| !pointers.is_empty())?;
        let why = if function.pointers.flows.iter().any(|flow| escapes(flow, &pointers)) {
            "may be used through a pointer that leaves the function"
        } else {
            is_read_unwritten(function, name, &pointers)
                .then_some("may be read before this call has written it, or after a wait or a callback")?
        };
        Some(format!("{why} (in {})", function.name))
    })
}

/// The values of one function that are computed from a global's address.
fn pointers_to(all: &Pointers, global: &str) -> BTreeSet<PointerId> {
    let mut found = BTreeSet::new();
    loop {
        let derived = all.flows.iter().filter_map(|flow| match flow {
            Flow::Symbol { to, name } => (name == global).then_some(*to),
            Flow::Copy { to, from } | Flow::Step { to, from, .. } => found.contains(from).then_some(*to),
            Flow::Call { callee: Called::Named(name), arguments, result, .. } => {
                let is_own = |argument: usize| arguments.get(argument).copied().flatten().is_some_and(|own| found.contains(&own));
                let mut effects = external::pointer_effects(name).into_iter().flatten();
                result.filter(|_| effects.any(|effect| matches!(*effect, PointerEffect::Returns(argument) if is_own(argument))))
            }
            _ => None,
        });
        let Some(new) = { derived }.find(|pointer| !found.contains(pointer)) else { return found };
        found.insert(new);
    }
}

fn escapes(flow: &Flow, pointers: &BTreeSet<PointerId>) -> bool {
    match flow {
        Flow::Store { value, .. } | Flow::Return { value } => pointers.contains(value),
        Flow::Call { callee: Called::Named(name), .. } if is_self_contained(name) => false,
        Flow::Call { arguments, .. } => arguments.iter().flatten().any(|argument| pointers.contains(argument)),
        _ => false,
    }
}

/// Whether a path reaches a read without passing a write, from the entry or from a node at which other code may use the variable.
fn is_read_unwritten(function: &Function, global: &str, pointers: &BTreeSet<PointerId>) -> bool {
    let is_named = |access: &Access| access.place.global().is_some_and(|name| name == global);
    let is_behind = |access: &Access| function.pointers.behind.iter().any(|(place, own)| *place == access.place && pointers.contains(own));
    // A library function that a header defines inline has no accesses at its call.
    let is_read_by = |flow: &Flow, node: &Node| {
        let Flow::Call { site, callee: Called::Named(name), arguments, .. } = flow else { return false };
        let mut ranges = external::lookup(name).filter(|_| *site == node.site).into_iter().flat_map(|known| known.ranges);
        ranges.any(|range| {
            range.rw != Rw::Write
                && arguments.get(usize::from(range.argument)).copied().flatten().is_some_and(|own| pointers.contains(&own))
        })
    };
    let mut work = Vec::from_iter(function.nodes.iter().filter(|node| yields(node)).flat_map(|node| node.successors.iter().copied()));
    work.push(NodeId::new(0));
    let mut seen = BTreeSet::new();
    while let Some(id) = work.pop() {
        let node = function.node(id);
        if node.accesses().iter().any(|access| access.rw != Rw::Write && (is_named(access) || is_behind(access)))
            || function.pointers.flows.iter().any(|flow| is_read_by(flow, node))
        {
            return true;
        }
        if seen.insert(id) && !node.accesses().iter().any(is_named) {
            work.extend(&node.successors);
        }
    }
    false
}

/// Whether a node may wait, synchronize or call back.
fn yields(node: &Node) -> bool {
    match &node.kind {
        NodeKind::Access(access) => access.atomic,
        NodeKind::Call(call) => !matches!(&call.callee, Callee::Direct(name) if is_self_contained(name)),
        NodeKind::Block | NodeKind::Return | NodeKind::Stop => false,
    }
}

fn is_self_contained(callee: &str) -> bool {
    external::has(callee.trim_start_matches("llvm."), Attribute::SelfContained)
}
