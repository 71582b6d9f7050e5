//! Finds the mutexes that cannot interact with injected locks, and makes their calls bypass the lock runtime and go straight to libc.
//!
//! The runtime must intercept a mutex that it may reserve for a thread, or that may be part of a deadlock. Either can happen only if a hook
//! is given the mutex's address, or a thread calls a hook or waits while holding it. So a mutex variable is exempt if its address never
//! leaves this translation unit, and each of its critical sections ends in the function that began it and calls nothing outside the unit.
//!
//! Not handled: a mutex on the heap, or one that other units can name. Its type proves nothing, since code may cast or have no bitcode.

use std::collections::HashSet;

use model::external::{Attribute, SyncOp, has, mutex_operation};

use crate::llvm::{Block, Function, Instruction, Module, Opcode, Predicate, Signature, Value};

/// A call by this prefix gets no stand-in. Relinking takes it off (`capture::calls`).
pub(super) const ORIGINAL: &str = "__atomfix_next_";

pub(super) fn locks_or_unlocks(one: Instruction<'_>) -> bool {
    calls(one, SyncOp::Lock) || calls(one, SyncOp::Unlock)
}

/// Has such a call go straight to libc.
pub(super) fn call_directly<'m>(module: Module<'m>, call: Instruction<'m>) {
    call.redirect(Signature::declare(module, &format!("{ORIGINAL}{}", call.called().name()), module.integer(32), &[module.pointer()]));
}

/// False if [`calls_out_of_reach`] would find nothing, however the module is inlined.
pub(super) fn may_have_own_mutex(module: Module<'_>) -> bool {
    module.functions().any(|function| does(function, SyncOp::Lock)) && own_variables(module).next().is_some()
}

/// The calls that lock and unlock the mutexes which no injected lock can reach. Guards and wrappers count only if they were inlined.
pub(super) fn calls_out_of_reach(module: Module<'_>) -> Vec<Instruction<'_>> {
    let are_closed = |all: &Vec<Instruction<'_>>| all.iter().all(|&call| !calls(call, SyncOp::Lock) || is_closed(call));
    own_variables(module).filter_map(|variable| calls_on(module, variable)).filter(are_closed).flatten().collect()
}

fn calls(one: Instruction<'_>, operation: SyncOp) -> bool {
    one.callee().is_some_and(|callee| does(callee, operation))
}

/// Whether it is a function of libc that does this to a mutex.
fn does(function: Function<'_>, operation: SyncOp) -> bool {
    !function.is_defined() && mutex_operation(&function.name()) == Some(operation)
}

/// Other code could find a variable by the bounds of its section.
fn own_variables(module: Module<'_>) -> impl Iterator<Item = Value<'_>> {
    module.globals().filter(|one| one.is_local() && !one.is_constant_global() && one.section().is_empty())
}

/// The calls that lock and unlock a part of a variable. `None` if its address may get anywhere else.
fn calls_on<'m>(module: Module<'m>, variable: Value<'m>) -> Option<Vec<Instruction<'m>>> {
    let (mut found, mut addresses) = (Vec::new(), vec![variable]);
    while let Some(address) = addresses.pop() {
        for user in address.users() {
            if user.step(module).is_some() {
                addresses.push(user);
                continue;
            }
            let one = user.as_instruction()?;
            match one.opcode() {
                Opcode::LLVMLoad => {}
                Opcode::LLVMStore if user.operand(0) != Some(address) => {}
                _ if locks_or_unlocks(one) => found.push(one),
                _ if calls(one, SyncOp::Manage) && !sets_attributes(module, one) => {}
                _ => return None,
            }
        }
    }
    Some(found)
}

/// With attributes a mutex may be robust, and then a call that fails may hold it.
fn sets_attributes<'m>(module: Module<'m>, call: Instruction<'m>) -> bool {
    has(&call.called().name(), Attribute::KindInAttributes) && call.argument(1) != Some(module.zero(module.pointer()))
}

/// Whether each path from a successful lock call comes to its unlock, and only computes until then.
fn is_closed(lock: Instruction<'_>) -> bool {
    let (mut work, mut seen, mut callees) = (after(lock, lock), HashSet::new(), HashSet::new());
    while let Some(one) = work.pop() {
        if !seen.insert(one) || calls(one, SyncOp::Unlock) && one.argument(0) == lock.argument(0) {
            continue;
        }
        if matches!(one.opcode(), Opcode::LLVMRet | Opcode::LLVMResume) || !only_computes(one, &mut callees) {
            return false;
        }
        work.extend(after(one, lock));
    }
    true
}

/// What may run next, if `lock` has returned 0.
fn after<'m>(one: Instruction<'m>, lock: Instruction<'m>) -> Vec<Instruction<'m>> {
    let tests_result = |test: &Value<'m>| test.operand(0) == Some(lock.into()) && test.operand(1).and_then(Value::as_integer) == Some(0);
    let mut blocks = one.successors();
    if one.opcode() == Opcode::LLVMBr && blocks.len() == 2 {
        match one.operands().next().filter(tests_result).and_then(Value::as_instruction).and_then(Instruction::predicate) {
            Some(Predicate::Equals) => _ = blocks.remove(1),
            Some(Predicate::Differs) => _ = blocks.remove(0),
            _ => {}
        }
    }
    one.next().into_iter().chain(blocks.into_iter().filter_map(Block::start)).collect()
}

/// Whether it can neither call a hook nor wait. An atomic or volatile access may be part of a spin loop, and a coroutine may suspend.
fn only_computes<'m>(one: Instruction<'m>, seen: &mut HashSet<Function<'m>>) -> bool {
    let mut work = vec![one];
    while let Some(one) = work.pop() {
        match one.is_call().then(|| one.called().as_function()) {
            None if !one.is_atomic() && !one.is_volatile() => {}
            Some(Some(callee)) if callee.is_intrinsic() && !callee.name().starts_with("llvm.coro.") => {}
            Some(Some(callee)) if callee.is_defined() && Value::from(callee).is_local() => {
                if seen.insert(callee) {
                    work.extend(callee.instructions());
                }
            }
            _ => return false,
        }
    }
    true
}
