//! The strongly connected components of a graph, for the checker.

use petgraph::algo::kosaraju_scc;
use petgraph::graph::{DiGraph, NodeIndex};

/// For each vertex the number of its component; an edge never leads to a component with a higher number.
pub(super) fn components(edges: &[Vec<usize>]) -> Vec<usize> {
    // On the reversed graph, components that no path orders keep the order of their vertices. A loop makes each vertex exist.
    let reversed = edges.iter().enumerate().flat_map(|(from, all)| all.iter().copied().chain([from]).map(move |to| (to, from)));
    let graph = DiGraph::<(), ()>::from_edges(reversed.map(|(to, from)| (NodeIndex::new(to), NodeIndex::new(from))));
    let mut numbers = vec![0; edges.len()];
    for (number, component) in kosaraju_scc(&graph).into_iter().rev().enumerate() {
        component.into_iter().for_each(|vertex| numbers[vertex.index()] = number);
    }
    numbers
}

#[cfg(test)]
mod tests;
