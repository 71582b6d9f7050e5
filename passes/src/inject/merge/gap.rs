//! Decides whether a mutex can stay locked across a *gap*: the code from an unlock to the next lock of that mutex, or else to the end of
//! the region that must be atomic.
//!
//! | a gap must not | because |
//! |---|---|
//! | call anything but hooks, or make an atomic or `volatile` access | it might wait for another thread |
//! | access memory behind a pointer, other than the object with the mutex | a page fault might wait for a handler or a thread that needs the mutex |
//! | loop, or lead back to its unlock | it might poll for another thread |
//! | write shared memory on a path that does not lock again | another thread might take the write as permission to destroy the mutex |

use std::collections::HashSet;

use model::abi;
use model::budget::{ARRIVE, METERED, TABLE, TOUCH};
use model::external::{SyncOp, is_of_libraries, lookup, mutex_operation};

use super::scope::{Scopes, calls};
use crate::graph::{reachable, reaching};
use crate::inject::update::is_local;
use crate::llvm::{Function, Instruction, Opcode, Value};

pub(super) struct Gap<'m> {
    pub(super) unlock: Instruction<'m>,
    /// The calls that lock again.
    pub(super) relocks: Vec<Instruction<'m>>,
    /// The first instructions outside the scope.
    pub(super) exits: Vec<Instruction<'m>>,
}

impl<'m> Gap<'m> {
    /// That of an unlock, if the mutex can stay locked in it.
    pub(super) fn after(unlock: Instruction<'m>, scopes: &Scopes<'m>) -> Option<Self> {
        is_unlock(unlock).then_some(())?;
        let is_relock =
            |one: Instruction<'m>| scopes.inside.contains(&one) && is_call_of(one, SyncOp::Lock) && one.argument(0) == unlock.argument(0);
        let within = |one: Instruction<'m>| if scopes.inside.contains(&one) { one.following() } else { Vec::new() };
        let onward = |one: Instruction<'m>| if is_relock(one) { Vec::new() } else { within(one) };
        let all = reachable(unlock.following(), onward);
        let exits: Vec<_> = all.iter().copied().filter(|one| !scopes.inside.contains(one)).collect();
        let (relocks, code): (Vec<Instruction<'m>>, Vec<_>) =
            all.iter().filter(|one| scopes.inside.contains(one)).partition(|&&one| is_relock(one));
        let leaving = reaching(&all, exits.clone(), onward);
        let loops = code.iter().any(|&one| one.is_terminator() && reachable(onward(one), onward).contains(&one));
        let is_harmless =
            |&one: &Instruction<'m>| is_quiet(one) && stays_near(one, unlock) && !(leaving.contains(&one) && writes_shared(one));
        let repeats = reachable(unlock.following(), within).contains(&unlock);
        (!loops && !repeats && code.iter().all(is_harmless)).then_some(Self { unlock, relocks, exits })
    }
}

/// Whether the gaps do all that the scopes are for: no other call in them could unlock a mutex, or mark one as needed.
pub(super) fn suffice(gaps: &[Gap<'_>], scopes: &Scopes<'_>) -> bool {
    let merged: HashSet<_> = gaps.iter().map(|gap| gap.unlock).collect();
    let is_known = |one: Instruction<'_>| !one.is_call() || is_quiet(one) || is_call_of(one, SyncOp::Lock);
    scopes.inside.iter().all(|&one| is_known(one) || merged.contains(&one))
}

/// Whether a loop passes some of these gaps, and surely unlocks nowhere else. Other threads then get the mutex only in a gap.
pub(super) fn are_only_way_in<'m>(gaps: &[Gap<'m>]) -> bool {
    let may_unlock = |call: Instruction<'m>| {
        let is_known = |callee: Function<'m>| callee.is_defined() || is_of_libraries(&callee.name());
        is_unlock(call) || !(is_quiet(call) || call.called().as_function().is_some_and(is_known))
    };
    let onward = |one: Instruction<'m>| match gaps.iter().find(|gap| gap.unlock == one) {
        Some(gap) => gap.relocks.clone(),
        None if one.is_call() && calls_from(one).into_iter().any(|call| may_unlock(call) || is_condition_wait(call)) => Vec::new(),
        None => one.following(),
    };
    gaps.iter().any(|gap| reachable(gap.relocks.clone(), onward).contains(&gap.unlock))
}

