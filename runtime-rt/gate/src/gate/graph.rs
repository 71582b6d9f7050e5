//! Reachability, by which cycles of waits and of locks are found.

use alloc::collections::BTreeSet;

/// Whether a path of at least one edge leads from one node to another. `next` gives a node's successors.
pub(crate) fn leads<N: Copy + Ord, I: IntoIterator<Item = N>>(from: N, to: N, next: impl Fn(N) -> I) -> bool {
    let (mut todo, mut seen) = (alloc::vec![from], BTreeSet::new());
    while let Some(node) = todo.pop() {
        todo.extend(next(node).into_iter().filter(|&successor| seen.insert(successor)));
    }
    seen.contains(&to)
}
