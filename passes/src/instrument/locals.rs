//! Removes the gate's hooks from locals that prove private once functions are inlined, so that they are promoted to registers.
//!
//! Hooks are inserted before any optimization, when each C++ iterator, guard and temporary is still memory accessed through `this`. This
//! pass inlines functions as if they had no hooks. If a local's address then does not escape, its hooks are replaced by increments of the
//! gate's access counter, so all other accesses keep their numbers. Promoting one local may make another that it pointed to private, so
//! this is repeated.
//!
//! Left alone: modules that are not optimized, coroutines, and atomic accesses, which are always steps.

use std::collections::HashSet;

use model::abi;

use crate::PassError;
use crate::llvm::{Builder, Function, Instruction, Module, Opcode, Signature, Value};

const COUNTER: &str = include_str!("locals.ll");
/// Stands for removed hooks until the end, when it becomes [`COUNTER`]'s function.
const SKIP: &str = "__atomfix_skip";

/// What runs before each removal of hooks.
const ROUNDS: [&str; 2] = ["cgscc(inline,function(sroa,early-cse,simplifycfg))", "function(sroa,early-cse)"];

/// Does that to an instrumented module. All handles of instructions are dead afterwards.
pub(crate) fn unhook_locals(module: Module<'_>) -> Result<(), PassError> {
    let defined = || module.definitions();
    if !module.is_optimized() {
        return Ok(());
    }
    for hook in defined().flat_map(Function::instructions).filter(|call| call.is_call() && is_of_gate(call.called())) {
        hook.set_inline_cost(module, 0);
    }
    for passes in ROUNDS {
        module.run_passes(passes)?;
        let hooks = Hooks::of(module);
        defined().filter(|function| !function.is_coroutine()).for_each(|function| hooks.remove_private(function));
    }
    module.run_passes("function(sroa,simplifycfg)")?;
    let skip = Hooks::of(module).skip;
    module.link_text(COUNTER)?;
    let counter =
        module.function("__atomfix_inline_skip").ok_or_else(|| PassError::Internal { what: "locals.ll lacks its function".to_owned() })?;
    Value::from(counter).internalize();
    defined().for_each(|function| join_counts(module, function, skip, Signature::of(counter)));
    Ok(())
}

fn is_of_gate(callee: Value<'_>) -> bool {
    callee.as_function().is_some_and(|function| function.name().starts_with("__atomfix_gate_"))
}

/// The hooks of a module that are told an address and keep it to themselves.
#[derive(Clone, Copy)]
struct Hooks<'m> {
    module: Module<'m>,
    access: Option<Value<'m>>,
    range: Option<Value<'m>>,
    read: Option<Value<'m>>,
    skip: Signature<'m>,
}

impl<'m> Hooks<'m> {
    fn of(module: Module<'m>) -> Self {
        let [access, range, read] =
            [abi::GATE_ACCESS, abi::GATE_RANGE, abi::GATE_READ].map(|hook| module.function(hook.name).map(Value::from));
        Self { module, access, range, read, skip: Signature::declare(module, SKIP, module.void(), &[module.integer(64)]) }
    }

    fn remove_private(self, function: Function<'m>) {
        let locals = function.instructions().filter(|instruction| instruction.opcode() == Opcode::LLVMAlloca).map(Value::from);
        let private: HashSet<Value<'m>> = locals.filter(|local| !self.escapes(*local)).collect();
        if private.is_empty() {
            return;
        }
        let is_private = |address: Value<'m>| {
            let objects = address.underlying_objects();
            !objects.is_empty() && objects.iter().all(|object| private.contains(object))
        };
        let needless = |call: Instruction<'m>| Some((call, self.accesses(call).filter(|_| call.argument(0).is_some_and(is_private))?));
        let needless: Vec<_> = function.instructions().filter_map(needless).collect();
        let builder = Builder::new(self.module, function);
        for (hook, accesses) in needless {
            builder.before(hook);
            let skip = builder.call(self.skip, &[self.module.constant(self.module.integer(64), accesses)]);
            skip.as_instruction().into_iter().for_each(|skip| skip.set_inline_cost(self.module, 0));
            // What `read` returns is a copy if others could have written meanwhile.
            hook.argument(0).into_iter().for_each(|address| hook.give_way_to(address));
        }
    }

    /// How many accesses the gate counts for a call, if that is a hook which private memory does not need.
    fn accesses(self, call: Instruction<'m>) -> Option<u64> {
        let callee = Some((call.opcode() == Opcode::LLVMCall).then(|| call.called()).filter(|callee| self.has(*callee))?);
        let is_plain = callee == self.read || call.argument(2)?.as_integer()? & i64::from(abi::KIND_ATOMIC) == 0;
        // The length of a string is negative here.
        let length = call.argument(1)?.as_integer().filter(|length| is_plain && *length >= 0)?;
        Some(u64::from(length > 0 || callee == self.access))
    }

    fn has(self, callee: Value<'m>) -> bool {
        [self.access, self.range, self.read].contains(&Some(callee))
    }

    /// Whether the address of a local is used for anything but to access it.
    fn escapes(self, local: Value<'m>) -> bool {
        let (mut seen, mut pending) = (HashSet::from([local]), vec![local]);
        while let Some(pointer) = pending.pop() {
            for user in pointer.users() {
                let Some(instruction) = user.as_instruction() else { return true };
                let is_derived = match instruction.opcode() {
                    Opcode::LLVMLoad | Opcode::LLVMICmp => false,
                    Opcode::LLVMStore if user.operand(0) != Some(pointer) => false,
                    Opcode::LLVMGetElementPtr | Opcode::LLVMPHI | Opcode::LLVMSelect => true,
                    Opcode::LLVMCall if self.has(instruction.called()) => Some(instruction.called()) == self.read,
                    Opcode::LLVMCall if only_accesses(instruction.called()) => false,
                    _ => return true,
                };
                if is_derived && seen.insert(user) {
                    pending.push(user);
                }
            }
        }
        false
    }
}

fn only_accesses(callee: Value<'_>) -> bool {
    let name = callee.name();
    ["llvm.lifetime.", "llvm.memcpy.", "llvm.memmove.", "llvm.memset."].iter().any(|intrinsic| name.starts_with(intrinsic))
}

/// Adds up the counts between two calls of a block, and has the counter take them.
fn join_counts<'m>(module: Module<'m>, function: Function<'m>, skip: Signature<'m>, counter: Signature<'m>) {
    let builder = Builder::new(module, function);
    let is_skip = |call: Instruction<'m>| call.is_call() && skip.is(call.called());
    let ends_run = |one: &Instruction<'m>| one.is_terminator() || (one.is_call() && !is_skip(*one) && !one.calls_intrinsic());
    let instructions: Vec<Instruction<'m>> = function.instructions().collect();
    for run in instructions.split(ends_run) {
        let skips: Vec<Instruction<'m>> = run.iter().copied().filter(|one| is_skip(*one)).collect();
        let Some(&last) = skips.last() else { continue };
        builder.before(last);
        let sum = skips.iter().filter_map(|skip| skip.argument(0)).reduce(|sum, more| builder.add(sum, more));
        builder.call(counter, sum.as_slice());
        skips.into_iter().for_each(Instruction::erase);
    }
}
