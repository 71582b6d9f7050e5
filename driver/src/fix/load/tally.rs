//! Counts the runs of one build under a load, and tells whether a difference between two builds can be chance.

use std::collections::BTreeMap;
use std::time::Duration;

use profiler::run::{Ending, Timed};

/// A difference counts if chance gives it less often than this.
const SIGNIFICANT: f64 = 0.001;

/// The runs of one build.
#[derive(Clone, Debug, Default)]
pub struct Runs {
    /// The failing ones, by how they ended.
    pub failures: BTreeMap<Ending, usize>,
    /// The end of what the last failing one wrote to standard error.
    pub complaint: String,
    /// invariant: sorted.
    times: Vec<Duration>,
}

impl Runs {
    pub(super) fn add(&mut self, run: &Timed) {
        self.times.push(Duration::from_nanos(run.time.wall_ns));
        self.times.sort();
        if run.finished.ending != Ending::Passed {
            *self.failures.entry(run.finished.ending).or_default() += 1;
            self.complaint.clone_from(&run.finished.complaint);
        }
    }

    /// How many there were.
    #[must_use]
    pub fn count(&self) -> usize {
        self.times.len()
    }

    /// How many failed.
    #[must_use]
    pub fn failed(&self) -> usize {
        self.failures.values().sum()
    }

    pub(super) fn passed(&self) -> usize {
        self.count() - self.failed()
    }

    /// The median wall time, failing runs included.
    #[must_use]
    pub fn time(&self) -> Duration {
        self.times.get(self.count() / 2).copied().unwrap_or_default()
    }

    pub(super) fn longest(&self) -> Duration {
        self.times.last().copied().unwrap_or_default()
    }

    /// The most frequent way to fail.
    #[must_use]
    pub fn failure(&self) -> Option<Ending> {
        self.failures.iter().max_by_key(|(_, count)| **count).map(|(ending, _)| *ending)
    }

    /// Whether none of these failed, and that is no chance beside the runs of the `original`.
    pub(crate) fn show_repair_of(&self, original: &Self) -> bool {
        self.failed() == 0 && chance(original.failed(), original.count(), self.count()) < SIGNIFICANT
    }
}

/// Fisher's exact test, one-sided: how often all failures fall among the original's runs if both builds are alike.
fn chance(failures: usize, original: usize, repaired: usize) -> f64 {
    (0..failures).map(|n| (original - n) as f64 / (original + repaired - n) as f64).product()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_load_that_seldom_fails_needs_more_runs() {
        assert!((chance(5, 5, 5) - 1.0 / 252.0).abs() < 1e-12);
        assert!(chance(10, 10, 5) < SIGNIFICANT && chance(10, 100, 100) < SIGNIFICANT);
        assert!([chance(2, 20, 20), chance(0, 20, 200), chance(20, 20, 0)].iter().all(|&chance| chance > 0.2));
    }
}
