//! Finds the mutex that some pairs of the profile have forgotten, and the nodes that must take it. Other claims name both themselves.
//!
//! A mutex is identified only by its global or field. Accesses that hold it are assumed to hold the instance of the accessed object, unless
//! two of them raced, as they can under different stripes of a table.

use std::collections::BTreeSet;

use model::address::Address;
use model::ids::FunctionId;
use model::pair::Meeting;
use model::plan::Key;
use predictor::ordered::{Arrange, Gather};

use super::group::Group;
use super::mutex::held_from;
use crate::claim::Part;
use crate::context::Context;
use crate::held::classes::MutexId;
use crate::held::holds::Holds;
use crate::locate::MutexCalls;
use crate::observed::code::{Point, Site, climb};
use crate::observed::spans::Does;
use crate::policy::LONGEST_REGION_NS;
use crate::regions::region::Region;
use crate::sources::pairs::candidate::{Candidate, Unit};

/// One mutex as the mechanism of one lock.
pub(crate) struct Forgotten<'a> {
    context: &'a Context<'a>,
    candidates: &'a [Candidate],
    group: &'a Group,
    holds: &'a Holds<'a>,
    guard: MutexId,
    /// How the accesses reach it.
    pub(crate) address: Address,
}

/// Whether a node can compute the mutex's address.
type Locates<'l> = &'l dyn Fn(Point) -> bool;

impl<'a> Forgotten<'a> {
    /// The mutexes that may serve a lock, the one that most functions hold first.
    pub(crate) fn all(holds @ Holds { context, .. }: &'a Holds<'a>, candidates: &'a [Candidate], group: &'a Group) -> Vec<Self> {
        // Exclusive regions keep a lock of their own. Single accesses take the mutex of one of them, which also lasts until its thread waits.
        let is_constraint = group.candidates.iter().any(|&n| candidates[n].unit == Unit::Constraint);
        let evidence: Vec<Point> = match group.key {
            Key::Mutex => Vec::new(),
            _ if context.target.mutex_calls != MutexCalls::Seen => Vec::new(),
            _ if is_constraint && !group.regions.iter().all(Region::is_single) => Vec::new(),
            _ if is_constraint => group.regions.iter().map(Region::head).collect(),
            _ => group.accesses().filter(|&point| context.execution.at(point).ran).collect(),
        };
        let holders = holds.holders(context.execution.with_callers(evidence));
        let way = |guard, address| Self { context, candidates, group, holds, guard, address };
        let ways = holders.keys().flat_map(|&guard| holds.routes(guard).iter().map(move |address| way(guard, address.clone())));
        let mut ways = Vec::from_iter(ways.filter(Self::fits));
        ways.arrange_by_key(|Self { guard, address, .. }| {
            (std::cmp::Reverse(holders[guard].len()), matches!(address, Address::Behind { .. }), matches!(address, Address::Global { .. }))
        });
        ways
    }

    /// Whether it is the mutex of the data, and no access would take it under another. That would order two that the program keeps apart.
    fn fits(&self) -> bool {
        self.group.accesses().all(|point| !self.holds.is_locked(point) || self.is_guarded(point))
            && !self.holds.is_unshared(self.guard)
            && !self.has_racing_holders()
            && !self.was_missing()
    }

    /// The nodes that might have to take it.
    pub(crate) fn places(&self) -> BTreeSet<Point> {
        let callers = |function| self.holds.context.known_callers(function).filter(|&call| !self.holds(call) && self.is_short(call));
        climb(self.group.accesses().chain(self.group.regions.iter().map(Region::head)), callers, |point| !self.holds(point))
    }

