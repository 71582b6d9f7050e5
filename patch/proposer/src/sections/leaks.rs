//! Adds the unlock that a `return` lacks.

use crate::draft::{Draft, function_of, listed};
use crate::evidence::code::Code;
use crate::evidence::observed::Observed;
use crate::locks::idiom::{self, Idiom};
use crate::locks::section::release_before;
use crate::locks::written::{statements, variable_in};
use crate::syntax::edits::Edits;
use crate::syntax::item::Item;

/// For a mutex that a thread of the failure still holds, though the function that took it has returned. Other functions that leave the
/// same mutex locked on one path, and unlock it on another, get their unlocks too.
pub(crate) fn unlock<'a>(code: &Code<'a>, observed: &Observed) -> Option<Draft<'a>> {
    let held = observed.ends.iter().flat_map(|end| &end.held).flat_map(|&n| &observed.acquisitions[n].stack);
    let lock = held.filter_map(|&point| idiom::statement_at(code.token(point)?)).find(|&lock| leaks(code, lock).is_some())?;
    let twins = variable_in(code, lock).map_or_else(Vec::new, |mutex| statements(code, mutex));
    let (mut edits, mut functions) = (Edits::default(), Vec::new());
    for (unlock, exits) in std::iter::once(lock).chain(twins).filter_map(|lock| leaks(code, lock)) {
        exits.iter().try_for_each(|&exit| release_before(code, exit, &unlock, &mut edits))?;
        functions.push(function_of(exits[0]));
    }
    let (name, functions) = (idiom::name(lock), listed(functions));
    let why = format!("A path of {functions} returned with {name} still locked, so the next thread to take it waited for ever.");
    Some(Draft::new(format!("Unlock {name} before every return in {functions}"), why, edits))
}

/// The unlock of a lock statement, and the returns that lack it. A function whose last path keeps the mutex does so on purpose.
fn leaks<'a>(code: &Code<'a>, lock: Item<'a>) -> Option<(String, Vec<Item<'a>>)> {
    let (idiom, function) = (Idiom::of(code, lock)?, lock.function()?);
    let last = function.field("body")?.children().pop()?;
    let is_leak = |item: &Item<'a>| {
        item.is("return_statement")
            && item.start() > lock.start()
            && idiom.is_held_before(code, *item)
            && !follows_unlock(code, &idiom, *item)
    };
    let exits: Vec<Item<'a>> = function.descendants().into_iter().filter(is_leak).collect();
    let keeps = idiom.is_held_after(code, last) && !follows_unlock(code, &idiom, last);
    (!exits.is_empty() && !keeps).then_some((idiom.unlock?, exits))
}

/// Whether a branch before a statement unlocks and goes on, as `if (threaded) unlock();` does.
fn follows_unlock<'a>(code: &Code<'a>, idiom: &Idiom, statement: Item<'a>) -> bool {
    let unlocks = |branch: Item<'a>| {
        let last = branch.unbraced().pop();
        last.is_some_and(|last| idiom.operation(code, last) == Some(idiom::Operation::Unlock))
    };
    let earlier = statement.preceding().take_while(|item| idiom.operation(code, *item).is_none());
    earlier.filter_map(|item| item.field("consequence")).any(unlocks)
}
