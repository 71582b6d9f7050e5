//! The steps of a C++20 coroutine that is not split yet, which LLVM writes as intrinsics.
//!
//! `await_suspend` is an ordinary call, through a wrapper that the intrinsic names. A suspension is a call that waits, so no region spans it.
//! Not handled: which coroutine a `resume` or a symmetric transfer goes on with.

use crate::llvm::{Function, Instruction};

/// The callee of a suspension's node.
pub(super) const SUSPEND: &str = "llvm.coro.suspend";

/// What one of the intrinsics does.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Step<'m> {
    /// It calls this wrapper of an `await_suspend`. From then on, another thread may resume or destroy the coroutine.
    Await(Function<'m>),
    /// The same, and then it jumps to the coroutine that was returned. The code behind it may never run.
    Transfer(Function<'m>),
    /// The code behind it runs at once, to return, and again when the coroutine is resumed or destroyed.
    Suspend,
    /// A coroutine that was resumed returns here, and not at its `ret`.
    End,
}

impl<'m> Step<'m> {
    pub(crate) fn of(instruction: Instruction<'m>) -> Option<Self> {
        let callee = instruction.callee().filter(|callee| callee.is_intrinsic())?;
        let wrapper = || instruction.argument(2)?.as_function().filter(|wrapper| wrapper.is_defined());
        match &*callee.name() {
            "llvm.coro.await.suspend.void" | "llvm.coro.await.suspend.bool" => wrapper().map(Self::Await),
            "llvm.coro.await.suspend.handle" => wrapper().map(Self::Transfer),
            SUSPEND => Some(Self::Suspend),
            // The other form stands in a cleanup, and unwinding goes on behind it.
            "llvm.coro.end" => instruction.argument(1)?.as_integer().filter(|&unwinds| unwinds == 0).map(|_| Self::End),
            _ => None,
        }
    }

    /// The function that it calls.
    pub(crate) fn wrapper(self) -> Option<Function<'m>> {
        match self {
            Self::Await(wrapper) | Self::Transfer(wrapper) => Some(wrapper),
            Self::Suspend | Self::End => None,
        }
    }

    /// Whether the thread may leave the coroutine here.
    pub(crate) fn leaves(self) -> bool {
        !matches!(self, Self::Await(_))
    }
}
