//! Finds the nodes from which a function may return. From all others, every path ends the process (say: print an error, join threads, call
//! `exit`). A wait there is inside no pair, since the pair's second access is never reached.
//!
//! A thread releases its injected locks before it calls a noreturn function, so the lock order ignores the locks that such a function takes
//! (`endings`).
//!
//! Not handled: C++ exceptions that pass through libraries of C, and conditions that make an error path impossible or certain.

use std::collections::BTreeSet;

use model::external::{self, SyncOp};
use model::ids::{FunctionId, NodeId};
use model::program::{Call, Callee, Function, NodeKind, Program};
use predictor::ordered::Gather;

use crate::base::sets::Set;
use crate::calls::Calls;

/// For each function, the nodes that control may pass on its way back to the caller, by return or by an exception.
pub(crate) fn returning(program: &Program, calls: &Calls) -> Vec<Set<NodeId>> {
    let throws = throwing(program, calls);
    let mut all = vec![Set::default(); program.functions.len()];
    for component in calls.components() {
        // What none is known to return from does not return: of functions that call each other, the least solution.
        let mut stable = false;
        while !stable {
            stable = true;
            for &function in component {
                let now = of_function(program, calls, function, &all, &throws);
                stable &= now == all[function.index()];
                all[function.index()] = now;
            }
        }
    }
    all
}

/// The functions, as calls name them, that are called by name, never come back, and may take one of the program's locks or `touch` what is
/// protected.
pub(crate) fn endings(program: &Program, calls: &Calls, returning: &[Set<NodeId>], touch: impl Fn(FunctionId) -> bool) -> BTreeSet<String> {
    let takes = |(_, call): (NodeId, &Call)| matches!(call.sync, Some((SyncOp::Lock | SyncOp::ReadLock, _)));
    let minding = calls.reaching(|function| touch(function) || program.function(function).calls().any(takes));
    let all = program.functions.iter().enumerate().map(|(f, function)| (FunctionId::new(f), function));
    let (mut ending, mut coming_back): (BTreeSet<String>, BTreeSet<String>) = Default::default();
    for (f, function) in all {
        if returning[f.index()].contains(NodeId(0)) {
            coming_back.insert(function.call_name());
        } else if minding.contains(f) && !function.nodes.is_empty() {
            ending.insert(function.call_name());
        }
    }
    called_by_name(program).filter(|name| ending.contains(*name) && !coming_back.contains(*name)).cloned().gather()
}

/// Whether a node calls one of these.
pub(crate) fn is_ending(program: &Program, endings: &BTreeSet<String>, function: FunctionId, node: NodeId) -> bool {
    let kind = &program.function(function).node(node).kind;
    matches!(kind, NodeKind::Call(Call { callee: Callee::Direct(name), .. }) if endings.contains(name))
}

/// The functions that an exception may leave. In a program that calls nothing of C++, no pointer leads to what throws.
fn throwing(program: &Program, calls: &Calls) -> Set<FunctionId> {
    if !called_by_name(program).any(|name| external::may_throw(name)) {
        return Set::default();
    }
    let nothing = Set::default();
    calls.reaching(|function| program.function(function).calls().any(|(node, call)| throws_at(calls, function, node, call, &nothing)))
}

fn called_by_name(program: &Program) -> impl Iterator<Item = &String> {
    let calls = program.functions.iter().flat_map(Function::calls);
    calls.filter_map(|(_, call)| if let Callee::Direct(name) = &call.callee { Some(name) } else { None })
}

/// Whether an exception may come out of a call.
fn throws_at(calls: &Calls, function: FunctionId, node: NodeId, call: &Call, throws: &Set<FunctionId>) -> bool {
    let targets = calls.callees_at(function, node);
    let outside = || match &call.callee {
        Callee::Direct(name) => external::may_throw(name),
        Callee::Indirect(_) | Callee::OneOf(_) => true,
        Callee::Assembly => false,
    };
    if targets.is_empty() { outside() } else { targets.iter().any(|&callee| throws.contains(callee)) }
}

fn of_function(program: &Program, calls: &Calls, function: FunctionId, all: &[Set<NodeId>], throws: &Set<FunctionId>) -> Set<NodeId> {
    let body = program.function(function);
    let returns = |callee: &FunctionId| all[callee.index()].contains(NodeId(0));
    let ends = |node: NodeId, call: &Call| {
        let targets = calls.callees_at(function, node);
        let named = matches!(&call.callee, Callee::Direct(name) if external::ends_the_process(name));
        named || (call.calls_back.is_empty() && !targets.is_empty() && !targets.iter().any(returns))
    };
    let leaves = |node: NodeId, call: &Call| throws.contains(function) && throws_at(calls, function, node, call, throws);
    let mut predecessors = vec![Vec::new(); body.nodes.len()];
    let mut work = Vec::new();
    for (n, node) in body.nodes.iter().enumerate() {
        let at = NodeId::new(n);
        let (passes, leaves) = match &node.kind {
            NodeKind::Call(call) => (!ends(at, call), leaves(at, call)),
            NodeKind::Return | NodeKind::Stop => (false, true),
            NodeKind::Block | NodeKind::Access(_) => (true, false),
        };
        if passes {
            node.successors.iter().for_each(|to| predecessors[to.index()].push(at));
        }
        if leaves {
            work.push(at);
        }
    }
    Set::closure(work, |node| predecessors[node.index()].iter().copied())
}
