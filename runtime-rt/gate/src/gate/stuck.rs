//! Threads that wait forever while others run on: in a cycle of locks and joins, or for a lock whose holder has ended.
//!
//! Not handled: waits that any thread could end, as on a condition variable or a semaphore.

use alloc::vec::Vec;

use model::ids::ThreadId;

use super::ask::Ask;
use super::model::Model;
use super::thread::Life;

impl Model {
    /// The threads that no step of another can free, unless it unlocks a mutex that it does not hold.
    pub(crate) fn stuck(&self) -> Vec<ThreadId> {
        let waits = |&thread: &ThreadId| {
            let entry = &self.threads[thread.index()];
            // A timeout, a cancellation or a revoked injected lock ends the wait.
            let may_end = entry.request.ask.has_time_limit() && !entry.retakes(entry.request.ask)
                || entry.cancelled
                || self.blockers(thread).next().is_some();
            entry.life == Life::Alive && !may_end && !matches!(entry.request.ask, Ask::Acquire { .. } | Ask::Take { .. })
        };
        let mut stuck: Vec<ThreadId> = self.ids().filter(waits).collect();
        loop {
            let never_acts = |other: &ThreadId| stuck.contains(other) || self.threads[other.index()].life == Life::Ended;
            let left: Vec<ThreadId> = stuck.iter().copied().filter(|&thread| self.waits_for(thread).iter().any(never_acts)).collect();
            if left.len() == stuck.len() {
                return left;
            }
            stuck = left;
        }
    }
}
