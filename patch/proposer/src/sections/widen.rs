//! Extends a critical section, for bugs that show no data race: it notifies before the unlock, locks before an atomic update, or keeps the
//! mutex between two sections.

use std::collections::BTreeSet;

use model::event::EventKind;

use crate::draft::{Draft, function_of, listed};
use crate::evidence::code::{Code, Point, locks, pauses};
use crate::evidence::effects::Effects;
use crate::evidence::observed::Observed;
use crate::locks::conditional::untested_pointers;
use crate::locks::idiom::{self, Operation};
use crate::locks::mutex::holding_frame;
use crate::locks::waiters::Waiters;
use crate::locks::written::{about, simple_statement, statements, variable_in};
use crate::syntax::edits::Edits;
use crate::syntax::item::Item;
use crate::syntax::run::Run;

/// Notifies before the unlock, if the waiter may destroy the condition variable as soon as it has the mutex. So do all other functions
/// that notify it after an unlock.
pub(crate) fn notify_under_lock<'a>(code: &Code<'a>, observed: &Observed) -> Option<Draft<'a>> {
    let notifications = observed.failing_races().filter(|(own, _)| matches!(own.sync, Some(EventKind::Signal | EventKind::Broadcast)));
    notifications.flat_map(|(own, _)| own.stack.iter().rev().take(2)).find_map(|&point| {
        let (token, mut edits, mut functions) = (code.token(point)?, Edits::default(), Vec::new());
        late(code, token)?;
        let twins =
            simple_statement(token).and_then(|call| variable_in(code, call)).into_iter().flat_map(|condition| about(code, condition));
        let notifies = |call: &Item<'a>| code.effects(*call).has(Effects::SIGNALS | Effects::BROADCASTS);
        for (statement, end) in std::iter::once(token).chain(twins.filter(notifies)).filter_map(|call| late(code, call)) {
            match end.children().pop().filter(|_| end.is("compound_statement")) {
                Some(last) => edits.move_after(statement, last.into()),
                None => edits.move_before(statement, end.into()),
            }
            functions.push(function_of(statement));
        }
        let why = "The waiter can no longer return, and destroy the condition variable, before the notification is over.".to_owned();
        Some(Draft::new(format!("Notify under the mutex in {}", listed(functions)), why, edits).about([point]))
    })
}

/// The statement of a notification that directly follows a critical section, and the unlock or block that ends the section.
fn late<'a>(code: &Code<'a>, notification: Item<'a>) -> Option<(Item<'a>, Item<'a>)> {
    let ends_section = |item: &Item<'a>| match item.kind() {
        "compound_statement" => item.children().into_iter().any(|own| idiom::operation(code, own) == Some(Operation::Guard)),
        _ => idiom::operation(code, *item) == Some(Operation::Unlock),
    };
    let statements = notification.ancestors().take_while(|item| item.function().is_some()).filter(|item| item.is_statement());
    statements.take(2).find_map(|item| Some((item, item.previous().filter(ends_section)?)))
}

/// Whether some statements may come under the mutex of a lock statement.
fn may_hold<'a>(code: &Code<'a>, lock: Item<'a>, run: Run<'a>) -> bool {
    let named = variable_in(code, idiom::guard_named(code, lock).map_or(lock, |guard| guard.declaration));
    Waiters::of(code, &named.map_or_else(Vec::new, |mutex| statements(code, mutex))).allow(code, run).is_ok()
}

/// Takes a mutex before an atomic update that precedes it, so that threads enter the section in the order of their updates.
pub(crate) fn lock_earlier<'a>(code: &Code<'a>, observed: &Observed) -> Option<Draft<'a>> {
    let updates = observed.failing_races().filter(|(own, other)| [own, other].iter().all(|access| access.is_atomic && access.writes));
    let mut seen = BTreeSet::new();
    updates.map(|(own, _)| &own.stack).filter(|stack| seen.insert(*stack)).find_map(|stack| {
        observed.acquisitions.iter().find_map(|taken| {
            let depth = holding_frame(&taken.stack, stack);
            hoisted(code, *stack.get(depth)?, *taken.stack.get(depth)?).map(|draft| draft.about(stack.last().copied()))
        })
    })
}

/// Keeps a mutex from an unlock to the next lock of the same block, if another thread got in there and nothing between them calls or leaves.
pub(crate) fn close_gap<'a>(code: &Code<'a>, observed: &Observed) -> Option<Draft<'a>> {
    observed.gaps.iter().find_map(|[released, taken]| {
        let depth = holding_frame(released, taken);
        let (unlock, lock) = (code.token(*released.get(depth)?)?.statement()?, code.token(*taken.get(depth)?)?.statement()?);
        let is_pair = [unlock, lock].map(|item| idiom::operation(code, item)) == [Some(Operation::Unlock), Some(Operation::Lock)]
            && unlock.parent() == lock.parent();
        let mut between = unlock.following().into_iter().take_while(|item| item.start() < lock.start()).map(Run::from);
        let is_busy = |run: Run<'a>| {
            !run.exits().is_empty() || run.descendants().iter().any(|item| item.is("call_expression") || item.is("labeled_statement"))
        };
        if !is_pair || lock.start() < unlock.start() || between.any(is_busy) {
            return None;
        }
        may_hold(code, lock, Run { first: unlock, last: lock }).then_some(())?;
        let (name, mut edits) = (idiom::name(lock), Edits::default());
        [unlock, lock].into_iter().for_each(|item| edits.delete(item));
        let why = format!(
            "Another thread took {name} between the unlock at {} and the next lock. The two sections are now one.",
            code.place(released[depth])
        );
        Some(Draft::new(format!("Keep {name} in {}", function_of(lock)), why, edits).about(code.nodes(taken[depth].0)))
    })
}

fn hoisted<'a>(code: &Code<'a>, update: Point, acquisition: Point) -> Option<Draft<'a>> {
    let (update, lock) = (code.token(update)?.statement()?, code.token(acquisition)?.statement()?);
    let operation = idiom::operation(code, lock).filter(|_| update.parent() == lock.parent() && update.start() < lock.start())?;
    let passed = Run { first: update, last: lock.previous()? };
    // An update whose result is not used has no order to keep.
    let is_drawn =
        update.is("declaration") || update.child().is_some_and(|value| value.field("operator").is_some_and(|own| own.text() == "="));
    if !is_drawn || (operation != Operation::Guard && !passed.exits().is_empty()) || code.may(passed, |call| locks(call) || pauses(call)) {
        return None;
    }
    (may_hold(code, lock, passed) && untested_pointers(code, idiom::operand(lock), passed).is_empty()).then_some(())?;
    let mut edits = Edits::default();
    edits.move_before(lock, passed);
    let why = "The value is now obtained under the mutex, so threads use their values in the order in which they obtained them.".to_owned();
    Some(Draft::new(format!("Take {} earlier in {}", idiom::name(lock), function_of(lock)), why, edits))
}
