//! Builds a test's result from its verdict: stores the failing schedules, and adds call stacks and the summary line.

use explorer::protocol::machine::Pace;
use explorer::runner::watch::{Ending, Explored};
use explorer::select::config::Name;

use super::Trial;
use crate::base::error::Failure;
use crate::base::wording::readable;
use crate::check::explanation::Explanation;
use crate::check::explanation::backtraces::CallStacks;
use crate::check::explanation::explain::Depth;
use crate::check::{CheckedBuild, conclusion, stage, summary};
use crate::project::environment;
use crate::proxy::desk;
use crate::suite::outcome::{Outcome, Status};

impl Trial<'_> {
    /// Stores the schedules in the folder for this status, and finds their source positions.
    pub(super) fn describe(
        &self,
        mut explored: Explored,
        status: Status,
        ruled: Option<Explanation<'_>>,
    ) -> Result<(CheckedBuild, Vec<CallStacks>), Failure> {
        let folder = &match status {
            Status::Failed | Status::Known => self.folder(),
            Status::Timing => self.folder().join("timing"),
            _ => self.folder().join("inconclusive"),
        };
        if !explored.found.failures.is_empty() {
            // Storing the schedules reports what went wrong here.
            let _ = std::fs::create_dir_all(folder);
            self.program.subject.project.store_surroundings(&self.folder(), &self.case.surroundings)?;
            environment::store(folder, &self.case.surroundings)?;
        }
        // To be stopped at the end of its share of the time is a test's ordinary end.
        if std::mem::take(&mut explored.timed_out) {
            explored.ending = Ending::Ended;
        }
        let name = if explored.habits().pace() == Pace::Free { Name::Portfolio } else { Name::Pos };
        let (task, sources) = (self.confirming(self.setup(0), self.options.step_timeout), self.sources());
        let concluded = conclusion::conclude_in(folder, &task, name.to_string(), &explored, &sources);
        // The time for explaining what is no bug would be missing from the search of other tests.
        let depth = if status == Status::Failed { Depth::Stacks } else { Depth::Steps };
        let described = concluded.stored.map(|()| stage::diagnosed(&task, concluded.result, explored, &sources, depth, ruled))?;
        if matches!(status, Status::Failed | Status::Known) && self.program.subject.plan.is_none() {
            summary::store_tested(&self.program.subject, folder, &described.0)?;
        }
        Ok(described)
    }

    pub(super) fn outcome(&self, status: Status, summary: impl AsRef<str>, mut checked: Option<CheckedBuild>) -> Outcome {
        let is_good = matches!(status, Status::Passed | Status::Timing | Status::Skipped);
        let (status, summary) = match is_good.then(|| desk::doubt(&self.case.arguments)).flatten() {
            Some(why) => (Status::Inconclusive, format!("{why}; {}", summary.as_ref())),
            None => (status, summary.as_ref().to_owned()),
        };
        if let Some(checked) = &mut checked {
            self.detection.note_unconfirmed(&checked.explored, &mut checked.result.notes);
        }
        let plugins =
            checked.as_ref().and_then(|checked| conclusion::unexplored_plugins(&checked.explored)).map(|note| format!("; {note}"));
        let may_hide_races =
            matches!(status, Status::Passed | Status::Timing) || (status == Status::Inconclusive && !self.seen.length.is_short());
        let is_partial = may_hide_races && self.detection.has_run && self.seen.execution.is_none() && !self.seen.seeks_races;
        let is_gone = status == Status::Passed && self.known.names(&self.case.name);
        let remarks = [
            (status == Status::Passed && self.sampled.is_some(), "; steps were sampled"),
            (is_partial, "; race detection covered only the start of the test"),
            (status == Status::Passed && self.misses_bound, "; a search timed out before reaching --max-schedules"),
            (status == Status::Passed && self.case.is_of_script, "; the script's own checks did not run"),
            (is_gone, "; its known failure was not found"),
            (true, &plugins.unwrap_or_default()),
            (true, &self.remark),
        ];
        let summary = remarks.iter().filter(|(holds, _)| *holds).fold(readable(&summary), |line, (_, remark)| line + remark);
        Outcome {
            time: self.seen.spent,
            lacks_whole_run: is_partial || (status == Status::Inconclusive && self.seen.execution.is_none()),
            is_only_slow: checked.as_ref().is_some_and(|own| !own.explored.has_hung() && own.explored.found.failures.is_empty()),
            checked,
            sampled: self.sampled,
            races: self.detection.races.clone(),
            inversions: self.detection.inversions.clone(),
            warnings: self.detection.warnings.listed.clone(),
            ..Outcome::new(self.case, status, &summary)
        }
    }

    pub(super) fn too_slow(&self, what: &str) -> Outcome {
        Outcome { is_only_slow: true, ..self.outcome(Status::Inconclusive, self.unfinished(what), None) }
    }

    pub(super) fn unfinished(&self, what: &str) -> String {
        if (self.options.stop)() {
            format!("interrupted before {what}")
        } else {
            format!("its time ran out before {what}; raise {}", self.options.time_option)
        }
    }
}
