//! Replaces calls of recording hooks by the fast paths in `inline.ll`. These are inlined in loops that make no other call: during sampling
//! back-off a hook is then one comparison, and the loop keeps its registers. Inlining all of them would make compiling four times as slow.
//!
//! Each site gets a word that holds the last back-off period in which it had nothing new to record (`runtime-rt/record`, `pace`). Modules
//! without this step call the hooks directly, which do the same more slowly.

use std::collections::{HashMap, HashSet};

use model::abi;

use crate::PassError;
use crate::llvm::{Builder, Function, Instruction, Module, Signature, Value};

const SHORT_WAYS: &str = include_str!("inline.ll");

/// `count(site)`: a basic block runs. It exists only until it is replaced here, so no archive defines it.
pub(super) const COUNT: abi::Hook =
    abi::Hook { name: "__atomfix_record_count", result: abi::Type::Void, arguments: &[abi::Type::U64], archives: &[] };

/// The hooks that have a short way, with its name.
const HOOKS: [(&abi::Hook, &str); 7] = [
    (&COUNT, "__atomfix_inline_count"),
    (&abi::RECORD_ENTER, "__atomfix_inline_enter"),
    (&abi::RECORD_LEAVE, "__atomfix_inline_leave"),
    (&abi::RECORD_CALL, "__atomfix_inline_call"),
    (&abi::RECORD_BEGIN, "__atomfix_inline_begin"),
    (&abi::RECORD_END, "__atomfix_inline_end"),
    (&abi::RECORD_RANGE, "__atomfix_inline_range"),
];

/// Puts short ways in the place of all calls of recording hooks. Comes last: handles of those calls are dead afterwards.
pub(crate) fn inline_hooks(module: Module<'_>) -> Result<(), PassError> {
    if HOOKS.iter().all(|(hook, _)| module.function(hook.name).is_none()) {
        return Ok(());
    }
    module.link_text(SHORT_WAYS)?;
    let mut ways = HashMap::new();
    for (hook, short) in HOOKS {
        let way = module.function(short).ok_or_else(|| PassError::Internal { what: format!("inline.ll lacks {short}") })?;
        Value::from(way).internalize();
        if let Some(hook) = module.function(hook.name) {
            ways.insert(Value::from(hook), Signature::of(way));
        }
    }
    for function in module.definitions() {
        let calls: Vec<Instruction<'_>> =
            function.instructions().filter(|instruction| instruction.is_call() && ways.contains_key(&instruction.called())).collect();
        replace(module, function, &calls, &ways);
    }
    Ok(())
}

fn replace<'m>(module: Module<'m>, function: Function<'m>, calls: &[Instruction<'m>], ways: &HashMap<Value<'m>, Signature<'m>>) {
    if calls.is_empty() {
        return;
    }
    let builder = Builder::new(module, function);
    let calls_out = |one: &Instruction<'m>| one.is_call() && !ways.contains_key(&one.called()) && !one.calls_intrinsic();
    let tight: HashSet<_> = function.natural_loops().into_iter().filter(|all| !all.iter().any(calls_out)).flatten().collect();
    for &call in calls {
        let mut arguments = call.arguments();
        arguments.push(module.private_word());
        builder.before(call);
        let short = builder.call(ways[&call.called()], &arguments);
        short.as_instruction().filter(|_| !tight.contains(&call)).into_iter().for_each(|short| short.forbid_inlining(module));
        call.give_way_to(short);
    }
}
