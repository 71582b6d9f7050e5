//! Moves the start of a thread after what initializes its data, or its join before what tears the data down.
//!
//! Moving either could also hide any other bug by removing the concurrency. So the creator must only write the data, the new thread must
//! only read what is initialized, and only a deallocation or a destruction counts as a teardown.

use model::program::Call;

use crate::draft::{Draft, function_of};
use crate::evidence::code::{Code, Point};
use crate::evidence::effects::Effects;
use crate::evidence::observed::{Access, Observed};
use crate::syntax::declarations::Variable;
use crate::syntax::edits::Edits;
use crate::syntax::item::Item;
use crate::syntax::run::Run;

pub(crate) fn start_later<'a>(code: &Code<'a>, observed: &Observed) -> Option<Draft<'a>> {
    let mut moves: Vec<(Item<'a>, Item<'a>, bool)> = Vec::new();
    for (own, other) in observed.races() {
        if let Some((start, later)) = siblings(code, &other.origin, &own.stack) {
            // What is atomic, or used under a mutex, is meant to change while the thread runs.
            let is_constant = !other.writes && !other.is_atomic && other.held.is_empty() && own.held.is_empty();
            moves.push((start, later, own.writes && is_constant && !frees(code, own)));
        }
    }
    let start = moves.iter().find(|&&(start, _, _)| moves.iter().all(|&(other, _, initializes)| other != start || initializes))?.0;
    let last = moves.iter().filter(|(other, ..)| *other == start).map(|&(_, later, _)| later).max_by_key(|later| later.start())?;
    let passed = Run { first: *start.following().first()?, last };
    let mut edits = Edits::default();
    edits.move_after(start, passed);
    let why = "The thread now starts after its data is initialized.".to_owned();
    let is_free = passed.exits().is_empty() && Variable::all_of(start).iter().all(|thread| !passed.mentions(thread.name.text()));
    is_free.then(|| Draft::new(format!("Start the thread last in {}", function_of(start)), why, edits).about(code.points(passed)))
}

pub(crate) fn join_earlier<'a>(code: &Code<'a>, observed: &Observed) -> Option<Draft<'a>> {
    let tears_down =
        |own: &Access, other: &Access| frees(code, own) || other.sync.is_some() || own.stack.iter().any(|&(f, _)| code.is_destructor(f));
    // Where both threads run the function that frees, either may be the last owner.
    let function = |access: &Access| access.stack.last().map(|&(f, _)| f);
    let teardowns = observed.races().filter(|(own, other)| own.writes && tears_down(own, other) && function(own) != function(other));
    let pairs = teardowns.flat_map(|(own, _)| observed.joins.iter().filter_map(move |join| Some((siblings(code, &own.stack, join)?, own))));
    let ((teardown, join), access) = pairs.min_by_key(|((teardown, join), _)| (teardown.start(), join.start()))?;
    // What was cleared just before the deallocation is part of the teardown.
    let is_racing = |item: &Item<'a>| {
        observed.races().any(|(own, _)| {
            !own.is_atomic && own.held.is_empty() && own.stack.iter().any(|&at| code.token(at).is_some_and(|token| item.contains(token)))
        })
    };
    let first = std::iter::successors(Some(teardown), |item| item.previous().filter(is_racing)).last()?;
    let mut edits = Edits::default();
    // What lets the thread end must stay before its join.
    let ends_thread = |item: &Item<'a>| code.effects(*item).has(Effects::RELEASES | Effects::SIGNALS | Effects::BROADCASTS);
    let stop = teardown.following().into_iter().take_while(|item| *item != join).find(ends_thread);
    match stop.and_then(Item::previous) {
        Some(last) => Run { first, last }.statements().into_iter().for_each(|own| edits.move_after(own, join.into())),
        None => edits.move_before(join, first.into()),
    }
    let why = "The thread has now ended before what it uses is freed or destroyed.".to_owned();
    Some(
        Draft::new(format!("Join the thread before the teardown in {}", function_of(join)), why, edits).about(access.stack.last().copied()),
    )
}

fn frees(code: &Code<'_>, access: &Access) -> bool {
    access.stack.last().and_then(|&point| code.call(point)).is_some_and(Call::gives_back)
}

/// The statements of one block that lead to the ends of two stacks, if they stand in this order.
fn siblings<'a>(code: &Code<'a>, earlier: &[Point], later: &[Point]) -> Option<(Item<'a>, Item<'a>)> {
    let (&one, &other) = earlier.iter().zip(later).find(|(one, other)| one != other).filter(|(one, other)| one.0 == other.0)?;
    let (one, other) = (code.token(one)?, code.token(other)?);
    let block = one.ancestors().find(|item| item.contains(other)).filter(|item| item.is("compound_statement"))?;
    let statement = |token: Item<'a>| block.children().into_iter().find(|item| item.contains(token));
    statement(one).zip(statement(other)).filter(|(one, other)| one.start() < other.start())
}
