//! The objects that a bug's data is part of. A function that is handed `&key->cache` works on the key, and the key's mutex can protect that.

use std::collections::BTreeSet;

use crate::draft::Case;
use crate::evidence::code::{Code, Point};
use crate::evidence::suspect::Region;
use crate::syntax::declarations::{Variable, referent};
use crate::syntax::item::Item;

/// The fields that callers pass down to the conflicting accesses, as an argument or as the object of a method.
pub(crate) fn enclosing_fields<'a>(case: &Case<'a>) -> Vec<Variable<'a>> {
    let Case { code, observed, suspect, variables, .. } = case;
    if variables.iter().any(|(variable, _)| variable.is_global()) {
        return Vec::new();
    }
    let conflicts = observed.failing.iter().map(|(conflict, _)| conflict).filter(|conflict| suspect.has(observed, **conflict));
    let stacks: BTreeSet<&[Point]> = conflicts.flat_map(|conflict| conflict.accesses).map(|n| &observed.accesses[n].stack[..]).collect();
    let mut found = Vec::new();
    for stack in stacks {
        let mut data = stack.last().and_then(|&point| code.accessed(point));
        for &call in stack.iter().rev().skip(1) {
            data = data.and_then(|data| passed(code, data, call));
            let field = data.and_then(|data| Variable::of(code.sources, data)).filter(|own| own.owner().is_some());
            // What a field points to may belong to other objects too.
            if field.is_some_and(|own| own.is_global() || own.arrow() == "->" || own.stars().contains('&')) {
                break;
            }
            found.extend(field.filter(|own| !found.contains(own)));
        }
    }
    found
}

/// The caller's expression for the object in which some data lies.
fn passed<'a>(code: &Code<'a>, data: Item<'a>, call: Point) -> Option<Item<'a>> {
    let root = std::iter::successors(Some(referent(data)), |item| Some(referent(item.field("argument")?.bare()))).last()?;
    let (name, parameters) = (data.function_name()?.text(), data.definition()?.signature()?.field("parameters")?.children());
    let is_call = |item: &Item<'a>| item.field("function").is_some_and(|called| called.name() == name);
    let call = Region::at(call).run(code)?.descendants().into_iter().find(is_call)?;
    let is_root = |parameter: &Item<'a>| Variable::all_of(*parameter).iter().any(|own| own.name.text() == root.text());
    let is_member = || root.is("this") || Variable::of(code.sources, root).is_some_and(|own| own.owner().is_some());
    let argument = match parameters.iter().position(is_root) {
        Some(n) => *call.field("arguments")?.children().get(n)?,
        None if is_member() => call.field("function")?.field("argument")?,
        None => return None,
    };
    Some(referent(argument.bare()))
}
