//! Orders candidates so that likely bugs are tried first. None is dropped.

use rustc_hash::FxHashMap;

use super::collect::Analysis;
use super::pattern::{Candidate, Pattern};
use super::variables::{Variables, accesses};
use crate::execution::{EventId, Execution};

/// So many reads before a cut-point are examined.
const READS_EXAMINED: usize = 256;

/// For each thread, its reads of what others wrote, each with that write.
type Communication = Vec<Vec<(EventId, EventId)>>;

pub(super) fn sort(execution: &Execution, variables: &Variables, analysis: &mut Analysis) {
    let communication = communication(execution, variables);
    let score = |candidate: &Candidate| {
        let (first, second) = candidate.window(execution);
        let [from, to] = [first, second].map(|at| execution.events[at].operation.position);
        let calls = execution.frontier(first, second).map_or(0, |(_, calls)| calls);
        // Programmers assume atomicity of what stands close together, above all of a check and the action that depends on it.
        let looseness = from.abs_diff(to).max(1).ilog2() / 2 + calls.min(4) + 2 * u32::from(candidate.pattern != Pattern::StaleRead);
        looseness + 3 * doubts(execution, &communication, candidate) + 8 * u32::from(analysis.observed.contains_key(&candidate.key))
    };
    let mut scored: Vec<(u32, Candidate)> = analysis.candidates.drain(..).map(|candidate| (score(&candidate), candidate)).collect();
    scored.sort_by_key(|(score, candidate)| (*score, candidate.key));
    // Many candidates pause at the same place, and so do much the same.
    let mut pauses = FxHashMap::default();
    for (score, candidate) in &mut scored {
        let earlier: &mut u32 = pauses.entry(execution.events[candidate.pause].operation.site).or_default();
        *score += 2 * *earlier;
        *earlier += 1;
    }
    scored.sort_by_key(|(score, _)| *score);
    analysis.candidates.extend(scored.into_iter().map(|(_, candidate)| candidate));
}

fn communication(execution: &Execution, variables: &Variables) -> Communication {
    let mut writers: Vec<Option<EventId>> = vec![None; variables.count()];
    let mut reads = vec![Vec::new(); execution.threads.len()];
    for (at, event) in accesses(execution) {
        for writer in &mut writers[variables.touched(event)] {
            let source = writer.filter(|&write| event.reads() && execution.events[write].thread() != event.thread());
            reads[event.thread()].extend(source.map(|write| (at, write)));
            if event.writes() {
                *writer = Some(at);
            }
        }
    }
    reads
}

/// How many reads on the way to the cut-point lose the write that they saw, up to two. Each may send its thread down another path.
fn doubts(execution: &Execution, communication: &Communication, candidate: &Candidate) -> u32 {
    let (stopped, moved) = (candidate.pause.min(candidate.events[1]), candidate.pause.max(candidate.events[1]));
    let reads = &communication[execution.events[moved].thread()];
    let before = reads[..reads.partition_point(|&(read, _)| read < moved)].iter().rev().take(READS_EXAMINED);
    let is_target = |read: EventId| candidate.events.iter().any(|&at| execution.events[at].bytes() == execution.events[read].bytes());
    before.filter(|&&(read, write)| write > stopped && !is_target(read)).take(2).map(|_| 1).sum()
}
