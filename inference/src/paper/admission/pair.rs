//! The result of admission: the pairs that get a lock, and those that were refused.

use std::collections::BTreeSet;

use model::ids::{FunctionId, NodeId, VariableId};
use model::pair::Atomicity;
use model::plan::Refused;
use predictor::ordered::{Arrange, Gather};

use crate::base::sets::Set;
use crate::paper::facts::{Facts, node_text};

/// A pair that gets a lock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct AdmittedPair {
    /// Which variable.
    pub variable: VariableId,
    /// The function of both ends.
    pub function: FunctionId,
    /// The first end.
    pub head: NodeId,
    /// The second end.
    pub tail: NodeId,
    /// READ or EXCLUSIVE.
    pub atomicity: Atomicity,
    /// How often it was seen.
    pub seen: u64,
    /// In how many of these another thread was near enough to interleave.
    pub near: u64,
    /// By how many threads.
    pub threads: u32,
    /// In how many runs.
    pub runs: u32,
    /// The nodes between the ends, on ways that do not wait.
    pub interior: Set<NodeId>,
    /// What may wait on the other ways, if there are any.
    pub except: Option<String>,
}

impl AdmittedPair {
    /// What tells it from other pairs.
    pub(crate) fn key(&self) -> (VariableId, FunctionId, NodeId, NodeId) {
        (self.variable, self.function, self.head, self.tail)
    }

    /// Whether its lock is to be held while `node` runs.
    pub(crate) fn covers(&self, node: NodeId) -> bool {
        node == self.head || node == self.tail || self.interior.contains(node)
    }
}

/// What became of the observed pairs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Admission {
    /// Sorted by (variable, function, head, tail).
    pub pairs: Vec<AdmittedPair>,
    /// Sorted.
    pub refused: Vec<Refused>,
    /// Pairs that a remote write interleaved.
    pub interleaved: u64,
    /// Pairs that the program's locks guarantee.
    pub guaranteed: u64,
    /// Pairs on memory that one thread used.
    pub private: u64,
    /// Pairs on memory that threads hand to each other, so that nothing could come between.
    pub handed_over: u64,
    /// Pairs on memory that is written only before others read it.
    pub constant: u64,
    /// Pairs that end before any thread is started.
    pub early: u64,
    /// Observations of sites that the program does not have.
    pub unknown: u64,
    /// Pairs whose ends are fields of unrelated types: memory that the program used twice.
    pub unrelated: u64,
    /// Variables that more than one thread used.
    pub shared: Set<VariableId>,
    /// Those of them that no lock protects at all their accesses.
    pub unprotected: Set<VariableId>,
}

impl Admission {
    /// Moves pairs to the refused ones.
    pub(crate) fn give_up(&mut self, facts: &Facts<'_>, refused: &[(AdmittedPair, String)]) {
        let gone: BTreeSet<_> = refused.iter().map(|(pair, _)| pair.key()).gather();
        self.pairs.retain(|pair| !gone.contains(&pair.key()));
        for (pair, why) in refused {
            let ends = (node_text(facts, pair.function, pair.head), node_text(facts, pair.function, pair.tail));
            self.refused.push(refusal(facts, Some(pair.variable), ends, pair.seen, why));
        }
        self.refused.arrange_by(Ord::cmp);
    }
}

/// A pair that gets no lock, for the report.
pub(crate) fn refusal(facts: &Facts<'_>, variable: Option<VariableId>, (from, to): (String, String), seen: u64, why: &str) -> Refused {
    let variable = variable.map_or_else(|| "?".to_owned(), |variable| facts.variables.get(variable).to_string());
    Refused { why: why.to_owned(), risk: None, variable, from, to, seen }
}
