//! The locks of the pairs that are no repairs. The running program pauses those that cost too much, so no price is predicted here.
//!
//! It can only pause a whole lock. Hence a harmful data race shares none with weaker evidence, and cold code none with hot code.

use std::collections::{BTreeMap, BTreeSet};

use model::repair::Key;

use super::group::Group;
use super::grow::Locks;
use super::nesting::Nesting;
use super::order::resolve;
use super::repairs::Repairs;
use crate::pairs::candidate::{Candidate, Region};
use crate::pairs::chains::Chain;
use crate::policy::HOT_ACQUISITIONS;

/// Pairs of one rank may share a lock. A lock widens for those of a lower rank, which come later in the lock order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    is_hot: bool,
    /// It is neither a harmful data race nor chained with one.
    is_weak: bool,
}

/// The precautions in lock order. They come before the repairs.
pub(super) fn precautions(
    nesting: &Nesting<'_>,
    candidates: &[Candidate],
    keys: &[Key],
    chains: &[Chain],
    repairs: &Repairs,
) -> Vec<Group> {
    let context = nesting.context;
    let mut left: BTreeSet<usize> = (0..candidates.len()).filter(|&n| candidates[n].region.is_ok()).collect();
    remove_enforced(&mut left, &repairs.atomic);
    remove_enforced(&mut left, &repairs.locks);
    let mut harmful: BTreeSet<usize> = left.iter().copied().filter(|&n| candidates[n].is_harmful_race(context)).collect();
    for chain in chains {
        if !chain.is_disjoint(&harmful) {
            harmful.extend(chain);
        }
    }
    let (none, mut ranks) = (Locks::new(context, candidates, keys), BTreeMap::<Rank, BTreeSet<usize>>::new());
    for &n in &left {
        let is_hot = none.alone(n).load(context).acquisitions() >= HOT_ACQUISITIONS;
        ranks.entry(Rank { is_hot, is_weak: !harmful.contains(&n) }).or_default().insert(n);
    }

    let (mut ordered, mut keys) = (repairs.locks.clone(), keys.to_vec());
    for wanted in ranks.values() {
        // A keyed lock cannot be hoisted above a lock by type that is taken within it.
        let typed = nesting.with_callers(ordered.iter().filter(|group| group.key == Key::Type).flat_map(Group::acquirers));
        for &n in left.iter().filter(|&&n| candidates[n].region.iter().flat_map(Region::points).any(|point| typed.contains(&point))) {
            keys[n] = Key::Type;
        }
        let mut locks = Locks::new(context, candidates, &keys);
        locks.add(&(wanted & &left), left.iter().copied());
        let groups = resolve(nesting, locks.into_groups(), &ordered);
        remove_enforced(&mut left, &groups);
        ordered.splice(..0, groups);
    }
    ordered.truncate(ordered.len() - repairs.locks.len());
    ordered
}

fn remove_enforced(left: &mut BTreeSet<usize>, groups: &[Group]) {
    groups.iter().flat_map(|group| &group.candidates).for_each(|n| _ = left.remove(n));
}
