//! Where hardened code finds a precaution's watch record, and its tests of that.

use model::evidence::Evidence;
use model::ids::LockId;
use model::plan::Plan;
use model::watch;

use crate::inject::switches::byte;
use crate::inject::table::count;
use crate::llvm::{Builder, Module, Ordering, Value};

/// The record's place in the table, if the lock is watched.
pub(in crate::inject) fn record_of(plan: &Plan, lock: LockId) -> Option<usize> {
    plan.watched().position(|one| one.id == lock).map(|number| watch::record(number, count(plan) as usize))
}

/// Whether a newcomer switches the paused lock on. That costs its idle code a test, so the lock must stand for a known fault.
pub(super) fn is_visited(plan: &Plan, lock: LockId) -> bool {
    plan.lock(lock).is_some_and(|lock| lock.evidence.iter().any(|&evidence| evidence < Evidence::Race))
}

/// Builds the test whether a byte of the table is set.
pub(super) fn is_set<'m>(module: Module<'m>, builder: &Builder<'m>, address: Value<'m>) -> Value<'m> {
    let load = builder.load(module.integer(8), address);
    load.set_ordering(Ordering::LLVMAtomicOrderingUnordered);
    builder.is_not_null(load.into())
}

/// Builds the address of the running thread's byte among those that begin at `place`.
pub(super) fn known_byte<'m>(module: Module<'m>, builder: &Builder<'m>, place: usize) -> Value<'m> {
    let thread = builder.load(module.integer(8), module.in_thread(watch::THREAD));
    builder.element(module.integer(8), byte(module, place), builder.word(thread.into()))
}

/// Builds the test whether that byte is zero, in a form that LLVM folds into one instruction and does not move.
pub(in crate::inject) fn is_newcomer<'m>(module: Module<'m>, builder: &Builder<'m>, place: usize) -> Value<'m> {
    let known = builder.load(module.integer(8), known_byte(module, builder, place));
    known.make_volatile();
    builder.equals(known.into(), module.zero(module.integer(8)))
}
