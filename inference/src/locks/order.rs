//! Removes cycles from the lock order, as far as the budget pays. What is left is guarded at run time.
//!
//! Locks in one strongly connected component of the order become one lock. A lock that is held while a mutex of the program is taken
//! is hoisted above every critical section that takes it (Weeratunge, Zhang and Jagannathan, "Accentuating the Positive", section 8).
//! All mutexes count as one vertex, so no alias analysis can go wrong. Locks by object or by mutex have no static order among
//! themselves; they count as that vertex too, and their regions as critical sections.

use std::collections::{BTreeMap, BTreeSet};

use model::external::SyncOp;
use model::ids::{FunctionId, NodeId};
use model::program::Call;
use model::repair::{Key, Risk};
use petgraph::algo::kosaraju_scc;
use petgraph::graph::{DiGraph, NodeIndex};

use super::group::{Group, Keys, Purse, extra_cost};
use crate::base::sets::Set;
use crate::calls::program_lock::ProgramLocks;
use crate::context::Context;
use crate::observed::code::Point;
use crate::observed::totals::Frontier;
use crate::pairs::candidate::Region;
use crate::pairs::region::measured;

/// Which calls the order takes into account.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Paths {
    /// All that the code allows.
    Possible,
    /// Those that the profile saw.
    Executed,
}

/// The call graph, backwards, and the program's own locks.
pub(crate) struct Nesting<'a> {
    context: &'a Context<'a>,
    locks: &'a ProgramLocks,
    paths: Paths,
    callers: Vec<Vec<Point>>,
    /// Nodes that take a lock of the program, themselves or in a call.
    mutexes: BTreeSet<Point>,
}

impl<'a> Nesting<'a> {
    pub(crate) fn of(context: &'a Context<'a>, locks: &'a ProgramLocks, paths: Paths) -> Self {
        let code = &context.code;
        let locks_mutex = |call: &Call| matches!(call.sync, Some((SyncOp::Lock | SyncOp::ReadLock | SyncOp::Wait, _)));
        let callers = code.calls.functions().map(|function| context.execution.callers(function).to_vec()).collect();
        let mut nesting = Self { context, locks, paths, callers, mutexes: context.executed_calls(locks_mutex) };
        if paths == Paths::Possible {
            for function in code.calls.functions() {
                for (node, callees) in code.calls.of_function(function) {
                    callees.iter().for_each(|callee| nesting.callers[callee.index()].push((function, node)));
                }
            }
            let all = code.calls.functions().flat_map(|function| code.points(function));
            nesting.mutexes = nesting.with_callers(all.filter(|&point| code.call(point).is_some_and(locks_mutex)));
        }
        nesting
    }

    /// These nodes and the calls that lead to them.
    pub(crate) fn with_callers(&self, points: impl Iterator<Item = Point>) -> BTreeSet<Point> {
        let mut work: Vec<Point> = points.filter(|&point| self.paths == Paths::Possible || self.context.execution.at(point).ran).collect();
        let (mut found, mut entered) = (BTreeSet::new(), Set::<FunctionId>::default());
        while let Some(point) = work.pop() {
            if found.insert(point) && entered.insert(point.0) {
                work.extend(&self.callers[point.0.index()]);
            }
        }
        found
    }

    /// Merges and hoists until nothing changes. The result is in lock order.
    pub(crate) fn resolve(&self, groups: Vec<Group>, purse: &mut Purse) -> Vec<Group> {
        let (mut typed, keyed): (Vec<Group>, Vec<Group>) = groups.into_iter().partition(|group| group.key(self.context) == Key::Type);
        let scopes: Vec<&Region> = keyed.iter().flat_map(|group| &group.regions).collect();
        let objects = self.with_callers(keyed.iter().filter(|group| group.keys != Keys::Mutex).flat_map(Group::acquirers));
        loop {
            let (graph, mut changed) = (self.graph(&typed), false);
            let mut reaches_mutex: Vec<bool> =
                typed.iter().map(|group| group.usage.keys().any(|point| self.mutexes.contains(point) || objects.contains(point))).collect();
            let mut next = Vec::new();
            // Inner locks come first.
            for component in kosaraju_scc(&graph) {
                let reaches = component.iter().flat_map(|&n| graph.neighbors(n).chain([n])).any(|n| reaches_mutex[n.index()]);
                component.iter().for_each(|n| reaches_mutex[n.index()] = reaches);
                let mut merged = self.merge(component.iter().map(|n| std::mem::take(&mut typed[n.index()])).collect(), purse);
                changed |= merged.len() < component.len();
                for group in merged.iter_mut().filter(|_| reaches) {
                    changed |= self.hoist(group, &scopes, purse);
                }
                next.extend(merged);
            }
            next.reverse();
            typed = next;
            if !changed {
                return typed.into_iter().chain(keyed).collect();
            }
        }
    }

