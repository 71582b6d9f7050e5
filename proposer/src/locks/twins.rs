//! Uses of a bug's data that the test never ran, in the functions of a patch and in their overloads: another branch, or `if constexpr`.

use std::collections::BTreeSet;

use super::mutex::Mutex;
use super::waiters::Waiters;
use super::{idiom, methods, section};
use crate::draft::{Case, Siblings, function_of};
use crate::evidence::code::Point;
use crate::syntax::declarations::Variable;
use crate::syntax::edits::Edits;
use crate::syntax::item::Item;
use crate::syntax::run::Run;

/// Locks those that call nothing but what the patch's `sections` call too, and names the functions of the others. Returns the overloads
/// that it has dealt with.
pub(super) fn mend<'a>(
    case: &Case<'a>,
    mutex: &Mutex<'a>,
    (data, sections): (&[Variable<'a>], &[Run<'a>]),
    waiters: &Waiters<'_, 'a>,
    found: &mut Siblings<'a>,
) -> Vec<Item<'a>> {
    let (code, mut done) = (case.code, Vec::new());
    let covered: Vec<Item<'a>> = sections.iter().flat_map(|run| run.descendants()).collect();
    let is_data = |item: Item<'a>| {
        let is_name = item.is("field_expression") || item.is("identifier");
        is_name && data.iter().any(|own| own.name.text() == item.name() && Variable::of(code.sources, item) == Some(*own))
    };
    let names: BTreeSet<&str> = covered.iter().copied().filter(|&item| is_data(item)).map(Item::text).collect();
    let callees: BTreeSet<&str> = covered.iter().filter_map(|item| item.field("function")).map(Item::text).collect();
    let ran: BTreeSet<Point> = case.observed.accesses.iter().flat_map(|access| access.stack.iter().copied()).collect();
    let is_simple = |run: Run<'a>| {
        let is_known = |called: Item<'a>| callees.contains(called.text()) || called.field("argument").is_some_and(is_data);
        run.loops() == 0 && run.descendants().into_iter().filter_map(|item| item.field("function")).all(is_known)
    };
    for function in functions(case, sections) {
        if function.descendants().into_iter().any(|item| idiom::operation(item).is_some()) {
            continue;
        }
        let uses = function.descendants().into_iter().filter(|&item| names.contains(item.text()) && is_data(item) && !is_bound(item));
        let mut runs: Vec<Run<'a>> = Vec::new();
        for run in
            uses.filter(|&item| sections.iter().all(|run| !run.contains(item))).filter_map(|item| Run::around(item.file, &item.bytes()))
        {
            match runs.last_mut().filter(|last| last.overlaps(run) || (!run.is_bare() && last.first.parent() == run.first.parent())) {
                Some(last) => *last = last.joined(&run.bytes()).unwrap_or(*last),
                None => runs.push(run),
            }
        }
        runs.retain(|&run| code.points(run).iter().all(|point| !ran.contains(point)));
        let (all, mut edits) = ([sections, &runs].concat(), Edits::default());
        let holds = |&run: &Run<'a>| {
            let is_apart = |held: Run<'a>| all.iter().all(|other| *other == run || !other.overlaps(held));
            section::hold(code, mutex, run, &all, &mut edits)
                .is_some_and(|held| is_apart(held) && is_simple(held) && waiters.allow(held).is_ok())
        };
        if !runs.is_empty() && runs.iter().all(holds) {
            found.edits.extend(edits);
            found.mended.push(function);
            done.push(function);
        } else if !runs.is_empty() && sections.iter().any(|run| function.contains(run.first)) {
            found.left.push(format!("other paths of {}", function_of(function)));
        }
    }
    done
}

/// Whether an expression only initializes a reference, which accesses nothing.
fn is_bound(item: Item<'_>) -> bool {
    item.parent().and_then(|parent| parent.field("declarator")).is_some_and(|declarator| declarator.is("reference_declarator"))
}

/// The functions of some sections, with those of their overloads that no method calls.
fn functions<'a>(case: &Case<'a>, sections: &[Run<'a>]) -> Vec<Item<'a>> {
    let mut found = Vec::new();
    for function in sections.iter().filter_map(|run| run.first.function()) {
        let name = |function: Item<'a>| function.function_name().map(Item::text);
        let peers = if function.is("function_definition") { methods::peers(case.code.sources, function) } else { Vec::new() };
        let is_called =
            |own: Item<'a>| peers.iter().any(|&peer| methods::own_calls(peer, &peers).iter().any(|(_, callees)| callees.contains(&own)));
        let overloads = peers.iter().copied().filter(|&peer| peer != function && name(peer) == name(function) && !is_called(peer));
        // Constructors have no type, and need no lock.
        for one in std::iter::once(function).chain(overloads.filter(|peer| peer.field("type").is_some())) {
            found.extend((!found.contains(&one)).then_some(one));
        }
    }
    found
}
