//! Keeps the cleanups that the passes add from turning an asynchronous cancellation into `std::terminate`.
//!
//! Such a cancellation unwinds from any instruction. The personality routine of C++ ends the program at one that is not in its function's
//! table of calls, and a function has such a table once it has a cleanup. That of C passes on. LLVM inlines no function into one with
//! another routine, so C's is used only in programs that can switch asynchronous cancellation on.

use crate::llvm::{Function, Module};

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
        if self == Self::Asynchronous && !function.has("nounwind") {
            function.default_to_personality(module, "__gcc_personality_v0");
        }
    }
}
