//! Finds loops that poll a variable while holding a mutex. A patch must not put a write of it under that mutex, or the loop would never
//! end.
//!
//! A test may never run such a loop, and such a patch breaks no locking rule, so the hang can only be found in the source.

use super::idiom::{self, Operation};
use crate::draft::function_of;
use crate::evidence::code::Code;
use crate::evidence::effects::Effects;
use crate::syntax::declarations::Variable;
use crate::syntax::item::Item;
use crate::syntax::run::Run;
use crate::syntax::tree::LOOPS;

/// The variables that are polled under one mutex, each with its loop.
pub(crate) struct Waiters<'a>(Vec<(Variable<'a>, Item<'a>)>);

impl<'a> Waiters<'a> {
    /// `locks` are the statements that take the mutex.
    pub(crate) fn of(code: &Code<'a>, locks: &[Item<'a>]) -> Self {
        let is_held = |item: &Item<'a>| idiom::operation(code, *item) != Some(Operation::Unlock);
        let held: Vec<Item<'a>> = locks.iter().flat_map(|lock| idiom::until_unlock(code, lock.following())).collect();
        let loops = with_callees(code, &held).into_iter().filter(|item| LOOPS[..3].contains(&item.kind()));
        let keeps_mutex = |own: &Item<'a>| !code.effects(*own).has(Effects::WAITS) && own.descendants().iter().all(is_held);
        Self(loops.filter(keeps_mutex).flat_map(|own| polled(code, own).into_iter().map(move |variable| (variable, own))).collect())
    }

    /// Says why some statements must not come under the mutex, if they write what it is held to wait for.
    pub(crate) fn allow(&self, code: &Code<'a>, run: Run<'a>) -> Result<(), String> {
        let written = if self.0.is_empty() { Vec::new() } else { changed(code, &with_callees(code, &run.statements())) };
        self.0.iter().find(|(variable, _)| written.contains(variable)).map_or(Ok(()), |&(variable, wait)| {
            let (writer, waiter, name) = (function_of(run.first), function_of(wait), variable.name.text());
            Err(format!("{writer} cannot write {name} under the mutex that {waiter} holds while it waits for {name}"))
        })
    }
}

/// The volatile and atomic variables that a loop reads and does not change. No other can end it from another thread.
fn polled<'a>(code: &Code<'a>, repeated: Item<'a>) -> Vec<Variable<'a>> {
    let parts = with_callees(code, &[repeated]);
    let (own, names) = (changed(code, &parts), parts.iter().filter(|item| item.is("identifier") || item.is("field_expression")));
    let read = names.filter_map(|&name| Variable::of(code.sources, name));
    read.filter(|variable| (variable.is_atomic() || variable.has("volatile")) && !own.contains(variable)).collect()
}

/// The parts of some statements, and of the project's functions that they may call.
fn with_callees<'a>(code: &Code<'a>, statements: &[Item<'a>]) -> Vec<Item<'a>> {
    let points: Vec<_> = statements.iter().flat_map(|&item| code.points(item.into())).collect();
    let callees = code.reached(&points).into_iter().filter(|&f| code.is_users[f]).filter_map(|f| code.definition(f));
    statements.iter().copied().chain(callees).flat_map(Item::descendants).collect()
}

/// The variables that some expressions assign to, or update by an atomic operation.
fn changed<'a>(code: &Code<'a>, parts: &[Item<'a>]) -> Vec<Variable<'a>> {
    let target = |&item: &Item<'a>| match item.library_call() {
        Some(name) if ["store", "fetch", "exchange"].iter().any(|verb| name.contains(verb)) => {
            Some(item.field("function")?.field("argument").or_else(|| item.field("arguments")?.child())?.bare())
        }
        _ => Some(item).filter(|item| (item.is("identifier") || item.is("field_expression")) && item.is_assigned()),
    };
    parts.iter().filter_map(target).filter_map(|target| Variable::of(code.sources, target)).collect()
}
