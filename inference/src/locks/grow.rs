//! Gathers candidates into locks: those that share a variable share a lock.

use std::collections::{BTreeMap, BTreeSet};

use model::external::Blocking;
use model::ids::VariableId;
use model::repair::Key;
use predictor::ordered::{Arrange, set_of};

use super::group::{Allowance, Group, Price, Rivals};
use crate::context::Context;
use crate::observed::code::Point;
use crate::pairs::candidate::{Candidate, Region};

/// The locks of one class so far.
pub(super) struct Locks<'c> {
    context: &'c Context<'c>,
    candidates: &'c [Candidate],
    keys: &'c [Key],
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
    pub(super) fn new(context: &'c Context<'c>, candidates: &'c [Candidate], keys: &'c [Key]) -> Self {
        Self { context, candidates, keys, groups: Vec::new(), of_variable: BTreeMap::new() }
    }

    pub(super) fn into_groups(self) -> Vec<Group> {
        self.groups.into_iter().filter(|group| !group.candidates.is_empty()).collect()
    }

    /// Adds candidates while the allowance pays: by risk, and then the cheapest first. Returns the others, with what their locks would cost.
    pub(super) fn add_within(&mut self, wanted: &BTreeSet<usize>, allowance: Allowance) -> Vec<(usize, f64)> {
        let mut left: Vec<(usize, f64)> = wanted.iter().map(|&n| (n, self.offer(n).price.whole)).collect();
        left.arrange_by(|a, b| self.candidates[a.0].risk.cmp(&self.candidates[b.0].risk).then(a.1.total_cmp(&b.1)));
        left.retain_mut(|(n, cost)| {
            let offer = self.offer(*n);
            let is_paid = allowance.pays(offer.price);
            *cost = offer.price.whole;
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
        let contains = |outer: &Region| region.points().all(|point| outer.points().any(|own| own == point));
        let has_rivals = offer.more.variables.iter().all(|(id, rivals)| group.variables.get(id) >= Some(rivals));
        let has_modes =
            offer.more.usage.iter().all(|(point, more)| group.usage.get(point).is_some_and(|own| own.exclusive >= more.exclusive));
        let is_covered =
            group.key <= offer.more.key && has_rivals && has_modes && (region.is_single() || group.regions.iter().any(contains));
        if is_covered {
            self.accept(offer);
        }
    }

    fn offer(&self, n: usize) -> Offer {
        let (context, candidate, by_mutex) = (self.context, &self.candidates[n], self.keys[n] == Key::Mutex);
        let mut more = Group { key: self.keys[n], candidates: vec![n], risks: set_of([candidate.risk]), ..Group::default() };
        let rivals = if candidate.excludes_readers(context) { Rivals::All } else { Rivals::Writers };
        let mut known = BTreeSet::new();
        for &id in &candidate.variables {
            let lock = self.of_variable.get(&(id, by_mutex)).copied();
            known.extend(lock);
            more.variables.insert(id, rivals);
            if !by_mutex && lock.is_none_or(|lock| self.groups[lock].variables[&id] < rivals) {
                let sites = context.shared.get(id).sites.iter().filter(|site| rivals == Rivals::All || site.effect.writes());
                sites.filter(|site| !blocks(context, site.point)).for_each(|&site| more.add_access(context, site));
            }
        }
        candidate.sites().filter(|site| !by_mutex || candidate.firsts.contains(site)).for_each(|site| more.add_access(context, site));
        if let Ok(region) = &candidate.region {
            more.regions.push(region.clone());
            more.add_region(context, region, |point| by_mutex || rivals == Rivals::All || candidate.is_written_at(context, point));
        }
        let price = Price::of(context, &known.iter().map(|&lock| &self.groups[lock]).collect::<Vec<_>>(), &more);
        Offer { known, more, price }
    }

    fn accept(&mut self, Offer { known, more: mut group, .. }: Offer) {
        known.iter().for_each(|&lock| group.absorb(self.context, std::mem::take(&mut self.groups[lock])));
        self.of_variable.extend(group.variables.keys().map(|&id| ((id, group.key == Key::Mutex), self.groups.len())));
        self.groups.push(group);
    }
}

/// Whether a rival access is a call that waits, or input or output of unknown duration: a lock around it would stall the others.
fn blocks(context: &Context<'_>, point: Point) -> bool {
    let node = context.execution.at(point);
    node.waits >= 0.5
        || context.foreign_waits.contains(&point)
        || (!node.ran && context.code.call(point).is_some_and(|call| matches!(call.blocking, Some(Blocking::Peer | Blocking::Descriptor))))
}
