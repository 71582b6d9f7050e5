//! Scores several kernels at a time.

use std::num::NonZeroUsize;
use std::path::Path;

use anyhow::Result;
use rayon::prelude::*;

use super::run::{Scored, Settings, score};
use crate::expect::Kernel;

/// The score of each kernel, in their order.
#[must_use]
pub fn score_all(atomfix: &Path, kernels: &[Kernel], settings: &Settings, jobs: NonZeroUsize) -> Vec<Result<Scored>> {
    let one = |kernel| score(atomfix, kernel, tempfile::tempdir()?.path(), settings);
    let pool = rayon::ThreadPoolBuilder::new().num_threads(jobs.get()).build().expect("threads start");
    pool.install(|| kernels.par_iter().with_max_len(1).map(one).collect())
}
