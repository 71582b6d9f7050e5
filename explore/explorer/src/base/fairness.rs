//! A fallback to fair scheduling, for strategies that may starve a thread.
//!
//! The engine does not recognize a retry loop that counts its tries as a spin loop, so a strategy that prefers its thread would run it to
//! the step limit. An execution therefore continues as a random walk once it is much longer than the shortest passing one.

use model::ids::ThreadId;

use super::random::Random;
use super::threads::ThreadSet;

/// No execution turns fair sooner: half the engine's lowest step limit.
const LEAST: u64 = 10_000;
/// An execution turns fair at so many times the shortest length: half of what the engine allows.
const SLACK: u64 = 2;

/// The lengths of executions.
#[derive(Debug)]
pub(crate) struct Fairness {
    steps: u64,
    shortest: Option<u64>,
    random: Random,
}

impl Default for Fairness {
    fn default() -> Self {
        Self::new(0)
    }
}

impl Fairness {
    pub(crate) fn new(seed: u64) -> Self {
        Self { steps: 0, shortest: None, random: Random::new(seed) }
    }

    pub(crate) fn begin(&mut self) {
        self.steps = 0;
    }

    /// Counts a step, and picks its thread if the strategy has had its time.
    #[inline]
    pub(crate) fn overrule(&mut self, enabled: &ThreadSet) -> Option<ThreadId> {
        self.steps += 1;
        let is_overdue = self.steps > LEAST && self.shortest.is_none_or(|shortest| self.steps > SLACK * shortest);
        if is_overdue { enabled.nth(self.random.below(enabled.len())) } else { None }
    }

    /// The execution ran to its end.
    pub(crate) fn passed(&mut self) {
        self.shortest = Some(self.shortest.map_or(self.steps, |shortest| shortest.min(self.steps)));
    }

    /// Executions have more steps from now on.
    pub(crate) fn forget(&mut self) {
        self.shortest = None;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs an execution of so many steps; how many of them were the strategy's own.
    fn own_steps(fairness: &mut Fairness, steps: u64) -> usize {
        fairness.begin();
        let own = (0..steps).filter(|_| fairness.overrule(&ThreadSet::one(ThreadId(1))).is_none()).count();
        fairness.passed();
        own
    }

    #[test]
    fn only_executions_that_are_long_for_their_program_are_overruled() {
        let mut fairness = Fairness::default();
        let own = [30_000, 50_000, 70_000, 50, 70_000].map(|steps| own_steps(&mut fairness, steps));
        assert_eq!(own, [10_000, 50_000, 60_000, 50, 10_000]);
    }
}
