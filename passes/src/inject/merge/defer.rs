//! Merges the critical sections in a scope (a region that must be atomic). It inlines the scope's calls, and defers to its end each unlock
//! that `gap` found safe to defer. Until then, locking that mutex again does nothing.
//!
//! A local points to the mutex whose unlock is deferred, or is null; LLVM folds it away. While the injected lock is off, nothing is
//! deferred. Nor is an unlock that may fail, since the mutex has another owner than it had after this function locked it.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use model::abi;
use model::budget::Pending;
use model::ids::{FunctionKey, LockId};
use model::plan::Plan;

use super::check::{Merge, is_bounded};
use super::gap::{Gap, are_only_way_in, calls_from, is_lock, is_unlock, suffice};
use super::scope::{Scopes, calls};
use crate::PassError;
use crate::inject::switches::{clear, is_on};
use crate::inject::table::{address_of, joins_sections};
use crate::llvm::{Builder, Function, Instruction, Module, Odds, Value};

/// The instructions that inlining may add to a function for one lock.
const MOST_INLINED: usize = 2000;
/// glibc's owner of a robust mutex whose owner has died. Its unlock must happen, since that makes every later lock fail.
const INCONSISTENT: u64 = 0x7fff_ffff;
/// Makes one value of a mutex's address, wherever guards and wrappers kept it.
const SIMPLIFY: &str = "sroa,early-cse,simplifycfg,sroa,early-cse";

/// Merges what it can of a plan's split sections. Comes last: all handles of instructions are dead afterwards.
pub(crate) fn merge_sections<'m>(
    module: Module<'m>,
    functions: &BTreeMap<FunctionKey, Function<'m>>,
    plan: &Plan,
) -> Result<(), PassError> {
    for lock in plan.locks.iter().filter(|lock| joins_sections(lock)) {
        let (address, keys) = (address_of(module, lock.id), lock.operations.iter().map(|one| one.function).collect::<BTreeSet<_>>());
        for &function in keys.iter().filter_map(|key| functions.get(key)) {
            if function.is_coroutine() || function.calls_returning_twice() || !inline_unlocks(function, address) {
                continue;
            }
            module.run_passes_on(Some(function), SIMPLIFY)?;
            let Some(scopes) = Scopes::of(function, address) else { continue };
            let gaps: Vec<Gap<'m>> = inside(function, &scopes).filter_map(|one| Gap::after(one, &scopes)).collect();
            let pins: Vec<_> =
                inside(function, &scopes).filter(|&one| calls(one, abi::SCOPE_PIN) && one.argument(0) == Some(address)).collect();
            // A reservation in each turn would starve other threads too. Without a failure or a rule behind it, the gap stays open.
            if lock.pairs.iter().all(|pair| pair.risk.is_none()) && are_only_way_in(&gaps) {
                pins.into_iter().for_each(Instruction::erase);
                continue;
            }
            let merge = Merge {
                unlocks: gaps.iter().map(|gap| gap.unlock).collect(),
                relocks: gaps.iter().flat_map(|gap| &gap.relocks).copied().collect(),
                exits: gaps.iter().flat_map(|gap| &gap.exits).copied().collect(),
            };
            // An earlier merge has left a branch around each call that it may skip, so the proof covers the two together.
            if gaps.is_empty() || !is_bounded(function, &merge) {
                continue;
            }
            let mut needless = Vec::new();
            if suffice(&gaps, &scopes) {
                // A scope in a caller would need the pins.
                needless.extend(pins.into_iter().filter(|_| keys.len() == 1).chain(scopes.hooks.iter().copied()));
            }
            defer(module, function, &gaps, (plan, lock.id));
            needless.into_iter().for_each(Instruction::erase);
        }
    }
    Ok(())
}

/// In the order of the code, so that the result is always the same.
fn inside<'a, 'm>(function: Function<'m>, scopes: &'a Scopes<'m>) -> impl Iterator<Item = Instruction<'m>> + 'a {
    function.instructions().filter(|one| scopes.inside.contains(one))
}

