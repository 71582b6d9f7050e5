//! Gathers candidates into locks: those that share a variable share a lock.

use std::collections::{BTreeMap, BTreeSet};

use model::evidence::Evidence;
use model::ids::VariableId;
use model::plan::Key;
use predictor::ordered::{Arrange, Gather, set_of};
use rayon::prelude::*;

use crate::context::Context;
use crate::mechanism::group::{Allowance, Group, Price};
use crate::regions::region::Region;
use crate::sources::pairs::candidate::Candidate;

/// The locks of one class so far.
pub(super) struct Locks<'c> {
    context: &'c Context<'c>,
    candidates: &'c [Candidate],
    keys: &'c [Key],
    evidence: Evidence,
    groups: Vec<Group>,
    /// The lock of each variable, apart for those that are keyed by mutex.
    of_variable: BTreeMap<(VariableId, bool), usize>,
}

/// What enforcing a candidate takes.
struct Offer {
    /// The locks that become one.
    known: BTreeSet<usize>,
    more: Group,
    price: Price,
}

impl<'c> Locks<'c> {
    pub(super) fn new(context: &'c Context<'c>, candidates: &'c [Candidate], keys: &'c [Key], evidence: Evidence) -> Self {
        Self { context, candidates, keys, evidence, groups: Vec::new(), of_variable: BTreeMap::new() }
    }

    pub(super) fn into_groups(self) -> Vec<Group> {
        self.groups.into_iter().filter(|group| !group.candidates.is_empty()).collect()
    }

    /// Adds candidates while the allowance pays: by risk, and then the cheapest first. Returns the others, with what their locks would cost.
    pub(super) fn add_within(&mut self, wanted: &BTreeSet<usize>, allowance: Allowance) -> Vec<(usize, Price)> {
        let mut left: Vec<(usize, Price)> = wanted.par_iter().map(|&n| (n, self.offer(n).price)).collect();
        left.arrange_by(|a, b| self.candidates[a.0].risk.cmp(&self.candidates[b.0].risk).then(a.1.whole.total_cmp(&b.1.whole)));
        left.retain_mut(|(n, price)| {
            let offer = self.offer(*n);
            let is_paid = allowance.pays(offer.price);
            *price = offer.price;
            if is_paid {
                self.accept(offer);
            }
            !is_paid
        });
        left
    }

    /// Adds the `wanted` candidates at any cost, and then those of the `others` that their locks enforce anyway.
    pub(super) fn add(&mut self, wanted: &BTreeSet<usize>, others: impl Iterator<Item = usize>) {
        wanted.iter().for_each(|&n| self.accept(self.offer(n)));
        others.filter(|n| !wanted.contains(n)).for_each(|n| self.add_if_covered(n));
    }

    /// What a candidate would add to these locks; if there are none, its whole lock.
    pub(super) fn alone(&self, n: usize) -> Group {
        self.offer(n).more
    }

    fn add_if_covered(&mut self, n: usize) {
        let candidate = &self.candidates[n];
        let lock = candidate.variables.first().and_then(|&id| self.of_variable.get(&(id, self.keys[n] == Key::Mutex)));
        let (Some(group), Ok(region)) = (lock.map(|&lock| &self.groups[lock]), &candidate.region) else { return };
        let offer = self.offer(n);
        let contains = |outer: &Region| region.points().all(|point| outer.contains(point));
        let has_rivals = offer.more.data.variables.iter().all(|(id, rivals)| group.data.variables.get(id) >= Some(rivals));
        let has_modes =
            offer.more.usage.iter().all(|(point, more)| group.usage.get(point).is_some_and(|own| own.exclusive >= more.exclusive));
        let is_covered =
            group.key <= offer.more.key && has_rivals && has_modes && (region.is_single() || group.regions.iter().any(contains));
        if is_covered {
            self.accept(offer);
        }
    }

    fn offer(&self, n: usize) -> Offer {
        let (context, candidate, key) = (self.context, &self.candidates[n], self.keys[n]);
        let lock = |id| self.of_variable.get(&(id, key == Key::Mutex)).copied();
        let has = |id, rivals| lock(id).is_some_and(|lock| self.groups[lock].data.variables[&id] >= rivals);
        let claim = candidate.claim(context, key, self.evidence, has);
        let more = Group { candidates: vec![n], risks: set_of([candidate.risk]), ..Group::of(context, &claim, key, claim.parts.clone()) };
        let known: BTreeSet<usize> = candidate.variables.iter().copied().filter_map(lock).gather();
        let price = Price::of(context, &known.iter().map(|&lock| &self.groups[lock]).collect::<Vec<_>>(), &more);
        Offer { known, more, price }
    }

    fn accept(&mut self, Offer { known, more: mut group, .. }: Offer) {
        known.iter().for_each(|&lock| group.absorb(self.context, std::mem::take(&mut self.groups[lock])));
        self.of_variable.extend(group.data.variables.keys().map(|&id| ((id, group.key == Key::Mutex), self.groups.len())));
        self.groups.push(group);
    }
}
