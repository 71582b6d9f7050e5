//! Merges the crates of a program, with the standard library, into one module that has only what the program can reach.
//!
//! The user's code stays as rustc's front end made it, except that two kinds of library function are inlined. With those of
//! `core::sync::atomic`, an atomic operation is an instruction with constant orders at the user's line, as in C. Those that only compute,
//! such as `UnsafeCell::get`, would hide which object a pointer is of.

use std::collections::HashSet;

use model::pass::Crates;
use model::rust::{LIBRARY_MARK, is_library_file};

use super::explored::{OUR_START, START, drop_symbolizer};
use super::primitives::{self, Primitive};
use super::sources::{Item, is_in};
use crate::PassError;
use crate::llvm::{Function, Instruction, Module, Opcode, Value, with_module};

/// The function of `runtime-rt/rust/src/harness.rs`, which only test programs have.
const OUR_THREAD_NAME: &str = "atomfix_rust_thread_name";
const THREAD_NAME: [Item; 2] = [Item("std/src/thread/thread.rs", "name"), Item("std/src/thread/mod.rs", "name")];

/// Folds what constant orders and replaced atomics decide.
const SIMPLIFY: &str = "function(lower-expect,sroa,instsimplify,simplifycfg,sroa,sccp,instsimplify,simplifycfg),globaldce";

/// The merged module, and then its parts (`model::pass::RUST`). A primitive of which anything is left after lowering is not lowered at all,
/// so each object has one protocol.
pub(crate) fn link(crates: &Crates) -> Result<Vec<u8>, PassError> {
    let (first, own) = crates.own.split_first().ok_or_else(|| PassError::Unreadable { message: "no crate has bitcode".to_owned() })?;
    let mut lowered = Primitive::ALL.to_vec();
    loop {
        let attempt = with_module(first, |module| {
            module.link(own)?;
            let own: HashSet<String> = module.functions().filter(|function| function.is_defined()).map(Function::name).collect();
            module.link(&crates.precompiled)?;
            let is_own = |function: Function<'_>| own.contains(&function.name());
            prune(module, crates, &is_own)?;
            inline_small(module, &is_own)?;
            primitives::lower(module, &lowered, &is_own);
            module.run_passes(SIMPLIFY)?;
            let whole = primitives::wholly_lowered(module, &lowered, &is_own);
            if whole != lowered {
                return Ok(Err(whole));
            }
            mark_library(module, &is_own);
            module.verify()?;
            let mut bitcode = module.bitcode();
            bitcode.extend(if crates.is_optimized || crates.is_shared { Vec::new() } else { module.divide().concat() });
            Ok(Ok(bitcode))
        })?;
        match attempt {
            Ok(bitcode) => return Ok(bitcode),
            Err(fewer) => lowered = fewer,
        }
    }
}

/// Removes what nothing reaches. Symbols without a Rust name stay, since C code may use them.
fn prune(module: Module<'_>, crates: &Crates, is_own: &dyn Fn(Function<'_>) -> bool) -> Result<(), PassError> {
    let symbols = module.functions().map(Value::from).chain(module.globals()).chain(module.aliases());
    let is_rusts = |symbol: &Value<'_>| !symbol.is_declaration() && ["_R", "_ZN"].iter().any(|start| symbol.name().starts_with(start));
    symbols.filter(|symbol| !crates.is_shared && !symbol.is_local() && is_rusts(symbol)).for_each(Value::internalize);
    if let Some(ours) = module.function(OUR_THREAD_NAME) {
        let callers = module.functions().filter(|function| *function != ours && is_own(*function)).collect();
        THREAD_NAME.iter().flat_map(|item| item.functions(module)).for_each(|name| primitives::redirect(name, ours, &callers));
        Value::from(ours).internalize();
    }
    if !crates.is_optimized {
        drop_symbolizer(module);
    }
    module.run_passes("globaldce")?;
    if let Some(ours) = module.function(OUR_START).filter(|_| crates.is_shared || START.functions(module).is_empty()) {
        Value::from(ours).internalize();
    }
    module.run_passes("function(simplifycfg),globaldce")
}

fn inline_small(module: Module<'_>, is_own: &dyn Fn(Function<'_>) -> bool) -> Result<(), PassError> {
    module.run_passes("function(sroa,simplifycfg)")?;
    let generic = module.functions().filter(|function| function.is_defined() && is_own(*function) && !function.has("noinline"));
    let (mut inlined, mut others): (Vec<_>, Vec<_>) = generic
        .filter(|function| is_library_file(&function.position().file))
        .partition(|function| is_in(&function.position(), "core/src/sync/atomic.rs"));
    let mut pure = HashSet::new();
    loop {
        let more: Vec<_> = others.extract_if(.., |function| only_computes(*function, &pure)).collect();
        if more.is_empty() {
            break;
        }
        pure.extend(more.iter().copied().map(Value::from));
        inlined.extend(more);
    }
    inlined.into_iter().for_each(|function| function.add(module, "alwaysinline"));
    // Their accesses would count as the user's.
    others.into_iter().for_each(|function| function.remove("alwaysinline"));
    module.run_passes(&format!("always-inline,{SIMPLIFY}"))
}

/// Whether a function is one block that accesses no memory, and calls only `pure` functions and intrinsics that take no address.
fn only_computes<'m>(function: Function<'m>, pure: &HashSet<Value<'m>>) -> bool {
    let is_arithmetic = |call: Instruction<'m>| {
        call.called().as_function().is_some_and(Function::is_intrinsic) && call.arguments().iter().all(|one| !one.ty().is_plain_pointer())
    };
    function.blocks().nth(1).is_none()
        && function.instructions().all(|instruction| match instruction.opcode() {
            Opcode::LLVMCall => pure.contains(&instruction.called()) || is_arithmetic(instruction),
            Opcode::LLVMLoad | Opcode::LLVMStore | Opcode::LLVMAlloca | Opcode::LLVMUnreachable => false,
            _ => instruction.memory_orders().is_none(),
        })
}

fn mark_library(module: Module<'_>, is_own: &dyn Fn(Function<'_>) -> bool) {
    for function in module.functions().filter(|function| function.is_defined() && Value::from(*function).is_local()) {
        if !is_own(function) || !function.has_subprogram() || is_library_file(&function.position().file) {
            Value::from(function).rename(&format!("{}{LIBRARY_MARK}", function.name()));
        }
    }
}
