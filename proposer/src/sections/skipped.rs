//! A lock that is skipped if a flag says that the mutex is taken. The flag does not say by which thread.

use crate::draft::{Draft, function_of, listed};
use crate::evidence::code::Code;
use crate::evidence::effects::Effects;
use crate::evidence::observed::Observed;
use crate::locks::idiom::Operation;
use crate::syntax::conditions::{implied, joined, plain};
use crate::syntax::declarations::Variable;
use crate::syntax::edits::Edits;
use crate::syntax::item::Item;
use crate::syntax::run::Run;

/// Removes the tests of such a flag from around every lock and unlock.
pub(crate) fn always_lock<'a>(code: &Code<'a>, observed: &Observed) -> Option<Draft<'a>> {
    let mut races = observed.races().filter(|(read, write)| !read.writes && read.held.is_empty() && !write.held.is_empty());
    let (point, flag) = races.find_map(|(read, _)| {
        let point = *read.stack.last()?;
        let flag = code.accessed(point)?;
        let skips_lock = skipping(code, flag).is_some_and(|(_, operation)| operation == Operation::Lock);
        Some((point, Variable::of(code.sources, flag).filter(|_| skips_lock && observed.involved().contains(&point))?))
    })?;
    let name = flag.name.text();
    let uses = code.sources.with_word(name).into_iter().flat_map(|file| Item::uses(file, name)).filter_map(Item::accessed);
    let (mut edits, mut functions) = (Edits::default(), Vec::new());
    for test in uses.filter(|&named| Variable::of(code.sources, named) == Some(flag)) {
        if let Some((statement, _)) = skipping(code, test) {
            remove(test, statement, &mut edits)?;
            functions.push(function_of(statement));
        }
    }
    let why = format!(
        "{name} says that some thread holds the mutex, not that this one does, so a thread that saw it set went on without the lock. \
         The lock is now always taken; if a thread can come here while it holds the mutex, that must be recursive."
    );
    Some(Draft::new(format!("Lock whatever {name} says in {}", listed(functions)), why, edits).about([point]))
}

/// The `if` that only locks if a flag is false, or only unlocks if it is true.
fn skipping<'a>(code: &Code<'a>, flag: Item<'a>) -> Option<(Item<'a>, Operation)> {
    let statement = flag.ancestors().find(|item| item.is("if_statement")).filter(|item| item.field("alternative").is_none())?;
    let (_, truth) = implied(statement.field("condition")?, true).into_iter().find(|(test, _)| *test == flag)?;
    let branch = statement.field("consequence")?;
    let effects = code.effects(branch);
    let (takes, releases) = (effects.has(Effects::ACQUIRES), effects.has(Effects::RELEASES));
    (takes != releases && releases == truth).then_some((statement, if takes { Operation::Lock } else { Operation::Unlock }))
}

/// Takes a test out of an `if`, or the `if` from around its branch.
fn remove<'a>(flag: Item<'a>, statement: Item<'a>, edits: &mut Edits<'a>) -> Option<()> {
    let (test, file) = (flag.ancestors().take_while(|item| plain(*item, true).0 == flag).last()?, flag.file);
    if let Some(([left, right], _)) = joined(test.parent()?) {
        edits.splice(file, if test == left { left.start()..right.start() } else { left.end()..right.end() }, "");
        return Some(());
    }
    let branch = statement.field("consequence")?;
    let kept = if branch.is("compound_statement") { Run { first: branch.child()?, last: branch.children().pop()? } } else { branch.into() };
    if statement.is_body() && kept.first != kept.last {
        return None;
    }
    let [inner, outer] = [kept.first, statement].map(|item| format!("\n{}", file.indentation(item.start())));
    let text = if kept.first == branch { branch.text() } else { file.text[branch.start() + 1..branch.end() - 1].trim() };
    edits.replace(statement, text.replace(&inner, &outer));
    Some(())
}
