//! A sparse map from a function's nodes to lists of items. It is stored in flat arrays, since it is built once and traversed often.

use model::ids::{FunctionId, NodeId};

/// For each function, in order, and some of its nodes, in order, several items.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ByNode<T> {
    /// By `FunctionId`: where its part of `nodes` ends.
    functions: Vec<usize>,
    nodes: Vec<NodeId>,
    /// By place in `nodes`: where its part of `items` ends.
    ends: Vec<usize>,
    items: Vec<T>,
}

impl<T> Default for ByNode<T> {
    fn default() -> Self {
        Self { functions: Vec::new(), nodes: Vec::new(), ends: Vec::new(), items: Vec::new() }
    }
}

impl<T> ByNode<T> {
    /// Adds a function: some of its nodes in order, with what they have. A node that has nothing is left out.
    pub(crate) fn push<I: IntoIterator<Item = T>>(&mut self, nodes: impl IntoIterator<Item = (NodeId, I)>) {
        for (node, items) in nodes {
            let before = self.items.len();
            self.items.extend(items);
            if self.items.len() > before {
                self.nodes.push(node);
                self.ends.push(self.items.len());
            }
        }
        self.functions.push(self.nodes.len());
    }

    /// How many functions there are.
    pub(crate) fn len(&self) -> usize {
        self.functions.len()
    }

    /// What a node has.
    pub(crate) fn of_node(&self, function: FunctionId, node: NodeId) -> &[T] {
        let start = self.start(function);
        self.nodes[start..self.functions[function.index()]].binary_search(&node).map_or(&[], |at| self.row(start + at))
    }

    /// The nodes of a function that have something, in order.
    pub(crate) fn of_function(&self, function: FunctionId) -> impl Iterator<Item = (NodeId, &[T])> {
        (self.start(function)..self.functions[function.index()]).map(|at| (self.nodes[at], self.row(at)))
    }

    /// All that nodes of a function have.
    pub(crate) fn items_of(&self, function: FunctionId) -> &[T] {
        let end = |nodes: usize| nodes.checked_sub(1).map_or(0, |last| self.ends[last]);
        &self.items[end(self.start(function))..end(self.functions[function.index()])]
    }

    fn start(&self, function: FunctionId) -> usize {
        function.index().checked_sub(1).map_or(0, |before| self.functions[before])
    }

    fn row(&self, at: usize) -> &[T] {
        &self.items[at.checked_sub(1).map_or(0, |before| self.ends[before])..self.ends[at]]
    }
}

#[cfg(test)]
mod tests;
