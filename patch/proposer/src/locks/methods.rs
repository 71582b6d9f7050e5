//! The functions that can call each other on one object, read from the source alone: a template's unused methods have no code.

use crate::syntax::declarations::class_named;
use crate::syntax::file::Sources;
use crate::syntax::item::Item;

/// The definitions of the methods of a function's class, or of the free functions of its file.
pub(crate) fn peers<'a>(sources: &'a Sources, function: Item<'a>) -> Vec<Item<'a>> {
    let class = function.class();
    let files = class.map_or_else(|| vec![function.file], |class| sources.with_word(class));
    let all = files.into_iter().flat_map(|file| Item::root(file).descendants());
    all.filter(|item| item.is("function_definition") && item.class() == class).collect()
}

/// The calls `f(..)` and `this->f(..)` in a function, each as its name with the peers that have it.
pub(crate) fn own_calls<'a>(function: Item<'a>, peers: &[Item<'a>]) -> Vec<(Item<'a>, Vec<Item<'a>>)> {
    let named =
        |name: Item<'a>| peers.iter().copied().filter(|peer| peer.function_name().is_some_and(|own| own.text() == name.text())).collect();
    let calls = function.descendants().into_iter().filter_map(called_name).map(|name| (name, named(name)));
    calls.filter(|(_, callees): &(_, Vec<Item<'a>>)| !callees.is_empty()).collect()
}

/// The `f` of a call `f(..)` or `this->f(..)`.
pub(crate) fn called_name(call: Item<'_>) -> Option<Item<'_>> {
    let called = call.field("function").filter(|_| call.is("call_expression"))?;
    match called.field("argument") {
        Some(object) => called.field("field").filter(|_| object.is("this")),
        None => Some(called.unqualified()).filter(|_| !called.text().starts_with("std::")),
    }
}

/// The peers that a function may call, directly or not.
pub(crate) fn reached<'a>(function: Item<'a>, peers: &[Item<'a>]) -> Vec<Item<'a>> {
    let (mut found, mut work) = (Vec::new(), vec![function]);
    while let Some(next) = work.pop() {
        for callee in own_calls(next, peers).into_iter().flat_map(|(_, callees)| callees) {
            if !found.contains(&callee) {
                found.push(callee);
                work.push(callee);
            }
        }
    }
    found
}

/// Whether all of a class's methods with this one's name are public.
pub(crate) fn is_public(sources: &Sources, method: Item<'_>) -> bool {
    are_all(sources, method, Item::is_public)
}

/// Whether they are all static, and so have no `this`.
pub(crate) fn is_static(sources: &Sources, method: Item<'_>) -> bool {
    are_all(sources, method, |member| member.has_specifier("static"))
}

fn are_all<'a>(sources: &'a Sources, method: Item<'_>, is_so: impl Fn(Item<'a>) -> bool) -> bool {
    let members = method.class().and_then(|class| class_named(sources, class)?.field("body")).map_or_else(Vec::new, Item::children);
    let is_named = |member: &Item<'_>| {
        let own = if member.is("template_declaration") { member.children().pop() } else { Some(*member) };
        let name = own.and_then(|own| own.signature()?.field("declarator"));
        name.is_some() && name.map(Item::text) == method.function_name().map(Item::text)
    };
    members.iter().any(is_named) && members.into_iter().filter(is_named).all(is_so)
}
