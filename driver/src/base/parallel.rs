//! Work on several threads.

use rayon::prelude::*;

/// Applies `work` to each item on so many threads. The results are in the order of the items.
pub(crate) fn in_parallel<T: Sync, R: Send>(items: &[T], jobs: usize, work: impl Fn(&T) -> R + Sync) -> Vec<R> {
    let pool = rayon::ThreadPoolBuilder::new().num_threads(jobs.min(items.len()).max(1)).build().expect("threads can be started");
    pool.install(|| items.par_iter().with_max_len(1).map(&work).collect())
}

/// How many threads can run at a time.
pub(crate) fn processors() -> usize {
    std::thread::available_parallelism().map_or(1, usize::from)
}
