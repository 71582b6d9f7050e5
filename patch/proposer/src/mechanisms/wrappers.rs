//! Joins an atomic update and the load after it, where each stands in a C function of its own.

use crate::draft::{Case, Draft};
use crate::evidence::code::Code;
use crate::syntax::edits::Edits;
use crate::syntax::item::Item;

/// `drop(x); if (count(x) == 0)` becomes `if (drop(x) == 1)`, in all callers of `drop`.
pub(crate) fn test_result<'a>(case: &Case<'a>) -> Option<Draft<'a>> {
    let updates = case.observed.accesses.iter().filter(|access| access.is_atomic && access.writes && !case.is_cpp());
    updates.filter_map(|access| case.code.definition(access.stack.last()?.0)).find_map(|wrapper| of_wrapper(case.code, wrapper))
}

fn of_wrapper<'a>(code: &Code<'a>, wrapper: Item<'a>) -> Option<Draft<'a>> {
    let (name, update, mut edits) = (wrapper.function_name()?.text(), only(wrapper, "expression_statement")?, Edits::default());
    let (mut heads, mut result) = (Vec::new(), None);
    for token in Item::all_uses(code.sources, name) {
        let outer = token.parent()?;
        match outer.kind() {
            "function_declarator" => heads.push(outer.parent()?.field("type").filter(|own| own.text() == "void")?),
            "call_expression" => result = join(code, outer, update, &mut edits).or(result),
            // A pointer to it would change its type.
            _ => return None,
        }
    }
    let result = result?;
    heads.into_iter().for_each(|head| edits.replace(head, result));
    edits.insert(update.file, update.start(), "return ");
    let why = format!("{name} now returns the value before its update. A separate load could also see the updates of other threads.");
    Some(Draft::new(format!("Test the result of {name}"), why, edits))
}

/// Moves a call of the wrapper around `update` into the test after it. Returns the type of the load that it replaces.
fn join<'a>(code: &Code<'a>, call: Item<'a>, update: Item<'a>, edits: &mut Edits<'a>) -> Option<&'a str> {
    let statement = call.parent().filter(|own| own.is("expression_statement") && own.is_statement())?;
    let test = statement.following().first().filter(|next| next.is("if_statement"))?.field("condition")?.bare();
    let (read, operator, after) = match test.field("operator")?.text() {
        "!" => (test.field("argument")?, "==", 0_u16),
        operator @ ("==" | "!=") => (test.field("left")?, operator, test.field("right")?.text().parse().ok()?),
        _ => return None,
    };
    let (getter, arguments) = (code.called(read)?, call.field("arguments")?);
    let load = only(getter, "return_statement").filter(|load| load.library_call() == Some("atomic_load"))?;
    let [counter, amount] = update.field("arguments")?.children()[..] else { return None };
    // With a weaker order, the update could not stand in for the load.
    let before = match update.library_call()? {
        "atomic_fetch_sub" => after.checked_add(amount.text().parse().ok()?)?,
        "atomic_fetch_add" => after.checked_sub(amount.text().parse().ok()?)?,
        _ => return None,
    };
    let parameters = |within: Item<'a>| Some(within.definition()?.signature()?.field("parameters")?.text());
    let is_same = code.called(call) == update.definition()
        && load.field("arguments")?.child()?.text() == counter.text()
        && parameters(load) == parameters(update)
        && read.field("arguments")?.text() == arguments.text()
        && !arguments.descendants().iter().any(|part| part.is("call_expression") || part.is_assigned());
    let result = getter.field("type").filter(|own| is_same && !matches!(own.text(), "bool" | "_Bool"))?;
    edits.delete(statement);
    edits.replace(test, format!("{} {operator} {before}", call.text()));
    Some(result.text())
}

/// The expression of a function's only statement.
fn only<'a>(function: Item<'a>, kind: &str) -> Option<Item<'a>> {
    let [statement] = function.field("body")?.children()[..] else { return None };
    statement.child().filter(|_| statement.is(kind))
}
