//! Finds functions that use a pointer which a callee looked up under a mutex and returned. If a patch fixes one such caller, the callee's
//! other callers still have the same bug.

use std::collections::BTreeSet;
use std::rc::Rc;

use outline::{Operand, Operation};

use crate::code::FunctionId;
use crate::compared::Compared;
use crate::flow::site::Act;
use crate::registers::Registers;
use crate::verdict::Line;
use crate::version::Version;

/// The unpatched functions that borrow as a patched one no longer does, or does under a mutex of its own.
pub(crate) fn left(compared: &Compared<'_>) -> Vec<Line> {
    let (before, after, mut mended) = (&compared.before.version, &compared.after.version, BTreeSet::new());
    let locks = |version: &Version<'_>, function| version.own_sites(function).any(|site| matches!(site.act, Act::Acquire { .. }));
    for (function, earlier) in compared.edited() {
        let kept = if locks(after, function) && !locks(before, earlier) { Vec::new() } else { lenders(after, function) };
        mended.extend(lenders(before, earlier).into_iter().filter(|lender| !kept.contains(lender)));
    }
    let others = after.project().filter(|&id| !mended.is_empty() && !compared.after.edited.contains(&id) && !after.is_special[id]);
    let left = others.filter(|&id| lenders(after, id).iter().any(|lender| mended.contains(lender)));
    left.filter_map(|id| Some(after.line(id, *after.code.functions[id].outline.lines.first()?))).collect()
}

/// The callees with a critical section whose result a function reads through, or passes out of the project.
fn lenders(version: &Version<'_>, function: FunctionId) -> Vec<Rc<str>> {
    let (code, own) = (&version.code, &version.code.functions[function]);
    let registers = Registers::of(code, own);
    let of_project = |callee: Operand| code.function(registers.symbol(callee)?).filter(|&id| code.functions[id].is_project);
    let used = own.operations().flat_map(|operation| match operation {
        Operation::Access { at, .. } | Operation::Step { from: at, .. } | Operation::CopyBytes { from: Some(at), .. } => vec![*at],
        Operation::Call { callee, arguments, .. } if of_project(*callee).is_none() => arguments.clone(),
        _ => Vec::new(),
    });
    let callees = used.flat_map(|value| registers.sources(value)).filter_map(|value| match registers.definition(value)? {
        Operation::Call { callee, .. } => of_project(*callee),
        _ => None,
    });
    let has_section = |&id: &FunctionId| !version.facts[id].is_wrapper && !version.facts[id].releases.is_empty();
    callees.filter(has_section).map(|id| Rc::clone(&code.functions[id].symbol)).collect()
}
