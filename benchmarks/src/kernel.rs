//! The score of a kernel for a single seed, with the size of its plan.

use std::path::Path;
use std::time::Duration;

use anyhow::Result;

use crate::expect::Kernel;
use crate::score::{self, Scored, score};
use crate::session;

/// How thoroughly a kernel is examined.
#[derive(Clone, Debug)]
pub struct Settings {
    /// Runs of the untouched program, for its pass rate.
    pub plain_runs: u32,
    /// The seed of the profile.
    pub seed: u64,
    /// The longest that one command may take.
    pub limit: Duration,
}

impl Default for Settings {
    fn default() -> Self {
        Self { plain_runs: 100, seed: 1, limit: Duration::from_secs(30) }
    }
}

/// What the chain made of one kernel.
#[derive(Clone, Debug)]
pub struct Examined {
    /// Locks in the plan.
    pub locks: usize,
    /// Locks that protect several variables.
    pub sets: usize,
    scored: Scored,
}

/// Takes a kernel through the chain in `folder`, which must be empty.
pub fn examine(atomfix: &Path, kernel: &Kernel, folder: &Path, settings: &Settings) -> Result<Examined> {
    let Settings { plain_runs, seed, limit } = *settings;
    let scored = score(atomfix, kernel, folder, &score::Settings { plain_runs, seed, seeds: 1, limit, ..score::Settings::default() })?;
    let locks = session::plan(&folder.join("app"))?.locks;
    Ok(Examined { locks: locks.len(), sets: locks.iter().filter(|lock| lock.variable.contains(", ")).count(), scored })
}

/// Where a result differs from what the kernel expects.
#[must_use]
pub fn problems(kernel: &Kernel, examined: &Examined, _settings: &Settings) -> Vec<String> {
    examined.scored.problems(kernel)
}
