//! Widens the lock of a harmful race to the one that `fix` tries first: the functions with the race, and the untested users of its
//! data, hold it from their first use to their last. Pairs cover only the paths that ran, and one step of an operation.
//!
//! The profile's counts say what that would cost the workload. Beyond the budget, the lock stays with its pairs.

use model::evidence::Evidence;
use model::plan::Key;
use predictor::ordered::set_of;

use super::budget::allowance;
use crate::claim::Data;
use crate::held::holds::Holds;
use crate::mechanism::atomic::sequences;
use crate::mechanism::group::{Group, Price};
use crate::observed::code::Point;
use crate::parties::calls::Scope;
use crate::parties::data::{Sharing, data};
use crate::parties::holders::{Data::Racing, Extent::Levels, Guard::Cheapest, witnesses};
use crate::sources::pairs::candidate::Candidate;
use crate::sources::witnesses::guess;
use crate::uses::table::Table;
use crate::uses::users::Users;

/// Only a lock by type is widened: the others cost much less. Those that one function would hold become one.
pub(super) fn widen(holds @ Holds { context, .. }: &Holds<'_>, table: &Table<'_>, candidates: &[Candidate], groups: &mut Vec<Group>) {
    let is_harmful = |&n: &usize| candidates[n].is_harmful(context) && candidates[n].races(context);
    let is_due = |group: &Group| group.key == Key::Type && group.candidates.iter().any(is_harmful) && sequences(context, group).is_none();
    let raced = set_of(groups.iter().filter(|group| is_due(group)).flat_map(Group::accesses));
    if raced.is_empty() {
        return;
    }
    let (code, mut all) = (&context.code, data(holds, table));
    all.retain(|datum| datum.sharing != Sharing::Racing || datum.seen.iter().any(|(point, _)| raced.contains(&point)));
    let scope = Scope::new(context, holds, code.functions().filter(|&function| code.is_open(function)).collect());
    for (witness, _) in witnesses(&scope, &all, (Racing, Levels(0), Cheapest)) {
        let is_data = |at| code.node(at).site.is_some_and(|site| witness.data.contains(&site));
        let is_own = |group: &Group| is_due(group) && group.accesses().any(is_data);
        let (own, mut users) = (Vec::from_iter(groups.iter().filter(|group| is_own(group))), Users::default());
        let racing = set_of(own.iter().flat_map(|group| &group.candidates).filter(|n| is_harmful(n)).map(|&n| candidates[n].head().0));
        for party in witness.parties.iter().filter(|party| party.at_fault && party.sites.len() > 1) {
            let nodes = Vec::from_iter(party.sites.iter().filter_map(|&site| code.point(site)));
            let is_pair = own.iter().flat_map(|group| &group.regions).any(|region| nodes.iter().all(|&at| region.contains(at)));
            // Where threads have run a function without such a race, its pairs say what is atomic.
            let is_wanted =
                |at: &Point| !is_pair && if party.is_sibling { holds.is_likely_concurrent(*at) } else { racing.contains(&at.0) };
            users.extend(nodes.into_iter().filter(is_wanted).map(|at| (at, party.writes)));
        }
        let claim = guess(holds, Data::default(), &users, &scope.workers);
        let mut wide = Group { evidence: Default::default(), ..Group::of(context, &claim, Key::Type, claim.parts.clone()) };
        if !own.is_empty() && wide.places > 0 && allowance(context, Evidence::HarmfulRace).pays(Price::of(context, &own, &wide)) {
            groups.extract_if(.., |group| is_own(group)).for_each(|group| wide.absorb(context, group));
            groups.push(wide);
        }
    }
}
