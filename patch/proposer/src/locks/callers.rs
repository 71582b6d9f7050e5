//! The functions that run under a mutex because one of its sections calls them. A guard in one of them would deadlock.
//!
//! A test may never make the call, a template's unused methods have no code, and the target of a virtual call is not in the bitcode.
//! So calls on the same object are followed in the source, as C++ looks names up.

use std::collections::BTreeSet;

use super::idiom;
use super::methods;
use super::mutex::Mutex;
use crate::evidence::code::Code;
use crate::syntax::declarations::{class_named, derives};
use crate::syntax::file::Sources;
use crate::syntax::item::Item;
use crate::syntax::preprocessed::words;
use crate::syntax::run::Run;

/// Functions that some statements may call, directly or not.
#[derive(Clone, Default)]
pub(crate) struct Called<'a> {
    /// Those that have code.
    pub(crate) functions: BTreeSet<usize>,
    /// Those that are called on the same object, with or without code.
    pub(crate) definitions: Vec<Item<'a>>,
}

impl<'a> Called<'a> {
    pub(crate) fn has(&self, code: &Code<'a>, function: Item<'a>) -> bool {
        self.definitions.contains(&function) || compiled(code, function).any(|f| self.functions.contains(&f))
    }
}

/// The functions of the bitcode that a definition has become, without its lambdas.
fn compiled<'a>(code: &Code<'a>, definition: Item<'a>) -> impl Iterator<Item = usize> {
    let points = code.points(definition.into()).into_iter();
    points.filter(move |&point| code.token(point).and_then(Item::function) == Some(definition)).map(|(f, _)| f)
}

/// By the sections of a mutex.
pub(crate) fn called_under<'a>(code: &Code<'a>, mutex: &Mutex<'a>) -> Called<'a> {
    called_by(code, mutex.acquisitions(code).into_iter().flat_map(|lock| idiom::until_unlock(code, lock.following())).collect())
}

/// By some statements, up to the first unlock in each callee.
pub(crate) fn called_by<'a>(code: &Code<'a>, mut work: Vec<Item<'a>>) -> Called<'a> {
    let (mut seen, mut found) = (Vec::new(), BTreeSet::new());
    while let Some(item) = work.pop() {
        found.extend(code.reached(&code.points(item.into())));
        for definition in item.descendants().into_iter().flat_map(|call| targets(code, call)) {
            if !seen.contains(&definition) {
                seen.push(definition);
                found.extend(compiled(code, definition));
                work.extend(idiom::until_unlock(code, Run::body(definition).map_or_else(Vec::new, Run::statements)));
            }
        }
    }
    Called { functions: found, definitions: seen }
}

/// Whether some statements are all of a method that is not public, and which only `caller`, a public one, calls. The guard belongs there
/// if the class has all its others in public methods.
pub(crate) fn belongs_in_public_caller<'a>(code: &Code<'a>, mutex: &Mutex<'a>, own: Run<'a>, caller: Run<'a>) -> bool {
    let (Some(method), Some(caller)) = (own.first.definition(), caller.first.definition()) else { return false };
    let is_public = |method: Item<'a>| methods::is_public(code.sources, method);
    let takers: Vec<Item<'a>> = mutex.acquisitions(code).into_iter().filter_map(Item::definition).collect();
    let is_only_caller = || {
        let peers = methods::peers(code.sources, method);
        let calls = |peer: &&Item<'a>| methods::own_calls(**peer, &peers).iter().any(|(_, callees)| callees.contains(&method));
        peers.iter().filter(calls).eq([&caller])
    };
    Run::body(method).is_some_and(|body| body.bytes() == own.bytes())
        && !is_public(method)
        && is_public(caller)
        && !takers.is_empty()
        && takers.into_iter().all(is_public)
        && is_only_caller()
}

/// The definitions that a call without another receiver may run. The bitcode chooses among overloads where it has the call.
fn targets<'a>(code: &Code<'a>, call: Item<'a>) -> Vec<Item<'a>> {
    let Some(name) = methods::called_name(call) else { return Vec::new() };
    let defined = |token: Item<'a>| token.definition().filter(|definition| definition.function_name() == Some(token));
    let tokens = Item::all_uses(code.sources, name.text());
    let is_related = |definition: &Item<'a>| match (call.class(), definition.class()) {
        (Some(own), Some(other)) => inherits(code.sources, own, other) || inherits(code.sources, other, own),
        (_, other) => other.is_none(),
    };
    let all: Vec<Item<'a>> = tokens.filter_map(defined).filter(is_related).filter(|definition| accepts(*definition, call)).collect();
    let direct: BTreeSet<usize> = code.points(call.into()).into_iter().filter_map(|point| code.callee(point)).collect();
    let is_direct = |definition: &Item<'a>| code.points((*definition).into()).iter().any(|(f, _)| direct.contains(f));
    if all.iter().any(is_direct) { all.into_iter().filter(is_direct).collect() } else { all }
}

/// Whether a definition has room for the arguments of a call. Defaults may stand in a declaration, so it may have more parameters.
fn accepts(definition: Item<'_>, call: Item<'_>) -> bool {
    let lists = definition.signature().and_then(|signature| signature.field("parameters")).zip(call.field("arguments"));
    lists.is_none_or(|(parameters, arguments)| {
        parameters.text().contains("...") || arguments.children().len() <= parameters.children().len()
    })
}

/// Whether a class is another, or derives from it through any number of bases.
fn inherits<'a>(sources: &'a Sources, class: &'a str, base: &str) -> bool {
    let (mut work, mut seen) = (vec![class], BTreeSet::new());
    while let Some(class) = work.pop() {
        if derives(sources, class, base) {
            return true;
        }
        let bases = class_named(sources, class).into_iter().flat_map(Item::children).filter(|part| part.is("base_class_clause"));
        work.extend(bases.flat_map(|clause| words(clause.text())).map(|(_, word)| word).filter(|word| seen.insert(*word)));
    }
    false
}
