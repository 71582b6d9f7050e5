//! The functions of a program's bitcode: their names in the source, and how far each is from others.

use std::collections::{BTreeMap, VecDeque};

use model::external::SyncOp;
use model::pointer::Flow;
use model::program::{Call, Callee, Function, Node, NodeKind, Place, Program};
use scenarios::calls::Operation;
use scenarios::reach::counts_references;

pub(super) use inference::overlap::boundary::file;

pub(super) use crate::build::names::{plain_name, source_name};

/// By the names that calls use.
pub(super) type Functions<'p> = BTreeMap<String, &'p Function>;

pub(super) fn by_name(program: &Program) -> Functions<'_> {
    program.functions.iter().map(|function| (function.call_name(), function)).collect()
}

/// These functions, and those that call or name one of them at any depth, each with the number of the project's functions below it.
pub(super) fn leading_to<'p>(functions: &'p Functions<'_>, ends: impl IntoIterator<Item = &'p String>) -> BTreeMap<&'p str, i32> {
    counting(functions, ends, is_of_project)
}

fn counting<'p>(
    functions: &'p Functions<'_>,
    ends: impl IntoIterator<Item = &'p String>,
    counts: impl Fn(&Function) -> bool,
) -> BTreeMap<&'p str, i32> {
    let mut callers = BTreeMap::<&str, Vec<&str>>::new();
    for (caller, function) in functions {
        named(function).for_each(|name| callers.entry(name).or_default().push(caller));
    }
    let (mut found, mut waiting) = (BTreeMap::new(), VecDeque::from_iter(ends.into_iter().map(|name| (name.as_str(), 0))));
    while let Some((name, distance)) = waiting.pop_front() {
        found.entry(name).or_insert(distance);
        let is_counted = functions.get(name).is_some_and(|function| counts(function));
        for caller in callers.remove(name).unwrap_or_default() {
            if is_counted { waiting.push_back((caller, distance + 1)) } else { waiting.push_front((caller, distance)) }
        }
    }
    found
}

/// The same for the functions that take a lock or use an atomic. A wrapper does not count: it makes one call and nothing else, or
/// takes a lock and releases none.
pub(super) fn leading_to_locks<'p>(functions: &'p Functions<'_>) -> BTreeMap<&'p str, i32> {
    let locking = functions.iter().filter(|(_, function)| !counts_references(function) && function.nodes.iter().any(is_lock_or_atomic));
    let [taking, releasing] = [&[SyncOp::Lock, SyncOp::ReadLock][..], &[SyncOp::Unlock]].map(|wanted| {
        let does = |node: &Node| matches!(&node.kind, NodeKind::Call(Call { sync: Some((own, _)), .. }) if wanted.contains(own));
        leading_to(functions, functions.iter().filter(|(_, function)| function.nodes.iter().any(does)).map(|(name, _)| name))
    });
    let keeps_lock = |name: &str| taking.contains_key(name) && !releasing.contains_key(name);
    counting(functions, locking.map(|(name, _)| name), |own| is_of_project(own) && !is_wrapper(own) && !keeps_lock(&own.call_name()))
}

fn is_wrapper(function: &Function) -> bool {
    let (calls, others): (Vec<_>, Vec<_>) = function.nodes.iter().partition(|node| matches!(node.kind, NodeKind::Call(_)));
    calls.len() == 1 && !others.into_iter().flat_map(Node::accesses).any(|access| access.rw.writes())
}

pub(super) fn is_lock_or_atomic(node: &Node) -> bool {
    use SyncOp::{Lock, ReadLock, TryLock, TryReadLock};
    matches!(&node.kind, NodeKind::Call(Call { sync: Some((Lock | ReadLock | TryLock | TryReadLock, _)), .. }))
        || node.accesses().iter().any(|access| access.atomic)
}

pub(super) fn is_of_project(function: &Function) -> bool {
    crate::coverage::is_project(file(function))
}

pub(super) fn writes_global(function: &Function) -> bool {
    let mut accesses = function.nodes.iter().flat_map(Node::accesses);
    accesses.any(|access| access.rw.writes() && matches!(access.place, Place::Global { .. } | Place::GlobalElement { .. }))
}

/// The names of an operation's function. An inherited method also has that of its base.
pub(super) fn names_of(operation: &Operation) -> impl Iterator<Item = String> {
    [operation.name.clone()].into_iter().chain(operation.resolved.iter().filter_map(|own| own.symbol.as_deref()).map(plain_name))
}

pub(super) fn named(function: &Function) -> impl Iterator<Item = &str> {
    let called = function
        .nodes
        .iter()
        .filter_map(|node| if let NodeKind::Call(Call { callee: Callee::Direct(name), .. }) = &node.kind { Some(name) } else { None });
    let taken = function.pointers.flows.iter().filter_map(|flow| if let Flow::Symbol { name, .. } = flow { Some(name) } else { None });
    called.chain(taken).map(String::as_str)
}

/// The class or the namespace of a function.
pub(super) fn scope(function: &str) -> Option<&str> {
    function.rsplit_once("::").map(|(scope, _)| scope)
}
