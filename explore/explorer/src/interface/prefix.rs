//! Replays a schedule prefix with random continuations. A binary search over such prefixes finds the critical step.
//!
//! If a step's thread is not enabled, the execution is abandoned, since it says nothing about that prefix.

use alloc::vec::Vec;

use super::replay::Expected;
use super::strategy::{Choice, Counts, Ending, Pick, Point, Strategy};
use crate::base::random::Random;

/// A beginning with random ends, so many times.
#[derive(Debug)]
pub struct Prefix {
    steps: Vec<Expected>,
    random: Random,
    at: usize,
    picked: usize,
    left: u32,
    counts: Counts,
}

impl Prefix {
    /// These steps, with so many random ends of this seed.
    #[must_use]
    pub fn new(steps: Vec<Expected>, ends: u32, seed: u64) -> Self {
        Self { steps, random: Random::new(seed), at: 0, picked: 0, left: ends, counts: Counts::default() }
    }
}

impl Strategy for Prefix {
    fn begin(&mut self) -> bool {
        self.at = 0;
        let wanted = self.left > 0;
        self.left = self.left.saturating_sub(1);
        wanted
    }

    fn choose(&mut self, point: &Point<'_>) -> Choice {
        self.picked = 0;
        let Some(expected) = self.steps.get(self.at) else {
            // The options of the last known step are not for this one.
            self.at = self.steps.len() + 1;
            let rank = self.random.below(point.enabled.len());
            return point.enabled.nth(rank).map_or(Choice::Abandon, Choice::Run);
        };
        self.at += 1;
        if point.enabled.contains(expected.thread) { Choice::Run(expected.thread) } else { Choice::Abandon }
    }

    fn pick(&mut self, pick: &Pick<'_>) -> u32 {
        let step = self.at.checked_sub(1).and_then(|at| self.steps.get(at));
        let known = step.and_then(|step| step.picks.get(self.picked)).copied();
        self.picked += 1;
        match known {
            Some(taken) => taken.min(pick.options().saturating_sub(1)),
            None => self.random.below(pick.options()),
        }
    }

    fn end(&mut self, ending: &Ending<'_>) {
        self.counts.add(ending.outcome);
    }

    fn counts(&self) -> Counts {
        self.counts
    }
}

/// The first step after which a schedule's failure is certain, as far as `fails` can tell: the least number of steps that all ends
/// fail after. `fails` is asked for a number of steps whether every end after so many fails; if it does for some, it does for more.
/// `None` when not even all steps make it certain.
pub fn critical(length: usize, mut fails: impl FnMut(usize) -> bool) -> Option<usize> {
    let (mut low, mut high) = (0, length);
    if !fails(high) {
        return None;
    }
    while low < high {
        let middle = low.midpoint(high);
        if fails(middle) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    Some(low)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_never_becomes_certain_has_no_critical_step() {
        assert_eq!(critical(5, |_| false), None);
        assert_eq!(critical(5, |_| true), Some(0));
        assert_eq!(critical(5, |length| length == 5), Some(5));
    }
}
