//! Copies a variable to a local before the unlock, where a function reads it just after its critical section.

use crate::draft::{Draft, function_of, listed};
use crate::evidence::code::Code;
use crate::evidence::observed::Observed;
use crate::facts::Shape;
use crate::locks::idiom::{self, Idiom, Operation};
use crate::syntax::declarations::Variable;
use crate::syntax::edits::Edits;
use crate::syntax::item::Item;
use crate::syntax::run::Run;
use crate::twins::MayEdit;

/// Reads of one expression after a critical section.
struct Stale<'a> {
    /// The unlock, or the block of the guard.
    end: Item<'a>,
    reads: Vec<Item<'a>>,
}

/// For a read of the failure without the mutex that the write holds; and for the same fault in every other function.
pub(crate) fn copy_before_unlock<'a>(code: &Code<'a>, observed: &Observed, may_edit: MayEdit<'_, 'a>) -> Option<Draft<'a>> {
    let races = observed.failing_races().filter(|(read, write)| !read.writes && write.writes && !write.held.is_empty());
    races.filter_map(|(read, _)| read.stack.last()).find_map(|&point| {
        let token = code.token(point)?;
        let shared = |named: Item<'a>| Variable::of(code.sources, named).filter(|own| own.is_global() || own.owner().is_some());
        let mut names = [code.accessed(point), Some(token.expression())].into_iter().flatten();
        let (named, variable) = names.find_map(|named| stale(code, named, true).and(shared(named)).map(|variable| (named, variable)))?;
        let is_value = !matches!(variable.of_type().shape, Shape::Array | Shape::Atomic) && !variable.of_type().is(&["unique_ptr"]);
        let mut all: Vec<Stale<'a>> =
            variable.uses(code.sources).into_iter().filter(|_| is_value).filter_map(|own| stale(code, own, own == named)).collect();
        all.retain(|own| own.reads.contains(&named) || may_edit(own.reads[0]));
        all.dedup_by_key(|own| own.end);
        let (mut edits, name, first) = (Edits::default(), variable.name.text(), all.first()?.end);
        for Stale { end, reads } in &all {
            let (copy, value) = (variable.name_of_copy(end.function()?), reads[0].text());
            match end.children().pop().filter(|_| end.is("compound_statement")) {
                Some(last) => {
                    edits.before((*end).into(), &[format!("{};", variable.declared_as(&copy))]);
                    edits.after(last.into(), &[format!("{copy} = {value};")]);
                }
                None if code.is_cpp11(point.0) => edits.declare((*end).into(), format!("const auto {copy}"), &copy, value),
                None => edits.declare((*end).into(), variable.declared_as(&copy), &copy, value),
            }
            reads.iter().for_each(|&read| edits.replace(read, &*copy));
        }
        let why = format!("{name} could change between the unlock and its next use. That use now has the value from under the mutex.");
        let title = format!(
            "Copy {name} before the unlock in {}",
            listed([first].into_iter().chain(all.iter().map(|own| own.end)).map(function_of))
        );
        let is_around_callback = code.calls_foreign(Run::around(named.file, &named.bytes())?);
        Some(Draft { is_around_callback, ..Draft::new(title, why, edits).about([point]) })
    })
}

/// A read that is not known to race counts only if its section uses the variable too.
fn stale<'a>(code: &Code<'a>, read: Item<'a>, races: bool) -> Option<Stale<'a>> {
    let (function, is_same) = (read.function()?, |item: &Item<'a>| item.kind() == read.kind() && item.text() == read.text());
    let guard_in = |block: Item<'a>| block.children().into_iter().find(|&own| idiom::operation(code, own) == Some(Operation::Guard));
    let is_edge = |item: &Item<'a>| idiom::operation(code, *item).is_some() || (item.is("compound_statement") && guard_in(*item).is_some());
    let statements = read.ancestors().take_while(|item| *item != function).filter(|item| item.is_statement());
    let end = statements.flat_map(Item::preceding).find(is_edge)?;
    let is_used = match idiom::operation(code, end) {
        Some(Operation::Unlock) => {
            let mutex = idiom::mutex_of(code, end);
            let idiom = Idiom { lock: String::new(), unlock: Some(end.text().to_owned()), mutex: mutex.to_owned() };
            races
                || function.descendants().into_iter().filter(is_same).any(|own| own.end() <= end.start() && idiom.is_held_before(code, own))
        }
        Some(_) => false,
        None => end.descendants().iter().any(is_same) && end.children().pop().is_some_and(|last| !Run::from(last).ends_in_jump()),
    };
    let later = end.following().into_iter().take_while(|item| !is_edge(item)).flat_map(Item::descendants);
    let reads: Vec<Item<'a>> = later.filter(is_same).collect();
    // A loop may wait for a new value, and a method may change its object.
    let is_plain = |own: &Item<'a>| {
        let is_in_loop = own
            .ancestors()
            .take_while(|item| Some(*item) != end.parent())
            .any(|item| item.is("while_statement") || item.is("do_statement"));
        let is_part =
            own.parent().is_some_and(|outer| outer.field("operator").is_some_and(|operator| matches!(operator.text(), "." | "&")));
        !own.is_assigned() && !is_in_loop && !is_part
    };
    (is_used && reads.contains(&read) && reads.iter().all(is_plain)).then_some(Stale { end, reads })
}
