//! Scores several kernels at a time.

use std::num::NonZeroUsize;
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};

use anyhow::Result;

use super::run::{Scored, Settings, score};
use crate::expect::Kernel;

/// The score of each kernel, in their order.
#[must_use]
pub fn score_all(atomfix: &Path, kernels: &[Kernel], settings: &Settings, jobs: NonZeroUsize) -> Vec<Result<Scored>> {
    let next = AtomicUsize::new(0);
    let one = |kernel| score(atomfix, kernel, tempfile::tempdir()?.path(), settings);
    let work = || {
        let taken = std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed));
        taken.map_while(|number| Some((number, one(kernels.get(number)?)))).collect::<Vec<_>>()
    };
    let mut scores: Vec<_> = std::thread::scope(|scope| {
        let workers: Vec<_> = (0..jobs.get()).map(|_| scope.spawn(work)).collect();
        workers.into_iter().flat_map(|worker| worker.join().expect("scoring does not panic")).collect()
    });
    scores.sort_by_key(|&(number, _)| number);
    scores.into_iter().map(|(_, score)| score).collect()
}
