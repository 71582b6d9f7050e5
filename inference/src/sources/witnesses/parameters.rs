//! Finds the functions that use a global as a parameter: they set it, and then call code that reads it. Such a value has to last from the
//! write to the read, in whatever callees those lie.
//!
//! A call sets the global if its callee does on every path, so a lazy initialization does not. It reads the global if its callee may do so
//! before it has set it.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::{FunctionId, NodeId};
use model::program::{NodeKind, Place};
use predictor::ordered::Gather;

use crate::base::sets::Set;
use crate::held::holds::{Holds, callees};
use crate::observed::code::Point;
use crate::uses::effects::Reach;
use crate::uses::row::Uses;
use crate::uses::users::Users;

/// The nodes of those functions that set the global, and those that read what these have set. All count as writes.
pub(super) fn passers(holds: &Holds<'_>, uses: &Uses<'_>) -> Users {
    let (context, code) = (holds.context, &holds.context.code);
    let updates: BTreeSet<Point> = uses.updates().gather();
    let is_whole = uses.reach == Reach::Itself && matches!(uses.place, Place::Global { .. });
    let (mut setting, mut passed) = (BTreeMap::<FunctionId, Set<NodeId>>::new(), BTreeMap::<FunctionId, Set<NodeId>>::new());
    for write @ (function, node) in uses.writes().filter(|write| uses.record().is_none() && !updates.contains(write)) {
        // A store to one element sets no array, but a loop of them does.
        let filling = code.loops(function).iter().filter(|(_, body)| !is_whole && body.contains(node)).map(|(&header, _)| header);
        let own = Vec::from_iter(filling.chain((is_whole || code.call(write).is_some()).then_some(node)));
        if !own.is_empty() {
            setting.entry(function).or_default().insert(node);
            passed.entry(function).or_default().extend(own);
        }
    }
    let unset = |function: FunctionId, passed: &BTreeMap<FunctionId, Set<NodeId>>| {
        let (flow, passed) = (code.flow(function), passed.get(&function));
        let goes_on = |node: NodeId| passed.is_none_or(|passed| !passed.contains(node));
        Set::closure([NodeId(0)], |node| goes_on(node).then(|| flow.successors(node)).into_iter().flatten().copied())
    };
    let (mut work, mut setters) = (Vec::from_iter(passed.keys().copied()), Set::default());
    while let Some(function) = work.pop() {
        if unset(function, &passed).iter().all(|node| code.node((function, node)).kind != NodeKind::Return) && setters.insert(function) {
            for (caller, node) in holds.context.known_callers(function).filter(|&call| callees(context, call) == [function]) {
                [&mut setting, &mut passed].into_iter().for_each(|nodes| _ = nodes.entry(caller).or_default().insert(node));
                work.push(caller);
            }
        }
    }
    let unset: BTreeMap<FunctionId, Set<NodeId>> = passed.keys().map(|&function| (function, unset(function, &passed))).gather();
    let is_unset = |(function, node): Point| unset.get(&function).is_none_or(|nodes| nodes.contains(node));
    let reads = uses.sites().filter(|site| !site.effect.writes()).map(|site| site.point).chain(updates.iter().copied());
    let mut found = Users::default();
    for read @ (function, _) in holds.context.with_known_callers(reads, is_unset) {
        if !is_unset(read) && code.is_open(function) && !code.is_library(function) && code.may_return(read) {
            found.extend(setting[&function].iter().chain([read.1]).map(|node| ((function, node), true)));
        }
    }
    found
}
