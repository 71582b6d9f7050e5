//! What hardening costs a package without a planted bug, under its load and under its own tests. A timing is stored only as a whole, so each ratio comes from one run.

use std::path::Path;

use anyhow::Result;
use serde::{Deserialize, Serialize};

use super::load::Load;
use super::screen::Baseline;
use super::tree::Tree;
use super::trial::{self, Flags, Timed};
use crate::journal::kept_under;
use crate::measure::{alternate, ratio};

/// The own tests take longer than a load, and get at most so many rounds.
const TEST_ROUNDS: usize = 5;

/// A hardened build beside its original, by their medians.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) struct Overhead {
    /// The ratio of wall times.
    pub(super) time: f64,
    /// The peak memory of the original and of the hardened build, in bytes.
    pub(super) memory: [u64; 2],
}

/// The overhead, or why there is no working build to measure.
pub(super) fn overhead(tree: &Tree<'_>, baseline: Baseline, flags: Flags, rounds: usize) -> Result<Result<Overhead, String>> {
    let unmutated = tree.unmutated()?;
    let Some(build) = trial::hardened(tree, &unmutated, flags)? else { return Ok(Err("profile or harden failed".to_owned())) };
    kept_under(&format!("{} {rounds}", tree.atomfix), &flags.timing(&unmutated, Timed::Load), || {
        Ok(beside_original(tree, baseline, &build, rounds).map_err(|error| format!("{error:#}")))
    })
}

/// The overhead of the build in this folder, against the original without a bug.
pub(super) fn beside_original(tree: &Tree<'_>, baseline: Baseline, build: &Path, rounds: usize) -> Result<Overhead> {
    let loads = [&tree.unmutated()?.original(), build].map(|build| Load::new(tree, build, trial::hang_limit(baseline)));
    let costs = alternate(rounds, &loads, Load::cost)?;
    Ok(Overhead { time: ratio(costs[1].wall, costs[0].wall), memory: [costs[0].memory, costs[1].memory] })
}

/// The ratio of the times of the own tests with the default flags, or why there is none.
pub(super) fn of_tests(tree: &Tree<'_>, rounds: usize) -> Result<Result<f64, String>> {
    let unmutated = tree.unmutated()?;
    let Some(build) = trial::hardened(tree, &unmutated, Flags::Default)? else { return Ok(Err("profile or harden failed".to_owned())) };
    kept_under(&format!("{} {rounds}", tree.atomfix), &Flags::Default.timing(&unmutated, Timed::Tests), || {
        unmutated.plant()?;
        let costs = alternate(rounds.min(TEST_ROUNDS), &[unmutated.original(), build], |build| unmutated.tests_with(build));
        Ok(costs.map(|costs| ratio(costs[1].wall, costs[0].wall)).map_err(|error| format!("{error:#}")))
    })
}