/// A call, and those that it leads to in this module.
pub(super) fn calls_from(call: Instruction<'_>) -> Vec<Instruction<'_>> {
    reachable(vec![call], |call| call.callee().into_iter().flat_map(Function::calls))
}

fn is_condition_wait(call: Instruction<'_>) -> bool {
    lookup(&call.called().name()).is_some_and(|known| matches!(known.sync, Some((SyncOp::Wait, _))))
}

pub(super) fn is_lock(one: Instruction<'_>) -> bool {
    is_call_of(one, SyncOp::Lock)
}

pub(super) fn is_unlock(one: Instruction<'_>) -> bool {
    is_call_of(one, SyncOp::Unlock)
}

/// A program's own function with the name of a mutex call may do anything.
fn is_call_of(one: Instruction<'_>, operation: SyncOp) -> bool {
    one.opcode() == Opcode::LLVMCall
        && one.called().as_function().is_some_and(|callee| !callee.is_defined() && mutex_operation(&callee.name()) == Some(operation))
}

/// Whether it synchronizes with no thread. An injected lock may wait, but the runtime breaks a cycle through it; not so an injected order.
fn is_quiet(one: Instruction<'_>) -> bool {
    match one.opcode() {
        Opcode::LLVMLoad | Opcode::LLVMStore => !one.is_volatile() && (!one.is_atomic() || accessed(one).is_some_and(is_private)),
        Opcode::LLVMAtomicRMW | Opcode::LLVMAtomicCmpXchg | Opcode::LLVMFence | Opcode::LLVMVAArg => false,
        _ if one.is_call() => {
            let is_hook = METERED.iter().any(|&(plain, metered)| calls(one, plain) || calls(one, metered));
            let is_other_hook =
                [abi::SCOPE_TAKE, abi::SCOPE_CLOSE, abi::LOCK_RELEASE, abi::LOCK_DEGRADE, abi::LOCK_DEGRADE_TO_UPDATE, ARRIVE, TOUCH]
                    .into_iter()
                    .any(|hook| calls(one, hook));
            is_hook || is_other_hook || is_note(one) || is_copy(one)
        }
        _ => true,
    }
}

/// An intrinsic that computes a value, or says something to the optimizer.
fn is_note(call: Instruction<'_>) -> bool {
    let name = call.called().name();
    let is_pure = call.called().as_function().is_some_and(|callee| callee.is_intrinsic() && callee.has("speculatable"));
    is_pure || ["llvm.lifetime.", "llvm.expect.", "llvm.assume", "llvm.experimental.noalias."].iter().any(|start| name.starts_with(start))
}

fn is_copy(call: Instruction<'_>) -> bool {
    ["llvm.memcpy.", "llvm.memmove.", "llvm.memset."].iter().any(|start| call.called().name().starts_with(start))
}

/// Whether it accesses only locals, globals and the object that has the unlocked mutex.
fn stays_near<'m>(one: Instruction<'m>, unlock: Instruction<'m>) -> bool {
    let addresses = match one.opcode() {
        Opcode::LLVMLoad | Opcode::LLVMStore => Vec::from_iter(accessed(one)),
        _ if one.is_call() && is_copy(one) => one.arguments().into_iter().filter(|argument| argument.ty().is_plain_pointer()).collect(),
        _ => return true,
    };
    let around_mutex = unlock.argument(0).map(Value::underlying_objects).unwrap_or_default();
    let is_near = |object: Value<'m>| is_local(object) || object.content_type().is_some() || around_mutex.contains(&object);
    addresses.into_iter().flat_map(Value::underlying_objects).all(is_near)
}

fn writes_shared(one: Instruction<'_>) -> bool {
    (one.opcode() == Opcode::LLVMStore || (one.is_call() && is_copy(one))) && !accessed(one).is_some_and(is_private)
}

/// The address that a load reads, or that a store or a copy writes.
fn accessed(one: Instruction<'_>) -> Option<Value<'_>> {
    Value::from(one).operand(u32::from(one.opcode() == Opcode::LLVMStore))
}

/// Whether an address lies in the table of switches, or in a local that no other thread knows.
fn is_private(address: Value<'_>) -> bool {
    address.underlying_objects().into_iter().all(|object| object.name() == TABLE || (is_local(object) && !object.may_be_captured()))
}
