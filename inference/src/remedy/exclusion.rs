//! Regions that must not overlap.
//!
//! If one thread's event conflicts with a later one of another thread, and the reverse holds too, then no serial order of the code
//! between these events explains the execution. A lock around both regions excludes it.

use std::collections::{BTreeMap, BTreeSet};

use model::constraint::{Constraint, Region};
use predictor::ordered::{Arrange, Gather, set_of};

use super::execution::{Event, Execution, Position, UserCode};

/// So many conflicts nearest to the critical step are paired.
const MOST_CONFLICTS: usize = 800;

/// What a region keeps other threads from, the least disputable first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Form {
    /// Writing between a check and its update.
    Update,
    /// Writing between a read and a later access.
    Read,
    /// Seeing the state after a write, which the writer may show on purpose.
    Write,
}

/// A lock for each cycle of conflicts, those around the critical step first. Among these, one in the code that makes the accesses comes
/// before one in its callers, which would cover whole calls; then the form decides, and last the length.
#[must_use]
pub fn exclusions(failing: &Execution, critical: u32) -> Vec<Constraint> {
    let mut conflicts: Vec<&(Event, Event)> = failing.conflicts.iter().collect();
    conflicts.arrange_by_key(|(earlier, later)| earlier.step.abs_diff(critical).min(later.step.abs_diff(critical)));
    conflicts.truncate(MOST_CONFLICTS);
    let mut ranks = BTreeMap::new();
    for (n, (a, b)) in conflicts.iter().enumerate() {
        let closes = |(c, d): &&&(Event, Event)| (a.thread, a.epoch, b.thread, b.epoch) == (d.thread, d.epoch, c.thread, c.epoch);
        for (c, d) in conflicts[..n].iter().filter(closes) {
            let is_apart = !(a.began.min(c.began)..=b.step.max(d.step)).contains(&critical);
            let length = a.number.abs_diff(d.number) + b.number.abs_diff(c.number);
            let Some([(one, height), (other, other_height)]) = between(failing, a, d).zip(between(failing, b, c)).map(<[_; 2]>::from)
            else {
                continue;
            };
            let forms = [form(a, d), form(b, c)];
            let form = if forms.contains(&Some(Form::Update)) { Some(Form::Update) } else { forms[0].max(forms[1]) };
            let (regions, rank) = ([one, other], (one.iterates || other.iterates, is_apart, height.max(other_height), form, length));
            ranks.entry(exclusive(regions)).and_modify(|best| *best = rank.min(*best)).or_insert(rank);
        }
    }
    let ranked: BTreeSet<_> = ranks.into_iter().map(|(constraint, rank)| (rank, constraint)).gather();
    ranked.into_iter().map(|(_, constraint)| constraint).collect()
}

/// Gate locks for threads that wait for each other's locks: one from each thread's first acquisition to its second, and one up to its
/// release. Semaphores may need the longer one, because a thread that blocks on a semaphore loses its injected locks.
#[must_use]
pub fn gates(failing: &Execution, passing: &[Execution]) -> Vec<Constraint> {
    let (mut short, mut long) = (Vec::new(), Vec::new());
    for (id, thread) in &failing.threads {
        let is_wanted =
            |lock| failing.threads.iter().any(|(other, waiter)| other != id && waiter.wants.is_some_and(|(wanted, _)| wanted == lock));
        if let Some((&(_, taken), (_, blocked))) = thread.held.iter().find(|(lock, _)| is_wanted(*lock)).zip(thread.wants) {
            short.extend(region(failing, taken, blocked));
            for run in passing {
                let sections = run.threads.values().flat_map(|thread| &thread.sections);
                long.extend(
                    sections.filter(|(from, _)| run.sites(*from).eq(failing.sites(taken))).filter_map(|&(from, to)| region(run, from, to)),
                );
            }
        }
    }
    let gates = [&short, &long].into_iter().filter(|regions| short.len() > 1 && !regions.is_empty());
    gates.map(|regions| exclusive(regions.iter().map(|&(region, _)| region))).collect()
}

/// Whether an execution has run each region of the `inner` lock within one of the `outer`. It goes by the order of nodes, so it only ranks.
#[must_use]
pub fn encloses(code: &UserCode<'_>, execution: &Execution, outer: &Constraint, inner: &Constraint) -> bool {
    let (Constraint::Exclusive(outer), Constraint::Exclusive(inner)) = (outer, inner) else { return false };
    let is_within = |site| outer.iter().any(|own| (code.sites.get(&own.from)..=code.sites.get(&own.to)).contains(&code.sites.get(&site)));
    inner.iter().all(|region| {
        let frames = execution.frames.iter().filter(|frame| frame.path.iter().any(|&(_, site)| site == region.from));
        (is_within(region.from) && is_within(region.to))
            || frames.filter_map(|frame| frame.caller).any(|at| execution.sites(at).any(is_within))
    })
}

pub(super) fn exclusive(regions: impl IntoIterator<Item = Region>) -> Constraint {
    Constraint::Exclusive(set_of(regions).into_iter().collect())
}

/// The form of the region between two events of one thread; none if they are one access or call.
fn form(one: &Event, other: &Event) -> Option<Form> {
    let (first, last) = if one.number <= other.number { (one, other) } else { (other, one) };
    let is_update = last.writes && first.range.overlaps(last.range);
    (first.at != last.at).then_some(if first.writes {
        Form::Write
    } else if is_update {
        Form::Update
    } else {
        Form::Read
    })
}

/// The region between two events of one thread, and how many calls above them it lies. It may span a loop that walks a structure, but
/// not one that does a thread's jobs.
fn between(execution: &Execution, one: &Event, other: &Event) -> Option<(Region, usize)> {
    let (first, last) = if one.number <= other.number { (one, other) } else { (other, one) };
    let (region, frame) = region(execution, first.at, last.at)?;
    let is_work = first.range.overlaps(last.range) || (execution.frames[frame].caller.is_none() && (first.writes || last.writes));
    let height = |event: &Event| execution.stack(event.at).take_while(|at| at.frame != frame).count();
    (!region.iterates || !is_work).then_some((region, height(first).max(height(last))))
}

/// The region in the innermost frame that has both positions, and that frame.
pub(super) fn region(execution: &Execution, first: Position, last: Position) -> Option<(Region, usize)> {
    let (head, tail) =
        execution.stack(first).find_map(|head| Some((head, execution.stack(last).find(|tail| tail.frame == head.frame)?)))?;
    let path = execution.frames[head.frame].path.get(head.index..=tail.index)?;
    let ((from, after), (to, before)) = (path.split_first()?, path.split_last()?);
    let iterates = to.0 < from.0 || (after.contains(from) && before.contains(to));
    Some((Region { from: from.1, to: to.1, iterates }, head.frame))
}
