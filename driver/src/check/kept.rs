//! Lists the access pairs that a plan keeps atomic, so that schedules can be checked for violations (atomicity safety: Weeratunge, Zhang
//! and Jagannathan, "Accentuating the Positive", theorem 2).
//!
//! A plan identifies a pair by its *frontier*: the two operations in one function that make the accesses, directly or through calls. The
//! profile maps frontiers to accesses. Accesses that also belong to an unenforced frontier are left out, since a schedule has no call
//! frames to tell the two apart. So are pairs that are not enforced on paths that block, and pairs across correlated variables, whose
//! accesses are to different memory.

use std::collections::{BTreeMap, BTreeSet};

use explorer::protocol::found::Interleaved;
use explorer::violation::Pairs;
use model::ids::{FunctionKey, NodeId, SiteKey};
use model::pair::Atomicity;
use model::plan::Plan;
use model::profile::Evidence;
use model::program::Program;

use crate::build::sources::Sources;

/// The pairs of accesses that the enabled locks of `plan` keep.
pub(crate) fn kept(program: &Program, evidence: &Evidence, plan: &Plan) -> Pairs {
    let nodes = |function: FunctionKey, node: NodeId| {
        let function = program.functions.iter().find(|known| known.key == function)?;
        function.nodes.get(node.index())?.site
    };
    let mut frontiers: BTreeMap<(SiteKey, SiteKey), Atomicity> = BTreeMap::new();
    for pair in plan
        .locks
        .iter()
        .filter(|lock| lock.enabled)
        .flat_map(|lock| &lock.pairs)
        .filter(|pair| pair.except.is_none() && pair.ends_at.is_empty())
    {
        if let (Some(head), Some(tail)) = (nodes(pair.function, pair.head), nodes(pair.function, pair.tail)) {
            let known = frontiers.entry((head, tail)).or_insert(pair.atomicity);
            *known = known.meet(pair.atomicity);
        }
    }
    let mut pairs = Pairs::new();
    let mut elsewhere: BTreeSet<(SiteKey, SiteKey)> = BTreeSet::new();
    for key in evidence.pairs.keys() {
        let accesses = (key.first, key.second);
        match frontiers.get(&(key.head, key.tail)) {
            Some(&atomicity) => {
                let known = pairs.entry(accesses).or_insert(atomicity);
                *known = known.meet(atomicity);
            }
            None => {
                elsewhere.insert(accesses);
            }
        }
    }
    pairs.retain(|accesses, _| !elsewhere.contains(accesses));
    pairs
}

/// A pair that was interleaved, in words.
pub(crate) fn sentence(found: &Interleaved, sources: &Sources<'_>) -> String {
    let place = |site| sources.position(site).unwrap_or("?");
    let variable = sources.variable(found.first).unwrap_or("memory behind a pointer");
    format!("{variable}: {} .. {}, by {}", place(found.first), place(found.second), place(found.remote))
}
