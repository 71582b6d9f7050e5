//! What came of each test, and the distinct bugs among them.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::discovery::Case;
use super::findings::inversions::Inversion;
use super::findings::races::Race;
use super::findings::warnings::Warning;
use super::known::Entry;
use super::options::Options;
use crate::base::error::Failure;
use crate::base::wording::pasted;
use crate::check::CheckedBuild;
use crate::check::causes::{Identity, grouped};
use crate::check::explanation::backtraces::{Backtrace, CallStacks};
use crate::coverage::Coverage;
use crate::project::environment;

/// The verdict on one test.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Status {
    /// No explored schedule fails.
    Passed,
    /// A schedule fails.
    Failed,
    /// It fails only if a thread stalls for long across a sleep or a timeout of the test, or if threads keep in step for ever.
    Timing,
    /// It could not be explored.
    Inconclusive,
    /// It has no threads, or is not to be run.
    Skipped,
    /// A schedule fails, as the file of known failures says.
    Known,
}

/// A test's schedules with sampled steps that came to their end, and the time of their searches.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(super) struct Sampled {
    pub(super) schedules: u64,
    pub(super) seconds: f64,
}

/// The result of one test.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Outcome {
    /// Its name in the build system, and then in its framework.
    pub name: String,
    /// The verdict.
    pub status: Status,
    /// The verdict's reason, or what was explored, in one line.
    pub summary: String,
    /// The time spent on it.
    pub time: Duration,
    /// Its exploration, if there was one.
    #[serde(skip)]
    pub checked: Option<CheckedBuild>,
    /// The data races that it showed, whether or not they count as failures.
    pub races: Vec<Race>,
    /// The lock-order inversions of its default schedule, which never count as failures.
    pub inversions: Vec<Inversion>,
    /// Its wrong uses of mutexes and threads that do not count as failures either.
    pub warnings: Vec<Warning>,
    /// Whether it is a result of overlapped calls, beside that of the test itself.
    #[serde(default)]
    pub is_overlap: bool,
    /// Whether it may have threads that the race detector has not seen to their end.
    #[serde(skip)]
    pub(super) lacks_whole_run: bool,
    /// Whether it has passed without a thread of its own, and nothing is known yet of its child processes.
    #[serde(skip)]
    pub(super) awaits_children: bool,
    /// Whether it has only run out of time, and nothing says that it would not end.
    #[serde(skip)]
    pub(super) is_only_slow: bool,
    pub(super) sampled: Option<Sampled>,
    /// By the index of a failure.
    #[serde(skip)]
    pub(super) stacks: Vec<CallStacks>,
    /// Its failures, as the file of known ones would have them.
    pub(super) entries: Vec<Entry>,
    #[serde(skip)]
    pub(super) case: Case,
}

impl Outcome {
    /// One with nothing but its verdict.
    pub(super) fn new(case: &Case, status: Status, summary: &str) -> Self {
        let (name, summary, case) = (case.name.clone(), summary.to_owned(), case.clone());
        let (time, checked, races, inversions, warnings, stacks, entries) = Default::default();
        Self {
            name,
            status,
            summary,
            time,
            checked,
            races,
            inversions,
            warnings,
            stacks,
            entries,
            case,
            is_overlap: false,
            lacks_whole_run: false,
            awaits_children: false,
            is_only_slow: false,
            sampled: None,
        }
    }

    /// Whether it is a server whose script has failed in every run, and no schedule shows why.
    #[must_use]
    pub fn has_failing_script(&self) -> bool {
        self.status == Status::Inconclusive && crate::proxy::desk::always_fails(&self.case.arguments)
    }

    /// The shell words that give a command the test's folder and variables, with a space at the end; empty if it has none of its own, or no
    /// failure. The variables are read from a private file.
    #[must_use]
    pub(crate) fn prefix(&self) -> String {
        let failure = self.checked.as_ref().and_then(|checked| checked.result.failures.first());
        failure.map(|failure| environment::prefix(failure.schedule.as_ref(), &self.case.surroundings)).unwrap_or_default()
    }

    /// The command of this atomfix that looks for patches of the test's bugs, and the file that it writes. `None` without a failure.
    /// It runs on the machine that these options have found the failure on.
    #[must_use]
    pub fn fix(&self, atomfix: &Path, options: &Options) -> Option<(Command, PathBuf)> {
        let schedule = Path::new(&self.checked.as_ref()?.result.failures.first()?.schedule);
        let (patch, mut command) = (std::path::absolute(schedule.parent()?).ok()?.with_extension("patch"), Command::new(atomfix));
        command.arg("fix").arg(&self.case.program).arg("--patch").arg(&patch).args(options.fix_flags());
        command.arg("--").args(&self.case.arguments).env(crate::base::plain_run::ENV_NO_REAL_RUN, "1");
        self.case.surroundings.apply(&mut command);
        Some((command, patch))
    }

    /// The call stacks of its failure with this index. Only a failed test has them, and only if its schedule could be traced.
    #[must_use]
    pub fn backtraces(&self, failure: usize) -> &[Backtrace] {
        self.stacks.get(failure).map_or(&[], |stacks| &stacks.backtraces)
    }

    /// Whether the command of [`Self::replay`] sets the test's own folder or variables.
    #[must_use]
    pub fn replays_elsewhere(&self) -> bool {
        self.case.cargo_folder.is_none() && !self.prefix().is_empty()
    }

    /// The command that reproduces its failure with this index.
    #[must_use]
    pub fn replay(&self, failure: usize) -> Option<String> {
        let prefix = if self.case.cargo_folder.is_some() { "cargo ".to_owned() } else { self.prefix() };
        Some(format!("{prefix}atomfix replay {}", pasted(self.checked.as_ref()?.result.failures.get(failure)?.schedule.as_ref())))
    }
}

/// Failures of one kind at one place.
#[derive(Clone, Debug)]
pub struct Bug {
    /// The tests that show it, as indices into [`Tested::outcomes`]. Never empty.
    pub tests: Vec<usize>,
    /// Its index among the failures of the first of them.
    pub failure: usize,
}

/// The result of [`test()`](super::test).
#[derive(Clone, Debug)]
pub struct Tested {
    /// One for each test, in the suite's order.
    pub outcomes: Vec<Outcome>,
    /// The distinct failures of the failed tests.
    pub bugs: Vec<Bug>,
    /// What they ran, if the options ask for it.
    pub coverage: Option<Coverage>,
    /// The time that the tests took, without building.
    pub time: Duration,
    /// An error of the cluster or in writing the reports, which must not cost the results.
    pub finished: Result<(), Failure>,
}

pub(super) fn bugs(outcomes: &[Outcome]) -> Vec<Bug> {
    let (mut places, mut identities) = (Vec::new(), Vec::new());
    for (test, outcome) in outcomes.iter().enumerate().filter(|(_, outcome)| outcome.status == Status::Failed) {
        let failures = outcome.checked.iter().flat_map(|checked| checked.result.failures.iter().zip(&checked.diagnoses));
        for (index, ((failure, diagnosis), stacks)) in failures.zip(&outcome.stacks).enumerate() {
            places.push((test, index));
            identities.push(Identity::in_suite(test, failure.kind, &diagnosis.location, stacks));
        }
    }
    let bug = |same: Vec<usize>| {
        let tests: BTreeSet<usize> = same.iter().map(|&n| places[n].0).collect();
        Bug { tests: tests.into_iter().collect(), failure: places[same[0]].1 }
    };
    grouped(identities.into_iter()).into_iter().map(bug).collect()
}
