//! Finds callbacks whose address is passed but never stored, like the comparator of a search. They run only during the call that gets them.

use std::collections::BTreeSet;

use outline::{End, Operand, Operation, Register};
use predictor::ordered::Gather;

use crate::code::{Code, FunctionId};

/// The project's functions that are passed to others, and only to ones that do not keep them.
pub(crate) fn lent(code: &Code<'_>) -> BTreeSet<FunctionId> {
    let symbols = code.units.iter().flat_map(|linked| &linked.unit.symbols).filter(|symbol| symbol.is_taken && symbol.is_only_passed);
    let mut found: BTreeSet<FunctionId> = symbols.filter_map(|symbol| code.function(&symbol.name)).gather();
    for (id, function) in code.functions.iter().enumerate() {
        for operation in function.operations() {
            let Operation::Call { callee, arguments, .. } = operation else { continue };
            for (n, argument) in (0..).zip(arguments) {
                if let Some(passed) = named(code, id, *argument).filter(|passed| found.contains(passed))
                    && !named(code, id, *callee).is_some_and(|callee| only_calls(code, callee, n, &mut BTreeSet::new()))
                {
                    found.remove(&passed);
                }
            }
        }
    }
    found
}

/// The project's function that an operand of `user` is.
fn named(code: &Code<'_>, user: FunctionId, operand: Operand) -> Option<FunctionId> {
    let Operand::Symbol(symbol, _) = operand else { return None };
    code.function(code.symbol_in(user, symbol)).filter(|&function| code.functions[function].is_project)
}

/// Whether a function does nothing with a parameter but test it, call it, or pass it to another such function.
fn only_calls(code: &Code<'_>, function: FunctionId, parameter: Register, seen: &mut BTreeSet<(FunctionId, Register)>) -> bool {
    let outline = code.functions[function].outline;
    if !seen.insert((function, parameter)) {
        return true;
    }
    let is_it = |operand: &Operand| matches!(operand, Operand::Register(register) if *register == parameter);
    let mut keeps = |operation: &Operation| match operation {
        Operation::Equal(..) | Operation::Differ(..) => false,
        Operation::Call { callee, arguments, .. } => (0..)
            .zip(arguments)
            .filter(|(_, argument)| is_it(argument))
            .any(|(n, _)| !named(code, function, *callee).is_some_and(|callee| only_calls(code, callee, n, seen))),
        _ => operation.inputs().iter().any(is_it),
    };
    parameter < outline.parameters
        && outline.blocks.iter().all(|block| {
            let is_merged = block.phis.iter().flat_map(|(_, values)| values).any(|(_, value)| is_it(value));
            let is_returned = matches!(&block.end, End::Return(value) if is_it(value));
            !is_merged && !is_returned && !block.operations.iter().any(|(operation, _)| keeps(operation))
        })
}
