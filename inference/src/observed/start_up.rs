//! Which code belongs to the start-up of a program.

use std::collections::BTreeSet;

use model::external::SyncOp;
use model::ids::NodeId;
use predictor::ordered::Gather;

use super::code::{Code, Point, descend};
use super::execution::Execution;
use super::spans::{Does, Spans};
use super::threads::callees;
use crate::base::sets::Set;

/// The nodes of a profiled `main` that come before its last creation of a thread, and the functions that only these call. A server may
/// start a logger first, and set up the data of its workers afterwards. A loop that waits or calls back is no start-up.
pub(crate) fn start_up(code: &Code<'_>, execution: &Execution, spans: &Spans) -> BTreeSet<Point> {
    let Some(main) = code.functions().find(|&function| code.program.function(function).name == "main" && !execution.is_open()) else {
        return BTreeSet::new();
    };
    let creations = code.all_points().filter(|&point| code.sync(point) == Some(SyncOp::Create) && execution.at(point).ran);
    let creating = execution.with_callers(creations);
    let earlier = |node| code.flow(main).predecessors(node).iter().copied();
    let before = Set::closure(creating.iter().filter(|point| point.0 == main).flat_map(|point| earlier(point.1)), earlier);
    let serves = |body: &&Set<NodeId>| body.iter().any(|node| spans.has((main, node), Does::WAIT | Does::WAITED | Does::CALLBACK));
    let serving = Vec::from_iter(code.loops(main).values().filter(serves));
    let is_early = |&point: &Point| !serving.iter().any(|body| body.contains(point.1)) && !spans.has(point, Does::WAIT);
    let is_taken = |function| code.program.taken.contains(&code.program.function(function).call_name());
    let callers = |function| (!is_taken(function)).then(|| code.callers(function).to_vec());
    descend(
        code,
        before.iter().map(|node| (main, node)).filter(is_early).gather(),
        |call| callees(code, execution, call).collect(),
        callers,
    )
}
