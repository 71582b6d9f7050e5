//! Locks a `weak_ptr` once, where `expired()` is tested before its object is used.

use crate::draft::{Draft, function_of, listed};
use crate::evidence::code::Code;
use crate::evidence::observed::Observed;
use crate::syntax::declarations::Variable;
use crate::syntax::edits::Edits;
use crate::syntax::item::Item;
use crate::syntax::run::Run;
use crate::twins::MayEdit;

/// Rewrites such a test in the functions that the failure involves, and in all others of their files that test and then lock.
pub(crate) fn lock_once<'a>(code: &Code<'a>, observed: &Observed, may_edit: MayEdit<'_, 'a>) -> Option<Draft<'a>> {
    let tests_in =
        |scope: Item<'a>| Item::uses(scope.file, "expired").into_iter().filter(move |token| scope.contains(*token)).filter_map(test_of);
    let involved = observed.involved();
    let own = involved.iter().filter_map(|&point| Some((point, tests_in(code.token(point)?.function()?).next()?)));
    let (points, mut tests): (Vec<_>, Vec<(Run<'a>, &'a str)>) = own.unzip();
    // An accessor that returns the result of `lock()` is on no stack when its caller fails.
    let ran = observed.ran.iter().filter_map(|&f| code.nodes(f).find_map(|point| code.token(point))).map(|token| token.file);
    let mut files: Vec<_> = if tests.is_empty() { ran.collect() } else { tests.iter().map(|(run, _)| run.file()).collect() };
    files.sort_by_key(|file| &file.path);
    files.dedup();
    let others = files.into_iter().flat_map(|file| tests_in(Item::root(file)));
    tests.extend(others.filter(|&(run, pointer)| !calls(run, pointer, "lock").is_empty()));

    let (mut edits, mut done) = (Edits::default(), Vec::<(Run<'a>, &'a str)>::new());
    for (run, pointer) in tests {
        if done.iter().all(|(other, _)| !other.overlaps(run)) && may_edit(run.first) && pin(run, pointer, &mut edits).is_some() {
            done.push((run, pointer));
        }
    }
    let (pointer, functions) = (done.first()?.1, listed(done.iter().map(|(run, _)| function_of(run.first))));
    let why = format!(
        "The last owner could release the object after {pointer}.expired() was tested. One lock() now tests it and keeps it alive."
    );
    Some(Draft::new(format!("Lock {pointer} once in {functions}"), why, edits).about(points))
}

/// For the name in `POINTER.expired()` in the condition of an `if`: the statements from there to the end of the block, and the pointer.
fn test_of(token: Item<'_>) -> Option<(Run<'_>, &str)> {
    let pointer = token.parent().filter(|method| method.parent().and_then(Item::library_call) == Some("expired"))?.field("argument")?;
    let test =
        token.statement().filter(|test| test.is("if_statement") && test.field("condition").is_some_and(|own| own.contains(token)))?;
    // The lock moves before the `if`, so nothing in the condition may come before the pointer, and make it valid.
    let is_first = |item: Item<'_>| item.parent().and_then(Item::child) == Some(item);
    if !pointer.is("identifier") && !pointer.ancestors().take_while(|item| item.parent() != Some(test)).all(is_first) {
        return None;
    }
    Some((Run { first: test, last: test.following().pop().unwrap_or(test) }, pointer.text()))
}

fn calls<'a>(run: Run<'a>, pointer: &str, method: &str) -> Vec<Item<'a>> {
    run.descendants().into_iter().filter(|item| item.is("call_expression") && item.text() == format!("{pointer}.{method}()")).collect()
}

fn pin<'a>(run: Run<'a>, pointer: &str, edits: &mut Edits<'a>) -> Option<()> {
    let locks = calls(run, pointer, "lock");
    let local = |call: &Item<'a>| {
        let declaration = call.statement().filter(|statement| statement.is("declaration"))?;
        let [local] = Variable::all_of(declaration)[..] else { return None };
        (local.initializer() == Some(*call)).then_some(local)
    };
    let local = locks.iter().find_map(local);
    let is_free = |name: &&str| run.first.function().is_some_and(|function| !Run::from(function).mentions(name));
    let name = local.map(|local| local.name.text()).or_else(|| ["locked", "owner", "alive"].into_iter().find(is_free))?;
    match local {
        Some(local) => edits.move_before(local.declaration, run),
        None => edits.before(run, &[&format!("const auto {name} = {pointer}.lock();")]),
    }
    for call in locks.into_iter().filter(|call| local.is_none_or(|local| !local.declaration.contains(*call))) {
        edits.replace(call, name);
    }
    for call in calls(run, pointer, "expired") {
        match call.parent().filter(|parent| parent.is("unary_expression") && parent.text().starts_with('!')) {
            Some(negation) => edits.replace(negation, name),
            None => edits.replace(call, format!("!{name}")),
        }
    }
    Some(())
}
