//! The lock-order graph as an arc diagram: one row for each lock, outermost first. Long names stay readable that way.

use std::collections::BTreeMap;

use model::certificate::LockTitle;
use petgraph::algo::tarjan_scc;
use petgraph::graphmap::DiGraphMap;
use serde_json::{Value, json};

/// So many edges are drawn, those of injected locks first.
const MOST_EDGES: usize = 400;

pub(super) fn graph(all: &[[LockTitle; 2]]) -> Value {
    let named = |lock: &LockTitle| match lock {
        LockTitle::Injected(id, variable) => (true, format!("{id}: {variable}")),
        LockTitle::Program(name) => (false, name.clone()),
    };
    let mut edges: Vec<[(bool, String); 2]> = all.iter().map(|edge| edge.each_ref().map(named)).collect();
    edges.sort_by_key(|[held, taken]| !(held.0 || taken.0));
    let components = tarjan_scc(&DiGraphMap::<_, ()>::from_edges(edges.iter().map(|[held, taken]| (held, taken))));
    let drawn = &edges[..edges.len().min(MOST_EDGES)];
    let locks = components.iter().rev().enumerate().flat_map(|(component, locks)| locks.iter().map(move |&lock| (lock, component)));
    let locks: Vec<_> = locks.filter(|(lock, _)| drawn.as_flattened().contains(lock)).collect();
    let places: BTreeMap<_, _> = locks.iter().enumerate().map(|(row, &(lock, component))| (lock, (row, component))).collect();
    let arcs = drawn.iter().map(|edge| edge.each_ref().map(|lock| places[lock]));
    json!({
        "locks": locks.iter().map(|((injected, name), _)| json!({ "name": name, "injected": injected })).collect::<Value>(),
        "edges": arcs.map(|[held, taken]| json!({ "held": held.0, "taken": taken.0, "cycle": held.1 == taken.1 })).collect::<Value>(),
        "omitted": all.len() - drawn.len(),
    })
}
