//! Puts a loop around a condition wait.

use crate::draft::{Draft, function_of, listed};
use crate::evidence::code::{Code, Point};
use crate::evidence::effects::Effects;
use crate::evidence::observed::Observed;
use crate::syntax::edits::Edits;
use crate::syntax::item::Item;
use crate::syntax::run::Run;
use crate::twins::MayEdit;

/// `while` in place of `if`, for each wait without a time limit that returned in the failing execution.
pub(crate) fn wait_in_loop<'a>(code: &Code<'a>, observed: &Observed, may_edit: MayEdit<'_, 'a>) -> Vec<Draft<'a>> {
    let test_of = |wait: Item<'a>| {
        let body = wait.parent().filter(|parent| parent.is("compound_statement")).unwrap_or(wait);
        let test = body.parent().filter(|test| test.is("if_statement") && test.field("alternative").is_none())?;
        let is_timed = code.effects(wait).has(Effects::TIMED);
        (!is_timed && Run::from(body).exits().is_empty()).then_some(test)
    };
    let mut waits: Vec<Item<'a>> = Vec::new();
    for wait in observed.woken.iter().filter_map(|stack| wait_of(code, stack)) {
        waits.extend((waits.iter().all(|other| other.text() != wait.text()) && test_of(wait).is_some()).then_some(wait));
    }
    let draft = |wait: Item<'a>| {
        let (alike, mut edits) =
            (Item::root(wait.file).descendants().into_iter().filter(|item| item.text() == wait.text()), Edits::default());
        let tests: Vec<Item<'a>> = alike.filter(|&own| test_of(own).is_some() && may_edit(own)).filter_map(test_of).collect();
        tests.iter().for_each(|test| edits.splice(test.file, test.start()..test.start() + "if".len(), "while"));
        let why =
            "Another thread can take the mutex between a notification and the return of the wait, so the condition is now tested again.";
        Draft::new(format!("Wait in a loop in {}", listed(tests.into_iter().map(function_of))), why.to_owned(), edits)
    };
    waits.into_iter().map(draft).collect()
}

/// The statement of a condition wait; where the project wraps the wait, that which calls the wrapper.
pub(super) fn wait_of<'a>(code: &Code<'a>, stack: &[Point]) -> Option<Item<'a>> {
    let statement = |point: &Point| code.token(*point)?.enclosing("expression_statement");
    let is_wrapper = |wait: &Item<'a>| {
        // A wrapper leaves the locking, and the test, to its caller.
        let is_thin =
            |body: Run<'a>| body.statements().contains(wait) && body.loops() == 0 && !code.effects(body).has(Effects::LOCKS_WITHIN);
        wait.function().and_then(Run::body).is_some_and(is_thin)
    };
    stack.iter().rev().map_while(statement).find(|wait| !is_wrapper(wait))
}
