//! Recognizes code that initializes or tears down mutex-protected data. It is not suspected of a missing lock, since the mutex may not
//! exist at that point.

use model::address::Address;
use model::ids::FunctionId;

use super::builders::starts_threads;
use super::guard::Held;
use super::locking::Operation;
use super::paths::Root;
use crate::base::sets::Set;
use crate::observed::code::Point;

/// Whether a node runs while the guard or its object is built or destroyed, or only once in a profiled program.
pub(crate) fn is_set_up(held: &Held<'_>, point @ (function, _): Point) -> bool {
    held.builds.get(function, |_| manages(held, function) || builds(held, function))
        || (!held.holds.context.execution.is_open() && runs_once(held, point, &mut Set::default()))
}

/// Whether a function itself builds or destroys the guard or its object.
pub(crate) fn is_builder(held: &Held<'_>, function: FunctionId) -> bool {
    held.is_built_by(function) || manages(held, function)
}

/// Whether a node uses an object that a call has returned, and whose mutex its function does not hold.
pub(crate) fn may_be_new(held: &Held<'_>, (function, node): Point) -> bool {
    let paths = &held.holds.paths[function.index()];
    let is_new = |root: Root| matches!(root, Root::Value(_)) && held.holds.at((function, node)).all(|(_, mutex)| mutex.root != root);
    paths.used(node).any(|pointer| is_new(paths.path(pointer).root))
}

/// Whether `main` leads to a node by one chain of calls, through no loop.
fn runs_once(held: &Held<'_>, (function, node): Point, seen: &mut Set<FunctionId>) -> bool {
    let (context, code) = (held.holds.context, &held.holds.context.code);
    let is_entered_once = match Vec::from_iter(context.known_callers(function).take(2))[..] {
        [] => code.program.function(function).name == "main",
        [call] => code.callee(call).is_some() && seen.insert(function) && runs_once(held, call, seen),
        _ => false,
    };
    is_entered_once && code.loop_around(function, node, node).is_none()
}

/// Whether a function builds or destroys the guard's object, or only such functions call it. A `clear` that the constructor shares with a
/// caller that never ran is none. If it never ran itself, its callers must lie in its own module.
fn builds(held: &Held<'_>, function: FunctionId) -> bool {
    let (context, execution, mut is_building) = (held.holds.context, &held.holds.context.execution, true);
    let module = |function: FunctionId| &context.code.program.function(function).module;
    Set::closure([function], |own| {
        if !is_building || held.is_built_by(own) || (manages(held, own) && !starts_threads(context, own)) {
            return Vec::new();
        }
        let known = Vec::from_iter(context.known_callers(own).map(|call| call.0));
        let is_known = !execution.callers(own).is_empty() || known.iter().all(|&caller| module(caller) == module(own));
        is_building = is_known && !known.is_empty() && !execution.is_called_from_outside(own);
        known
    });
    is_building
}

/// Whether a function initializes or destroys the guard, or stores the pointer to it.
fn manages(held: &Held<'_>, function: FunctionId) -> bool {
    let code = &held.holds.context.code;
    let mut written = code.points(function).flat_map(|point| code.node(point).accesses()).filter(|access| access.rw.writes());
    held.holds.operations(function, held.guard).any(|(_, operation)| operation == Operation::Manage)
        || matches!(held.guard, Address::Behind { pointer, .. } if written.any(|access| Address::of(&access.place).as_ref() == Some(pointer)))
}