/// Inlines the calls in a function's scopes, first those that unlock. False, with no change, if this module shows no unlock in them.
fn inline_unlocks<'m>(function: Function<'m>, lock: Value<'m>) -> bool {
    let body = |call: Instruction<'m>| call.called().as_function().into_iter().flat_map(Function::instructions);
    let unlocks = |call| calls_from(call).into_iter().any(is_unlock);
    let (mut room, mut has_unlock) = (MOST_INLINED, false);
    while let Some(scopes) = Scopes::of(function, lock) {
        let (first, others): (Vec<_>, Vec<_>) = inside(function, &scopes).filter(|one| one.is_call()).partition(|&call| unlocks(call));
        has_unlock |= !first.is_empty();
        let before = room;
        for call in first.into_iter().chain(others).filter(|_| has_unlock) {
            let size = body(call).count();
            if size <= room && call.inline() {
                room -= size;
            }
        }
        if room == before {
            break;
        }
    }
    has_unlock
}

fn defer<'m>(module: Module<'m>, function: Function<'m>, gaps: &[Gap<'m>], (plan, lock): (&Plan, LockId)) {
    let (builder, null) = (&Builder::new(module, function), module.zero(module.pointer()));
    let unknown = module.zero(module.integer(32));
    // One local for each function that unlocks, since an exit calls it.
    for family in gaps.iter().enumerate().filter(|(n, gap)| gaps[..*n].iter().all(|other| other.unlock.called() != gap.unlock.called())) {
        let model = family.1.unlock;
        let gaps = || gaps.iter().filter(|gap| gap.unlock.called() == model.called());
        let Some(first) = function.instructions().next() else { return };
        builder.before(first);
        let kept = builder.alloca(module.pointer());
        let own = builder.alloca(module.integer(32));
        builder.before(function.start().unwrap_or(first));
        builder.store(null, kept);
        builder.store(unknown, own);
        let locks = function.instructions().filter(|&one| is_lock(one) && gaps().any(|gap| gap.unlock.argument(0) == one.argument(0)));
        for (mutex, next) in Vec::from_iter(locks.filter_map(|lock| lock.argument(0).zip(lock.next()))) {
            builder.before(next);
            builder.store(owner(module, builder, mutex), own);
        }
        let take = |before: Instruction<'m>| {
            builder.before(before);
            let mutex: Value<'m> = builder.load(module.pointer(), kept).into();
            builder.store(null, kept);
            mutex
        };
        let mut seen = HashSet::new();
        for &exit in gaps().flat_map(|gap| &gap.exits).filter(|&&exit| seen.insert(exit)) {
            let mutex = take(exit);
            let is_kept = builder.is_not_null(mutex);
            let unlock = builder.copy(model, |operand| if Some(operand) == model.argument(0) { mutex } else { operand });
            unlock.as_instruction().into_iter().for_each(|unlock| unlock.only_if(unlock, is_kept, Odds::Unknown));
        }
        for &relock in gaps().flat_map(|gap| &gap.relocks) {
            if seen.insert(relock) {
                let is_free = builder.equals(take(relock), null);
                relock.only_if(relock, is_free, Odds::Rarely);
            }
        }
        for unlock in gaps().map(|gap| gap.unlock) {
            clear(builder, unlock, plan, (lock, Pending::Reservation));
            let mutex = unlock.argument(0).unwrap_or(null);
            let (is_on, owner, own) =
                (is_on(module, builder, lock), owner(module, builder, mutex), builder.load(module.integer(32), own).into());
            let differs = |one, other| builder.not(builder.equals(one, other));
            let is_foreign = builder.and(differs(own, unknown), differs(own, owner));
            let is_plain = builder.and(builder.not(is_foreign), differs(owner, module.constant(module.integer(32), INCONSISTENT)));
            let defers = builder.and(is_on, is_plain);
            builder.store(builder.select(defers, mutex, null), kept);
            unlock.only_if(unlock, builder.not(defers), Odds::Rarely);
        }
    }
}

/// Loads glibc's `__owner`.
fn owner<'m>(module: Module<'m>, builder: &Builder<'m>, mutex: Value<'m>) -> Value<'m> {
    const OWNER: u32 = 8;
    builder.load(module.integer(32), builder.behind(mutex, OWNER)).into()
}
