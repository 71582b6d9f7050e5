//! The results of the analyses, bundled for the phases that decide, and the questions that several of those ask.

use std::collections::BTreeMap;

use model::external;
use model::ids::{FunctionId, NodeId, SiteKey, VariableId};
use model::profile::Evidence;
use model::program::{Callee, NodeKind, Program};

use crate::base::flow::Flow;
use crate::base::sets::Set;
use crate::calls::{Calls, waits};
use crate::paper::calls::access::Accesses;
use crate::paper::calls::early::Early;
use crate::paper::calls::summary::{Touch, Touching};
use crate::paper::evidence::counts::Counts;
use crate::paper::evidence::exposure::Exposure;
use crate::paper::evidence::observed::Observed;
use crate::variables::variable::Variables;

/// What the phases before found, for this one to read.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Facts<'a> {
    /// The program.
    pub program: &'a Program,
    /// Where its sites stand.
    pub sites: &'a BTreeMap<SiteKey, (FunctionId, NodeId)>,
    /// Its runs.
    pub evidence: &'a Evidence,
    /// How often its nodes ran.
    pub counts: &'a Counts,
    /// Phase 1.
    pub variables: &'a Variables,
    /// Which node accesses what.
    pub accesses: &'a Accesses,
    /// The call graph.
    pub calls: &'a Calls,
    /// Phase 2: why a call of each function may wait.
    pub blocks: &'a [Option<String>],
    /// Which variables offer an opportunity.
    pub exposure: &'a Exposure,
    /// What runs before any thread is started.
    pub early: &'a Early,
    /// By `FunctionId`.
    pub flows: &'a [Flow],
    /// The variables that stand for correlated sets, with what was seen of them.
    pub joint: &'a [Observed<'a>],
}

/// Where an observation belongs.
pub(crate) type Place = (VariableId, FunctionId, NodeId, NodeId);

/// The nodes besides a pair's ends that always access its variable.
pub(crate) fn other_accesses(facts: &Facts<'_>, (variable, function, head, tail): Place) -> Set<NodeId> {
    facts.accesses.must(function, variable).iter().filter(|&node| node != head && node != tail).collect()
}

/// The nodes between a pair's ends, or why no lock may be held over them. Where some ways between the ends may wait, the region is split:
/// the lock is given up as soon as such a way is taken, and what may wait there is named.
pub(crate) fn region(facts: &Facts<'_>, place @ (_, function, head, tail): Place) -> Result<(Set<NodeId>, Option<String>), String> {
    let (flow, mut barred) = (&facts.flows[function.index()], other_accesses(facts, place));
    let mut interior =
        flow.between(head, tail, &barred).ok_or_else(|| "no path leads from one end to the other without another access".to_owned())?;
    let waits = |why: String| format!("its region may wait for another thread or a peer: {why}");
    if let Some(why) = [head, tail].into_iter().find_map(|end| blocks(facts, function, end)) {
        return Err(waits(why));
    }
    let waiting: Vec<(NodeId, String)> = interior.iter().filter_map(|node| Some((node, blocks(facts, function, node)?))).collect();
    let except = waiting.first().map(|(_, why)| why.clone());
    if let Some(why) = &except {
        barred.unite(&waiting.iter().map(|(node, _)| *node).collect());
        interior = flow.between(head, tail, &barred).ok_or_else(|| waits(why.clone()))?;
    }
    for node in [head, tail].into_iter().chain(interior.iter()) {
        if let Some(name) = unknown_code(facts, function, node) {
            return Err(format!("its region calls {name}, which was not captured and may take any time"));
        }
    }
    Ok((interior, except))
}

/// The code outside the program that a node calls, if nothing is known of it: a compressor, say, which would keep all other threads
/// waiting. Only the region's own calls count: what lies deeper is mostly error paths.
pub(crate) fn unknown_code(facts: &Facts<'_>, function: FunctionId, node: NodeId) -> Option<String> {
    let NodeKind::Call(call) = &facts.program.function(function).node(node).kind else { return None };
    let Callee::Direct(name) = &call.callee else { return None };
    let known = call.sync.is_some() || !facts.calls.callees_at(function, node).is_empty() || external::is_quick(name);
    (!known).then(|| name.clone())
}

/// Why a node may wait for another thread or a peer, if it may.
pub(crate) fn blocks(facts: &Facts<'_>, function: FunctionId, node: NodeId) -> Option<String> {
    let NodeKind::Call(call) = &facts.program.function(function).node(node).kind else { return None };
    let callees = facts.calls.callees_at(function, node).iter();
    waits(call).map(str::to_owned).or_else(|| callees.filter_map(|callee| facts.blocks[callee.index()].clone()).next())
}

/// `file:line (function)`.
pub(crate) fn node_text(facts: &Facts<'_>, function: FunctionId, node: NodeId) -> String {
    facts.program.function(function).place_of(node)
}

pub(crate) fn site_text(facts: &Facts<'_>, site: SiteKey) -> String {
    facts.sites.get(&site).map_or_else(|| site.to_string(), |&(function, node)| node_text(facts, function, node))
}

impl Facts<'_> {
    /// Whether a node may touch a variable in some way, itself or in a call.
    pub(crate) fn touches(&self, touching: &mut Touching<'_>, variable: VariableId, function: FunctionId, node: NodeId) -> bool {
        self.touches_itself(touching.how, variable, function, node) || touching.any_may(self.calls.callees_at(function, node), variable)
    }

    pub(crate) fn touches_itself(&self, how: Touch, variable: VariableId, function: FunctionId, node: NodeId) -> bool {
        let own = self.accesses.of_node(function, node).iter();
        own.filter(|access| access.variable == variable).any(|access| how.is(access))
    }
}
