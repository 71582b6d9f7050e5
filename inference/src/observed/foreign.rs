//! Finds calls into code without bitcode during which a profiled thread waited or ran the program's work, as in an event loop. A callback
//! into another executable or shared library counts as such a call.
//!
//! The runtime releases a thread's injected locks before each wait that it intercepts. It cannot intercept these waits, so no injected lock
//! may be held across such a call.

use model::external::is_of_libraries;
use model::ids::FunctionId;

use super::code::{Code, Point, is_foreign};
use super::execution::Execution;
use super::shared::Shared;

/// Whether a node is such a call.
pub(super) fn waits_in_library(code: &Code<'_>, execution: &Execution, shared: &Shared, point: Point) -> bool {
    // A comparison or a hash function is part of the call, and so is the program's own allocator.
    let works = |&callee: &FunctionId| {
        !is_of_libraries(&code.program.function(callee).name) && code.points(callee).any(|point| shared.writers.contains(&point))
    };
    let call = execution.at(point);
    if !call.spun && call.waits == 0.0 && call.callees.is_empty() {
        false
    } else if code.is_callback(point) {
        // The runtime in a library sees no call of its host.
        call.spun || (execution.is_open() && call.waits > 0.0 && call.callees.is_empty())
    } else {
        is_foreign(code, point) && (call.spun || call.callees.keys().any(works))
    }
}
