//! Which functions can have a second body: for idle locks, or for watched calls.

use crate::llvm::{Function, Value};

pub(super) fn can_be_copied(function: Function<'_>) -> bool {
    has_movable_code(function) && !function.is_for_inlining()
}

/// Assembly may define a symbol, and a copy may have another frame.
pub(super) fn has_movable_code(function: Function<'_>) -> bool {
    let is_unique = |callee: Value<'_>| {
        callee.assembly().is_some_and(|text| !text.is_empty())
            || ["llvm.returnaddress", "llvm.frameaddress"].iter().any(|intrinsic| callee.name().starts_with(intrinsic))
    };
    let is_plain = !function.is_coroutine() && !function.calls_returning_twice();
    is_plain && !function.instructions().any(|one| one.is_call() && is_unique(one.called()))
}
