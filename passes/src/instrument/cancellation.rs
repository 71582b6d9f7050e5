//! Keeps the cleanups that the passes add from turning an asynchronous cancellation into `std::terminate`.
//!
//! Such a cancellation can unwind from any instruction. The C++ personality routine terminates if that instruction is not in the function's
//! call-site table, and adding a cleanup gives a function such a table. The C routine continues unwinding. But LLVM does not inline across
//! different personality routines, so C's is used only in programs that can enable asynchronous cancellation. The host of a library may do
//! that unseen, so a library uses it in each function that leads to no handler of its own.

use super::hooks::may_be_shared;
use crate::graph::reachable;
use crate::llvm::{Function, Module};

const C_ROUTINE: &str = "__gcc_personality_v0";

/// Where the threads of a program may be cancelled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Cancellation {
    /// In calls only.
    Deferred,
    /// At any instruction.
    Asynchronous,
}

impl Cancellation {
    /// That of a program of which one part imports these functions.
    pub(crate) fn of(mut imports: impl Iterator<Item = String>) -> Self {
        if imports.any(|name| name == model::external::SETS_CANCEL_TYPE) { Self::Asynchronous } else { Self::Deferred }
    }

    /// Comes before a function gets cleanups. One that has its own keeps its routine.
    pub(crate) fn prepare<'m>(self, module: Module<'m>, function: Function<'m>) {
        if !function.has("nounwind") && (self == Self::Asynchronous || (may_be_shared(module) && !leads_to_handler(function))) {
            function.default_to_personality(module, C_ROUTINE);
        }
    }
}

/// Whether a function or one of its callees in this module has the routine of another language than C.
fn leads_to_handler<'m>(function: Function<'m>) -> bool {
    let callees = |caller: Function<'m>| caller.calls().filter_map(|call| call.callee());
    reachable(vec![function], callees).iter().any(|reached| reached.personality().is_some_and(|routine| routine.name() != C_ROUTINE))
}
