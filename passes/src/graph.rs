//! Reachability in a graph that a function of successors gives.

use std::collections::{HashMap, HashSet};
use std::hash::Hash;

/// The states that `onward` leads to, with the first ones.
pub(crate) fn reachable<T: Copy + Eq + Hash, I: IntoIterator<Item = T>>(mut work: Vec<T>, mut onward: impl FnMut(T) -> I) -> Vec<T> {
    let (mut seen, mut found): (HashSet<T>, _) = (work.iter().copied().collect(), work.clone());
    while let Some(state) = work.pop() {
        let known = work.len();
        work.extend(onward(state).into_iter().filter(|&next| seen.insert(next)));
        found.extend(&work[known..]);
    }
    found
}

/// The same as a set, where a table has the successors.
pub(crate) fn closure<T: Copy + Eq + Hash>(first: Vec<T>, onward: &HashMap<T, Vec<T>>) -> HashSet<T> {
    reachable(first, |state| onward.get(&state).into_iter().flatten().copied()).into_iter().collect()
}

/// Those of `all` from which `onward` leads to one of `goals`, with these.
pub(crate) fn reaching<T: Copy + Eq + Hash>(all: &[T], goals: Vec<T>, onward: impl Fn(T) -> Vec<T>) -> HashSet<T> {
    let mut before: HashMap<T, Vec<T>> = HashMap::new();
    for &state in all {
        onward(state).into_iter().for_each(|next| before.entry(next).or_default().push(state));
    }
    closure(goals, &before)
}
