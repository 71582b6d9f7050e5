//! Names guards that have no name. `Guard{m};` is a temporary and `Guard(m);` a temporary or a new variable, so neither holds `m`.

use super::idiom::{self, Idiom, Operation};
use super::{methods, split};
use crate::draft::{Draft, function_of, listed};
use crate::evidence::code::Code;
use crate::evidence::observed::Observed;
use crate::syntax::declarations::{Variable, class_named};
use crate::syntax::edits::Edits;
use crate::syntax::file::Sources;
use crate::syntax::item::Item;
use crate::syntax::preprocessed::is_word;
use crate::syntax::run::Run;

const STANDARD: [&str; 4] = ["lock_guard", "unique_lock", "scoped_lock", "shared_lock"];

/// Names those of one mutex in all methods of a class, if the failure involves one.
pub(crate) fn name_guards<'a>(code: &Code<'a>, observed: &Observed) -> Option<Draft<'a>> {
    let (sources, involved) = (code.sources, observed.involved());
    let unnamed = |function: Item<'a>| function.descendants().into_iter().filter(move |item| type_of(sources, *item).is_some());
    let (point, first) = involved.iter().find_map(|&point| Some((point, unnamed(code.token(point)?.definition()?).next()?)))?;
    let idiom = Idiom { lock: first.text().to_owned(), unlock: None, mutex: idiom::operand(first).to_owned() };
    let peers = methods::peers(sources, first.definition()?);
    let takes = |function: &Item<'a>| {
        function.descendants().into_iter().any(|item| matches!(idiom.operation(item), Some(Operation::Guard | Operation::Lock)))
            || unnamed(*function).any(|guard| idiom::operand(guard) == idiom.mutex)
    };
    let is_recursive = Variable::named(sources, &idiom.mutex, first).is_some_and(|mutex| mutex.type_text().contains("recursive"));
    let (mut edits, mut named, mut left) = (Edits::default(), Vec::new(), Vec::new());
    for guard in peers.iter().flat_map(|&peer| unnamed(peer)).filter(|guard| idiom::operand(*guard) == idiom.mutex) {
        let (function, mut own) = (guard.definition()?, Edits::default());
        let head = type_of(sources, guard)?;
        let name = ["lock", "guard", "held"].into_iter().find(|name| !Run::from(function).mentions(name))?;
        own.splice(guard.file, guard.start() + head.len()..guard.start() + guard.text().find(['(', '{'])?, format!(" {name}"));
        let is_under = |token: Item<'a>| token.start() > guard.start() && guard.parent().is_some_and(|block| block.contains(token));
        let mut nested = methods::own_calls(function, &peers).into_iter().filter(|(token, _)| is_under(*token) && !is_recursive);
        let is_safe = nested.all(|(token, callees)| match callees[..] {
            _ if callees.iter().any(|&callee| methods::reached(callee, &peers).iter().any(takes)) => false,
            [callee] if takes(&callee) => split::call_unlocked(sources, &idiom, token, callee, &mut own).is_some(),
            _ => !callees.iter().any(takes),
        });
        if is_safe {
            edits.extend(own);
        }
        if is_safe { &mut named } else { &mut left }.push(function_of(function));
    }
    let (mutex, statement) = (&idiom.mutex, first.text().trim_end_matches(';'));
    let why = format!(
        "{statement} declares no guard that outlives the statement, so {mutex} was not held. Each guard now has a name in {}.",
        listed(&named)
    );
    let mut draft = Draft::new(format!("Name the guards of {mutex}"), why, edits).about([point]);
    draft
        .sentences
        .extend((!left.is_empty()).then(|| format!("The same fault is left in {}, where a call would take {mutex} again.", listed(left))));
    Some(draft)
}

/// The type, as it is written, if a statement is a guard without a name.
fn type_of<'a>(sources: &Sources, statement: Item<'a>) -> Option<&'a str> {
    let text = Some(statement.text()).filter(|_| matches!(statement.kind(), "declaration" | "expression_statement"))?;
    let head = text[..text.find(['(', '{'])?].trim_end();
    let scoped = head.split('<').next().filter(|scoped| scoped.len() == head.len() || head.ends_with('>'))?;
    let name = scoped.rsplit("::").next().filter(|_| scoped.chars().all(|c| is_word(c) || c == ':'))?;
    let is_alias = || {
        let uses = sources.with_word(name).into_iter().flat_map(|file| Item::uses(file, name));
        uses.filter_map(Item::parent).any(|parent| matches!(parent.kind(), "alias_declaration" | "type_definition"))
    };
    let may_guard = ["lock", "guard"].iter().any(|word| name.to_lowercase().contains(word)) && !idiom::operand(statement).is_empty();
    (may_guard && (STANDARD.contains(&name) || class_named(sources, name).is_some() || is_alias())).then_some(head)
}
