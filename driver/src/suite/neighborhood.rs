//! What the tests of one run share although each has its sandbox: the host's network, and the files that they leave.
//!
//! A test that writes files gets one real (unsandboxed) run. That comes after all searches, so that a slow one takes no time from them. If
//! a later test's first run fails, it may need those files, so the short real runs of earlier tests are made at once.
//!
//! A test that wrote nothing may write once those files exist, for example to restore a file that another test moved. So each test after
//! the first real run is retried in the sandbox, and also gets a real run if it now writes.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use super::discovery::Case;
use crate::base::plain_run::{Left, PlainRun};

/// Which ports a test uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Ports {
    /// Any, since no other test runs beside it or there is no sandbox.
    Shared,
    /// Those of a network of its own.
    Own,
    /// The machine's, since it needs its services or there are no namespaces, while no other such test runs.
    InTurn,
}

impl Ports {
    pub(super) fn first(jobs: usize) -> Self {
        if jobs > 1 && sandbox::is_on() { Self::Own } else { Self::Shared }
    }
}

/// A test, by its place in the suite.
pub(super) type Resident = usize;

/// Which tests of a suite this process runs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Share {
    Whole,
    /// Some, as a job of a cluster. Other jobs make the real runs of the rest.
    Part,
}

pub(super) struct Neighborhood {
    suite: Share,
    host: Mutex<()>,
    runs: Mutex<BTreeMap<Resident, RealRun>>,
}

enum RealRun {
    /// Not due, on the files that so many real runs before it have left.
    Needless(PlainRun, usize),
    Due(PlainRun),
    /// Due, but not made so far: it is too long to be made between searches, or was interrupted.
    Long(PlainRun),
    Made(Left),
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Neighborhood {
    /// Of the tests that may have a real run.
    pub(super) fn of<'c>(suite: Share, tests: impl Iterator<Item = (Resident, &'c Case)>) -> Self {
        let run = |case: &Case| RealRun::Needless(case.plain_run(), 0);
        Self { suite, host: Mutex::default(), runs: Mutex::new(tests.map(|(test, case)| (test, run(case))).collect()) }
    }

    /// Keeps other tests off the host's network.
    pub(super) fn turn(&self) -> MutexGuard<'_, ()> {
        locked(&self.host)
    }

    /// Notes that a test is due its real run.
    pub(super) fn owe(&self, test: Resident) {
        locked(&self.runs).entry(test).and_modify(|state| {
            if let RealRun::Needless(run, _) = state {
                *state = RealRun::Due(run.clone());
            }
        });
    }

    /// Finds out whether the real runs before a test have made it due one.
    fn reconsider(&self, test: Resident, limit: Duration, stop: fn() -> bool) {
        let mut runs = locked(&self.runs);
        let made = runs.range(..test).filter(|(_, earlier)| matches!(earlier, RealRun::Made(_))).count();
        let Some(RealRun::Needless(run, known)) = runs.get_mut(&test) else { return };
        let (run, is_stale) = (run.clone(), std::mem::replace(known, made) != made);
        drop(runs);
        if self.suite == Share::Whole && is_stale && run.writes_files(limit, stop) {
            self.owe(test);
        }
    }

    /// Makes a test's real run, if one is due. Returns what came of it, now or earlier. One that does not end in time stays due.
    pub(super) fn settle(&self, test: Resident, limit: Duration, stop: fn() -> bool) -> Option<Left> {
        // After the first real run, an interrupt must not keep a later test from undoing what that has done.
        let stop = if locked(&self.runs).values().any(|run| matches!(run, RealRun::Made(_))) { || false } else { stop };
        self.reconsider(test, limit, stop);
        locked(&self.runs).get(&test).filter(|run| !matches!(run, RealRun::Needless(..)))?;
        let _turn = self.turn();
        let due = match locked(&self.runs).get(&test)? {
            RealRun::Due(run) | RealRun::Long(run) => run.clone(),
            RealRun::Needless(..) => return None,
            RealRun::Made(left) => return Some(*left),
        };
        let left = due.leave_files(limit, stop);
        locked(&self.runs).insert(test, if matches!(left, Left::Nothing | Left::Undue) { RealRun::Long(due) } else { RealRun::Made(left) });
        Some(left)
    }

    /// Makes the short real runs of the tests before this one. Returns whether it has made any.
    pub(super) fn settle_before(&self, test: Resident, limit: Duration, stop: fn() -> bool) -> bool {
        let is_due = |(&other, run): (&Resident, &RealRun)| matches!(run, RealRun::Due(_) | RealRun::Needless(..)).then_some(other);
        let due: Vec<Resident> = locked(&self.runs).range(..test).filter_map(is_due).collect();
        due.into_iter()
            .filter(|&other| self.settle(other, limit, stop).is_some_and(|left| !matches!(left, Left::Nothing | Left::Undue)))
            .count()
            > 0
    }

    /// Makes all real runs that are still due, in the order of the suite.
    pub(super) fn settle_rest(&self, limit: Duration, stop: fn() -> bool) -> Vec<(Resident, Left)> {
        let is_open = |(&test, run): (&Resident, &RealRun)| (!matches!(run, RealRun::Made(_))).then_some(test);
        let open: Vec<Resident> = locked(&self.runs).iter().filter_map(is_open).collect();
        open.into_iter().filter_map(|test| Some((test, self.settle(test, limit, stop)?))).collect()
    }
}
