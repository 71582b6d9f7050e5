//! Finds the race behind one stack: the global or field from which the thread took a stale value, and the code that writes it.
//!
//! The table of uses is asked for each frame. Data that some uses lock and others do not comes first, and then the innermost frame.

use std::cmp::Reverse;

use model::external::SyncOp;

use crate::held::holds::Holds;
use crate::observed::code::Point;
use crate::observed::operands::source_name;
use crate::parties::calls::Frames;
use crate::uses::row::Uses;
use crate::uses::table::Table;

/// The two parties, as stacks.
pub(super) struct Stale {
    pub(super) reader: Frames,
    pub(super) writer: Frames,
    pub(super) reasoning: String,
}

/// One datum that a frame depends on.
struct Suspect<'t, 'a> {
    uses: &'t Uses<'a>,
    depth: usize,
    reads: Vec<Point>,
    writes: Vec<Point>,
    /// Whether the other threads were in a function that writes it.
    is_seen: bool,
    /// Whether one party holds a mutex. Never both.
    is_locked: [bool; 2],
}

/// `others` are the stacks of other threads, if any are known.
pub(super) fn stale(holds: &Holds<'_>, table: &Table<'_>, stack: &Frames, others: &[Frames]) -> Result<Stale, String> {
    let (context, code) = (holds.context, &holds.context.code);
    let is_locked = |point: &Point| context.is_within(*point, |at| holds.is_locked(at));
    // A thread that waits in a join mostly made its writes before it started the others.
    let is_at_work = |stack: &&Frames| stack[0].iter().all(|&at| code.sync(at) != Some(SyncOp::Join));
    let is_running = |point: &Point| others.iter().filter(is_at_work).flatten().flatten().any(|frame| frame.0 == point.0);
    let mut suspects = Vec::new();
    for (depth, nodes) in stack.iter().enumerate() {
        let Some(&(function, _)) = nodes.first() else { continue };
        let is_under_mutex = stack[depth + 1..].iter().any(|calls| !calls.is_empty() && calls.iter().all(|&call| holds.is_locked(call)));
        for uses in table.at(code.points(function)).filter(|uses| !uses.is_generic) {
            let dependents = holds.paths[function.index()].dependents(uses.place);
            let feeds = nodes.iter().any(|node| node.0 == function && dependents.contains(&node.1));
            let reads = Vec::from_iter(uses.points().filter(|point| point.0 == function && (feeds || nodes.contains(point))));
            let holds_mutex = is_under_mutex || (reads.iter().all(is_locked) && nodes.iter().all(is_locked));
            let (locked, bare): (Vec<Point>, _) = uses.writes().filter(|point| !holds.sets_up(point.0)).partition(is_locked);
            let is_locked = [holds_mutex, !holds_mutex && !locked.is_empty()];
            let mut writes = if is_locked[1] { locked } else { bare };
            let is_seen = writes.iter().any(is_running);
            writes.retain(|point| !is_seen || is_running(point));
            if !reads.is_empty() && !writes.is_empty() {
                suspects.push(Suspect { uses, depth, reads, writes, is_seen, is_locked });
            }
        }
    }
    let rank = |own: &Suspect<'_, '_>| (own.is_locked.contains(&true), own.is_seen, Reverse(own.depth));
    let (best, place) = (suspects.iter().map(rank).max(), stack[0].first().map(|&point| code.text(point)).unwrap_or_default());
    suspects.retain(|own| Some(rank(own)) == best);
    // All of them are locked. The message names a global, or else the most written field.
    let first = suspects.iter().max_by_key(|own| (own.uses.record().is_none(), own.writes.len()));
    let first = first.ok_or_else(|| format!("{place} depends on no global or field that another thread could change meanwhile"))?;
    let (name, [reader, writer]) = (source_name(code, first.uses.place), [first.reads[0], first.writes[0]].map(|point| code.text(point)));
    let reasoning = match first.is_locked {
        [false, true] => format!("likely cause: {reader} uses {name} without the mutex under which {writer} writes it"),
        [true, _] => format!("likely cause: {writer} writes {name} without the mutex under which {reader} uses it"),
        _ => format!("a guess, since no mutex guards it: {reader} uses {name}, and {writer} writes it"),
    };
    let reads = suspects.iter().flat_map(|own| &own.reads).copied().collect();
    let reader = [reads].into_iter().chain(stack[first.depth + 1..].iter().cloned()).collect();
    Ok(Stale { reader, writer: vec![suspects.iter().flat_map(|own| &own.writes).copied().collect()], reasoning })
}
