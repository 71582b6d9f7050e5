//! Finds which operations of a type lead to a suspect (code that deserves a concurrent test), and which code the scenarios have run.

use std::collections::BTreeSet;
use std::path::Path;

use model::external::SyncOp;
use model::program::{Call, Callee, Function, Node, NodeKind};
use scenarios::calls::{Api, Operation, OperationId, Role};

use super::functions::{by_name, file, is_lock_or_atomic, is_of_project, leading_to_locks, names_of};
use super::prepare::Prepared;
use crate::coverage::{Place, Sites, Suspect};

/// The operations that lead to a suspect, and those that lead to its conflict.
pub(super) fn operations(api: &Api, suspect: &Suspect) -> [BTreeSet<OperationId>; 2] {
    [&suspect.place, &suspect.conflict].map(|place| {
        let leading = api.numbered().filter(|(_, own)| own.role == Role::Call && names_of(own).any(|name| place.callers.contains(&name)));
        leading.map(|(id, _)| id).collect()
    })
}

/// Whether the last line of a place has run.
pub(super) fn has_run(prepared: &Prepared, sites: &Sites, place: &Place) -> bool {
    let name = Path::new(&place.file).file_name();
    let is_there = |node: &&Node| {
        node.source.0.iter().any(|position| place.lines.last() == Some(&position.line) && Path::new(&position.file).file_name() == name)
    };
    prepared
        .program
        .functions
        .iter()
        .flat_map(|function| &function.nodes)
        .filter(is_there)
        .filter_map(|node| node.site)
        .any(|site| sites.has_run(site))
}

/// The functions that were called and have run none of their locks and atomics. And whether that makes a pass vacuous: of the functions
/// that synchronize and write, none has got that far.
pub(super) fn idle(prepared: &Prepared, sites: &Sites, called: &BTreeSet<OperationId>) -> (BTreeSet<String>, bool) {
    let functions = by_name(&prepared.program);
    let distances = leading_to_locks(&functions);
    let is_lock = |node: &&Node| match &node.kind {
        NodeKind::Call(Call { callee: Callee::Direct(name), .. }) if distances.get(&**name) == Some(&0) => !is_of_project(functions[name]),
        _ => is_lock_or_atomic(node),
    };
    let (mut idle, mut busy, mut has_busy_writer, mut has_idle) = (BTreeSet::new(), BTreeSet::new(), false, false);
    for (id, operation) in prepared.api.numbered().filter(|(_, own)| own.role == Role::Call) {
        let own = code(prepared, operation).filter(|function| is_of_project(function));
        let locks = own.flat_map(|function| &function.nodes).filter(is_lock).filter_map(|node| node.site);
        match locks.map(|site| sites.has_run(site)).max() {
            Some(true) if called.contains(&id) => {
                busy.insert(operation.short_name().to_owned());
                has_busy_writer |= writes(prepared, operation);
            }
            Some(_) => {
                idle.extend(called.contains(&id).then(|| operation.short_name().to_owned()));
                has_idle = true;
            }
            None => {}
        }
    }
    (&idle - &busy, has_idle && !has_busy_writer)
}

/// Whether an operation may begin or end the life of a structure that its caller allocates: it writes without synchronizing, or it takes
/// only the structure and initializes or destroys a lock.
pub(super) fn may_be_life_cycle(prepared: &Prepared, operation: &Operation) -> bool {
    let manages = |node: &Node| matches!(&node.kind, NodeKind::Call(Call { sync: Some((SyncOp::Manage, _)), .. }));
    (!operation.reach.synchronizes && writes(prepared, operation))
        || (operation.arguments.len() == 1 && code(prepared, operation).flat_map(|function| &function.nodes).any(manages))
}

/// Whether an operation may write shared memory. A guard or a container of the C++ library does.
fn writes(prepared: &Prepared, operation: &Operation) -> bool {
    code(prepared, operation).flat_map(|function| &function.nodes).flat_map(Node::accesses).any(|access| access.rw.writes())
}

/// The functions that an operation calls at any depth, without generated ones.
fn code<'p>(prepared: &'p Prepared, operation: &Operation) -> impl Iterator<Item = &'p Function> {
    let called = prepared.program.functions.iter().filter(|function| operation.reach.callees.contains(&function.name));
    called.filter(|function| is_of_project(function) || model::site::is_system_header(file(function)))
}
