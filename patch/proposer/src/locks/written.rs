//! Finds the source statements that lock a mutex, and the counterpart of a call, such as the write lock for a read lock.

use super::idiom::{self, Idiom, Operation};
use crate::evidence::code::Code;
use crate::evidence::effects::Effects;
use crate::syntax::declarations::{Variable, with_word_replaced};
use crate::syntax::item::Item;
use crate::syntax::preprocessed::has_word;
use crate::syntax::run::Run;

/// The standard names that take a lock as a reader, each with the writer's.
const EXCLUSIVE: [[&str; 2]; 4] = [
    ["shared_lock", "unique_lock"],
    ["lock_shared", "lock"],
    ["unlock_shared", "unlock"],
    ["pthread_rwlock_rdlock", "pthread_rwlock_wrlock"],
];

pub(crate) fn simple_statement(token: Item<'_>) -> Option<Item<'_>> {
    token.ancestors().find(|item| matches!(item.kind(), "declaration" | "expression_statement")).filter(|item| item.function().is_some())
}

/// The mutex that a statement names.
pub(crate) fn variable_in<'a>(code: &Code<'a>, statement: Item<'a>) -> Option<Variable<'a>> {
    let bytes = Some(idiom::operand_bytes(statement)).filter(|bytes| !bytes.is_empty())?;
    Variable::of(code.sources, Item::around(statement.file, &bytes)?.bare())
}

/// The statements whose operand is a variable.
pub(crate) fn about<'a>(code: &Code<'a>, variable: Variable<'a>) -> Vec<Item<'a>> {
    let name = variable.name.text();
    let uses = Item::all_uses(code.sources, name).filter_map(simple_statement);
    let mut all: Vec<Item<'a>> =
        uses.filter(|&item| has_word(idiom::operand(item), name) && variable_in(code, item) == Some(variable)).collect();
    all.dedup();
    all
}

/// The statements that take a mutex.
pub(crate) fn statements<'a>(code: &Code<'a>, variable: Variable<'a>) -> Vec<Item<'a>> {
    let takes = |item: &Item<'a>| matches!(idiom::operation(code, *item), Some(Operation::Guard | Operation::Lock));
    about(code, variable).into_iter().filter(takes).collect()
}

/// The first way in which the source takes a mutex exclusively.
pub(crate) fn written<'a>(code: &Code<'a>, variable: Variable<'a>) -> Option<Idiom> {
    statements(code, variable).into_iter().filter(|&lock| !idiom::is_shared(code, lock)).find_map(|lock| Idiom::of(code, lock))
}

/// The writer's form of the idiom of a reader's `lock`.
pub(crate) fn exclusive<'a>(code: &Code<'a>, reader: &Idiom, lock: Item<'a>) -> Option<Idiom> {
    let with = |lock: String| Idiom { lock, unlock: reader.unlock.as_deref().map(|own| substituted(own, &EXCLUSIVE)), ..reader.clone() };
    let standard = Some(substituted(&reader.lock, &EXCLUSIVE)).filter(|own| *own != reader.lock).map(with);
    let copied = || written(code, variable_in(code, lock)?).filter(|own| own.unlock.is_some() == reader.unlock.is_some());
    let wrapper = || {
        let call = lock.descendants().into_iter().find(|item| item.is("call_expression"))?;
        let name = counterpart(code, call, &EXCLUSIVE, |effects| effects.has(Effects::ACQUIRES) && !effects.has(Effects::SHARES))?;
        Some(with(with_word_replaced(&reader.lock, call.field("function")?.name(), &name)))
    };
    let aliased = || {
        let (name, mutex) = (idiom::guard_name(&reader.lock).filter(|_| idiom::is_movable(lock))?, &reader.mutex);
        Some(with(format!("std::unique_lock<decltype({mutex})> {name}({mutex});")))
    };
    standard.or_else(|| Some(copied()?.naming(&reader.mutex))).or_else(wrapper).or_else(aliased)
}

/// The name to call in place of a call's own: for a standard name the second of its pair; for a macro, the one that differs only by such a
/// pair; for a function of the project, the one beside it that has the same parameters and the wanted effects.
pub(crate) fn counterpart<'a>(code: &Code<'a>, call: Item<'a>, pairs: &[[&str; 2]], is_wanted: fn(Effects) -> bool) -> Option<String> {
    let (called, macros) = (call.field("function")?, &code.sources.macros);
    if let Some(name) = call.library_call() {
        return pairs.iter().find(|[old, _]| *old == name).map(|[_, new]| (*new).to_owned());
    }
    if let Some(body) = macros.body(called.name()) {
        return macros.with_body(&Some(substituted(body, pairs)).filter(|other| other != body)?).map(str::to_owned);
    }
    let own = code.called_by_name(call, called.name())?;
    let parameters = |function: Item<'a>| Some(function.signature()?.field("parameters")?.text());
    let is_twin = |other: &Item<'a>| {
        other.is("function_definition")
            && other.class() == own.class()
            && parameters(*other) == parameters(own)
            && Run::body(*other).is_some_and(|body| {
                Run::body(own).map(|run| run.statements().len()) == Some(body.statements().len()) && is_wanted(code.effects(body))
            })
    };
    Some(Item::root(own.file).descendants().into_iter().find(is_twin)?.function_name()?.text().to_owned())
}

fn substituted(text: &str, pairs: &[[&str; 2]]) -> String {
    pairs.iter().fold(text.to_owned(), |text, [old, new]| with_word_replaced(&text, old, new))
}
