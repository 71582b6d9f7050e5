//! What the tests of one run share although each has its sandbox: the host's network, and the files that they leave.
//!
//! A test that writes files gets one real run after all searches, so that a slow one takes no time from them. If a later test's first run
//! fails, it may need those files, so the real runs before it are made at once, as far as they are short.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crate::base::plain_run::{Left, PlainRun};

/// Which ports a test uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Ports {
    /// The host's, since no other test runs beside it or there is no sandbox.
    Shared,
    /// Those of a network of its own.
    Own,
    /// The host's, since it needs that network, while no other such test runs.
    InTurn,
}

impl Ports {
    pub(super) fn first(jobs: usize) -> Self {
        if jobs > 1 && sandbox::is_on() { Self::Own } else { Self::Shared }
    }
}

/// A test, by its place in the suite.
pub(super) type Resident = usize;

#[derive(Default)]
pub(super) struct Neighborhood {
    host: Mutex<()>,
    runs: Mutex<BTreeMap<Resident, RealRun>>,
}

enum RealRun {
    Due(PlainRun),
    /// Due, and too long to be made between searches.
    Long(PlainRun),
    Made(Left),
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Neighborhood {
    /// Keeps other tests off the host's network.
    pub(super) fn turn(&self) -> MutexGuard<'_, ()> {
        locked(&self.host)
    }

    /// Notes that a test is due its real run.
    pub(super) fn owe(&self, test: Resident, run: impl FnOnce() -> PlainRun) {
        locked(&self.runs).entry(test).or_insert_with(|| RealRun::Due(run()));
    }

    /// Makes a test's real run, if one is due. Returns what came of it, now or earlier. One that does not end in time stays due.
    pub(super) fn settle(&self, test: Resident, limit: Duration, stop: fn() -> bool) -> Option<Left> {
        locked(&self.runs).get(&test)?;
        let _turn = self.turn();
        let due = match locked(&self.runs).get(&test)? {
            RealRun::Due(run) | RealRun::Long(run) => run.clone(),
            RealRun::Made(left) => return Some(*left),
        };
        let left = due.leave_files(limit, stop);
        locked(&self.runs).insert(test, if left == Left::Nothing { RealRun::Long(due) } else { RealRun::Made(left) });
        Some(left)
    }

    /// Makes the short real runs of the tests before this one. Returns whether it has made any.
    pub(super) fn settle_before(&self, test: Resident, limit: Duration, stop: fn() -> bool) -> bool {
        let is_due = |(&other, run): (&Resident, &RealRun)| matches!(run, RealRun::Due(_)).then_some(other);
        let due: Vec<Resident> = locked(&self.runs).range(..test).filter_map(is_due).collect();
        due.into_iter().filter(|&other| self.settle(other, limit, stop) != Some(Left::Nothing)).count() > 0
    }

    /// Makes all real runs that are still due, in the order of the suite.
    pub(super) fn settle_rest(&self, limit: Duration, stop: fn() -> bool) -> Vec<(Resident, Left)> {
        let is_open = |(&test, run): (&Resident, &RealRun)| (!matches!(run, RealRun::Made(_))).then_some(test);
        let open: Vec<Resident> = locked(&self.runs).iter().filter_map(is_open).collect();
        open.into_iter().filter_map(|test| Some((test, self.settle(test, limit, stop)?))).collect()
    }
}
