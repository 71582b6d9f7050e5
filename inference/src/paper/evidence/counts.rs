//! How often each node ran in the profile.

use std::collections::BTreeMap;

use model::ids::{FunctionId, NodeId, SiteKey};
use model::profile::Evidence;
use model::program::Program;
use predictor::ordered::Gather;

/// How often nodes ran in all profiled runs, as far as accesses and the ends of pairs tell.
#[derive(Clone, Debug, Default)]
pub(crate) struct Counts {
    by_site: BTreeMap<SiteKey, u64>,
    /// How many runs.
    pub runs: u64,
}

impl Counts {
    /// Collects them.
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
    pub(crate) fn of_node(&self, program: &Program, function: FunctionId, node: NodeId) -> Option<u64> {
        program.function(function).node(node).site.and_then(|site| self.by_site.get(&site)).copied()
    }
}
