//! The last exploration of each build, kept for `report` beside the builds themselves.

use explorer::compare;
use explorer::protocol::habits::Feature;
use explorer::protocol::machine::MaxStall;
use explorer::runner::watch::Explored;
use model::report::{Build, CheckResult, Failure as Reported, FailureKind};
use proposer::SourceFile;
use report::{Finding, Search, line_of};
use serde::{Deserialize, Serialize};

use super::explanation::diagnosis::{Critical, Diagnosis, Step};
use super::exploration::driver_note;
use super::runner::Runner;
use super::verdict::Verdict;
use crate::base::error::Failure;
use crate::base::input;
use crate::base::wording::{pasted, readable};
use crate::build::gated::Subject;
use crate::build::source_files::SourceFiles;
use crate::project::failures::named;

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

/// A search for the HTML and SARIF reports, with the sources that it names. `files` has an entry for each failure.
pub(crate) fn with_sources<'f>(name: &str, search: Search, files: impl IntoIterator<Item = Option<&'f SourceFiles>>) -> report::Subject {
    let root = input::root(&[]);
    let mut subject = report::Subject { name: name.to_owned(), ..report::Subject::default() };
    for (finding, files) in search.failures.iter().zip(files) {
        let places = finding.timeline.iter().map(|step| &step.location).chain([&finding.location]);
        for (file, _) in places.filter_map(|place| line_of(place)) {
            // The declaration of a function is named by its whole path.
            if !subject.sources.contains_key(file)
                && let Some(path) = files.and_then(|files| files.find(file)).or_else(|| file.starts_with('/').then(|| file.into()))
                && let Ok(bytes) = std::fs::read(&path)
            {
                let text = String::from_utf8_lossy(&bytes).into_owned();
                let path = path.strip_prefix(&root).unwrap_or(&path).display().to_string();
                subject.sources.insert(file.to_owned(), SourceFile { path, text });
            }
        }
    }
    report::Subject { before: Some(search), ..subject }
}

impl CheckedBuild {
    /// What its search amounts to.
    #[must_use]
    pub fn verdict(&self) -> Verdict {
        Verdict::of(&self.result, self.explored.has_hung())
    }

    /// The notes that qualify its verdict: all but that of the driver, which changes only the speed.
    pub fn caveats(&self) -> impl Iterator<Item = &String> {
        let driver = driver_note(&self.explored);
        self.result.notes.iter().filter(move |&note| Some(note) != driver.as_ref())
    }

    /// Its [`summary`](Self::summary) with the sources, for the HTML and SARIF reports.
    #[must_use]
    pub fn summary_with_sources(&self) -> report::Subject {
        with_sources(&self.result.program, self.summary(), std::iter::repeat(Some(&self.files)))
    }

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
            notes: self.caveats().map(|note| readable(note)).collect(),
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

/// A summary with what its search was given.
#[derive(Serialize, Deserialize)]
struct Stored {
    #[serde(flatten)]
    search: Search,
    /// The arguments, the input file, and the options that decide what can fail. Empty in the summaries of older releases.
    #[serde(default)]
    conditions: String,
    /// The schedules that hit a limit.
    #[serde(default)]
    cut: u64,
}

pub(super) fn store(runner: &Runner<'_>, checked: &CheckedBuild) -> Result<(), Failure> {
    let input = std::fs::read_link("/proc/self/fd/0").ok().filter(|path| path.is_file());
    let model = if runner.setup.has(Feature::C11) { " c11" } else { "" };
    let max_stall = runner.setup.habits().max_stall().filter(|&own| own != MaxStall::default());
    let max_stall = max_stall.map(|own| format!(" {own}")).unwrap_or_default();
    let conditions = format!("{:?}{model}{max_stall}", (runner.arguments, input, runner.setup.races, runner.setup.spurious));
    let stored = Stored { search: checked.summary(), conditions, cut: checked.result.cut };
    runner.subject.project.store_note(&name(&runner.subject, checked.result.build), &stored)
}

/// Keeps the failures of one test of `atomfix test`, which has this folder for its schedules.
pub(crate) fn store_tested(subject: &Subject, test: &std::path::Path, checked: &CheckedBuild) -> Result<(), Failure> {
    let name =
        format!("build/{}{:016x}.json", tested_prefix(subject), model::ids::fnv1a(test.file_name().unwrap_or_default().as_encoded_bytes()));
    subject.project.store_note(&name, &checked.summary().failures)
}

fn tested_prefix(subject: &Subject) -> String {
    format!("tested-{}-", subject.identity(Build::Original))
}

/// The failures that `atomfix test` has found in the original.
pub(crate) fn tested(subject: &Subject) -> Vec<Finding> {
    let read = |path| serde_json::from_slice::<Vec<Finding>>(&std::fs::read(path).ok()?).ok();
    named(&subject.project.folder.join("build"), &tested_prefix(subject)).into_iter().filter_map(read).flatten().collect()
}

/// Like all of the `build` folder, a summary that cannot be read counts as absent.
fn read(subject: &Subject, build: Build) -> Option<Stored> {
    subject.project.note(&name(subject, build))
}

/// The last search of a build; `None` if there was none.
///
/// Reports call a failure gone if only the original's search has it. Where the hardened build's search does not show that, it is left out
/// if it found nothing; otherwise those failures of the original become notes.
pub(crate) fn last(subject: &Subject, build: Build) -> Option<Search> {
    let both = subject.plan.as_ref().and_then(|_| read(subject, Build::Original).zip(read(subject, Build::Hardened)));
    let Some((mut before, after)) = both else { return Some(read(subject, build)?.search) };
    let (why, left) = (why_incomparable(&before, &after), &after.search.failures);
    if build == Build::Hardened {
        return (why.is_none() || !left.is_empty()).then_some(after.search);
    }
    if let Some(why) = why.filter(|_| !left.is_empty()) {
        for failure in before.search.failures.extract_if(.., |failure| !has(left, failure)) {
            let Finding { kind, location, .. } = failure;
            before.search.notes.push(format!("{kind} at {location} was found too, and may be left in the hardened build: {why}"));
        }
    }
    Some(before.search)
}

fn has(failures: &[Finding], failure: &Finding) -> bool {
    failures.iter().any(|other| (other.kind, &other.location) == (failure.kind, &failure.location))
}

fn why_incomparable(before: &Stored, after: &Stored) -> Option<&'static str> {
    let is_new = |failure: &Finding| failure.kind != FailureKind::DataRace && !has(&before.search.failures, failure);
    if before.conditions != after.conditions {
        Some("that build was explored with other arguments, input or options")
    } else if after.search.schedules == after.cut {
        Some("none of its schedules ran to its end")
    } else {
        after.search.failures.iter().any(is_new).then_some("another failure may end its executions first")
    }
}
