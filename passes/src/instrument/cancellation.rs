//! Keeps the cleanups that the passes add from turning an asynchronous cancellation into `std::terminate`.
//!
//! Such a cancellation can unwind from any instruction. The C++ personality routine terminates if that instruction is not in the function's
//! call-site table, and adding a cleanup gives a function such a table. The C routine continues unwinding. But LLVM does not inline across
//! different personality routines, so C's is used only in programs that can enable asynchronous cancellation.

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
