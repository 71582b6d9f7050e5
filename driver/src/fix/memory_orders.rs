//! The search for memory orders that are too weak: make all `seq_cst`, and weaken each again for as long as nothing fails.
//!
//! The gate overrides the orders, so a trial needs no build. Failures that stay with all at `seq_cst` are left to locks.

use std::collections::BTreeMap;

use explorer::protocol::found::FoundFailure;
use explorer::protocol::message::Message;
use explorer::protocol::setup::{End, Setup};
use explorer::runner::watch::{Explored, Requested};
use model::memory::{MemoryModel, Operation, OrderSite, Orders, Overrides, Strengthened};

use super::weaken::{strongest, weakest};
use crate::base::error::Failure;
use crate::build::sources::Sources;
use crate::build::units;
use crate::check::budget::Budget;
use crate::check::causes::{Class, Classes};
use crate::check::exploration::{self, is_failure, location, misses_store};
use crate::check::runner::Runner;
use crate::repair::rounds::Rounds;

/// A trial gets so many times the executions that found a failure, and at least so many.
const EFFORT: u64 = 10;
const LEAST_EXECUTIONS: u64 = 3000;

/// Stronger orders with which no weak-memory failure was found.
pub(crate) struct Strengthening {
    /// Each site with its new orders.
    pub(crate) changes: Vec<(OrderSite, Orders)>,
    /// The search without them, with its weak-memory failures only.
    pub(crate) before: Explored,
    /// The failures that have other causes.
    pub(crate) others: Classes,
    /// The schedules of the last search with these orders, if it found no such failure.
    pub(crate) passed: Option<u64>,
}

/// Whether a failure misses a store, or is a data race that stronger orders would exclude.
fn is_weak(found: &FoundFailure) -> bool {
    misses_store(found) || found.details.iter().any(|message| matches!(message, Message::TooWeak(_)))
}

/// A build under trial.
pub(crate) struct Trials<'a> {
    runner: Runner<'a>,
    sources: Sources<'a>,
    others: Classes,
    rounds: &'a Rounds<'a>,
}

impl<'a> Trials<'a> {
    pub(crate) fn new(runner: &'a Runner<'a>, others: Classes, rounds: &'a Rounds<'a>) -> Self {
        // Data races count, since plain accesses show a missing order in no other way.
        let setup = Setup { races: true, outcomes: false, ..runner.setup() }.in_model(MemoryModel::C11);
        Self { sources: runner.sources(), runner: runner.asking(setup), others, rounds }
    }

    /// A change of one word leaves a failure's line as it is.
    fn class(&self, found: &FoundFailure) -> Class {
        (found.kind, location(found, &self.sources).split(':').take(2).collect::<Vec<_>>().join(":"))
    }

    fn run(&self, overrides: &Overrides, bound: Budget, end: End) -> Result<Explored, Failure> {
        self.rounds.spend(&self.runner.asking(self.runner.setup().until(end)), bound, |runner| {
            exploration::judge(
                &runner.name(),
                runner.request(|process, setup, limits| Requested::overriding(process, setup, overrides, limits))?,
            )
        })
    }

    /// A round without overrides, with its weak-memory failures only.
    pub(crate) fn failures(&mut self) -> Result<Explored, Failure> {
        self.search(&Overrides::default(), self.rounds.round())
    }

    /// A search with its weak-memory failures only.
    fn search(&mut self, overrides: &Overrides, bound: Budget) -> Result<Explored, Failure> {
        loop {
            let end = if self.others.is_empty() { End::FirstFailure } else { End::Strategy };
            let mut explored = self.run(overrides, bound, end)?;
            explored.found.failures.retain(is_failure);
            let others: Classes = explored.found.failures.iter().filter(|found| !is_weak(found)).map(|found| self.class(found)).collect();
            self.others.extend(others);
            explored.found.failures.retain(|found| !self.others.contains(&self.class(found)));
            // Another failure has ended the search early.
            if !(end == End::FirstFailure && !self.others.is_empty() && explored.found.failures.is_empty()) {
                return Ok(explored);
            }
        }
    }

