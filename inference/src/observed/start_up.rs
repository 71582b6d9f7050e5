//! Which code belongs to the start-up of a program.

use std::collections::BTreeSet;

use model::external::SyncOp;
use model::ids::NodeId;
use predictor::ordered::Gather;

use super::code::{Code, Point};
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
    let mut found: BTreeSet<Point> = before.iter().map(|node| (main, node)).filter(is_early).gather();
    let (mut work, mut entered) = (Vec::from_iter(found.iter().copied()), Set::default());
    while let Some(call) = work.pop() {
        for callee in callees(code, execution, call) {
            let is_taken = code.program.taken.contains(&code.program.function(callee).call_name());
            if !entered.contains(callee) && !is_taken && code.callers(callee).iter().all(|call| found.contains(call)) {
                entered.insert(callee);
                found.extend(code.points(callee));
                work.extend(code.points(callee));
            }
        }
    }
    found
}
