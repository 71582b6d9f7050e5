//! The functions that work on an object before it is shared, or afterwards.

use model::external::SyncOp;
use model::ids::FunctionId;

use crate::base::sets::Set;
use crate::context::Context;

/// Constructors and destructors of C++, and functions that initialize or destroy a mutex of an object. Those that start threads are left
/// out: what they call afterwards is no longer alone.
pub(super) fn builders(context: &Context<'_>) -> Set<FunctionId> {
    let is_special = |function: FunctionId| {
        let name = (context.options.rules.readable)(&context.code.program.function(function).name);
        let mut path = name.rsplit("::").map(|part| part.split('<').next().unwrap_or(part));
        path.next().zip(path.next()).is_some_and(|(member, class)| member.trim_start_matches('~') == class)
    };
    let builds =
        |&function: &FunctionId| (is_special(function) || manages_a_mutex(context, function)) && !starts_threads(context, function);
    context.code.functions().filter(builds).collect()
}

/// Whether a function initializes or destroys a mutex of an object.
pub(super) fn manages_a_mutex(context: &Context<'_>, function: FunctionId) -> bool {
    let mut syncs = context.code.points(function).filter_map(|point| context.code.call(point)?.sync.as_ref());
    syncs.any(|(operation, places)| *operation == SyncOp::Manage && places.iter().any(|place| !place.is_single_instance()))
}

pub(super) fn starts_threads(context: &Context<'_>, function: FunctionId) -> bool {
    context.code.points(function).any(|point| context.code.call(point).is_some_and(|call| matches!(call.sync, Some((SyncOp::Create, _)))))
}
