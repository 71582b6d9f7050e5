//! Which threads may run each function of a program. A call through a pointer that never ran is not followed, since pointer analysis lets
//! it reach most of a large program.

use model::ids::{FunctionId, NodeId};
use predictor::ordered::set_of;

use super::code::{Code, Point};
use super::execution::Execution;
use crate::base::sets::Set;

/// By function: the *roots* that lead to it beside other threads. A root is `main`, or a function that only libraries call, as they do
/// the first function of a thread.
pub(crate) struct Roots(Vec<Set<FunctionId>>);

impl Roots {
    pub(crate) fn of(code: &Code<'_>, execution: &Execution) -> Self {
        let mut roots = vec![Set::default(); code.flows.len()];
        let is_called = |function| code.callers(function).iter().any(|call| !code.is_library(call.0));
        let is_root = |&function: &FunctionId| match execution.at((function, NodeId(0))) {
            entry if entry.ran => execution.callers(function).is_empty(),
            entry => entry.threaded && !is_called(function),
        };
        let threaded = |function| code.points(function).filter(|&point| execution.at(point).threaded);
        let called =
            Vec::from_iter(code.calls.functions().map(|own| set_of(threaded(own).flat_map(|call| callees(code, execution, call)))));
        for (number, root) in code.functions().filter(is_root).enumerate() {
            let reached = Set::closure([root], |function| called[function.index()].iter().copied());
            // Roots are numbered among themselves, so that the sets stay short.
            reached.iter().for_each(|function| _ = roots[function.index()].insert(FunctionId::new(number)));
        }
        Self(roots)
    }

    /// Whether some thread may run a function.
    pub(crate) fn is_reached(&self, function: FunctionId) -> bool {
        !self.0[function.index()].is_empty()
    }

    /// Whether one thread may run both.
    pub(crate) fn have_one(&self, one: FunctionId, other: FunctionId) -> bool {
        self.0[one.index()].meets(&self.0[other.index()])
    }
}

/// The functions of the program that a node has entered, or calls directly.
pub(super) fn callees<'a>(code: &'a Code<'_>, execution: &'a Execution, call: Point) -> impl Iterator<Item = FunctionId> + 'a {
    let is_direct = code.callee(call).is_some_and(|name| code.calls.is_defined(name));
    let direct = if is_direct { code.calls.callees_at(call.0, call.1) } else { &[] };
    execution.at(call).callees.keys().chain(direct).copied().filter(|&callee| !code.is_library(callee))
}
