//! Other functions with a bug's fault: they use its data without the mutex, though no trace shows them in a race.
//!
//! Exploration may never run them, so one gets a guard only if its source shows that this cannot deadlock. The others are named.

use std::collections::BTreeSet;

use super::mutex::{Home, Mutex};
use super::owners::enclosing_fields;
use super::waiters::Waiters;
use super::{idiom, methods, section, twins};
use crate::draft::{Case, Siblings, function_of};
use crate::syntax::declarations::Variable;
use crate::syntax::edits::Edits;
use crate::syntax::item::Item;
use crate::syntax::run::Run;

/// `runs` are the sections of the patch, and `inside` the functions that run under the mutex.
pub(super) fn siblings<'a>(
    case: &Case<'a>,
    mutex: &Mutex<'a>,
    runs: &[Run<'a>],
    inside: &BTreeSet<usize>,
    waiters: &Waiters<'_, 'a>,
) -> Siblings<'a> {
    let Case { code, observed, variables, .. } = case;
    let mut takers: Vec<Item<'a>> = mutex.acquisitions(code).into_iter().filter_map(Item::definition).collect();
    takers.extend(runs.iter().filter_map(|run| run.first.definition()));
    let mut data = if mutex.is_of_owner { enclosing_fields(case) } else { variables.iter().map(|(variable, _)| *variable).collect() };
    data.retain(|variable| !variable.is_atomic());
    let mut found = Siblings::default();
    takers.extend(twins::mend(case, mutex, (&data, runs), waiters, &mut found));
    let mut users: Vec<Item<'a>> = Vec::new();
    for variable in &data {
        let name = variable.name.text();
        let tokens = code.sources.with_word(name).into_iter().filter(|file| !file.is_test()).flat_map(|file| Item::uses(file, name));
        let uses = tokens.filter(|token| token.accessed().and_then(|named| Variable::of(code.sources, named)) == Some(*variable));
        // Constructors and destructors have no type, and need no lock.
        for function in uses.filter_map(Item::definition).filter(|function| function.field("type").is_some()) {
            users.extend((!users.contains(&function) && !takers.contains(&function)).then_some(function));
        }
    }
    for function in users {
        let compiled: Vec<usize> = code.points(function.into()).into_iter().map(|(f, _)| f).collect();
        if compiled.iter().any(|f| inside.contains(f)) {
            continue;
        }
        let body = Run::body(function).filter(|&body| can_be_guarded(case, mutex, function, &data) && waiters.allow(body).is_ok());
        let reader = mutex.for_reading().filter(|_| function.is_const());
        let mut edits = Edits::default();
        if body.and_then(|body| section::hold(code, reader.as_ref().unwrap_or(mutex), body, &[body], &mut edits)).is_some() {
            found.edits.extend(edits);
            found.mended.push(function);
        } else if compiled.iter().all(|f| !observed.ran.contains(f)) {
            found.left.push(function_of(function));
        }
    }
    found
}

/// Whether a function is a public method that returns a value or nothing, that its class does not call, and that only works on the data.
fn can_be_guarded<'a>(case: &Case<'a>, mutex: &Mutex<'a>, function: Item<'a>, data: &[Variable<'a>]) -> bool {
    let (sources, run) = (case.code.sources, Run::from(function));
    let (Home::Field(class), Some(name), None) = (mutex.home, function.function_name(), &mutex.idiom.unlock) else { return false };
    let head = function.file.plain[function.start()..name.end()].to_lowercase();
    let is_simple = |item: Item<'a>| match item.kind() {
        "call_expression" => item.field("function").is_some_and(|called| {
            let is_on_data = called.field("argument").is_some_and(|object| data.iter().any(|own| own.name.text() == object.name()));
            (is_on_data && !called.text().contains("->")) || ["assert", "std::move", "std::min", "std::max"].contains(&called.text())
        }),
        // It would be another object's.
        "field_expression" if data.iter().any(|own| own.name.text() == item.name()) => item.text().starts_with("this->"),
        kind => !matches!(kind, "lambda_expression" | "while_statement" | "do_statement" | "delete_expression"),
    };
    let is_called = || {
        let peers = methods::peers(sources, function);
        peers.iter().any(|&peer| methods::own_calls(peer, &peers).iter().any(|(_, callees)| callees.contains(&function)))
    };
    function.class() == class.class_name()
        && function.field("declarator") == function.signature()
        && !["static", "constexpr", "iterator", "auto", "lock", "unsafe", "operator"].iter().any(|word| head.contains(word))
        && !run.mentions(mutex.name())
        && !function.descendants().into_iter().any(|item| idiom::operation(item).is_some())
        && function.descendants().into_iter().all(is_simple)
        && methods::is_public(sources, function)
        && !is_called()
}
