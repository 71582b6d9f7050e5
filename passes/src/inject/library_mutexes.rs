//! Reports calls on libraries' mutexes (`model::external::mutexes`) to the lock runtime, so that a thread that waits for one keeps its
//! injected locks.
//!
//! Not seen: calls through pointers.

use std::collections::HashMap;

use model::external::SyncOp;
use model::external::mutexes::{self, Body, Row};
use model::notice::{LOCK_HOOK, Notice};

use crate::PassError;
use crate::extract::resolve;
use crate::instrument::behind;
use crate::llvm::{Builder, Function, Instruction, Module, Value};

/// Adds the hooks, and returns the number of calls that got them. What such a function calls itself is part of its own operation.
pub(crate) fn announce_library_mutexes(module: Module<'_>) -> Result<u64, PassError> {
    let rows: HashMap<Function<'_>, &Row> =
        module.functions().filter_map(|function| Some((function, mutexes::find(&function.name())?))).collect();
    let mut announced = 0;
    for function in module.functions().filter(|function| function.is_defined() && !rows.contains_key(function)) {
        let calls = function.instructions().filter(|one| one.is_call() && !one.is_musttail());
        for (call, row) in calls.filter_map(|call| Some((call, *rows.get(&resolve(call.called()).as_function()?)?))).collect::<Vec<_>>() {
            announce(module, &Builder::new(module, function), call, row)?;
            announced += 1;
        }
    }
    Ok(announced)
}

fn announce<'m>(module: Module<'m>, builder: &Builder<'m>, call: Instruction<'m>, row: &Row) -> Result<(), PassError> {
    let (operation, index) = row.operation();
    let pointer = |index| call.argument(index).filter(|argument| argument.ty().is_plain_pointer());
    let Some(mutex) = pointer(index) else { return Ok(()) };
    // Abseil's `LockWhen` is given a condition, and so waits for more than the owner.
    let waits = |notice| Some(if row.body == Body::Prebuilt && pointer(index + 1).is_some() { Notice::Waits } else { notice });
    let result = Some(Value::from(call)).filter(|result| result.ty().integer_bits().is_some());
    let (before, after, success) = match operation {
        SyncOp::Lock => (waits(Notice::Locks), Some(Notice::Locked), None),
        SyncOp::ReadLock => (waits(Notice::LocksShared), Some(Notice::LockedShared), None),
        SyncOp::TryLock => (None, result.and(Some(Notice::Locked)), result),
        SyncOp::TryReadLock => (None, result.and(Some(Notice::LockedShared)), result),
        SyncOp::Unlock => (Some(Notice::Unlocks), None, None),
        SyncOp::Wait => (Some(Notice::Waits), Some(Notice::Waited), None),
        _ => (None, None, None),
    };
    let tell = |mutex, notice: Notice| builder.hook(&LOCK_HOOK, &[mutex, builder.u32(notice as u32)]);
    if let Some(notice) = before {
        builder.before(call);
        tell(mutex, notice);
    }
    if let Some(notice) = after {
        builder.before(behind(call)?);
        tell(success.map_or(mutex, |result| builder.select(builder.is_not_null(result), mutex, module.zero(module.pointer()))), notice);
    }
    Ok(())
}
