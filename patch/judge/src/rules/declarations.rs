//! Declarations: a patch must not change how an existing variable, member or function is declared.

use std::collections::BTreeMap;

use outline::{Definition, Linkage};
use predictor::ordered::Gather;

use crate::code::{Code, Linked, Symbol};
use crate::compared::Compared;
use crate::verdict::{Refusal, Rule};

/// The compiler aligns arrays to so many bytes by itself, and no type of C needs more.
const NATURAL_ALIGNMENT: u32 = 16;

pub(super) fn check(compared: &Compared<'_>) -> Option<Refusal> {
    let (before, after) = (&compared.before.version.code, &compared.after.version.code);
    // `static` changes the linkage name in C++.
    let renamed: BTreeMap<&str, &Symbol<'_>> =
        after.symbols.values().filter(|new| !before.symbols.contains_key(&new.name)).map(|new| (new.readable, new)).gather();
    let symbol = |old: &Symbol<'_>| {
        let (definition, linked) = old.definition?;
        let new = after.symbols.get(&old.name).or_else(|| renamed.get(old.readable).copied()).and_then(|new| Some(new.definition?.0));
        Some(format!("{} {}", change(old, definition, linked, new)?, old.readable))
    };
    member(before, after).or_else(|| before.symbols.values().find_map(symbol)).map(|what| Refusal::new(Rule::Declarations, what))
}

/// What a patch does to a symbol, as words that its name follows.
fn change(symbol: &Symbol<'_>, old: &Definition, linked: Linked<'_>, new: Option<&Definition>) -> Option<&'static str> {
    let is_exported = linked.is_shared && old.linkage == Linkage::External && !old.is_hidden;
    // A C++ function's parameters are part of its name, and a library exports its private members too.
    let is_interface = is_exported && (old.variable.is_some() || !symbol.name.starts_with("_Z"));
    let Some(new) = new else { return is_interface.then_some("removes the exported symbol") };
    let is_thread_local = |definition: &Definition| definition.variable.as_ref().is_some_and(|variable| variable.is_thread_local);
    // Whether an instance of a template is local follows from its arguments.
    let is_inline = [old.linkage, new.linkage].contains(&Linkage::Inline);
    match () {
        () if old.linkage != new.linkage && !is_inline => Some("changes the linkage of"),
        () if old.is_hidden != new.is_hidden && !is_inline => Some("changes the visibility of"),
        () if old.alignment > new.alignment.max(NATURAL_ALIGNMENT) => Some("drops the alignment of"),
        () if old.section != new.section => Some("changes the section of"),
        () if is_exported && is_thread_local(old) != is_thread_local(new) => Some("changes the storage of the exported variable"),
        () => None,
    }
}

/// A member that loses the alignment which the source asked for.
fn member(before: &Code<'_>, after: &Code<'_>) -> Option<String> {
    let [old, new] = [before, after].map(|code| {
        let records = code.units.iter().flat_map(|linked| &linked.unit.records);
        let members =
            records.flat_map(|record| record.members.iter().map(|member| ((record.name.as_str(), member.name.as_str()), member.alignment)));
        members.filter(|((record, member), _)| !record.is_empty() && !member.is_empty()).gather::<BTreeMap<_, _>>()
    });
    let (record, member) = old.iter().find(|(name, old)| **old > NATURAL_ALIGNMENT.into() && new.get(name).is_some_and(|new| new < old))?.0;
    Some(format!("drops the alignment of {record}::{member}"))
}
