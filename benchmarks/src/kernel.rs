//! The [`score`] of a kernel for a single seed, with the size of its plan.

use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, anyhow};
use model::plan::Action;
use model::report::CheckResult;

use crate::expect::Kernel;
use crate::real::session;
pub use crate::score::check;
use crate::score::{self, Trial};
use crate::table::Table;
pub use crate::verdict::words;

/// How thoroughly a kernel is examined.
#[derive(Clone, Debug)]
pub struct Settings {
    /// Runs of the untouched program, for its pass rate.
    pub plain_runs: u32,
    /// Runs that it is profiled with.
    pub profile_runs: u32,
    /// The seed of their perturbation.
    pub seed: u64,
    /// The longest that one command may take.
    pub limit: Duration,
}

impl Default for Settings {
    fn default() -> Self {
        Self { plain_runs: 100, profile_runs: 20, seed: 1, limit: Duration::from_secs(30) }
    }
}

/// What the chain made of one kernel.
#[derive(Clone, Debug)]
pub struct Examined {
    /// Plain runs that passed, of how many.
    pub passed: (u32, u32),
    /// Locks in the plan.
    pub locks: usize,
    /// Pairs that they keep.
    pub pairs: usize,
    /// Locks that protect several variables.
    pub sets: usize,
    /// Places where a lock is acquired.
    pub regions: String,
    /// The mean number of nodes of a region: a dash, since only `infer --paper --stats` reports it.
    pub length: String,
    /// The original's schedules.
    pub original: CheckResult,
    /// The hardened build's schedules.
    pub hardened: CheckResult,
    /// The FIXED variant's schedules.
    pub fixed: CheckResult,
    /// How long the exploration of both builds took.
    pub checked_in: Duration,
}

impl Examined {
    fn scored(&self) -> score::Examined {
        let trial = Trial { pairs: self.pairs, disabled: 0, original: self.original.clone(), hardened: self.hardened.clone() };
        score::Examined { passed: self.passed, fixed: self.fixed.clone(), trials: vec![Ok(trial)] }
    }
}

/// Takes a kernel through the chain in `folder`, which must be empty.
pub fn examine(atomfix: &Path, kernel: &Kernel, folder: &Path, settings: &Settings) -> Result<Examined> {
    let Settings { plain_runs, profile_runs, seed, limit } = *settings;
    let score::Examined { passed, fixed, mut trials } =
        score::examine(atomfix, kernel, folder, &score::Settings { plain_runs, profile_runs, seed, seeds: 1, limit })?;
    let Trial { pairs, disabled, original, hardened } = trials.pop().context("one trial")?.map_err(|error| anyhow!(error))?;
    anyhow::ensure!(disabled == 0, "the checker switched {disabled} locks off");
    let locks = session::plan(&folder.join("app"))?.locks;
    let acquires = locks.iter().flat_map(|lock| &lock.operations).filter(|operation| matches!(operation.action, Action::Acquire { .. }));
    Ok(Examined {
        passed,
        locks: locks.len(),
        pairs,
        sets: locks.iter().filter(|lock| lock.variable.contains(", ")).count(),
        regions: acquires.count().to_string(),
        length: "-".to_owned(),
        checked_in: Duration::from_secs_f64(original.seconds + hardened.seconds),
        original,
        hardened,
        fixed,
    })
}

/// Where a result differs from what the kernel expects.
#[must_use]
pub fn problems(kernel: &Kernel, examined: &Examined, _settings: &Settings) -> Vec<String> {
    score::problems(kernel, &examined.scored())
}

/// One row for each kernel.
#[must_use]
pub fn table(rows: &[(Kernel, Result<Examined>)]) -> Table {
    let scored = |examined: &Result<Examined>| examined.as_ref().map(Examined::scored).map_err(|error| anyhow!("{error:#}"));
    score::table(&rows.iter().map(|(kernel, examined)| (kernel.clone(), scored(examined))).collect::<Vec<_>>())
}
