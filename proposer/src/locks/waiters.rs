//! Code that holds a mutex while it waits for a variable to change. A write of that variable must not come under the mutex.
//!
//! A test may never run the waiter, so it is looked for in the source.

use std::collections::BTreeSet;

use super::idiom::{self, Operation};
use super::mutex::{simple_statement, statements, variable_in};
use crate::draft::function_of;
use crate::evidence::code::{Code, Point, awaits_condition, pauses};
use crate::syntax::declarations::Variable;
use crate::syntax::item::Item;
use crate::syntax::preprocessed::{has_word, words};
use crate::syntax::run::Run;
use crate::syntax::tree::LOOPS;

/// Parts of the names of functions and methods that leave their operand as it is.
const READING: [&str; 6] = ["load", "empty", "size", "count", "get", "wait"];

/// The waits under one mutex.
pub(super) struct Waiters<'c, 'a> {
    code: &'c Code<'a>,
    variable: Option<Variable<'a>>,
    /// The statements that take the mutex.
    locks: Vec<Item<'a>>,
    /// All that stands in its sections.
    held: Vec<Item<'a>>,
    /// The names of what is waited for, each with its wait.
    awaited: Vec<(Item<'a>, Item<'a>)>,
}

impl<'c, 'a> Waiters<'c, 'a> {
    /// Of the mutex that a statement takes.
    pub(super) fn at(code: &'c Code<'a>, lock: Item<'a>) -> Self {
        Self::of(code, variable_in(code, idiom::guard_named(lock).map_or(lock, |guard| guard.declaration)), lock.text())
    }

    /// `lock` is the text of a statement that takes the mutex, for one that a macro or a function hides.
    pub(super) fn of(code: &'c Code<'a>, variable: Option<Variable<'a>>, lock: &str) -> Self {
        let using = |word: &str| {
            let uses = code.sources.with_word(word).into_iter().flat_map(|file| Item::uses(file, word));
            uses.filter_map(simple_statement).collect::<Vec<_>>()
        };
        let mut locks = variable.map_or_else(Vec::new, |own| statements(code, own));
        let is_open = |lock: &&Item<'a>| idiom::operation(**lock) == Some(Operation::Lock) && lock.following().is_empty();
        let wrappers: Vec<Item<'a>> = locks.iter().filter(is_open).filter_map(|lock| lock.function_name()).collect();
        let is_lock = |item: &Item<'a>| idiom::operation(*item) == Some(Operation::Lock);
        locks.extend(wrappers.into_iter().flat_map(|name| using(name.text())).filter(is_lock));
        let is_same = |item: &Item<'a>| item.text() == lock && variable_in(code, *item).is_none();
        locks.extend(words(lock).take(1).flat_map(|(_, word)| using(word)).filter(is_same));

        let mut waiters = Self { code, variable, locks, held: Vec::new(), awaited: Vec::new() };
        waiters.held = waiters.locks.iter().flat_map(|lock| waiters.until_release(lock.following())).collect();
        let called = callees(code, &waiters.held).into_iter().filter_map(Run::body);
        let deeper: Vec<Item<'a>> = called.flat_map(|body| waiters.until_release(body.statements())).collect();
        let of_wait = |&wait: &Item<'a>| waiters.awaited_by(wait).into_iter().map(move |name| (name, wait));
        waiters.awaited = waiters.held.iter().chain(&deeper).flat_map(of_wait).collect();
        waiters
    }

    /// Says why some statements must not come under the mutex, if they write what it is held to wait for.
    pub(super) fn allow(&self, run: Run<'a>) -> Result<(), String> {
        if self.awaited.is_empty() {
            return Ok(());
        }
        let variable = |name: Item<'a>| Variable::of(self.code.sources, name.accessed().unwrap_or(name));
        let new: Vec<Item<'a>> = run.descendants().into_iter().filter(|item| !self.held.contains(item)).collect();
        for target in written(self.code, &new) {
            let is_it = |name: Item<'a>| name.text() == target.text() && variable(name).is_some_and(|own| Some(own) == variable(target));
            if let Some((_, wait)) = self.awaited.iter().find(|(name, _)| is_it(*name)) {
                let (writer, waiter, name) = (function_of(run.first), function_of(*wait), target.text());
                return Err(format!("{writer} cannot write {name} under the mutex that {waiter} holds while it waits for {name}"));
            }
        }
        Ok(())
    }

    /// Some siblings with all their parts, in each block up to an unlock.
    fn until_release(&self, items: Vec<Item<'a>>) -> Vec<Item<'a>> {
        let held = items.into_iter().take_while(|item| !self.is_release(*item) && !item.is("lambda_expression"));
        held.flat_map(|item| std::iter::once(item).chain(self.until_release(item.children()))).collect()
    }

    fn is_release(&self, item: Item<'a>) -> bool {
        let is_other = || {
            let named = variable_in(self.code, idiom::guard_named(item).map_or(item, |guard| guard.declaration));
            named.is_some_and(|named| Some(named) != self.variable && (named.is_global() || named.owner().is_some()))
        };
        item.is("expression_statement") && idiom::operation(item) == Some(Operation::Unlock) && !is_other()
    }

    /// Whether a call is a condition wait, and names no other mutex or guard of its function.
    fn is_own_wait(&self, call: Item<'a>) -> bool {
        let is_other = |lock: Item<'a>| {
            let is_lock = matches!(lock.kind(), "declaration" | "expression_statement")
                && matches!(idiom::operation(lock), Some(Operation::Lock | Operation::Guard));
            let guard = idiom::guard_name(lock.text()).filter(|_| lock.is("declaration"));
            let name = guard.or_else(|| Some(words(idiom::operand(lock)).last()?.1));
            is_lock && !self.locks.contains(&lock) && name.is_some_and(|name| has_word(call.text(), name))
        };
        let is_wait = || self.code.may(call.into(), awaits_condition) || (names_wait(call) && self.code.points(call.into()).is_empty());
        call.is("call_expression") && is_wait() && !call.function().into_iter().flat_map(Item::descendants).any(is_other)
    }

