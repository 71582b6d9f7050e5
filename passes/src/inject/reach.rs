//! Finds the calls and functions that injected locks affect. All other code is left unchanged, so that LLVM optimizes it as before.

use std::collections::{BTreeSet, HashMap, HashSet};

use model::ids::{Label, LockId, NodeId};
use model::plan::{Action, At};

use super::apply::PlannedBody;
use crate::extract::{Act, Body, resolve};
use crate::llvm::{Function, Instruction, Module, Opcode};

/// Plain calls during which the frame cannot have a hold or an open scope. They need no landing pad, and can stay tail calls.
pub(crate) fn calls_outside_regions<'m>(body: &Body<'m>, planned: &PlannedBody) -> Vec<Instruction<'m>> {
    let outside = body.points.iter().zip(holds_during(body, planned)).filter_map(|(point, held)| match &point.act {
        Act::Call(call) if held.is_empty() && call.instruction.opcode() == Opcode::LLVMCall => Some(call.instruction),
        _ => None,
    });
    outside.collect()
}

/// For each node, the holds and open scopes that the frame may have there.
pub(super) fn holds_during(body: &Body<'_>, planned: &PlannedBody) -> Vec<BTreeSet<(LockId, Label)>> {
    let mut operations: HashMap<At, Vec<(LockId, Action)>> = HashMap::new();
    for &(at, lock, action) in &planned.operations {
        operations.entry(at).or_default().push((lock.id, action));
    }
    let pass = |at: At, mut held: BTreeSet<(LockId, Label)>| {
        for &(lock, action) in operations.get(&at).into_iter().flatten() {
            match action {
                Action::Acquire(_, label) => {
                    held.retain(|&(other, _)| other != lock);
                    held.insert((lock, label));
                }
                Action::Release(label) => drop(held.remove(&(lock, label))),
                Action::Degrade(_) | Action::DegradeToUpdate(_) => {}
            }
        }
        held
    };
    let mut todo: BTreeSet<NodeId> = (0..body.points.len()).map(NodeId::new).collect();
    let mut during: Vec<_> = todo.iter().map(|&node| pass(At::Before(node), BTreeSet::new())).collect();
    while let Some(node) = todo.pop_first() {
        for &next in &body.points[node.index()].successors {
            let held = pass(At::Before(next), pass(At::Edge(node, next), during[node.index()].clone()));
            if !held.is_subset(&during[next.index()]) {
                during[next.index()].extend(held);
                todo.insert(next);
            }
        }
    }
    during
}

/// Removes `pure`, `const` and the like from the changed functions, from their callers in the module, and from calls of both.
///
/// Calls into other modules keep these attributes: a function releases what it acquires, so merging or deleting a whole call is harmless.
pub(crate) fn strip_promises_of_callers<'m>(module: Module<'m>, mut changed: Vec<Function<'m>>) {
    if changed.is_empty() {
        return;
    }
    // `None` stands for indirect calls, which LLVM may resolve to any function.
    let mut calls: HashMap<Option<Function<'m>>, Vec<(Function<'m>, Instruction<'m>)>> = HashMap::new();
    for caller in module.functions() {
        for call in caller.instructions().filter(|call| call.is_call() && call.called().assembly().is_none()) {
            calls.entry(resolve(call.called()).as_function()).or_default().push((caller, call));
        }
    }
    let mut seen: HashSet<Function<'m>> = changed.iter().copied().collect();
    while let Some(function) = changed.pop() {
        function.strip_promises();
        for (caller, call) in [Some(function), None].iter().filter_map(|callee| calls.remove(callee)).flatten() {
            call.strip_promises();
            if seen.insert(caller) {
                changed.push(caller);
            }
        }
    }
}
