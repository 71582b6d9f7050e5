//! Prepares a module for every pass: promotes locals to registers (`sroa`), which removes irrelevant memory accesses, and finds the
//! functions that cannot be transformed, each with the reason. Exploration still instruments most of those, since it only inserts calls
//! before instructions.
//!
//! Everything here is a function of one body (and of the module's ifuncs), so nodes are numbered alike everywhere.

use std::collections::HashSet;

use super::jumps::returns_twice_otherwise;
use super::registers::{Statement, keeps_values};
use crate::PassError;
use crate::llvm::{Function, Module, Opcode, Value};

/// Why a function is left alone.
#[derive(Clone, Copy)]
pub(crate) struct Refusal {
    /// In words.
    pub(crate) why: &'static str,
    /// Whether calls may stand before its instructions.
    pub(crate) calls: Calls,
}

/// Whether calls may stand before the instructions of a function, and nothing else be changed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Calls {
    /// They may.
    Allowed,
    /// They would change what it does.
    Harmful,
}

/// Prepares a module. Returns its defined functions, each with the reason to leave it alone, if there is one.
pub(crate) fn prepare(module: Module<'_>) -> Result<Vec<(Function<'_>, Option<Refusal>)>, PassError> {
    let resolvers: HashSet<Value<'_>> = module.resolvers().into_iter().collect();
    let functions: Vec<_> = module.definitions().map(|function| (function, refusal(function, &resolvers))).collect();
    promote(module, &functions).map(|()| functions)
}

/// What is too odd about a function to change it.
fn refusal<'m>(function: Function<'m>, resolvers: &HashSet<Value<'m>>) -> Option<Refusal> {
    let harmed = |why| Some(Refusal { why, calls: Calls::Harmful });
    let allows = |why| Some(Refusal { why, calls: Calls::Allowed });
    if function.has("naked") {
        return harmed("it is naked");
    }
    if resolvers.contains(&function.into()) {
        return harmed("it resolves an ifunc");
    }
    if returns_twice_otherwise(function) {
        return allows("it calls a function that returns twice and is not setjmp");
    }
    let mut branches_indirectly = false;
    for instruction in function.instructions() {
        match instruction.opcode() {
            Opcode::LLVMCallBr => return allows("it has an asm goto"),
            Opcode::LLVMCatchSwitch | Opcode::LLVMCleanupPad => return harmed("it handles exceptions in funclets"),
            Opcode::LLVMCall if instruction.is_musttail() => return allows("it has a call that must be a tail call"),
            Opcode::LLVMIndirectBr => branches_indirectly = true,
            _ => {}
        }
    }
    let calls = function.instructions().filter(|instruction| instruction.opcode() == Opcode::LLVMCall).map(|call| call.called());
    // Rust's `asm!` must declare every register that it changes.
    if !function.name().starts_with("_R") && keeps_values(calls.filter_map(statement)) {
        return harmed("its inline assembly keeps values in registers that it does not declare to the compiler");
    }
    // Splitting would change the key that stored schedules have for a caller of `setjmp`.
    if branches_indirectly && function.calls_returning_twice() {
        return allows("it has both setjmp and a computed goto");
    }
    if branches_indirectly && !function.split_indirect_edges() { allows("it has computed gotos with shared targets") } else { None }
}

fn statement(called: Value<'_>) -> Option<Statement> {
    Some(Statement { text: called.assembly()?, constraints: called.assembly_constraints()? })
}

/// Runs `sroa` on all functions but those that are left alone, and coroutines and callers of `setjmp`, whose keys in stored schedules would change.
/// LLVM passes over `optnone`, so these get it for the time.
fn promote<'m>(module: Module<'m>, functions: &[(Function<'m>, Option<Refusal>)]) -> Result<(), PassError> {
    let spared =
        functions.iter().filter(|(function, refused)| refused.is_some() || function.is_coroutine() || function.calls_returning_twice());
    let shielded: Vec<_> = spared.map(|&(function, _)| function).filter(|function| !function.has("optnone")).collect();
    shielded.iter().for_each(|function| function.add(module, "optnone"));
    let result = module.run_passes("function(sroa)");
    shielded.iter().for_each(|function| function.remove("optnone"));
    result
}
