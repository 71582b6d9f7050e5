//! Reachability in a graph that a function of successors gives.

use std::collections::{HashMap, HashSet};
use std::hash::Hash;

/// The states that `onward` leads to, with the first ones.
pub(crate) fn reachable<T: Copy + Eq + Hash>(mut work: Vec<T>, onward: impl Fn(T) -> Vec<T>) -> Vec<T> {
    let (mut seen, mut found): (HashSet<T>, _) = (work.iter().copied().collect(), work.clone());
    while let Some(state) = work.pop() {
        let new: Vec<T> = onward(state).into_iter().filter(|&next| seen.insert(next)).collect();
        found.extend(&new);
        work.extend(new);
    }
    found
}

/// Those of `all` from which `onward` leads to one of `goals`, with these.
pub(crate) fn reaching<T: Copy + Eq + Hash>(all: &[T], goals: Vec<T>, onward: impl Fn(T) -> Vec<T>) -> HashSet<T> {
    let mut before: HashMap<T, Vec<T>> = HashMap::new();
    for &state in all {
        onward(state).into_iter().for_each(|next| before.entry(next).or_default().push(state));
    }
    reachable(goals, |state| before.get(&state).cloned().unwrap_or_default()).into_iter().collect()
}
