//! Removes lock-order cycles within one class of locks (repairs or precautions), as far as the overhead allowance permits. The remaining
//! cycles are guarded at run time.
//!
//! If a program mutex is taken under an injected lock, that lock is *hoisted*: acquired before every critical section in which it is needed
//! (Weeratunge, Zhang and Jagannathan, "Accentuating the Positive", section 8). Locks that are still on a cycle are merged. All program
//! mutexes share one vertex of the lock-order graph, so the result does not depend on alias analysis. Per-object and per-mutex locks are
//! treated like program mutexes, and their regions like critical sections. So are repairs, when precautions are being ordered.
//!
//! A guard is not merged with a precaution that has no witness, since it would pause for that one's cost. The other is hoisted above it.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use model::ids::NodeId;
use model::plan::{Class, Key, Risk};
use petgraph::algo::kosaraju_scc;
use petgraph::graph::{DiGraph, NodeIndex};
use predictor::ordered::{Arrange, Gather};

use super::nesting::Nesting;
use crate::base::sets::Set;
use crate::claim::Part;
use crate::mechanism::group::{Allowance, Group, Price};
use crate::observed::code::Point;
use crate::observed::totals::Frontier;
use crate::policy::MOST_PLACES;
use crate::regions::region::{Region, measured};

/// Merges and hoists until nothing changes. The result is in lock order, and comes before `inner`.
pub(crate) fn resolve(nesting: &Nesting<'_>, groups: Vec<Group>, inner: &[Group], allowance: Allowance) -> Vec<Group> {
    let (mut typed, keyed): (Vec<Group>, Vec<Group>) = groups.into_iter().partition(|group| group.key == Key::Type);
    let scopes: Vec<&Region> = keyed.iter().chain(inner).flat_map(|group| group.regions.iter().chain(&group.hoists)).collect();
    let later = nesting.with_callers(keyed.iter().chain(inner).filter(|group| !group.only_keeps()).flat_map(Group::acquirers));
    let may_wait = |point: &Point| nesting.may_lock(*point) || later.contains(point);
    typed.iter_mut().for_each(|group| group.is_hoisted = false);
    loop {
        let (graph, mut changed) = (graph(nesting, &typed), false);
        let mut reaches_mutex: Vec<bool> = typed.iter().map(|group| group.usage.keys().any(may_wait)).collect();
        let mut next = Vec::new();
        // Inner locks come first.
        for component in kosaraju_scc(&graph) {
            let reaches = component.iter().flat_map(|&n| graph.neighbors(n).chain([n])).any(|n| reaches_mutex[n.index()]);
            component.iter().for_each(|n| reaches_mutex[n.index()] = reaches);
            let groups = component.iter().map(|n| std::mem::take(&mut typed[n.index()]));
            let (guards, others) = groups.partition(|group| group.is_guard() && group.class() == Class::Precaution);
            let [mut guards, mut others] = [guards, others].map(|groups| merge(nesting, groups, allowance));
            changed |= guards.len() + others.len() < component.len();
            for guard in guards.iter_mut().filter(|guard| reaches && !guard.is_hoisted) {
                changed |= hoist(nesting, guard, &scopes, allowance);
            }
            let guarded = guards.iter().flat_map(|guard| guard.regions.iter().chain(&guard.hoists));
            let scopes = Vec::from_iter(scopes.iter().copied().chain(guarded));
            for group in others.iter_mut().filter(|group| !guards.is_empty() || reaches && !group.is_hoisted) {
                changed |= hoist(nesting, group, &scopes, allowance);
            }
            next.extend(guards.into_iter().chain(others));
        }
        next.reverse();
        typed = next;
        if !changed {
            return typed.into_iter().chain(keyed).collect();
        }
    }
}

/// An edge leads from a lock to those that are taken while it is held. Locks that are taken before one node follow the order, whatever it is.
fn graph(nesting: &Nesting<'_>, groups: &[Group]) -> DiGraph<(), ()> {
    let mut graph = DiGraph::new();
    // The locks that may be held on arrival at a node, and while it runs.
    let mut holders: [BTreeMap<Point, Vec<NodeIndex>>; 2] = Default::default();
    for group in groups {
        let vertex = graph.add_node(());
        let wide = group.regions.iter().chain(&group.hoists).filter(|region| !region.is_single());
        let entered: BTreeSet<Point> = wide.flat_map(|region| region.points().skip(1)).gather();
        entered.into_iter().for_each(|point| holders[0].entry(point).or_default().push(vertex));
        group.usage.keys().for_each(|&point| holders[1].entry(point).or_default().push(vertex));
    }
    for (group, inner) in groups.iter().zip(graph.node_indices()) {
        let points = nesting.acquisitions(group.acquirers(), &group.held_on_arrival(nesting.context));
        let outer = points.iter().zip(&holders).flat_map(|(points, holders)| points.iter().filter_map(|point| holders.get(point)));
        for outer in outer.flatten().gather::<BTreeSet<_>>() {
            graph.add_edge(*outer, inner, ());
        }
    }
    graph
}

