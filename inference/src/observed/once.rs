//! The code that runs as a one-time initializer: of a local static, or under `pthread_once` and `call_once`.
//!
//! The library orders it before every use, by means that the recorder does not see.

use std::collections::BTreeSet;

use model::external::{self, Attribute};
use model::ids::{FunctionId, NodeId};
use predictor::ordered::Gather;

use super::code::{Code, Point, descend};
use super::execution::Execution;
use crate::base::sets::Set;

/// The nodes that ran within such initializers only.
pub(crate) fn initializers(code: &Code<'_>, execution: &Execution) -> BTreeSet<Point> {
    let is_once = |name: &str| external::has(name, Attribute::Once);
    let mut found: BTreeSet<Point> = code.functions().flat_map(|function| guarded(code, function)).gather();
    found.extend(code.all_points().filter(|&point| code.callee(point).is_some_and(is_once)));
    descend(code, found, |call| execution.at(call).callees.keys().copied().collect(), |callee| Some(execution.callers(callee).to_vec()))
}

/// The nodes of a function between the acquisition of a static's guard and its release.
fn guarded(code: &Code<'_>, function: FunctionId) -> Vec<Point> {
    let calls = |attribute| -> Vec<NodeId> {
        code.points(function)
            .filter(|&point| code.callee(point).is_some_and(|name| external::has(name, attribute)))
            .map(|(_, node)| node)
            .collect()
    };
    let (acquires, releases) = (calls(Attribute::AcquiresGuard), calls(Attribute::ReleasesGuard));
    let barred: Set<NodeId> = acquires.iter().chain(&releases).copied().collect();
    let regions = acquires.iter().flat_map(|&from| releases.iter().map(move |&to| (from, to)));
    let insides = regions.filter_map(|(from, to)| code.flow(function).between(from, to, &barred));
    insides.flat_map(|inside| inside.iter().map(|node| (function, node)).collect::<Vec<_>>()).collect()
}
