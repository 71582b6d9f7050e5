//! Lets a function run without hooks while its injected locks are off or paused.
//!
//! A skipped hook still costs a test, and the function saves registers for it. So the function is copied, and only the copy keeps the
//! hooks. One test at the entry jumps to the copy if any of its locks is on (the live bits of `model::budget`). In the original, each
//! lock's switch becomes the constant "off", so LLVM deletes the hooks. That is sound, since hardened code tolerates a switch changing at
//! any time.
//!
//! Inlining runs first. Otherwise each small accessor would have its own entry test, and its caller's locals would escape to its copy.
//!
//! The hook-free body also calls libc's mutex functions directly, so the entry test includes every other lock that must see those calls.
//!
//! A precaution may also pause while the function runs. So a loop that still tests switches gets a hook-free version too. A thread moves to
//! it between two iterations, and stays there until the loop exits.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use model::abi::{self, LOCK_BYTES, LOCK_TABLE};
use model::budget::{self, KNOWN, Need, Pending, SWITCHES, TABLE};
use model::external::{self, SyncOp};
use model::ids::LockId;
use model::plan::{Class, Plan};

use super::direct::{ORIGINAL, call_directly, calls_out_of_reach, locks_or_unlocks, may_have_own_mutex};
use super::meetings::{known_byte, known_threads};
use super::switches::{INLINE_COST, byte};
use super::table::{count, need};
use crate::PassError;
use crate::graph::reachable;
use crate::llvm::{Builder, Function, Instruction, Module, Opcode, Value};

const INLINE: &str = "inferattrs,function(lower-expect),\
                      cgscc(inline,function(sroa,early-cse,simplifycfg,instcombine<no-verify-fixpoint>,jump-threading,simplifycfg),function-attrs)";

/// What all hooks of a function may take off its cost for the inliner: twice the threshold of `-O3`.
/// Without a limit, a function with enough hooks is inlined whatever its size.
const MOST_DISCOUNT: i32 = 500;

/// An instruction that does nothing while its lock is off.
#[derive(Clone, Copy)]
enum Idle {
    /// A load from the table, which can then be this value.
    Load(u64),
    /// A load of the running thread's byte among those at this place of a lock's known threads. It can be 1 if the entry tests it.
    Known(usize),
    /// A load of the byte at this place, which is 0 unless the lock wants its uses reported. By itself it is not worth a second body.
    Wanted(usize),
    /// A hook of a repair's scope, which may have no test.
    Hook,
}

