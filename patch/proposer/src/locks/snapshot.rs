//! Reads data into a local under its mutex, for a statement that passes it to foreign code. That code then runs without the mutex.

use super::conditional::Conditions;
use super::idiom::{self, Idiom};
use super::mutex::Mutex;
use super::section;
use crate::evidence::code::Code;
use crate::syntax::declarations::Variable;
use crate::syntax::edits::Edits;
use crate::syntax::item::Item;
use crate::syntax::run::Run;

/// `uses` are all expressions in the run that name the data. `None` unless they only read, and all the same value.
pub(super) fn snapshot<'a>(code: &Code<'a>, mutex: &Mutex<'a>, run: Run<'a>, uses: &[Item<'a>], edits: &mut Edits<'a>) -> Option<()> {
    let values: Vec<Item<'a>> = uses.iter().map(|&named| value_of(named)).collect();
    let (&value, variable) = (values.first()?, Variable::of(code.sources, *uses.first()?)?);
    let declared: Vec<Variable<'a>> = run.descendants().into_iter().flat_map(Variable::all_of).collect();
    // An index may be valid only after a test in the run, and a loop may wait for a new value.
    let is_ready = (value == uses[0] || run.first.field("condition").is_none())
        && run.descendants().iter().all(|item| !item.is("while_statement") && !item.is("do_statement"))
        && declared.iter().all(|local| !Run::from(value).mentions(local.name.text()));
    if !is_ready || run.is_bare() || values.iter().any(|own| own.text() != value.text() || own.is_assigned() || is_addressed(*own)) {
        return None;
    }
    let (idiom, copy) = (mutex.at(code, run)?, variable.name_of_copy(run.first.function()?));
    Conditions::of(code, mutex, &idiom.mutex, run).filter(Conditions::is_empty)?;
    section::make_mutable(mutex, &idiom, run, edits);
    let is_cpp = idiom.unlock.is_none() || code.points(run).first().is_some_and(|&(f, _)| code.is_cpp11(f));
    let declaration = if is_cpp { format!("const auto {copy}") } else { Some(variable.declared_as(&copy)).filter(|_| value == uses[0])? };
    let (lock, text) = (section::with_free_name(&idiom, run, &[]), value.text());
    match (&idiom, idiom::as_movable(&lock)) {
        (Idiom { unlock: Some(unlock), .. }, _) => {
            edits.before(run, &[&idiom.lock]);
            edits.declare(run, declaration, &copy, text);
            edits.before(run, &[unlock]);
        }
        (_, Some(guard)) => {
            edits.before(run, &[guard, format!("{declaration} = {text};"), format!("{}.unlock();", idiom::guard_name(&lock)?)])
        }
        (_, None) => edits.declare(run, declaration, &copy, &format!("[&] {{ {lock} return {text}; }}()")),
    }
    values.into_iter().for_each(|own| edits.replace(own, &*copy));
    Some(())
}

/// Whether the address of an expression or of a part of it is taken. A write through that would go to the copy.
fn is_addressed(value: Item<'_>) -> bool {
    value.parent().is_some_and(|outer| match (outer.kind(), outer.field("operator").map(Item::text)) {
        ("pointer_expression", Some("&")) => true,
        ("parenthesized_expression" | "subscript_expression", _) | ("field_expression", Some(".")) => is_addressed(outer),
        _ => false,
    })
}

/// The element that an expression selects from a container, or else the expression.
fn value_of(named: Item<'_>) -> Item<'_> {
    let call = named.parent().filter(|method| method.is("field_expression")).and_then(Item::parent);
    let element = call.filter(|call| matches!(call.library_call(), Some("at" | "front" | "back" | "size" | "empty")));
    let subscript = named.parent().filter(|outer| outer.is("subscript_expression") && outer.field("argument") == Some(named));
    subscript.or(element).unwrap_or(named)
}
