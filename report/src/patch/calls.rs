//! What calls may do: wait, take or release a lock of the program, reach a function. An indirect call may reach any function of its type.

use std::collections::{BTreeMap, BTreeSet};

use model::external::{Blocking, SyncOp};
use model::ids::NodeId;
use model::program::{Call, Callee, Function, Node, NodeKind, Program};

/// A function, by its place in the program, and a node of it.
pub(super) type Point = (usize, NodeId);

pub(super) struct Calls<'a> {
    program: &'a Program,
    callees: BTreeMap<Point, Vec<usize>>,
    callers: Vec<Vec<Point>>,
    pub(super) waits: BTreeSet<Point>,
    pub(super) takes: BTreeSet<Point>,
    /// For each node that runs under a lock that its own function took: the first such acquisition.
    pub(super) taken_at: BTreeMap<Point, NodeId>,
}

impl<'a> Calls<'a> {
    pub(super) fn of(program: &'a Program) -> Self {
        let (mut callees, mut callers) = (BTreeMap::new(), vec![Vec::new(); program.functions.len()]);
        let names: BTreeMap<String, usize> = program.functions.iter().map(Function::call_name).zip(0..).collect();
        let named = |name: &String| names.get(name).copied();
        let taken: Vec<usize> = program.taken.iter().filter_map(named).collect();
        for (point, call) in calls(program) {
            let targets: Vec<usize> = match &call.callee {
                Callee::Direct(name) => named(name).into_iter().collect(),
                Callee::OneOf(names) => names.iter().filter_map(named).collect(),
                Callee::Indirect(signature) => taken.iter().copied().filter(|&f| program.functions[f].signature == *signature).collect(),
                Callee::Assembly => Vec::new(),
            };
            targets.iter().for_each(|&f| callers[f].push(point));
            callees.insert(point, targets);
        }
        let leading_to = |operations: &[SyncOp], blocking: &[Blocking]| {
            let does = |call: &Call| {
                call.sync.iter().any(|(op, _)| operations.contains(op)) || call.blocking.iter().any(|how| blocking.contains(how))
            };
            closure(calls(program).filter(|(_, call)| does(call)).map(|(point, _)| point), |(f, _)| callers[f].clone())
        };
        let (takes, releases) = (leading_to(&[SyncOp::Lock, SyncOp::ReadLock, SyncOp::TryLock], &[]), leading_to(&[SyncOp::Unlock], &[]));
        let waits = leading_to(&[SyncOp::Wait, SyncOp::Join, SyncOp::Meet], &[Blocking::Peer]);
        Self { program, callees, callers, waits, taken_at: taken_at(program, &takes, &releases), takes }
    }

    /// The functions that these nodes may reach.
    pub(super) fn reached(&self, from: BTreeSet<Point>) -> BTreeSet<usize> {
        let callees = |point: Point| self.callees.get(&point).into_iter().flatten().copied();
        closure(from.into_iter().flat_map(callees), |f| nodes(self.program, f).flat_map(|(point, _)| callees(point)).collect())
    }

    /// These nodes, and the calls that may lead to them.
    pub(super) fn with_callers(&self, points: &BTreeSet<Point>) -> BTreeSet<Point> {
        closure(points.iter().copied(), |(f, _)| self.callers[f].clone())
    }

    /// Whether a function calls a C function of this name.
    pub(super) fn is_called(&self, f: usize, name: &str) -> bool {
        let is_it = |callee: &str| callee.split('@').next() == Some(name);
        nodes(self.program, f)
            .any(|(_, node)| matches!(&node.kind, NodeKind::Call(Call { callee: Callee::Direct(callee), .. }) if is_it(callee)))
    }
}

/// Follows each acquisition until as many locks are released as were taken.
fn taken_at(program: &Program, takes: &BTreeSet<Point>, releases: &BTreeSet<Point>) -> BTreeMap<Point, NodeId> {
    const DEEPEST: u8 = 4;
    let mut found = BTreeMap::new();
    for &(f, start) in takes.difference(releases) {
        let next = |(node, held): (NodeId, u8)| {
            let held = (held + u8::from(takes.contains(&(f, node))) - u8::from(releases.contains(&(f, node)))).min(DEEPEST);
            program.functions[f].node(node).successors.iter().filter(|_| held > 0).map(|&to| (to, held)).collect()
        };
        for (node, _) in closure([(start, 0)], next).into_iter().filter(|&(_, held)| held > 0) {
            found.entry((f, node)).or_insert(start);
        }
    }
    found
}

pub(super) fn nodes(program: &Program, f: usize) -> impl Iterator<Item = (Point, &Node)> {
    program.functions[f].nodes.iter().enumerate().map(move |(n, node)| ((f, NodeId::new(n)), node))
}

fn calls(program: &Program) -> impl Iterator<Item = (Point, &Call)> {
    let all = (0..program.functions.len()).flat_map(|f| nodes(program, f));
    all.filter_map(|(point, node)| if let NodeKind::Call(call) = &node.kind { Some((point, call)) } else { None })
}

fn closure<T: Copy + Ord>(start: impl IntoIterator<Item = T>, next: impl Fn(T) -> Vec<T>) -> BTreeSet<T> {
    let (mut found, mut work) = (BTreeSet::new(), Vec::from_iter(start));
    while let Some(item) = work.pop() {
        if found.insert(item) {
            work.extend(next(item));
        }
    }
    found
}