/// Makes as few locks of one component as can be paid for, the riskiest first.
fn merge(nesting: &Nesting<'_>, mut component: Vec<Group>, allowance: Allowance) -> Vec<Group> {
    component.arrange_by_key(|group| group.risks.first().copied().unwrap_or(Risk::UnrunWrite));
    let mut merged: Vec<Group> = Vec::new();
    for group in component {
        let price = |first: &Group| Price::of(nesting.context, &[first, &group], &Group::default());
        match merged.first_mut().filter(|first| allowance.pays(price(first))) {
            Some(first) => first.absorb(nesting.context, group),
            None => merged.push(group),
        }
    }
    merged
}

/// Takes a lock before each mutex and scope under which it is taken. Returns whether that added anything.
fn hoist(nesting: &Nesting<'_>, group: &mut Group, scopes: &[&Region], allowance: Allowance) -> bool {
    let (context, code) = (nesting.context, &nesting.context.code);
    let writers = nesting.with_callers(group.usage.iter().filter(|(_, usage)| usage.exclusive).map(|(point, _)| *point));
    let mut known: BTreeSet<Frontier> = group.hoists.iter().map(|region| region.frontier).gather();
    let part = |own: Region| Part { is_exclusive: { own.points().any(|at| writers.contains(&at)) }, hoists: vec![own], ..Part::default() };
    let mut more = Group::default();
    let acquirers = nesting.with_callers(group.acquirers());
    for &region in scopes.iter().filter(|region| region.points().any(|point| acquirers.contains(&point)) && known.insert(region.frontier)) {
        more.cover(context, part(region.clone()));
    }
    // A region contains those to the nodes within it, so the last nodes of a section come first.
    let mut covered = BTreeMap::<Point, Set<NodeId>>::new();
    for Region { frontier, interior, .. } in &group.hoists {
        covered.entry((frontier.function, frontier.head)).or_default().unite(interior);
    }
    let mut tails = Vec::from_iter(acquirers.into_iter().filter(|&point| nesting.has_rivals(point)));
    tails.retain(|&(function, _)| !code.is_library(function) && code.is_open(function));
    // Only functions that ran cost something, and may end the work early.
    let has_run = |function| context.execution.at((function, NodeId(0))).ran;
    tails.arrange_by_key(|&(function, tail)| (!has_run(function), function, Reverse(code.flow(function).rank(tail))));
    let by_function = || tails.chunk_by(|a, b| a.0 == b.0);
    let sections =
        |own: &[Point]| nesting.holds.sections(own[0].0).values().filter(|within| own.iter().any(|at| within.contains(at.1))).count();
    if allowance.limits_size && by_function().map(sections).sum::<usize>() > MOST_PLACES.max(group.places) {
        (group.lacks_hoists, group.is_hoisted) = (true, true);
        return false;
    }
    let most = allowance.ns.max(group.cost(context));
    for own in by_function() {
        if more.cost(context) > most {
            break;
        }
        let function = own[0].0;
        for (&head, within) in nesting.holds.sections(function) {
            let covered = covered.entry((function, head)).or_default();
            for &(_, tail) in own.iter().filter(|point| within.contains(point.1)) {
                let frontier = Frontier { function, head, tail };
                if !covered.contains(tail) && known.insert(frontier) {
                    let region = measured(context, frontier, code.flow(function).inside(head, tail, within));
                    covered.unite(&region.interior);
                    more.cover(context, part(region));
                }
            }
        }
    }
    let is_paid = !more.hoists.is_empty() && allowance.pays(Price::of(context, &[group], &more));
    let lacks_hoists = !is_paid && !more.hoists.is_empty();
    if is_paid {
        group.absorb(context, more);
    }
    (group.lacks_hoists, group.is_hoisted) = (lacks_hoists, !is_paid);
    is_paid
}
