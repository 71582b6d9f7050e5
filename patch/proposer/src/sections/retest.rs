//! Tests a condition again under the lock that follows its first test.

use crate::draft::{Draft, function_of, listed};
use crate::evidence::code::Code;
use crate::evidence::observed::Observed;
use crate::locks::idiom::{self, Idiom, Operation};
use crate::syntax::declarations::Variable;
use crate::syntax::edits::Edits;
use crate::syntax::item::Item;
use crate::syntax::run::Run;
use crate::twins::MayEdit;

/// The methods and functions of the library that a test may call twice.
const PURE: [&str; 7] = ["load", "empty", "size", "get", "has_value", "atomic_load", "atomic_load_explicit"];

/// An `if` of which one way leads straight to a lock.
struct Checked<'a> {
    test: Item<'a>,
    /// The value of the condition on that way.
    locks_if: bool,
    lock: Item<'a>,
    /// The statements of the other way.
    other: Vec<Item<'a>>,
}

/// For a test of the failure whose variable another thread changed; and for every other such test of that variable.
pub(crate) fn test_again<'a>(code: &Code<'a>, observed: &Observed, may_edit: MayEdit<'_, 'a>) -> Option<Draft<'a>> {
    let accesses = observed.failing.iter().flat_map(|(conflict, _)| conflict.accesses).map(|n| &observed.accesses[n]);
    accesses.filter(|access| !access.writes).filter_map(|access| access.stack.last()).find_map(|&point| {
        let named = code.accessed(point)?;
        let (own, variable) = (Checked::of(code, named)?, Variable::of(code.sources, named)?);
        let (mut edits, mut functions) = (own.edits(code)?, vec![function_of(named)]);
        for twin in variable.uses(code.sources).into_iter().filter_map(|named| Checked::of(code, named)).filter(|twin| may_edit(twin.test))
        {
            functions.extend(twin.edits(code).map(|more| edits.extend(more)).map(|()| function_of(twin.test)));
        }
        let (name, mutex) = (variable.name.text(), idiom::name(own.lock));
        let why = format!("{name} could change between its test and the lock of {mutex}. It is now tested again under that mutex.");
        let draft = Draft::new(format!("Test {name} again under {mutex} in {}", listed(functions)), why, edits).about([point]);
        Some(Draft { is_around_callback: own.other.iter().any(|&item| code.calls_foreign(item.into())), ..draft })
    })
}

impl<'a> Checked<'a> {
    fn of(code: &Code<'a>, named: Item<'a>) -> Option<Self> {
        let test = named.enclosing("if_statement")?;
        let condition = test.field("condition").filter(|own| own.contains(named))?;
        let is_pure = |item: Item<'a>| match item.kind() {
            "call_expression" => item.library_call().is_some_and(|name| PURE.contains(&name)),
            kind => !matches!(kind, "assignment_expression" | "update_expression" | "declaration"),
        };
        let (taken, skipped) = (test.field("consequence")?.unbraced(), test.field("alternative").and_then(Item::child).map(Item::unbraced));
        let leaves = taken.last().is_some_and(|&last| leaves(last));
        let lock_of = |way: &[Item<'a>]| {
            let first = way.iter().copied().find(|&item| !item.is("declaration") || idiom::operation(code, item).is_some())?;
            Some(first)
                .filter(|&first| first.is_statement() && matches!(idiom::operation(code, first), Some(Operation::Guard | Operation::Lock)))
        };
        let checked = match (lock_of(&taken), skipped) {
            (Some(lock), other) => Self { test, locks_if: true, lock, other: other.unwrap_or_default() },
            (None, Some(way)) => Self { test, locks_if: false, lock: lock_of(&way)?, other: taken },
            (None, None) => Self { test, locks_if: false, lock: lock_of(&test.following()).filter(|_| leaves)?, other: taken },
        };
        let is_repeated = |item: Item<'a>| item.field("condition").is_some_and(|own| Run::from(own).mentions(named.name()));
        let is_new = !checked.lock.following().into_iter().take(1).any(is_repeated);
        (is_new && condition.descendants().into_iter().all(is_pure)).then_some(checked)
    }

    fn edits(&self, code: &Code<'a>) -> Option<Edits<'a>> {
        let (idiom, mut edits, file) = (Idiom::of(code, self.lock)?, Edits::default(), self.test.file);
        let condition = self.test.field("condition")?.child()?;
        let Some(&last) = self.other.last() else {
            let section: Vec<Item<'a>> =
                self.lock.following().into_iter().take_while(|&item| idiom.operation(code, item).is_none()).collect();
            edits.condition(Run { first: *section.first()?, last: *section.last()? }, &written(condition, self.locks_if));
            return Some(edits);
        };
        let is_last = self.test.following().is_empty() && self.test.parent() == self.test.function()?.field("body");
        let mut lines = Vec::new();
        match (&idiom.unlock, idiom::as_movable(&idiom.lock)) {
            (Some(unlock), _) => lines.push(unlock.clone()),
            (None, _) if self.other.iter().flat_map(|item| item.descendants()).all(|item| !item.is("call_expression")) => {}
            (None, movable) => {
                edits.replace(self.lock, movable.or_else(|| idiom::is_movable(self.lock).then(|| idiom.lock.clone()))?);
                lines.push(format!("{}.unlock();", idiom::guard_name(&idiom.lock)?));
            }
        }
        let outdent = format!("\n{}", file.indentation(last.start()));
        lines.extend(self.other.iter().flat_map(|item| item.text().replace(&outdent, "\n").lines().map(str::to_owned).collect::<Vec<_>>()));
        if !leaves(last) {
            lines.push(is_last.then(|| "return;".to_owned())?);
        }
        let body = lines.into_iter().map(|line| format!("{}{line}", file.indent_unit()));
        let head = format!("if ({}) {{", written(condition, !self.locks_if));
        edits.after(self.lock.into(), &[head].into_iter().chain(body).chain(["}".to_owned()]).collect::<Vec<_>>());
        Some(edits)
    }
}

fn leaves(statement: Item<'_>) -> bool {
    Run::from(statement).ends_in_jump() || statement.is("throw_statement")
}

/// A condition, or its negation.
fn written(condition: Item<'_>, truth: bool) -> String {
    match condition.field("argument").filter(|_| condition.is("unary_expression") && condition.text().starts_with('!')) {
        _ if truth => condition.text().to_owned(),
        Some(inner) => inner.text().to_owned(),
        None if matches!(condition.kind(), "identifier" | "field_expression" | "call_expression") => format!("!{}", condition.text()),
        None => format!("!({})", condition.text()),
    }
}