    /// An edge leads from a lock to those that are taken while it is held.
    fn graph(&self, groups: &[Group]) -> DiGraph<(), ()> {
        let mut graph = DiGraph::new();
        let mut holders: BTreeMap<Point, Vec<NodeIndex>> = BTreeMap::new();
        for group in groups {
            let vertex = graph.add_node(());
            group.usage.keys().for_each(|&point| holders.entry(point).or_default().push(vertex));
        }
        for (group, inner) in groups.iter().zip(graph.node_indices()) {
            let points = self.with_callers(group.acquirers());
            for outer in points.iter().filter_map(|point| holders.get(point)).flatten().collect::<BTreeSet<_>>() {
                graph.add_edge(*outer, inner, ());
            }
        }
        graph
    }

    /// Makes as few locks of one component as can be paid for, the riskiest first.
    fn merge(&self, mut component: Vec<Group>, purse: &mut Purse) -> Vec<Group> {
        component.sort_by_key(risk);
        let mut merged: Vec<Group> = Vec::new();
        let by_type = Group { keys: Keys::Type, ..Group::default() };
        for group in component {
            let into = merged.first_mut().filter(|first| purse.pay(extra_cost(self.context, &[first, &group], &by_type)));
            match into {
                Some(first) => first.absorb(self.context, Group { keys: Keys::Type, ..group }),
                None => merged.push(group),
            }
        }
        merged
    }

    /// Whether a critical section begins at a call that merely may return with a mutex, and lasts into the next iteration of a loop.
    /// Such a path is nearly always infeasible, and a hoist would cover the whole loop.
    fn is_unlikely_hold(&self, region: &Region) -> bool {
        let (code, Frontier { function, head, .. }) = (&self.context.code, region.frontier);
        let iterates = code.loops(function).iter().any(|(&header, body)| body.contains(head) && region.interior.contains(header));
        iterates && code.call((function, head)).is_some_and(|call| call.sync.is_none())
    }

    /// Takes a lock before each mutex and scope under which it is taken. Returns whether that added anything.
    fn hoist(&self, group: &mut Group, scopes: &[&Region], purse: &mut Purse) -> bool {
        let code = &self.context.code;
        let writers = self.with_callers(group.usage.iter().filter(|(_, usage)| usage.exclusive).map(|(point, _)| *point));
        let mut known: BTreeSet<Frontier> = group.hoists.iter().map(|region| region.frontier).collect();
        let mut more = Group { keys: Keys::Type, ..Group::default() };
        let acquirers = self.with_callers(group.acquirers());
        for &region in
            scopes.iter().filter(|region| region.points().any(|point| acquirers.contains(&point)) && known.insert(region.frontier))
        {
            more.add_region(self.context, region, |point| writers.contains(&point));
            more.hoists.push(region.clone());
        }
        for (function, tail) in acquirers {
            let arriving = &self.locks.arriving[function.index()];
            let is_open = !code.is_library(function) && code.program.function(function).refused.is_none();
            for hold @ &(_, head) in arriving.get(&tail).into_iter().flat_map(BTreeMap::keys).filter(|_| is_open) {
                let frontier = Frontier { function, head, tail };
                if head != tail && self.context.execution.at((function, tail)).threaded && known.insert(frontier) {
                    let within: Set<NodeId> = arriving.iter().filter(|(_, held)| held.contains_key(hold)).map(|(node, _)| *node).collect();
                    let region = measured(self.context, frontier, code.flow(function).inside(head, tail, &within));
                    if self.paths == Paths::Executed && self.is_unlikely_hold(&region) {
                        continue;
                    }
                    more.add_region(self.context, &region, |point| writers.contains(&point));
                    more.hoists.push(region);
                }
            }
        }
        let is_paid = !more.hoists.is_empty() && purse.pay(extra_cost(self.context, &[group], &more));
        let lacks_hoists = !is_paid && !more.hoists.is_empty();
        if is_paid {
            group.absorb(self.context, more);
        }
        group.lacks_hoists = lacks_hoists;
        is_paid
    }
}

fn risk(group: &Group) -> Risk {
    group.risks.first().copied().unwrap_or(Risk::UnrunWrite)
}
