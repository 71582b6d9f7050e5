//! Finds the pairs whose evidence makes a repair, and builds their locks.
//!
//! | Evidence | Pairs |
//! |---|---|
//! | `Rule`, `Failure` | those that the project's settings or a failure ask for |
//! | `CheapRace` | harmful data races that an atomic instruction or the program's own mutex can fix, at the cost of a fix in the source |
//! | `PartOfRepair` | the others of their chain, if it has a harmful race or a failure that no atomic instruction prevents |

use std::collections::BTreeSet;

use model::evidence::Evidence;
use model::ids::FunctionId;
use model::plan::{Key, Risk};
use predictor::ordered::Gather;

use super::coarsen::coarsen;
use super::grow::Locks;
use super::nesting::Nesting;
use super::order::resolve;
use super::widen::widen;
use crate::context::Context;
use crate::mechanism::atomic::{is_atomic, is_free, sequences};
use crate::mechanism::choose::addressed;
use crate::mechanism::group::{Allowance, Group};
use crate::observed::spans::Does;
use crate::regions::region::Region;
use crate::sources::pairs::candidate::Candidate;
use crate::sources::pairs::chains::Chain;
use crate::uses::table::Table;

/// The locks that are always on.
#[derive(Default)]
pub(super) struct Repairs {
    /// Those that are atomic instructions.
    pub(super) atomic: Vec<Group>,
    /// The others.
    pub(super) locks: Vec<Group>,
}

/// The repairs, in lock order.
pub(super) fn repairs(nesting: &Nesting<'_>, table: &Table<'_>, candidates: &[Candidate], keys: &[Key], chains: &[Chain]) -> Repairs {
    let Nesting { context, holds, .. } = nesting;
    let suspects: BTreeSet<usize> = (0..candidates.len()).filter(|&n| candidates[n].is_harmful(context)).gather();
    if suspects.is_empty() {
        return Repairs::default();
    }
    let repairs_of = |wanted: &BTreeSet<usize>| {
        let mut locks = Locks::new(context, candidates, keys, Evidence::PartOfRepair);
        locks.add(wanted, (0..candidates.len()).filter(|&n| candidates[n].region.is_ok()));
        let (atomic, others) = locks.into_groups().into_iter().partition(|group| is_atomic(context, group));
        Repairs { atomic, locks: addressed(holds, candidates, others) }
    };

    let of_all = repairs_of(&suspects);
    let (by_mutex, none) = (of_all.by_mutex(), Locks::new(context, candidates, keys, Evidence::PartOfRepair));
    let updates: BTreeSet<usize> = suspects.iter().copied().filter(|&n| is_atomic(context, &none.alone(n))).gather();
    let is_cheap = |n: &usize| suspects.contains(n) && (updates.contains(n) || by_mutex.contains(n));
    let own_evidence = |n: &usize| candidates[*n].demonstration().or(is_cheap(n).then_some(Evidence::CheapRace));
    let mut wanted: BTreeSet<usize> = suspects.iter().copied().filter(|n| own_evidence(n).is_some()).gather();
    let (under_mutex, others): (Vec<&Chain>, Vec<&Chain>) = chains.iter().partition(|chain| !chain.is_disjoint(&by_mutex));
    for chain in others {
        if !chain.is_disjoint(&wanted) && chain.intersection(&suspects).any(|n| !updates.contains(n)) {
            wanted.extend(chain);
        }
    }
    let mut found = if wanted == suspects { of_all } else { repairs_of(&wanted) };

    // A function that forgets a mutex takes it for all its races on the same data, as a guard in the source would. Neither that nor a
    // chain is worth the loss of the mutex as the mechanism.
    let beside = found.locks.iter().filter(|group| group.takes_mutex()).flat_map(|group| beside(context, candidates, group)).gather();
    for more in [beside, under_mutex.into_iter().flatten().copied().gather::<BTreeSet<usize>>()] {
        let by_mutex = found.by_mutex();
        if !more.is_subset(&by_mutex) {
            let wider = repairs_of(&(&wanted | &more));
            if wider.by_mutex().is_superset(&(&by_mutex | &more)) {
                (found, wanted) = (wider, &wanted | &more);
            }
        }
    }

    for group in found.atomic.iter_mut().chain(&mut found.locks) {
        group.evidence = group.candidates.iter().map(|n| own_evidence(n).unwrap_or(Evidence::PartOfRepair)).gather();
    }
    for group in &mut found.atomic {
        group.key = Key::Type;
    }
    let is_lock = |group: &Group| sequences(context, group).is_none();
    for group in found.atomic.iter_mut().chain(found.locks.iter_mut().filter(|group| !is_lock(group))) {
        group.usage.retain(|&point, _| !is_free(context, point));
    }
    widen(holds, table, candidates, &mut found.locks);
    coarsen(nesting, candidates, &mut found.locks, is_lock);
    Repairs { locks: resolve(nesting, found.locks, &[], Allowance::UNLIMITED), ..found }
}

impl Repairs {
    /// The candidates that take or keep a mutex of the program.
    fn by_mutex(&self) -> BTreeSet<usize> {
        self.locks.iter().filter(|group| group.key == Key::Mutex).flat_map(|group| &group.candidates).copied().gather()
    }
}

/// The races in the functions that take a lock's mutex, as far as they share variables with it or with each other.
fn beside(context: &Context<'_>, candidates: &[Candidate], group: &Group) -> BTreeSet<usize> {
    let functions: BTreeSet<FunctionId> = group.accesses().map(|(function, _)| function).gather();
    let is_plain = |region: &Region| !region.spans(context, Does::CALLBACK);
    let fits =
        |one: &Candidate| one.risk == Risk::Race && functions.contains(&one.frontier.function) && one.region.as_ref().is_ok_and(is_plain);
    let (mut left, mut found): (Vec<usize>, BTreeSet<usize>) =
        ((0..candidates.len()).filter(|&n| fits(&candidates[n])).collect(), BTreeSet::new());
    let mut variables: BTreeSet<_> = group.data.variables.keys().copied().gather();
    while let Some(at) = left.iter().position(|&n| !candidates[n].variables.is_disjoint(&variables)) {
        variables.extend(&candidates[left[at]].variables);
        found.insert(left.swap_remove(at));
    }
    found
}