impl Idle {
    /// What it loads while its lock is off.
    fn value(self, module: Module<'_>) -> Option<Value<'_>> {
        let value = match self {
            Self::Load(value) => value,
            Self::Known(_) => 1,
            Self::Wanted(_) => 0,
            Self::Hook => return None,
        };
        Some(module.constant(module.integer(8), value))
    }
}

/// Does that to a hardened module of a file in which only the `scoped` repairs have scopes. All handles of instructions and functions are dead afterwards.
///
/// Returns the number of calls on mutexes that no lock can reach, which go straight to libc in every body.
pub(crate) fn add_idle_bodies(module: Module<'_>, plan: &Plan, scoped: &BTreeSet<LockId>) -> Result<usize, PassError> {
    let mut loads = HashMap::new();
    for lock in &plan.locks {
        loads.insert(SWITCHES + lock.id.index(), (lock.id, Idle::Load(1)));
        let wanted = budget::wants_uses(lock.id.index(), count(plan) as usize);
        loads.insert(wanted, (lock.id, Idle::Wanted(wanted)));
        loads.extend(Pending::ALL.map(|what| (what.place(lock.id.index(), count(plan) as usize), (lock.id, Idle::Load(0)))));
    }
    let unit = Unit { module, plan, loads, known: known_threads(plan).map(|(lock, place)| (place, lock)).collect() };
    // The front end marks each function as one or the other when it does not optimize.
    let is_optimized = |function: Function<'_>| function.is_defined() && !function.has("optnone") && !function.has("alwaysinline");
    let observing: Vec<LockId> = plan.locks.iter().filter(|lock| need(lock, scoped) != Need::Nothing).map(|lock| lock.id).collect();
    let seeks_mutexes = !observing.is_empty() && may_have_own_mutex(module);
    let has_tests = |function| Function::instructions(function).any(|one| unit.classify(one).is_some());
    if !module.functions().any(|function| is_optimized(function) && (seeks_mutexes || has_tests(function))) {
        return Ok(0);
    }
    discount_hooks(module);
    module.run_passes(INLINE)?;
    // clang inlines once more, and functions have their callees' hooks by now.
    discount_hooks(module);
    let out_of_reach = if seeks_mutexes { calls_out_of_reach(module) } else { Vec::new() };
    out_of_reach.iter().for_each(|&call| call_directly(module, call));
    let is_copyable = |&function: &Function<'_>| is_optimized(function) && can_be_copied(function);
    let copyable = || module.functions().filter(is_copyable).collect::<Vec<_>>();
    // A lock call may have to resume a paused precaution that takes its mutex.
    let expects_newcomers = plan.of_class(Class::Precaution).any(|lock| need(lock, scoped) == Need::Calls);
    for function in copyable() {
        let idle = unit.idle_in(function);
        let direct = if expects_newcomers { Vec::new() } else { mutex_calls(function) };
        let mut locks = locks_of(&idle);
        locks.extend(observing.iter().filter(|_| !direct.is_empty()));
        let Some(copy) = unit.split(function, &idle, &locks) else { continue };
        direct.into_iter().for_each(|call| call_directly(module, call));
        // While a repair or another function's lock is on, its own precautions may still be paused.
        let mut own = unit.idle_in(copy);
        own.retain(|&(_, lock, _)| plan.class(lock) == Class::Precaution);
        if locks_of(&own) != locks {
            unit.split(copy, &own, &locks_of(&own));
        }
    }
    copyable().into_iter().for_each(|function| unit.add_idle_loops(function));
    module.verify().map(|()| out_of_reach.len())
}

/// A callee that is only inlined later has a test of its own. So a hook also makes up for the label that its frame keeps.
fn discount_hooks(module: Module<'_>) {
    for function in module.functions() {
        let hooks = Vec::from_iter(function.instructions().filter(|one| one.is_call() && is_hook(one.called())));
        let share = MOST_DISCOUNT / i32::try_from(hooks.len().max(1)).unwrap_or(i32::MAX);
        hooks.into_iter().for_each(|hook| hook.set_inline_cost(module, (2 * INLINE_COST).max(-share)));
    }
}

/// Assembly may define a symbol, and a copy may have another frame.
fn can_be_copied(function: Function<'_>) -> bool {
    let is_unique = |callee: Value<'_>| {
        callee.assembly().is_some_and(|text| !text.is_empty())
            || ["llvm.returnaddress", "llvm.frameaddress"].iter().any(|intrinsic| callee.name().starts_with(intrinsic))
    };
    let is_plain = !function.is_coroutine() && !function.calls_returning_twice() && !function.is_for_inlining();
    is_plain && !function.calls().any(|call| is_unique(call.called()))
}

fn is_hook(callee: Value<'_>) -> bool {
    callee.name().starts_with("__atomfix_") && !callee.name().starts_with(ORIGINAL)
}

