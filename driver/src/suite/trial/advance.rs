//! Runs one stage of a test with the test's directory, environment and sandbox. The stage is repeated if the sandbox may have withheld
//! something that a plain run has, such as the network or files left by earlier tests.

use std::time::{Duration, Instant};

use explorer::target::surroundings::observe;

use super::{Judged, LEAST_RUN, Trial};
use crate::base::plain_run::{Left, ONLY_OUTSIDE};
use crate::base::starts::with_own_network;
use crate::suite::neighborhood::Ports;
use crate::suite::outcome::{Outcome, Status};

impl Trial<'_> {
    /// Does one stage. An error is the verdict on this test alone.
    pub(in crate::suite) fn advance(&mut self, stage: impl Fn(&mut Self) -> Judged) -> Option<Outcome> {
        let (begin, is_first) = (Instant::now(), !self.has_started);
        let (neighborhood, place) = self.home;
        let outcome = loop {
            let turn = (self.ports == Ports::InTurn).then(|| neighborhood.turn());
            let mut surroundings = self.case.surroundings.clone();
            surroundings.sites.clone_from(&self.program.sites);
            let surroundings = if self.ports == Ports::Own { with_own_network(surroundings) } else { surroundings };
            let (outcome, found) = observe(|| {
                let failed = |trial: &Self, what: String| Some(trial.outcome(Status::Inconclusive, what, None));
                surroundings.enter(|| stage(self).unwrap_or_else(|failure| failed(self, failure.what)))
            });
            drop(turn);
            if found.leaves_files || self.never_passes {
                neighborhood.owe(place);
            }
            let lacks_something = is_first && self.first_fails;
            let has_failed = outcome.as_ref().is_some_and(|outcome| outcome.status == Status::Failed);
            if self.ports == Ports::Own && (lacks_something || found.reaches_out && (is_first || has_failed)) {
                self.ports = Ports::InTurn;
            } else if !(lacks_something && neighborhood.settle_before(place, LEAST_RUN, self.options.stop)) {
                break outcome;
            }
        };
        let outcome = outcome.and_then(|outcome| self.unless_known(self.settled(outcome)));
        self.spent += begin.elapsed();
        outcome.map(|outcome| Outcome { time: self.spent, ..outcome })
    }

    /// A failure of every run is no verdict if the test passes outside the sandbox.
    fn settled(&self, outcome: Outcome) -> Outcome {
        let left = self.end.map_or(Duration::MAX, |end| end.saturating_duration_since(Instant::now()));
        let real_run = || self.home.0.settle(self.home.1, self.options.step_timeout.min(left).max(LEAST_RUN), self.options.stop);
        if !(self.never_passes && outcome.status == Status::Failed && real_run() == Some(Left::PassesOnlyOutside)) {
            return outcome;
        }
        // Its schedules would fail the next run at once.
        outcome.checked.iter().flat_map(|checked| &checked.result.failures).for_each(|one| _ = std::fs::remove_file(&one.schedule));
        self.outcome(Status::Inconclusive, ONLY_OUTSIDE, None)
    }
}