    /// The names that a loop or a wait tests and does not change itself; none if it releases the mutex.
    fn awaited_by(&self, wait: Item<'a>) -> Vec<Item<'a>> {
        let is_loop = LOOPS[..3].contains(&wait.kind());
        let has_wait = || wait.field("consequence").is_some_and(|body| body.descendants().into_iter().any(names_wait));
        if !is_loop && !names_wait(wait) && !has_wait() {
            return Vec::new();
        }
        let parts = wait.descendants();
        if parts.iter().any(|&part| (is_loop && self.is_release(part)) || self.is_own_wait(part)) {
            return Vec::new();
        }
        if wait.is("call_expression") {
            return names(wait);
        }
        let changed: BTreeSet<&str> = written(self.code, &parts).into_iter().map(Item::text).collect();
        let inputs = |test: Item<'a>| self.inputs(test, &parts);
        let advances = |names: &Vec<Item<'a>>| names.iter().any(|name| changed.contains(name.text()));
        let own: Vec<Vec<Item<'a>>> = wait.field("condition").into_iter().flat_map(operands).map(inputs).collect();
        if own.iter().any(advances) && !self.code.may(wait.into(), pauses) {
            return Vec::new();
        }
        let exits = parts.iter().filter(|part| is_loop && part.is("if_statement") && !Run::from(**part).exits().is_empty());
        let inner = exits.filter_map(|exit| exit.field("condition")).flat_map(operands).map(inputs);
        own.into_iter().chain(inner).filter(|names| !advances(names)).flatten().collect()
    }

    /// The names that a test depends on. What the loop of `parts` copies into a local stands for that local.
    fn inputs(&self, test: Item<'a>, parts: &[Item<'a>]) -> Vec<Item<'a>> {
        let with_callees = |value: Item<'a>| {
            let bodies = callees(self.code, &value.descendants()).into_iter().filter_map(|callee| callee.field("body"));
            [names(value), bodies.flat_map(names).filter(|name| !is_local(*name)).collect()].concat()
        };
        let copied = |name: Item<'a>| {
            let value = |part: &Item<'a>| match part.kind() {
                "assignment_expression" if part.field("operator")?.text() == "=" && part.field("left")?.text() == name.text() => {
                    part.field("right")
                }
                "init_declarator" if has_word(part.field("declarator")?.text(), name.text()) => part.field("value"),
                _ => None,
            };
            let values: Vec<Item<'a>> = parts.iter().filter_map(value).collect();
            let steps = parts.iter().any(|part| part.is("update_expression") && has_word(part.text(), name.text()));
            let sources: Vec<Item<'a>> = values.into_iter().flat_map(with_callees).collect();
            if sources.is_empty() || steps || !is_local(name) { vec![name] } else { sources }
        };
        with_callees(test).into_iter().flat_map(copied).collect()
    }
}

fn is_local(name: Item<'_>) -> bool {
    name.is("identifier") && Variable::in_scope(name).iter().any(|local| local.name.text() == name.text())
}

fn names_wait(call: Item<'_>) -> bool {
    call.is("call_expression") && call.field("function").is_some_and(|called| called.name().to_lowercase().contains("wait"))
}

/// The names in an item, also within lambdas.
fn names(item: Item<'_>) -> Vec<Item<'_>> {
    if matches!(item.kind(), "identifier" | "field_identifier") {
        vec![item]
    } else {
        item.children().into_iter().flat_map(names).collect()
    }
}

/// The tests that `&&` and `||` join.
fn operands(test: Item<'_>) -> Vec<Item<'_>> {
    let is_joined = test.field("operator").is_some_and(|operator| matches!(operator.text(), "&&" | "||"));
    let is_wrapped = matches!(test.kind(), "condition_clause" | "parenthesized_expression");
    if is_joined || is_wrapped { test.children().into_iter().flat_map(operands).collect() } else { vec![test] }
}

/// The project's functions that the calls among some items may lead to.
fn callees<'a>(code: &Code<'a>, items: &[Item<'a>]) -> Vec<Item<'a>> {
    let points: Vec<Point> = items.iter().filter(|item| item.is("call_expression")).flat_map(|&call| code.points(call.into())).collect();
    let reached = code.reached(&points).into_iter().filter(|&f| code.is_users[f]);
    reached.filter_map(|f| code.nodes(f).find_map(|point| code.token(point)?.function())).collect()
}

/// The names of what some items and their callees may change.
fn written<'a>(code: &Code<'a>, items: &[Item<'a>]) -> Vec<Item<'a>> {
    let target = |item: Item<'a>| {
        let changes = |called: &Item<'a>| !READING.iter().any(|part| called.name().to_lowercase().contains(part));
        let operand = match item.kind() {
            "assignment_expression" => item.field("left")?,
            "update_expression" => item.field("argument")?,
            "call_expression" => {
                let address = || item.field("arguments")?.child().filter(|first| first.text().starts_with('&'));
                item.field("function").filter(changes)?.field("argument").or_else(address)?
            }
            _ => return None,
        };
        Some(operand.bare().field("field").unwrap_or(operand.bare()).unqualified())
    };
    let deeper = callees(code, items).into_iter().flat_map(Item::descendants).filter_map(target).filter(|name| !is_local(*name));
    items.iter().copied().filter_map(target).chain(deeper).collect()
}