/// Those whose switches are tested.
fn locks_of(idle: &[(Instruction<'_>, LockId, Idle)]) -> BTreeSet<LockId> {
    idle.iter().filter(|(.., idle)| !matches!(idle, Idle::Wanted(_))).map(|&(_, lock, _)| lock).collect()
}

/// Those outside of loops. Within one, a lock may resume before the next call.
fn mutex_calls(function: Function<'_>) -> Vec<Instruction<'_>> {
    let looping: HashSet<_> = function.loops().into_iter().flatten().collect();
    function.instructions().filter(|&one| locks_or_unlocks(one) && !looping.contains(&one)).collect()
}

/// The steps with which a loop may last as long as its thread: calls that wait, and outside of a critical section calls of other code and
/// loads of a flag.
fn lasting_steps(function: Function<'_>) -> HashSet<Instruction<'_>> {
    let known = |one: Instruction<'_>| one.is_call().then(|| external::lookup(one.called().name().trim_start_matches(ORIGINAL))).flatten();
    let does = |one: Instruction<'_>, operation| known(one).and_then(|known| known.sync).is_some_and(|(own, _)| own == operation);
    let first = function.instructions().take(1).chain(function.instructions().filter(|&one| does(one, SyncOp::Unlock))).collect();
    let onward = |one| if does(one, SyncOp::Lock) { Vec::new() } else { Instruction::following(one) };
    let unlocked: HashSet<_> = reachable(first, onward).into_iter().collect();
    let calls_out = |one: Instruction<'_>| one.is_writing_call() && !is_hook(one.called()) && !one.calls_intrinsic();
    let waits = |one| does(one, SyncOp::Wait) || known(one).is_some_and(|known| known.blocking.is_some());
    let is_ours = |address: Value<'_>| address.underlying_objects().iter().any(|table| [TABLE, LOCK_TABLE].contains(&&*table.name()));
    let polls = |one: Instruction<'_>| {
        one.opcode() == Opcode::LLVMLoad && (one.is_atomic() || one.is_volatile()) && !Value::from(one).operand(0).is_some_and(is_ours)
    };
    function.instructions().filter(|&one| waits(one) || unlocked.contains(&one) && (calls_out(one) || polls(one))).collect()
}

struct Unit<'a, 'm> {
    module: Module<'m>,
    plan: &'a Plan,
    /// By their place in the table.
    loads: HashMap<usize, (LockId, Idle)>,
    /// The places of the locks' known threads.
    known: BTreeMap<usize, LockId>,
}

impl<'m> Unit<'_, 'm> {
    /// A precaution keeps its tests in a lasting loop, so that it also resumes for a thread that never leaves the loop.
    fn idle_in(&self, function: Function<'m>) -> Vec<(Instruction<'m>, LockId, Idle)> {
        let steps = lasting_steps(function);
        let lasting: HashSet<_> = function.loops().into_iter().filter(|all| all.iter().any(|one| steps.contains(one))).flatten().collect();
        let found = function.instructions().filter_map(|one| self.classify(one).map(|(lock, idle)| (one, lock, idle)));
        let mut found = Vec::from_iter(found.filter(|(one, lock, _)| self.plan.class(*lock) == Class::Repair || !lasting.contains(one)));
        let switched = locks_of(&found);
        found.retain(|(_, lock, _)| switched.contains(lock));
        found
    }

    fn classify(&self, one: Instruction<'m>) -> Option<(LockId, Idle)> {
        let place_in = |table: &str| {
            let (mut base, mut offset) = (Value::from(one).operand(0)?, 0);
            while let Some(step) = base.step(self.module) {
                (base, offset) = (step.base, step.constant.wrapping_add(offset));
            }
            usize::try_from(offset).ok().filter(|_| base.name() == table)
        };
        match one.opcode() {
            Opcode::LLVMLoad if one.is_atomic() => {
                let place = place_in(TABLE)?;
                let known = self.known.range(..=place).next_back().filter(|&(first, _)| place - first < KNOWN);
                known.map(|(_, &lock)| (lock, Idle::Known(place))).or_else(|| self.loads.get(&place).copied())
            }
            Opcode::LLVMCall if [abi::SCOPE_OPEN.name, abi::SCOPE_CLOSE.name].contains(&one.called().name().as_str()) => {
                let lock = LockId::new(place_in(LOCK_TABLE)? / LOCK_BYTES);
                (self.plan.class(lock) == Class::Repair).then_some((lock, Idle::Hook))
            }
            _ => None,
        }
    }

    /// Removes these instructions from a function, and returns the copy that keeps them and runs while one of `locks` is on.
    fn split(&self, function: Function<'m>, idle: &[(Instruction<'m>, LockId, Idle)], locks: &BTreeSet<LockId>) -> Option<Function<'m>> {
        let copy = Some(function).filter(|_| !idle.is_empty())?.copy()?;
        let (builder, start) = (Builder::new(self.module, function), function.start()?);
        builder.before(start);
        start.divert(self.is_any_live(&builder, locks, idle)?, copy).set_inline_cost(self.module, INLINE_COST);
        for &(one, _, idle) in idle {
            idle.value(self.module).map_or_else(|| one.erase(), |value| one.give_way_to(value));
        }
        Some(copy)
    }

    /// Gives each loop that tests precautions and is not lasting a version in which they read as off.
    ///
    /// A thread moves there once they are off and the loop carries what it would if they had never been on. So no hold of an earlier iteration
    /// is left to release, and LLVM can delete those hooks too.
    fn add_idle_loops(&self, function: Function<'m>) {
        let test = |one| {
            let (lock, idle) = self.classify(one).filter(|&(lock, _)| self.plan.class(lock) == Class::Precaution)?;
            Some(((one, lock, idle), (one, idle.value(self.module)?)))
        };
        let all_off: Vec<_> = function.instructions().filter_map(test).map(|(_, off)| off).collect();
        // A copy would not have the labels whose addresses are taken.
        if all_off.is_empty() || function.instructions().any(|one| one.opcode() == Opcode::LLVMIndirectBr) {
            return;
        }
        let (lasting, builder, mut constants) = (lasting_steps(function), Builder::new(self.module, function), None);
        for body in function.natural_loops() {
            let (idle, off): (Vec<_>, Vec<_>) = body.iter().copied().filter_map(test).unzip();
            if idle.is_empty() || body.iter().any(|one| lasting.contains(one)) {
                continue;
            }
            let (header, constants) = (body[0].block(), constants.get_or_insert_with(|| function.constant_phis(&all_off)));
            let carried: Vec<_> = constants.iter().copied().filter(|(phi, _)| phi.block() == header).collect();
            let branch = header.version_loop(&[&off[..], &carried[..]].concat());
            builder.before(branch);
            let differ = carried.into_iter().map(|(phi, idle)| builder.not(builder.equals(builder.frozen(phi.into()), idle)));
            if let Some(stays) = differ.chain(self.is_any_live(&builder, &locks_of(&idle), &idle)).reduce(|any, more| builder.or(any, more))
            {
                branch.set_operand(0, stays);
            }
        }
    }

    /// Builds the test whether one of these locks is on, or one of these instructions finds an unknown thread or is to report a use.
    fn is_any_live(&self, builder: &Builder<'m>, locks: &BTreeSet<LockId>, idle: &[(Instruction<'m>, LockId, Idle)]) -> Option<Value<'m>> {
        let (word, mut masks) = (self.module.integer(32), BTreeMap::<usize, u64>::new());
        locks.iter().for_each(|lock| *masks.entry(lock.index() / 32).or_default() |= 1 << (lock.index() % 32));
        let live = masks.into_iter().map(|(number, mask)| {
            let bits = builder.load(word, byte(self.module, budget::live_bits(count(self.plan) as usize) + number * size_of::<u32>()));
            // LLVM would not fold an atomic load into the test.
            bits.make_volatile();
            builder.and(bits.into(), self.module.constant(word, mask))
        });
        let is_live = live.reduce(|any, more| builder.or(any, more)).map(|any| builder.is_not_null(any));
        let places = idle.iter().filter_map(|&(_, lock, idle)| match idle {
            Idle::Known(place) => Some((place, true)),
            Idle::Wanted(place) if !locks.contains(&lock) => Some((place, false)),
            _ => None,
        });
        let test = |(place, is_known)| {
            let load = builder.load(self.module.integer(8), if is_known { known_byte(builder, place) } else { byte(self.module, place) });
            load.make_volatile();
            builder.equals(load.into(), self.module.constant(self.module.integer(8), (!is_known).into()))
        };
        is_live.into_iter().chain(BTreeSet::from_iter(places).into_iter().map(test)).reduce(|any, more| builder.or(any, more))
    }
}
