//! How often each node ran in the profile, and from that what each optimization saved.

use std::collections::BTreeMap;

use model::ids::{FunctionId, NodeId, SiteKey};
use model::plan::Saving;
use model::profile::Evidence;
use model::program::Program;
use predictor::ordered::Gather;

use crate::config::Optimization;
use crate::paper::placement::Placements;

/// How often nodes ran in all profiled runs, as far as accesses and the ends of pairs tell.
#[derive(Clone, Debug, Default)]
pub(crate) struct Counts {
    by_site: BTreeMap<SiteKey, u64>,
    /// How many runs.
    pub runs: u64,
}

impl Counts {
    /// Collects them.
    #[must_use]
    pub(crate) fn of(evidence: &Evidence) -> Self {
        let mut by_site: BTreeMap<SiteKey, u64> = evidence.sites.iter().map(|(&site, known)| (site, known.seen)).gather();
        for (pair, (known, _)) in &evidence.pairs {
            for end in [pair.head, pair.tail] {
                let count = by_site.entry(end).or_default();
                *count = (*count).max(known.seen);
            }
        }
        Self { by_site, runs: u64::from(evidence.runs.max(1)) }
    }

    /// How often a node ran; `None` if nothing tells.
    #[must_use]
    pub(crate) fn of_node(&self, program: &Program, function: FunctionId, node: NodeId) -> Option<u64> {
        program.function(function).node(node).site.and_then(|site| self.by_site.get(&site)).copied()
    }
}

/// What the first two saved in the placements as they are.
#[must_use]
pub(crate) fn savings(program: &Program, counts: &Counts, placements: &Placements) -> Vec<Saving> {
    let mut releases = Saving { optimization: Optimization::Releases.to_string(), operations: 0, executions: 0 };
    let mut acquisitions = Saving { optimization: Optimization::Acquisitions.to_string(), operations: 0, executions: 0 };
    for (&(_, function), placement) in &placements.spots {
        let ran = |node: NodeId| counts.of_node(program, function, node).unwrap_or_default() / counts.runs;
        releases.operations += placement.left_out.len() as u64;
        releases.executions += placement.left_out.iter().map(|&(from, ..)| ran(from)).sum::<u64>();
        acquisitions.operations += placement.joined.len() as u64;
        acquisitions.executions += placement.joined.iter().map(|&node| ran(node)).sum::<u64>();
    }
    vec![releases, acquisitions]
}