    /// The same without overrides, and beyond the first failure.
    pub(crate) fn all_failures(&self) -> Result<Explored, Failure> {
        let mut explored = self.run(&Overrides::default(), self.rounds.round(), End::Strategy)?;
        explored.found.failures.retain(|found| is_failure(found) && is_weak(found));
        Ok(explored)
    }

    /// Finds stronger orders for the sites that pass the filter. `None` if no failure is found that needs any.
    pub(crate) fn strengthen(mut self, may_change: impl Fn(&OrderSite) -> bool) -> Result<Option<Strengthening>, Failure> {
        let mut sites = units::order_sites(&self.runner.subject.linked)?;
        sites.retain(may_change);
        let overrides = |all: &[Orders]| Overrides(sites.iter().map(|site| site.site).zip(all.iter().copied()).collect());
        let first = |explored: &Explored| explored.found.failures.iter().map(|found| found.first).min();
        let rounds = self.rounds;
        let trial = |first: u64| rounds.executions(first.saturating_mul(EFFORT).max(LEAST_EXECUTIONS.min(rounds.length())));
        let Some(mut before) = (!sites.is_empty()).then(|| self.failures()).transpose()? else {
            return Ok(None);
        };
        let Some(mut effort) = first(&before) else { return Ok(None) };
        let strong = self.run(&overrides(&strongest(&sites)), trial(effort), End::Strategy)?;
        let others: Classes = strong.found.failures.iter().filter(|found| is_failure(found)).map(|found| self.class(found)).collect();
        self.others.extend(others);
        if before.found.failures.iter().any(|found| self.others.contains(&self.class(found))) {
            before = self.failures()?;
        }
        let (stop, mut best) = (self.runner.limits.stop, None);
        let is_over = || stop() || rounds.is_over();
        while best.is_none() && first(&before).is_some() && !stop() {
            let passes =
                |tried: &[Orders]| Ok::<_, Failure>(!is_over() && first(&self.search(&overrides(tried), trial(effort))?).is_none());
            let weakened = weakest(&sites, passes)?;
            // Trials are short. If a whole round shows that they missed something, they get longer.
            let last = self.search(&overrides(&weakened), rounds.at_least(1, effort.saturating_mul(EFFORT)))?;
            match first(&last) {
                Some(later) if weakened != strongest(&sites) => effort = later.max(2 * effort),
                later => best = Some((weakened, later.is_none().then_some(last.counts.schedules))),
            }
        }
        let changes = |best: Vec<Orders>| sites.iter().cloned().zip(best).filter(|(site, orders)| site.orders != *orders).collect();
        Ok(best.filter(|_| !stop()).map(|(best, passed)| Strengthening { changes: changes(best), before, others: self.others, passed }))
    }
}

impl Strengthening {
    /// The changes as a plan has them.
    pub(crate) fn entries(&self) -> impl Iterator<Item = Strengthened> + '_ {
        self.changes.iter().map(|&(ref site, to)| Strengthened { summary: summary(site, to), function: site.function, site: site.site, to })
    }

    /// The changes as the source has them: one for all instances of a template, in the order of the text.
    pub(crate) fn in_source(&self) -> Vec<(&OrderSite, Orders)> {
        let mut places = BTreeMap::new();
        for &(ref site, to) in &self.changes {
            let place =
                (&site.position.file, site.position.line, site.position.column, site.operation, site.orders.order, site.orders.failure);
            let (_, known) = places.entry(place).or_insert((site, to));
            *known = known.join(to);
        }
        places.into_values().collect()
    }
}

/// A change in words.
pub(crate) fn summary(site: &OrderSite, to: Orders) -> String {
    let words = |orders: Orders| match site.operation {
        Operation::Compare => format!("{}/{}", orders.order, orders.failure),
        _ => orders.order.to_string(),
    };
    format!("the {} at {} from {} to {}", site.operation, site.position, words(site.orders), words(to))
}
