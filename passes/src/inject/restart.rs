//! Lets a check that seldom writes run beside other readers: an exclusive hold begins in read mode, and starts again before its first side effect.
//!
//! ```text
//! again:  acquire R, or X the second time
//!         loads, arithmetic and branches ──► release
//!         if in R: release, and go to `again`
//!         the first store or call
//! ```
//!
//! The discarded run has only read, so nobody can tell that it took place. What runs from the second acquire is the planned region, whole.
//! The gated build gets the same code. Not converted: a region that always has a side effect, and one that is entered with the lock held.

use std::collections::HashSet;

use model::abi::{LOCK_ACQUIRE, LOCK_RELEASE};
use model::external::{self, Attribute};
use model::ids::Label;
use model::pair::{Mode, Rw};
use model::plan::Action;

use crate::llvm::{Builder, Function, Instruction, Odds, Opcode, Value};

/// The start of a region, as far as it has no side effect.
struct Prefix<'m> {
    acquire: Instruction<'m>,
    /// The first side effect of each path that has one.
    effects: Vec<Instruction<'m>>,
    /// The releases of the other paths.
    releases: Vec<Instruction<'m>>,
}

/// Converts the regions of the lock at this address in a function.
pub(super) fn restart<'m>(function: Function<'m>, lock: Value<'m>, builder: &Builder<'m>) {
    if function.is_coroutine() || function.calls_returning_twice() {
        return;
    }
    let own = function.instructions().filter(|one| one.is_call() && one.argument(0) == Some(lock));
    let hooks = &Vec::from_iter(own.filter_map(|call| Some((call, action_of(call)?))));
    let exclusive =
        hooks.iter().filter_map(|&(call, action)| if let Action::Acquire(Mode::X, label) = action { Some((call, label)) } else { None });
    for prefix in Vec::from_iter(exclusive.filter_map(|(acquire, label)| prefix(function, hooks, acquire, label))) {
        convert(function, &prefix, builder);
    }
}

/// What a hook does, if it acquires or releases.
fn action_of(call: Instruction<'_>) -> Option<Action> {
    let number = |argument| u32::try_from(call.argument(argument)?.as_integer()?).ok();
    match call.called().name() {
        name if name == LOCK_ACQUIRE.name => {
            Some(Action::Acquire(if number(1)? == Mode::X as u32 { Mode::X } else { Mode::R }, Label(number(2)?)))
        }
        name if name == LOCK_RELEASE.name => Some(Action::Release(Label(number(1)?))),
        _ => None,
    }
}

fn prefix<'m>(function: Function<'m>, hooks: &[(Instruction<'m>, Action)], acquire: Instruction<'m>, label: Label) -> Option<Prefix<'m>> {
    let action = |one: Instruction<'m>| hooks.iter().find(|(call, _)| *call == one).map(|&(_, action)| action);
    let leads_here = |&(call, first): &(Instruction<'m>, Action)| {
        let Action::Acquire(_, own) = first else { return false };
        reached(call.next(), |one| action(one).is_some_and(|next| next == Action::Release(own) || matches!(next, Action::Acquire(..))))
            .contains(&acquire)
    };
    // A release with another label does nothing.
    let ends = |one| action(one).map_or_else(|| has_side_effect(one), |own| !matches!(own, Action::Release(other) if other != label));
    let (within, outside) = (reached(acquire.next(), ends), reached(function.instructions().next(), |one| one == acquire));
    // A jump back keeps the function in SSA form only if the acquire dominates it.
    if hooks.iter().any(leads_here) || !within.is_disjoint(&outside) {
        return None;
    }
    let last = function.instructions().filter(|&one| within.contains(&one) && ends(one));
    let (releases, effects): (Vec<_>, Vec<_>) = last.partition(|&one| action(one) == Some(Action::Release(label)));
    (!releases.is_empty() && !effects.is_empty()).then_some(Prefix { acquire, effects, releases })
}

/// The instructions from `first` on. Those at which it `ends` are included.
fn reached<'m>(first: Option<Instruction<'m>>, ends: impl Fn(Instruction<'m>) -> bool) -> HashSet<Instruction<'m>> {
    let (mut work, mut found) = (Vec::from_iter(first), HashSet::new());
    while let Some(one) = work.pop() {
        if found.insert(one) && !ends(one) {
            work.extend(one.next().into_iter().chain(one.successors().into_iter().filter_map(|block| block.instructions().next())));
        }
    }
    found
}

fn has_side_effect(one: Instruction<'_>) -> bool {
    match one.opcode() {
        Opcode::LLVMLoad => one.is_atomic() || one.is_volatile(),
        Opcode::LLVMCall => one.is_writing_call() || !one.called().as_function().is_some_and(only_reads),
        Opcode::LLVMStore
        | Opcode::LLVMFence
        | Opcode::LLVMAtomicRMW
        | Opcode::LLVMAtomicCmpXchg
        | Opcode::LLVMAlloca
        | Opcode::LLVMVAArg => true,
        Opcode::LLVMBr | Opcode::LLVMSwitch => false,
        _ => one.is_terminator(),
    }
}

/// The attribute `pure` of the program's own function is no proof.
fn only_reads(callee: Function<'_>) -> bool {
    let name = callee.name();
    let reads = || external::lookup(&name).is_some_and(|known| known.ranges.iter().all(|range| range.rw == Rw::Read));
    callee.is_intrinsic() || (!callee.is_defined() && external::has(&name, Attribute::SelfContained) && reads())
}

fn convert<'m>(function: Function<'m>, Prefix { acquire, effects, releases }: &Prefix<'m>, builder: &Builder<'m>) {
    let (Some(entry), &[lock, _, label, frame]) = (function.instructions().next(), &acquire.arguments()[..]) else { return };
    let flag = builder.module.integer(1);
    builder.before(entry);
    let is_reading = builder.alloca(flag);
    let set = |before: Instruction<'m>, value: u64| {
        builder.before(before);
        builder.store(builder.module.constant(flag, value), is_reading);
    };
    set(*acquire, 1);
    let again = builder.load(flag, is_reading);
    let is_writing = builder.not(again.into());
    let shared = builder.copy(*acquire, |operand: Value<'m>| operand).as_instruction().expect("a call is an instruction");
    shared.set_operand(1, builder.u32(Mode::R as u32));
    releases.iter().for_each(|&release| set(release, 0));
    for &effect in effects {
        builder.before(effect);
        set(effect.go_back(builder.load(flag, is_reading).into(), again), 0);
        builder.hook(&LOCK_RELEASE, &[lock, label, frame]);
    }
    shared.only_if(shared, again.into(), Odds::Unknown);
    acquire.only_if(*acquire, is_writing, Odds::Unknown);
}
