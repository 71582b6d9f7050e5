//! A test with a known failure. That one must not hide a new one, so the test gets a search that goes on after failures.

use std::time::Duration;

use explorer::target::found::FoundFailure;
use explorer::target::setup::{End, Setup};
use explorer::target::watch::Explored;

use super::{Judged, Trial};
use crate::build::source_files::SourceFiles;
use crate::check::explanation::Explanation;
use crate::check::exploration::{self, Task, is_failure};
use crate::check::memory;
use crate::suite::doubts::Origin;
use crate::suite::findings::races;
use crate::suite::findings::suppressions::Suppressions;
use crate::suite::known::Entry;
use crate::suite::outcome::{Outcome, Status};
use crate::suite::portable::Portable;
use crate::suite::searches;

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
            return Some(outcome);
        }
        outcome.entries.extend(self.known_failure.take().into_iter().flat_map(|earlier| earlier.unpack().entries));
        self.known_failure = Some(Outcome { status: Status::Known, ..outcome }.into());
        None
    }

    /// One execution may fail in several ways. If any is new, the known ones are left out.
    pub(super) fn prefer_new(&self, task: &Task<'_>, explored: &mut Explored) {
        if self.options.known_failures.is_some() && explored.found.failures.len() > 1 {
            let new: Vec<_> = explored.found.failures.iter().filter(|found| self.is_new(task, found, explored.habits)).cloned().collect();
            if !new.is_empty() {
                explored.found.failures = new;
            }
        }
    }

    fn is_new(&self, task: &Task<'_>, found: &FoundFailure, habits: u64) -> bool {
        is_failure(found) && !self.known.covers(&self.entry(found, || Explanation::of(task, found, habits).location(&self.sources())))
    }

    /// Whether it waits for that search.
    pub(in crate::suite) fn has_known_failure(&self) -> bool {
        self.known_failure.is_some()
    }

    /// Its verdict: a new failure, or the known one.
    pub(in crate::suite) fn search_past_known(&mut self, time: Duration) -> Judged {
        let setup = memory::in_model(Setup { end: End::Strategy, races: self.options.races, ..self.setup(0) }, self.options.memory_model);
        let (task, sources) = (self.task(&setup, time / 2), self.sources());
        let mut explored = searches::search_on(&task, self.options.memory_model, self.length, self.is_timed)?;
        if self.options.races {
            let mut found = Vec::new();
            races::add(&mut found, &self.confirming(&setup, time), &mut explored, &Suppressions::of(self.case)?, &sources)?;
            self.detection.races = found;
        }
        for one in exploration::each_failure(explored) {
            if one.found.failures.iter().all(|found| self.is_new(&self.confirming(&setup, time), found, one.habits))
                && let Some(failed) = self.judge(one, Origin::Search(self.first), time)?.filter(|outcome| outcome.status == Status::Failed)
                && let Some(new) = self.unless_known(failed)
            {
                return Ok(Some(new));
            }
        }
        Ok(self.known_failure.take().map(Portable::unpack))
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
