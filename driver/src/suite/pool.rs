//! Runs jobs on a few threads, and divides the time up to a deadline between them.

use std::collections::VecDeque;
use std::sync::{Mutex, PoisonError, RwLock, mpsc};
use std::time::Duration;

const TICK: Duration = Duration::from_millis(200);

/// Something to do.
pub(super) struct Job<T> {
    pub(super) item: T,
    /// Its claim to time, relative to the others. Positive.
    pub(super) weight: f64,
    /// Whether nothing may run beside it.
    pub(super) is_serial: bool,
}

/// Divides half of these weights anew, by the time of one execution. Equal times give a slow test almost no schedules, and equal numbers
/// of schedules let it take all the time.
pub(super) fn favor_slow(jobs: Vec<(Duration, &mut f64)>) {
    let (time, all): (Duration, f64) = (jobs.iter().map(|job| job.0).sum(), jobs.iter().map(|job| *job.1).sum());
    for (own, weight) in jobs.into_iter().filter(|_| !time.is_zero()) {
        *weight = weight.midpoint(all * own.div_duration_f64(time));
    }
}

/// Calls `work` with each item and its share of the time that is left when it starts, so what one job does not use goes to the later ones.
/// `done` gets the results on the calling thread, and `None` for each [`TICK`] without one.
pub(super) fn run<T: Send, R: Send>(
    jobs: Vec<Job<T>>,
    workers: usize,
    left: impl Fn() -> Duration + Sync,
    work: impl Fn(T, Duration) -> R + Sync,
    mut done: impl FnMut(Option<R>),
) {
    let workers = workers.clamp(1, jobs.len().max(1));
    let (waiting, turn) = (Mutex::new(VecDeque::from(jobs)), RwLock::new(()));
    let next = || {
        let mut waiting = waiting.lock().unwrap_or_else(PoisonError::into_inner);
        // A serial job keeps all workers from others.
        let claim = |job: &Job<T>| if job.is_serial { job.weight } else { job.weight / workers as f64 };
        let all: f64 = waiting.iter().map(claim).sum();
        waiting.pop_front().map(|job| ((job.weight / all).min(1.0), job))
    };
    let (sender, results) = mpsc::channel();
    std::thread::scope(|scope| {
        for sender in vec![sender; workers] {
            let (next, turn, work, left) = (&next, &turn, &work, &left);
            scope.spawn(move || {
                while let Some((share, job)) = next() {
                    let _turn = if job.is_serial { (Some(turn.write()), None) } else { (None, Some(turn.read())) };
                    // The receiver outlives the scope.
                    let _ = sender.send(work(job.item, left().mul_f64(share)));
                }
            });
        }
        while let result @ (Ok(_) | Err(mpsc::RecvTimeoutError::Timeout)) = results.recv_timeout(TICK) {
            done(result.ok());
        }
    });
}

#[cfg(test)]
mod tests;
