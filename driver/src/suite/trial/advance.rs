//! Runs one stage of a test with the test's directory, environment and sandbox. The stage is repeated if the test may lack something that
//! it can get, such as a port or the files of earlier tests. A test that fails for lack of anything else is inconclusive.

use std::sync::Arc;
use std::time::{Duration, Instant};

use explorer::protocol::setup::Setup;
use explorer::runner::watch::Limits;
use sandbox::{Network, Withheld};

use super::{Judged, LEAST_RUN, Trial};
use crate::base::plain_run::{Left, ONLY_OUTSIDE};
use crate::check::budget::Part;
use crate::check::runner::Runner;
use crate::suite::neighborhood::Ports;
use crate::suite::outcome::{Outcome, Status};

impl<'a> Trial<'a> {
    /// Does one stage. An error is the verdict on this test alone.
    pub(in crate::suite) fn advance(&mut self, stage: impl Fn(&mut Self) -> Judged) -> Option<Outcome> {
        let (begin, is_first) = (Instant::now(), !self.has_started);
        let (neighborhood, place) = self.home;
        let outcome = loop {
            let turn = (self.ports == Ports::InTurn).then(|| neighborhood.turn());
            let mut surroundings = self.case.surroundings.clone();
            surroundings.sites.clone_from(&self.program.sites);
            let surroundings = if self.ports == Ports::Own { surroundings.on(Network::Crowded) } else { surroundings };
            let (outcome, found) = surroundings.observe(|observed| {
                self.surroundings = observed;
                stage(self).unwrap_or_else(|failure| Some(self.outcome(Status::Inconclusive, failure.what, None)))
            });
            drop(turn);
            if found.leaves_files || self.never_passes {
                neighborhood.owe(place);
            }
            let lacks_something = is_first && self.first_fails;
            let has_failed = outcome.as_ref().is_some_and(|outcome| outcome.status == Status::Failed);
            let may_need = lacks_something || (found.withheld.is_some() && (is_first || has_failed));
            let needs_turn = matches!(found.withheld, Some(Withheld::Port(_))) || (may_need && sandbox::are_services_allowed());
            if self.ports == Ports::Own && needs_turn {
                self.ports = Ports::InTurn;
            } else if !(lacks_something && neighborhood.settle_before(place, LEAST_RUN, self.options.stop)) {
                break self.unless_needy(outcome, found.withheld, is_first);
            }
        };
        let outcome = outcome.and_then(|outcome| self.unless_known(self.settled(outcome)));
        self.seen.spent += begin.elapsed();
        outcome.map(|outcome| Outcome { time: self.seen.spent, ..outcome })
    }

    pub(super) fn runner(&self, setup: Setup, time: Duration) -> Runner<'a> {
        let (subject, gated, surroundings) =
            (Arc::clone(&self.program.subject), Arc::clone(&self.program.gated), self.surroundings.clone());
        let limits = Limits { whole: Some(time), step: self.options.step_timeout, stop: self.options.stop };
        Runner { subject, gated, arguments: &self.case.arguments, surroundings, setup, limits, end: self.end, observer: &|_| () }
    }

    /// The same for the runs that confirm or explain a failure. Each gets about as long as the search had, within what is left of all time.
    pub(super) fn confirming(&self, setup: Setup, search: Duration) -> Runner<'a> {
        let runner = Runner { end: self.end.and_then(|end| end.checked_sub(self.reserved)), ..self.runner(setup, search) };
        let [whole, step] = [search.max(runner.limits.step), search].map(|time| time.min(Part::Judging.of(runner.left())).max(LEAST_RUN));
        runner.lasting(whole).impatient(step)
    }

    /// A failure is no verdict if a plain run fails too without what was withheld, or if the test did not ask for that while it passed.
    fn unless_needy(&mut self, outcome: Option<Outcome>, withheld: Option<Withheld>, is_first: bool) -> Option<Outcome> {
        let is_new = self.withheld.is_none();
        self.withheld = self.withheld.take().or(withheld);
        let Some(what) = &self.withheld else { return outcome };
        let plain_run_fails =
            || !self.case.plain_run().status(self.options.step_timeout, self.options.stop).is_some_and(|status| status.success());
        let has_failed = outcome.as_ref().is_some_and(|outcome| outcome.status == Status::Failed);
        if if is_first { self.first_fails && plain_run_fails() } else { is_new && has_failed } {
            // A run under ThreadSanitizer would lack it too.
            return Some(Outcome { lacks_whole_run: false, ..self.instead(outcome, &format!("it needs {what}; {}", what.help())) });
        }
        outcome.map(|outcome| match outcome.status {
            Status::Skipped => outcome,
            _ => Outcome { summary: format!("{}; it ran without {what}", outcome.summary), ..outcome },
        })
    }

    fn instead(&self, failed: Option<Outcome>, why: &str) -> Outcome {
        // Its schedules would fail the next run at once.
        let failures = failed.iter().flat_map(|outcome| &outcome.checked).flat_map(|checked| &checked.result.failures);
        failures.for_each(|one| _ = std::fs::remove_file(&one.schedule));
        self.outcome(Status::Inconclusive, why, None)
    }

    /// A failure of every run is no verdict if the test passes outside the sandbox.
    fn settled(&self, outcome: Outcome) -> Outcome {
        let left = self.end.map_or(Duration::MAX, |end| end.saturating_duration_since(Instant::now()));
        let real_run = || self.home.0.settle(self.home.1, self.options.step_timeout.min(left).max(LEAST_RUN), self.options.stop);
        if !(self.never_passes && outcome.status == Status::Failed && real_run() == Some(Left::PassesOnlyOutside)) {
            return outcome;
        }
        self.instead(Some(outcome), ONLY_OUTSIDE)
    }
}
