//! A test with a known failure. That one must not hide a new one, so the test gets a search that goes on after failures.

use std::time::Duration;

use explorer::target::found::FoundFailure;
use explorer::target::setup::{End, Setup};
use explorer::target::watch::Explored;

use super::{Judged, Trial};
use crate::build::source_files::SourceFiles;
use crate::check::explanation::callers;
use crate::check::exploration::{self, Task, is_failure};
use crate::check::memory;
use crate::suite::doubts::Origin;
use crate::suite::known::Entry;
use crate::suite::outcome::{Outcome, Status};
use crate::suite::searches;

impl Trial<'_> {
    /// The same verdict, unless it is a known failure. That is kept for [`Self::search_past_known`].
    pub(super) fn unless_known(&mut self, mut outcome: Outcome) -> Option<Outcome> {
        let Some(checked) = outcome.checked.as_ref().filter(|_| outcome.status == Status::Failed) else { return Some(outcome) };
        let failures = checked.result.failures.iter().zip(&checked.diagnoses);
        outcome.entries =
            failures.map(|(one, diagnosis)| Entry::of(&outcome.name, one.kind, &diagnosis.location, &checked.files)).collect();
        if !self.options.records_failures && !outcome.entries.iter().all(|entry| self.known.covers(entry)) {
            return Some(outcome);
        }
        outcome.entries.extend(self.known_failure.take().into_iter().flat_map(|earlier| earlier.unpack().entries));
        self.known_failure = Some(Outcome { status: Status::Known, ..outcome }.into());
        None
    }

    /// Whether it waits for that search.
    pub(in crate::suite) fn has_known_failure(&self) -> bool {
        self.known_failure.is_some()
    }

    /// Its verdict: a new failure, or the known one.
    pub(in crate::suite) fn search_past_known(&mut self, time: Duration) -> Judged {
        let setup = memory::in_model(Setup { end: End::Strategy, ..self.setup(0) }, self.options.memory_model);
        let task = self.task(&setup, time / 2);
        let explored = searches::search_on(&task, self.options.memory_model, self.length, self.is_timed)?;
        for one in exploration::each_failure(explored) {
            if one.found.failures.iter().all(|found| is_failure(found) && !self.known.covers(&self.entry(&task, &one, found)))
                && let Some(failed) = self.judge(one, Origin::Search(self.first), time)?.filter(|outcome| outcome.status == Status::Failed)
                && let Some(new) = self.unless_known(failed)
            {
                return Ok(Some(new));
            }
        }
        Ok(self.known_failure.take().map(|known| known.unpack()))
    }

    fn entry(&self, task: &Task<'_>, explored: &Explored, found: &FoundFailure) -> Entry {
        let (subject, location) = (&self.program.subject, callers::location(task, found, explored.habits, &self.sources()));
        Entry::of(&self.case.name, found.kind, &location, &SourceFiles::of(&subject.project.program, &subject.linked))
    }
}
