//! Finds the functions that rely on the C library's static data: a buffer that `gmtime` returns, or the position of `strtok`.

use std::collections::BTreeMap;

use model::external::kept::{Kept, kept};
use model::pointer::Flow;
use predictor::ordered::Gather;

use crate::base::sets::{Set, closure};
use crate::held::holds::Holds;
use crate::observed::code::Point;
use crate::uses::users::Users;

/// Each such state with a title and its users, unless they all have an injected lock.
pub(super) fn users(holds: &Holds<'_>, is_locked: &dyn Fn(Point) -> bool) -> Vec<(String, Users)> {
    let (code, mut states) = (&holds.context.code, BTreeMap::<u8, (&str, Users)>::new());
    for (call, name) in code.all_points().filter_map(|point| Some((point, code.callee(point)?))) {
        let state = kept(name).find(|&(state, rw)| rw.writes() && (state.has_static_result() || state == Kept::Tokens));
        let Some((state, _)) = state.filter(|_| !code.calls.is_defined(name)) else { continue };
        let points = if state == Kept::Tokens { vec![call] } else { uses_of_result(holds, call) };
        let points = points.into_iter().filter(|&point| code.is_open(point.0) && !code.is_library(point.0) && code.may_return(point));
        let (_, users) = states.entry(state as u8).or_insert((name, Users::default()));
        users.extend(points.map(|point| (point, true)));
    }
    let lacks_lock = |users: &Users| users.iter().any(|(at, _)| !holds.context.is_within(at, is_locked));
    let lacking = states.into_values().filter(|(_, users)| lacks_lock(users));
    lacking.map(|(name, users)| (format!("the static data of {name}"), users)).collect()
}

/// A call and the later nodes that use its result, also in the callers to which that is returned.
fn uses_of_result(holds: &Holds<'_>, call: Point) -> Vec<Point> {
    let code = &holds.context.code;
    let flows = |(function, _): Point| &code.program.function(function).pointers.flows;
    let derived = |call: Point| {
        let results = flows(call).iter().filter_map(|flow| match *flow {
            Flow::Call { site: site @ Some(_), result, .. } if site == code.node(call).site => result,
            _ => None,
        });
        holds.paths[call.0.index()].derived(results.gather(), &|_, _| false)
    };
    let receivers = |call: Point| {
        let own = derived(call);
        let is_returned = flows(call).iter().any(|flow| matches!(flow, Flow::Return { value } if own.contains(value)));
        is_returned.then(|| holds.context.known_callers(call.0)).into_iter().flatten()
    };
    let uses = |call @ (function, node): Point| {
        let (own, paths) = (derived(call), &holds.paths[function.index()]);
        let later = Set::closure([node], |node| code.flow(function).successors(node).iter().copied());
        let is_use = |&other: &_| other == node || paths.uses_any(other, &own);
        Vec::from_iter(later.iter().filter(is_use).map(|node| (function, node)))
    };
    closure([call], receivers).into_iter().flat_map(uses).collect()
}
