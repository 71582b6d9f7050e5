//! The last exploration of each build, kept for `report` beside the builds themselves.

use explorer::compare;
use explorer::target::watch::Explored;
use model::report::{Build, CheckResult, Failure as Reported};
use report::{Finding, Search};

use super::diagnosis::{Critical, Diagnosis, Step};
use crate::base::error::Failure;
use crate::base::wording::{pasted, readable};
use crate::build::gated::Subject;
use crate::build::source_files::SourceFiles;

/// A summary has so many distinct outputs.
const MOST_OUTCOMES: usize = 20;

/// The exploration of one build.
#[derive(Clone, Debug)]
pub struct CheckedBuild {
    /// Its entry in the JSON report.
    pub result: CheckResult,
    /// One for each of `result.failures`.
    pub diagnoses: Vec<Diagnosis>,
    /// The engine's own counts and findings.
    pub explored: Explored,
    /// Its source files.
    pub files: SourceFiles,
}

impl CheckedBuild {
    /// What reports show of it.
    #[must_use]
    pub fn summary(&self) -> Search {
        let result = &self.result;
        Search {
            program: result.program.clone(),
            schedules: result.schedules,
            coverage: compare::coverage(result),
            complete: result.complete,
            seconds: result.seconds,
            notes: result.notes.iter().filter(|note| !note.starts_with("driver ")).map(|note| readable(note)).collect(),
            outcomes: result
                .outcomes
                .iter()
                .map(|outcome| outcome.text.clone())
                .filter(|text| !text.is_empty())
                .take(MOST_OUTCOMES)
                .collect(),
            failures: result.failures.iter().zip(&self.diagnoses).map(finding).collect(),
        }
    }
}

fn finding((failure, diagnosis): (&Reported, &Diagnosis)) -> Finding {
    let step = |(number, step): &(usize, Step)| report::Step {
        number: *number,
        thread: step.thread.0,
        action: step.variable.iter().fold(step.operation.clone(), |operation, variable| format!("{operation} {variable}")),
        location: step.position.clone().unwrap_or_default(),
        critical: matches!(diagnosis.critical, Some(Critical::After { number: critical, .. }) if critical == *number),
    };
    Finding {
        kind: failure.kind,
        message: failure.message.clone(),
        location: diagnosis.location.clone(),
        count: failure.count,
        details: diagnosis.details.clone(),
        replay: format!("atomfix replay {}", pasted(failure.schedule.as_ref())),
        timeline: diagnosis.timeline.iter().map(step).collect(),
    }
}

fn name(subject: &Subject, build: Build) -> String {
    format!("build/search-{}.json", subject.identity(build))
}

pub(super) fn store(subject: &Subject, checked: &CheckedBuild) -> Result<(), Failure> {
    let text = serde_json::to_string(&checked.summary()).expect("a summary has a JSON form");
    subject.project.store_text(&name(subject, checked.result.build), &text).map(drop)
}

/// `None` if this build was not explored. Like all of the `build` folder, a summary that cannot be read counts as absent.
pub(crate) fn last(subject: &Subject, build: Build) -> Option<Search> {
    serde_json::from_slice(&std::fs::read(subject.project.folder.join(name(subject, build))).ok()?).ok()
}
