//! Merges the crates of a program, with the standard library, into one module that has only what the program can reach.
//!
//! The user's code stays as rustc's front end made it, except that two kinds of library function are inlined. Inlining `core::sync::atomic`
//! makes each atomic operation an instruction with constant memory orders at the user's line, as in C. Inlining pure helpers, such as
//! `UnsafeCell::get`, shows which object a pointer points into.

use std::collections::HashSet;

use model::pass::Crates;
use model::rust::{LIBRARY_MARK, is_library_file};
use rayon::prelude::*;
use serde_bytes::ByteBuf;

use super::explored::{OUR_START, START, drop_symbolizer};
use super::needed::{self, Index, Symbolizer, has_rust_name};
use super::primitives::{self, Primitive};
use super::sources::{Item, is_in};
use crate::PassError;
use crate::llvm::{Function, Instruction, Module, Opcode, Value, with_module};

/// The function of `runtime-rt/rust/src/harness.rs`, which only test programs have.
const OUR_THREAD_NAME: &str = "atomfix_rust_thread_name";
const THREAD_NAME: [Item; 2] = [Item("std/src/thread/thread.rs", "name"), Item("std/src/thread/mod.rs", "name")];

/// Folds what constant orders and replaced atomics decide.
const SIMPLIFY: &str = "function(lower-expect,sroa,instsimplify,simplifycfg,sroa,sccp,instsimplify,simplifycfg),globaldce";

/// The merged module followed by its parts (`model::pass::RUST`), and the index of each module but the first.
///
/// `known` has a place for each of those indexes. If it is empty, or any symbol may be used from outside, all bodies are read.
pub(crate) fn link(crates: &Crates, known: Vec<Option<ByteBuf>>) -> Result<(ByteBuf, Vec<ByteBuf>), PassError> {
    let dependencies: Vec<_> = crates.own.iter().chain(&crates.precompiled).skip(1).zip(known).filter(|_| !crates.is_shared).collect();
    let stored = dependencies.into_par_iter().map(|(bitcode, known)| known.map_or_else(|| Index::write(bitcode), Ok));
    let stored: Vec<ByteBuf> = stored.collect::<Result<_, _>>()?;
    let indexes: Vec<Index> = stored.iter().map(|index| Index::read(index)).collect::<Result<_, _>>()?;
    Ok((merge(crates, &indexes)?.into(), stored))
}

/// A primitive of which anything is left after lowering is not lowered at all, so each object has one protocol.
fn merge(crates: &Crates, indexes: &[Index]) -> Result<Vec<u8>, PassError> {
    let (first, own) = crates.own.split_first().ok_or_else(|| PassError::Unreadable { message: "no crate has bitcode".to_owned() })?;
    let mut lowered = Primitive::ALL.to_vec();
    loop {
        let attempt = with_module(first, |module| {
            let mut stubs = needed::stubs(module, indexes, if crates.is_optimized { Symbolizer::Kept } else { Symbolizer::Dropped });
            stubs.resize_with(own.len() + crates.precompiled.len(), Vec::new);
            let (of_own, of_precompiled) = stubs.split_at(own.len());
            module.link(own, of_own)?;
            let own: HashSet<String> = module.definitions().map(Function::name).collect();
            module.link(&crates.precompiled, of_precompiled)?;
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
    let is_rusts = |symbol: &Value<'_>| !symbol.is_declaration() && has_rust_name(*symbol);
    needed::symbols(module).filter(|symbol| !crates.is_shared && !symbol.is_local() && is_rusts(symbol)).for_each(Value::internalize);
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
    module.run_passes("function(simplifycfg),globaldce")?;
    let stub = module.functions().find(|function| function.is_stub());
    stub.map_or(Ok(()), |stub| Err(PassError::Internal { what: format!("{} is used, but its body was not merged", stub.name()) }))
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
    let is_arithmetic = |call: Instruction<'m>| call.calls_intrinsic() && call.arguments().iter().all(|one| !one.ty().is_plain_pointer());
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
