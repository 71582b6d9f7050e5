//! Removes parts of Rust's standard library from gated builds: its start-up, the stack overflow handler, channel back-off and the
//! symbolizer. Only whole bodies change, so all other functions keep their keys.

use super::sources::Item;
use crate::PassError;
use crate::llvm::{Function, Module};

/// The function of `runtime-rt/rust/src/start.rs`.
pub(super) const OUR_START: &str = "atomfix_rust_start";
pub(super) const START: Item = Item("std/src/rt.rs", "lang_start_internal");

/// Takes two global locks at the end of each thread, to forget a stack that our start has never registered.
const STACK_HANDLER: Item = Item("std/src/sys/pal/unix/stack_overflow.rs", "drop_handler");
/// Channels count their tries in these. Without the count, a retry loop is a spin loop to the gate, and its thread waits for a change.
const BACKOFF: [Item; 2] = [Item("std/src/sync/mpmc/utils.rs", "spin_light"), Item("std/src/sync/mpmc/utils.rs", "spin_heavy")];
/// What reads debug information for backtraces, and what prints a panic's. They are half of a small program.
const SYMBOLIZER: [Item; 2] =
    [Item("std/src/../../backtrace/src/symbolize/gimli.rs", "with_global"), Item("std/src/sys/backtrace.rs", "fmt")];

/// Whether the module is a Rust program. It does nothing to any other.
pub(crate) fn trim(module: Module<'_>) -> Result<bool, PassError> {
    let Some(ours) = module.function(OUR_START).filter(|ours| ours.is_defined()) else { return Ok(false) };
    for start in START.functions(module).into_iter().filter(|start| start.function_type() == ours.function_type()) {
        module.forward(start, ours);
        STACK_HANDLER.functions(module).into_iter().for_each(|handler| module.empty(handler));
    }
    BACKOFF.iter().flat_map(|item| item.functions(module)).for_each(|backoff| module.empty(backoff));
    drop_symbolizer(module);
    // This pass changes nothing but unreachable blocks.
    module.run_passes("function(unreachableblockelim),globaldce").map(|()| true)
}

/// A panic then prints no backtrace, and captured ones have no names.
pub(super) fn drop_symbolizer(module: Module<'_>) {
    module.functions().filter(|function| is_symbolizer(*function)).for_each(|symbolizer| module.empty(symbolizer));
}

pub(super) fn is_symbolizer(function: Function<'_>) -> bool {
    function.is_defined().then(|| function.position()).is_some_and(|position| SYMBOLIZER.iter().any(|item| item.is(&position)))
}
