//! Minimizes a failing schedule: fewest preemptions first, then fewest steps.
//!
//! A *block* is a run of consecutive steps of one thread. Candidates derive from the best schedule so far: truncate it (the default thread
//! then continues), let a preempted thread run its next block at once, move the preempting block first, or drop a block. Each is replayed
//! tolerantly, and the resulting execution is kept if it is smaller and fails in the same way. The search is greedy and has a budget of
//! replays, so the result is at best a local minimum.

use alloc::vec::Vec;

use crate::interface::replay::Expected;

/// A step of an execution, as it happened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Traced {
    /// The step.
    pub step: Expected,
    /// Whether it was a preemption, by the strategies' definition.
    pub preempts: bool,
}

/// A schedule made simple.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Minimized {
    /// The execution.
    pub steps: Vec<Traced>,
    /// How many replays it took.
    pub replays: u32,
}

/// Simplifies `steps`, with at most `budget` replays. `replay` follows a candidate tolerantly; it gives the execution when
/// that fails in the same way, and `None` otherwise.
pub fn minimize(steps: Vec<Traced>, budget: u32, mut replay: impl FnMut(&[Expected]) -> Option<Vec<Traced>>) -> Minimized {
    let mut best = Minimized { steps, replays: 0 };
    while let Some(better) = improve(&mut best, budget, &mut replay) {
        best.steps = better;
    }
    best
}

/// What is made small: preemptions, then steps, then switches.
fn cost(steps: &[Traced]) -> (usize, usize, usize) {
    let switches = steps.windows(2).filter(|pair| pair[0].step.thread != pair[1].step.thread).count();
    (steps.iter().filter(|step| step.preempts).count(), steps.len(), switches)
}

fn improve(best: &mut Minimized, budget: u32, replay: &mut impl FnMut(&[Expected]) -> Option<Vec<Traced>>) -> Option<Vec<Traced>> {
    let blocks: Vec<_> = best.steps.chunk_by(|a, b| a.step.thread == b.step.thread).collect();
    for candidate in candidates(&blocks, &best.steps) {
        if best.replays == budget {
            return None;
        }
        best.replays += 1;
        if let Some(steps) = replay(&candidate)
            && cost(&steps) < cost(&best.steps)
        {
            return Some(steps);
        }
    }
    None
}

fn join<'a>(blocks: impl Iterator<Item = &'a &'a [Traced]>) -> Vec<Expected> {
    blocks.copied().flatten().map(|traced| traced.step.clone()).collect()
}

/// Simpler schedules to try, the most promising first.
fn candidates<'a>(blocks: &'a [&'a [Traced]], steps: &'a [Traced]) -> impl Iterator<Item = Vec<Expected>> {
    let preempting = || (1..blocks.len()).filter(|&at| blocks[at][0].preempts);
    let thread = |at: usize| blocks[at][0].step.thread;
    let without_end = (0..blocks.len()).map(move |at| join(blocks[..at].iter()));
    let going_on = preempting().filter_map(move |at| {
        let next = (at..blocks.len()).find(|&later| thread(later) == thread(at - 1))?;
        let (moved, between, rest) = (&blocks[next..=next], &blocks[at..next], &blocks[next + 1..]);
        Some(join(blocks[..at].iter().chain(moved).chain(between).chain(rest)))
    });
    let coming_first = preempting().map(move |at| {
        let (before, preempted, preempter, rest) = (&blocks[..at - 1], &blocks[at - 1..at], &blocks[at..=at], &blocks[at + 1..]);
        join(before.iter().chain(preempter).chain(preempted).chain(rest))
    });
    let left_out = (0..blocks.len()).map(move |at| join(blocks[..at].iter().chain(&blocks[at + 1..])));
    let shorter = (1..steps.len()).map(move |cut| join([&steps[..cut]].iter()));
    without_end.chain(going_on).chain(coming_first).chain(left_out).chain(shorter)
}

/// Takes back each choice within a step that the failure does not need, with at most `budget` replays.
pub fn fewest_choices(mut steps: Vec<Traced>, budget: u32, mut replay: impl FnMut(&[Expected]) -> Option<Vec<Traced>>) -> Vec<Traced> {
    let chooses = |traced: &Traced| traced.step.picks.iter().any(|&pick| pick != 0);
    let count = |steps: &[Traced]| steps.iter().filter(|traced| chooses(traced)).count();
    let mut from = 0;
    for _ in 0..budget {
        let Some(at) = (from..steps.len()).find(|&at| chooses(&steps[at])) else { break };
        let mut candidate: Vec<Expected> = steps.iter().map(|traced| traced.step.clone()).collect();
        candidate[at].picks.clear();
        steps = replay(&candidate).filter(|simpler| count(simpler) < count(&steps)).unwrap_or(steps);
        from = at + 1;
    }
    steps
}
