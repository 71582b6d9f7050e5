//! A pair that another thread could interleave, and what becomes of it.

use std::collections::BTreeSet;
use std::fmt;

use model::ids::{NodeId, VariableId};
use model::repair::Risk;

use crate::base::sets::Set;
use crate::context::Context;
use crate::observed::code::{Point, Site};
use crate::observed::totals::{Counts, Frontier, Remotes};

/// Where a candidate comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Unit {
    /// One call of library code.
    Call,
    /// Two consecutive accesses to one address.
    Address,
    /// A loop over the elements of a structure.
    Walk,
    /// Two accesses to correlated variables.
    Link,
    /// A region that a failing schedule asks for.
    Constraint,
}

/// The code over which a lock is held.
#[derive(Clone, Debug)]
pub(crate) struct Region {
    pub(crate) frontier: Frontier,
    pub(crate) interior: Set<NodeId>,
    /// Nodes at which paths from head to tail leave it.
    pub(crate) ends_at: Vec<NodeId>,
    /// One of those that waits.
    pub(crate) except: Option<NodeId>,
    /// Its nodes that ran, each with its executions within the region in one run.
    pub(crate) executions: Vec<(NodeId, f64)>,
    /// Nanoseconds of one hold.
    pub(crate) length: f64,
}

/// Why a candidate gets no lock.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Refusal {
    Waits,
    /// Its length in nanoseconds.
    RunsLong(f64),
    SpansIterations,
    SpansJob,
    /// In how many passing runs.
    Excused(usize),
    /// The predicted overhead in percent.
    OverBudget(f64),
    /// Its lock must be taken before a mutex of the program everywhere, and that is over budget.
    HoistOverBudget,
    /// Lock operations in one run.
    OverVariableBudget(f64),
    Threshold(&'static str),
    Ignored,
}

/// All accesses of some variables under one frontier.
#[derive(Clone, Debug)]
pub(crate) struct Candidate {
    pub(crate) unit: Unit,
    pub(crate) frontier: Frontier,
    pub(crate) variables: BTreeSet<VariableId>,
    pub(crate) firsts: BTreeSet<Site>,
    pub(crate) seconds: BTreeSet<Site>,
    pub(crate) counts: Counts,
    pub(crate) remotes: Remotes,
    pub(crate) risk: Risk,
    /// Whether failing runs point at it or at its variables, however weakly.
    pub(crate) suspected: bool,
    pub(crate) region: Result<Region, Refusal>,
}

impl Region {
    pub(crate) fn points(&self) -> impl Iterator<Item = Point> + '_ {
        let Frontier { function, head, tail } = self.frontier;
        [head, tail].into_iter().chain(self.interior.iter()).map(move |node| (function, node))
    }
}

impl Candidate {
    /// One without accesses, and without a region yet.
    pub(crate) fn new(unit: Unit, frontier: Frontier) -> Self {
        Self {
            unit,
            frontier,
            variables: BTreeSet::new(),
            firsts: BTreeSet::new(),
            seconds: BTreeSet::new(),
            counts: Counts::default(),
            remotes: Remotes::new(),
            risk: Risk::UnrunWrite,
            suspected: false,
            region: Err(Refusal::SpansIterations),
        }
    }

    /// Adds two accesses of some variables.
    pub(crate) fn add(&mut self, context: &Context<'_>, [first, second]: [Site; 2], variables: &[VariableId], counts: &Counts) {
        self.firsts.insert(first);
        self.seconds.insert(second);
        self.variables.extend(variables);
        self.counts.add(counts);
        if variables.iter().any(|&id| context.shared.get(id).conflicted) {
            let races = [first, second].into_iter().any(|site| context.shared.conflicts(site).races);
            self.risk = self.risk.min(if races { Risk::Race } else { Risk::Opportunity });
        }
    }

    pub(crate) fn add_remotes(&mut self, remotes: Option<&Remotes>) {
        remotes.into_iter().flatten().for_each(|(remote, more)| self.remotes.entry(*remote).or_default().add(more));
    }

    pub(crate) fn head(&self) -> Point {
        (self.frontier.function, self.frontier.head)
    }

    pub(crate) fn tail(&self) -> Point {
        (self.frontier.function, self.frontier.tail)
    }

    pub(crate) fn sites(&self) -> impl Iterator<Item = Site> + '_ {
        self.firsts.iter().chain(&self.seconds).copied()
    }

    /// Whether a node writes one of its variables, itself or in a call.
    pub(crate) fn is_written_at(&self, context: &Context<'_>, point: Point) -> bool {
        self.variables.iter().any(|&id| context.shared.get(id).writers.contains(&point))
    }

    /// Whether readers must be kept out too, since they could see half of an update.
    pub(crate) fn excludes_readers(&self, context: &Context<'_>) -> bool {
        self.firsts.iter().any(|site| site.effect.writes()) || self.is_written_at(context, self.head())
    }

    /// Whether every rival holds a lock in common with the access that it conflicts with.
    pub(crate) fn has_locked_rivals(&self, context: &Context<'_>) -> bool {
        let readers_matter = self.excludes_readers(context);
        let mut conflicts = self.sites().map(|site| context.shared.conflicts(site));
        !conflicts.any(|known| known.unlocked_writer || (readers_matter && known.unlocked_reader))
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Waits => f.write_str("the thread waits between the two accesses"),
            Self::RunsLong(ns) => write!(f, "the region runs long (about {:.0} µs), so a lock would serialize the threads", ns / 1000.0),
            Self::SpansIterations => f.write_str("it spans iterations of a loop, so it is not one unit of work"),
            Self::SpansJob => f.write_str("it encloses work that threads do in parallel"),
            Self::Excused(runs) => write!(f, "it was interleaved without harm (passing runs: {runs})"),
            Self::OverBudget(percent) => write!(f, "over the time budget: its lock would add {percent:.2}% (--max-overhead)"),
            Self::HoistOverBudget => {
                f.write_str("over the time budget: its lock would have to be taken before a busy mutex (--max-overhead)")
            }
            Self::OverVariableBudget(count) => write!(f, "over budget: {count:.0} lock operations a run on its variable (--budget)"),
            Self::Ignored => f.write_str("atomfix.toml says to ignore it"),
            Self::Threshold(option) => write!(f, "it is below the threshold of {option}"),
        }
    }
}
