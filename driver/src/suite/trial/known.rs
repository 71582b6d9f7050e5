//! A test with a known failure. That one must not hide a new one, so the test gets a search that goes on after failures.

use std::time::Duration;

use explorer::protocol::found::FoundFailure;
use explorer::protocol::setup::{End, Setup};
use explorer::runner::watch::Explored;

use super::{Judged, Trial};
use crate::build::source_files::SourceFiles;
use crate::check::budget::Part;
use crate::check::explanation::Explanation;
use crate::check::exploration::{self, is_failure};
use crate::check::plan::Goal;
use crate::check::runner::Runner;
use crate::suite::doubts::Origin;
use crate::suite::findings::races;
use crate::suite::findings::suppressions::Suppressions;
use crate::suite::known::Entry;
use crate::suite::outcome::{Outcome, Status};

impl Trial<'_> {
    /// The same verdict, unless it is a known failure. That is kept for [`Self::search_past_known`].
    pub(super) fn unless_known(&mut self, mut outcome: Outcome) -> Option<Outcome> {
        let Some(checked) = outcome.checked.as_ref().filter(|_| outcome.status == Status::Failed && self.options.known_failures.is_some())
        else {
            return Some(outcome);
        };
        let failures = checked.explored.found.failures.iter().zip(&checked.diagnoses);
        outcome.entries = failures.map(|(found, diagnosis)| self.entry(found, || diagnosis.location.clone())).collect();
        if !self.options.records_failures && !outcome.entries.iter().all(|entry| self.known.covers(entry)) {
            let mut files = checked.diagnoses.iter().filter_map(|diagnosis| report::line_of(&diagnosis.location));
            if self.known.names(&self.case.name) && files.any(|(file, _)| checked.files.find(file).is_none()) {
                outcome.summary += "; it may be a known failure, but its source is missing or newer than the program";
            }
            return Some(outcome);
        }
        outcome.entries.extend(self.known_failure.take().into_iter().flat_map(|earlier| earlier.entries));
        self.known_failure = Some(Outcome { status: Status::Known, ..outcome });
        None
    }

    /// One execution may fail in several ways. If any is new, the known ones are left out.
    pub(super) fn prefer_new(&self, runner: &Runner<'_>, explored: &mut Explored) {
        if self.options.known_failures.is_some() && explored.found.failures.len() > 1 {
            let new: Vec<_> = explored.found.failures.iter().filter(|found| self.is_new(runner, explored, found)).cloned().collect();
            if !new.is_empty() {
                explored.found.failures = new;
            }
        }
    }

    fn is_new(&self, runner: &Runner<'_>, explored: &Explored, found: &FoundFailure) -> bool {
        is_failure(found) && !self.known.covers(&self.entry(found, || Explanation::of(runner, explored, found).location(&self.sources())))
    }

    /// Whether it waits for that search.
    pub(in crate::suite) fn has_known_failure(&self) -> bool {
        self.known_failure.is_some()
    }

    /// Its verdict: a new failure, or the known one. It is inconclusive if the search cannot tell whether there is a new one.
    pub(in crate::suite) fn search_past_known(&mut self, time: Duration) -> Judged {
        let setup = Setup { races: self.options.races, ..self.setup(0) }.until(End::Strategy).in_model(self.options.memory_model);
        let mut explored = self.explore(Goal::PastFailures { is_timed: self.seen.is_timed }, setup.clone(), Part::PastFailures.of(time))?;
        if self.options.races {
            self.list_races(setup.clone(), time, &mut explored, &Suppressions::of(self.case)?)?;
        }
        let mut doubt = match () {
            () if explored.has_hung() => Some("an execution hung".to_owned()),
            () if !exploration::has_ended(&explored) => Some(self.unfinished("a search for new failures completed a schedule")),
            () => None,
        }
        .map(|why| self.outcome(Status::Inconclusive, why, None));
        for one in exploration::each_failure(explored) {
            if one.found.failures.iter().all(|found| self.is_new(&self.confirming(setup.clone(), time), &one, found)) {
                match self.judge(one, Origin::Search(self.first), time)?.and_then(|outcome| self.unless_known(outcome)) {
                    Some(new) if new.status == Status::Failed => return Ok(Some(new)),
                    other => doubt = other.filter(|outcome| outcome.status == Status::Inconclusive).or(doubt),
                }
            }
        }
        Ok(self.known_failure.take().map(|known| match doubt {
            Some(doubt) => {
                Outcome { summary: format!("{}; known to fail: {}", doubt.summary, known.summary), entries: known.entries, ..doubt }
            }
            None => known,
        }))
    }

    fn entry(&self, found: &FoundFailure, location: impl FnOnce() -> String) -> Entry {
        let files = SourceFiles::of(&self.program.subject.project.program, &self.program.subject.linked);
        let at = |place: &str| Entry::of(&self.case.name, found.kind, place, &files);
        match races::sites(found) {
            Some(sites) => Entry::of_race(sites.map(|site| at(self.sources().position(site).unwrap_or_default()))),
            None => at(&location()),
        }
    }
}