    /// The lock with this mutex, unless some access can neither hold nor take it, or most would have to take it.
    pub(crate) fn lock(&self, locates: Locates<'_>) -> Option<Group> {
        let (context, old) = (self.context, self.group);
        let (inside, mut takers) = (old.held_on_arrival(context), BTreeSet::new());
        for point in old.accesses() {
            if self.is_guarded(point) && (self.ran_locked(point) || !locates(point)) {
                continue;
            } else if locates(point) {
                takers.insert(point);
            } else if !inside.contains(&point) {
                self.take_in_callers(point.0, locates, &mut takers, &mut BTreeSet::new())?;
            }
        }
        let (data, candidates, risks, mut part) = (old.data.clone(), old.candidates.clone(), old.risks.clone(), Part::default());
        let mut new = Group { key: Key::Mutex, address: Some(self.address.clone()), data, candidates, risks, ..Group::default() };
        for &n in &old.candidates {
            let (candidate, region) = (&self.candidates[n], self.candidates[n].region.as_ref().ok()?);
            if self.is_enclosed(candidate, region, &takers) {
                new.enclosed.insert(n);
                continue;
            }
            let firsts: Vec<Point> = candidate.firsts.iter().map(|site| site.point).collect();
            let firsts = if !firsts.is_empty() && firsts.iter().all(|&first| locates(first)) { firsts } else { vec![region.head()] };
            if firsts.iter().all(|&first| locates(first)) {
                takers.extend(firsts);
            } else if !inside.contains(&region.head()) {
                return None;
            }
            part.regions.push(region.clone());
        }
        new.cover(context, held_from(takers.iter().copied(), part));
        let known = old.accesses().chain(old.regions.iter().map(Region::head));
        let holders: BTreeSet<FunctionId> =
            context.execution.with_callers(known).into_iter().filter(|&point| self.holds(point)).map(|point| point.0).gather();
        let forgetful: BTreeSet<FunctionId> = takers.iter().filter(|&&point| context.execution.at(point).ran).map(|point| point.0).gather();
        (!takers.is_empty() && forgetful.len() <= holders.len()).then_some(new)
    }

    /// Whether two accesses raced although each held a mutex of this name. Then that is not the mutex of their data.
    fn has_racing_holders(&self) -> bool {
        let own: BTreeSet<Point> = self.group.accesses().gather();
        let is_holder = |site: &Site| own.contains(&site.point) && self.is_guarded(site.point) && self.context.totals.is_locked(site);
        self.context.totals.conflicts.iter().any(|((a, b), meeting)| *meeting == Meeting::Unordered && is_holder(a) && is_holder(b))
    }

    /// Whether code that locks through the pointer ran unlocked. The pointer then led to no mutex, or to one that was destroyed.
    fn was_missing(&self) -> bool {
        matches!(self.address, Address::Behind { .. })
            && self.group.accesses().any(|point| self.is_guarded(point) && !self.ran_locked(point))
    }

    /// Has each call of a function hold or take the mutex, or else the calls that lead to it.
    fn take_in_callers(
        &self,
        function: FunctionId,
        locates: Locates<'_>,
        takers: &mut BTreeSet<Point>,
        seen: &mut BTreeSet<FunctionId>,
    ) -> Option<()> {
        if !seen.insert(function) {
            return Some(());
        }
        self.holds.context.known_callers(function).next()?;
        self.holds.context.known_callers(function).filter(|&call| !self.is_guarded(call)).try_for_each(|call| {
            match (self.is_short(call), locates(call)) {
                (false, _) => None,
                (true, true) => Some(_ = takers.insert(call)),
                (true, false) => self.take_in_callers(call.0, locates, takers, seen),
            }
        })
    }

    /// Whether a pair needs no scope: the mutex is held or taken around it, and stays so.
    fn is_enclosed(&self, candidate: &Candidate, region: &Region, takers: &BTreeSet<Point>) -> bool {
        let is_around = |point| self.holds(point) || (point != region.head() && takers.contains(&point));
        let is_held = self.holds.context.is_within(region.head(), is_around);
        is_held && candidate.sites().all(|site| !takers.contains(&site.point)) && !region.spans(self.context, Does::SECTION | Does::UNLOCK)
    }

    /// Whether a node's own function holds the mutex there.
    fn holds(&self, point: Point) -> bool {
        self.holds.has(self.guard, point)
    }

    /// Whether it does, or all its callers do.
    fn is_guarded(&self, point: Point) -> bool {
        self.holds.context.is_within(point, |own| self.holds(own))
    }

    /// The code may lock on some paths only, so the runs have the last word.
    fn ran_locked(&self, point: Point) -> bool {
        self.context.totals.recorded(point).all(|site| self.context.totals.is_locked(&site))
    }

    /// Whether the mutex may be held over a whole call.
    fn is_short(&self, call: Point) -> bool {
        let Context { code, execution, spans, .. } = self.context;
        code.is_open(call.0) && !spans.has(call, Does::ENDS_TAKING) && execution.at(call).time <= LONGEST_REGION_NS
    }
}
