//! What each optimization saved, by how often each node ran in the profile.

use model::ids::NodeId;
use model::plan::Saving;
use model::program::Program;

use crate::config::Optimization;
use crate::paper::evidence::counts::Counts;
use crate::paper::placement::Placements;

/// What the first two saved in the placements as they are.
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
