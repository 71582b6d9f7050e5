//! What one exploration is given.

use std::ffi::OsString;
use std::time::{Duration, Instant};

use explorer::target::setup::Setup;
use explorer::target::watch::Limits;

use crate::base::event::Observer;
use crate::build::gated::{Gated, Subject};

/// What to explore, and how.
#[derive(Clone, Copy)]
pub(crate) struct Task<'a> {
    /// The program.
    pub(crate) subject: &'a Subject,
    /// Which build of it.
    pub(crate) gated: &'a Gated,
    /// Its arguments.
    pub(crate) arguments: &'a [OsString],
    /// What is asked of the engine.
    pub(crate) setup: &'a Setup,
    /// How long to wait for each run.
    pub(crate) limits: Limits,
    /// When all runs have to end, however many there are.
    pub(crate) end: Option<Instant>,
    /// Where progress goes.
    pub(crate) observer: Observer<'a>,
}

impl Task<'_> {
    /// The time until its end.
    pub(crate) fn left(&self) -> Duration {
        self.end.map_or(Duration::MAX, |end| end.saturating_duration_since(Instant::now()))
    }

    /// The limits of a run that begins now; `None` if it is too late for one.
    pub(crate) fn limits_now(&self) -> Option<Limits> {
        if self.end.is_some() { within(self.limits, self.left()) } else { Some(self.limits) }
    }
}

fn within(limits: Limits, left: Duration) -> Option<Limits> {
    (!left.is_zero()).then(|| Limits { whole: Some(limits.whole.map_or(left, |whole| whole.min(left))), ..limits })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_gets_no_more_than_is_left_and_does_not_begin_after_the_end() {
        let given = |whole: Option<u64>, left| {
            let limits = Limits { whole: whole.map(Duration::from_secs), step: Duration::MAX, stop: || false };
            within(limits, Duration::from_secs(left)).map(|limits| limits.whole.unwrap().as_secs())
        };
        assert_eq!([given(Some(5), 9), given(Some(5), 2), given(None, 3), given(Some(5), 0)], [Some(5), Some(2), Some(3), None]);
    }
}
