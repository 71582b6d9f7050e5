//! Names guards that have no name. `Guard{m};` is a temporary and `Guard(m);` a temporary or a new variable, so neither holds `m`.

use crate::draft::{Draft, function_of, listed};
use crate::evidence::code::Code;
use crate::evidence::observed::Observed;
use crate::evidence::statements::span;
use crate::locks::idiom::{self, Idiom, Operation};
use crate::locks::{methods, split};
use crate::syntax::declarations::Variable;
use crate::syntax::edits::Edits;
use crate::syntax::item::Item;
use crate::syntax::run::Run;

/// Names those of one mutex in all methods of a class, if the failure involves one.
pub(crate) fn name_guards<'a>(code: &Code<'a>, observed: &Observed) -> Option<Draft<'a>> {
    let (sources, involved) = (code.sources, observed.involved());
    let unnamed = |function: Item<'a>| function.descendants().into_iter().filter(move |item| type_of(code, *item).is_some());
    let (point, first) = involved.iter().find_map(|&point| Some((point, unnamed(code.token(point)?.definition()?).next()?)))?;
    let idiom = Idiom { lock: first.text().to_owned(), unlock: None, mutex: idiom::operand(first).to_owned() };
    let peers = methods::peers(sources, first.definition()?);
    let takes = |function: &Item<'a>| {
        function.descendants().into_iter().any(|item| matches!(idiom.operation(code, item), Some(Operation::Guard | Operation::Lock)))
            || unnamed(*function).any(|guard| idiom::operand(guard) == idiom.mutex)
    };
    let mutex = Variable::everywhere(sources, &idiom.mutex).into_iter().find(|own| own.class() == first.class());
    let is_recursive = mutex.is_some_and(|own| own.of_type().is(&["recursive_mutex", "recursive_timed_mutex"]));
    let (mut edits, mut named, mut left) = (Edits::default(), Vec::new(), Vec::new());
    for guard in peers.iter().flat_map(|&peer| unnamed(peer)).filter(|guard| idiom::operand(*guard) == idiom.mutex) {
        let (function, mut own) = (guard.definition()?, Edits::default());
        let head = type_of(code, guard)?;
        let name = ["lock", "guard", "held"].into_iter().find(|name| !Run::from(function).mentions(name))?;
        own.splice(
            guard.file,
            guard.start() + head.len()..guard.start() + idiom::last_brackets(guard.text().trim_end_matches(';'))?,
            format!(" {name}"),
        );
        let is_under = |token: Item<'a>| token.start() > guard.start() && guard.parent().is_some_and(|block| block.contains(token));
        let mut nested = methods::own_calls(function, &peers).into_iter().filter(|(token, _)| is_under(*token) && !is_recursive);
        let is_safe = nested.all(|(token, callees)| match callees[..] {
            _ if callees.iter().any(|&callee| methods::reached(callee, &peers).iter().any(takes)) => false,
            [callee] if takes(&callee) => split::call_unlocked(code, &idiom, token, callee, &mut own).is_some(),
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
fn type_of<'a>(code: &Code<'a>, statement: Item<'a>) -> Option<&'a str> {
    let text =
        Some(statement.text().trim_end_matches(';')).filter(|_| matches!(statement.kind(), "declaration" | "expression_statement"))?;
    let (head, facts) = (text[..idiom::last_brackets(text)?].trim_end(), statement.file.facts());
    let is_type = idiom::guard_name(text).is_none() && !head.contains(['.', '=']) && !head.contains("->");
    let mut types = facts.temporaries.range(span(statement)).chain(facts.variables.range(span(statement)));
    (is_type && !idiom::operand(statement).is_empty() && types.any(|(_, own)| code.is_guard(own))).then_some(head)
}
