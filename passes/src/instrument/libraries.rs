//! Tells the runtimes of calls that lock or unlock a library's mutex, and of others that may order threads unseen. The calls stay.

use std::collections::BTreeSet;

use model::external::SyncOp;
use model::external::handed::{Handed, handed};
use model::external::mutexes::{self, Body};
use model::ids::SiteKey;
use model::notice::{self, Notice};

use crate::Hooks;
use crate::extract::{CallPoint, Target};
use crate::llvm::{Builder, Value};

/// The C++ library counts the owners of an exception by atomics of its own.
const SHARES_EXCEPTION: &str = "_ZNSt15__exception_ptr13exception_ptr10_M_releaseEv";

/// One call of the hook.
#[derive(Clone, Copy)]
pub(super) struct Told<'m> {
    what: Notice,
    address: Value<'m>,
    /// Where the memory at `address` has a pointer to the mutex, if it is not the mutex itself.
    offset: Option<u32>,
    /// The result of an attempt.
    condition: Option<Value<'m>>,
}

/// What is told around a call. `own` has the functions that the program defines.
pub(super) fn notices<'m>(call: &CallPoint<'m>, hooks: Hooks, own: &BTreeSet<String>) -> Vec<Told<'m>> {
    let called = call.instruction.called();
    let (name, told) = (called.name(), |what, address| Told { what, address, offset: None, condition: None });
    let is_prebuilt = matches!(call.target, Target::External(_)) && !own.contains(&name);
    let pointer = |index| call.instruction.argument(index).filter(|argument| argument.ty().is_plain_pointer());
    if let Some(row) = call.external.and_then(|_| mutexes::find(&name)) {
        let (operation, index) = row.operation();
        let is_told = row.body == Body::Inline || (row.body == Body::Prebuilt && is_prebuilt);
        let result = Some(Value::from(call.instruction)).filter(|result| result.ty().integer_bits().is_some());
        let (all, condition): (&[Notice], _) = match operation {
            SyncOp::Lock => (&[Notice::Locks, Notice::Locked], None),
            SyncOp::ReadLock => (&[Notice::LocksShared, Notice::LockedShared], None),
            SyncOp::TryLock if result.is_some() => (&[Notice::Locked], result),
            SyncOp::TryReadLock if result.is_some() => (&[Notice::LockedShared], result),
            SyncOp::Unlock => (&[Notice::Unlocks], None),
            SyncOp::Wait => (&[Notice::Waits, Notice::Waited], None),
            _ => (&[], None),
        };
        let Some(mutex) = pointer(index).filter(|_| is_told) else { return Vec::new() };
        // What is added last stands next to the call.
        let muting = [Notice::Mutes, Notice::Unmutes].map(|what| told(what, mutex)).into_iter().filter(|_| !is_prebuilt);
        return all.iter().map(|&what| Told { condition, ..told(what, mutex) }).chain(muting).collect();
    }
    if !is_prebuilt {
        return Vec::new();
    }
    if let Some(((operation, offsets), section)) = mutexes::critical_section(&name).zip(pointer(0)) {
        let what = if operation == SyncOp::Lock { Notice::Locked } else { Notice::Unlocks };
        return offsets.iter().map(|&offset| Told { offset: Some(offset), ..told(what, section) }).collect();
    }
    let is_told = match hooks {
        // It hears of other calls by what they are handed.
        Hooks::Gate => name == SHARES_EXCEPTION,
        Hooks::Record => false,
        Hooks::RecordInline => handed(&name, called.as_function().is_some_and(|function| function.is_of_c())) == Handed::Anything,
    };
    let object = pointer(0).filter(|_| hooks == Hooks::RecordInline).map(|object| told(Notice::Passes, object));
    [told(Notice::CallsPrebuilt, called)].into_iter().chain(object).filter(|_| is_told).collect()
}

impl<'m> Told<'m> {
    pub(super) fn follows_call(&self) -> bool {
        matches!(self.what, Notice::Locked | Notice::LockedShared | Notice::Waited | Notice::Unmutes)
    }

    /// Whether it comes after the hooks for what the call reads.
    pub(super) fn follows_operands(&self) -> bool {
        matches!(self.what, Notice::CallsPrebuilt | Notice::Passes)
    }

    /// Adds it where the builder stands.
    pub(super) fn add(self, site: SiteKey, builder: &Builder<'m>) {
        let module = builder.module;
        let address = self.offset.map_or(self.address, |offset| builder.behind(self.address, offset));
        let address =
            self.condition.map_or(address, |result| builder.select(builder.is_not_null(result), address, module.zero(module.pointer())));
        let what = self.what as u32 | self.offset.map_or(0, |_| notice::BEHIND);
        builder.hook(&notice::HOOK, &[address, builder.u32(what), builder.u64(site.0)]);
    }
}
