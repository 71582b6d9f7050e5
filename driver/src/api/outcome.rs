//! What came of each type.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use model::report::FailureKind;
pub use scenarios::calls::LeftOut;

use crate::base::error::Failure;
use crate::base::wording::pasted;
use crate::check::CheckedBuild;
use crate::coverage::Coverage;
use crate::suite::Status;

/// The result of [`api()`](super::api).
#[derive(Clone, Debug)]
pub struct Tested {
    /// One for each type.
    pub types: Vec<TestedType>,
    /// The time of the searches, without building.
    pub time: Duration,
    /// What the scenarios have run, if the options ask for it.
    pub coverage: Option<Coverage>,
    /// An error of the cluster or in writing the reports, which must not cost the results.
    pub finished: Result<(), Failure>,
}

/// The result of one type.
#[derive(Clone, Debug)]
pub struct TestedType {
    /// As tests write it.
    pub name: String,
    /// The verdict.
    pub status: Status,
    /// The verdict's reason, or what was explored, in one line.
    pub summary: String,
    /// The time of its search.
    pub time: Duration,
    /// The scenarios that were explored.
    pub scenarios: u64,
    /// Their executions.
    pub schedules: u64,
    /// The functions that no scenario called beside another.
    pub left_out: Vec<LeftOut>,
    /// What else limits the result.
    pub notes: Vec<String>,
    /// One for each function at fault.
    pub bugs: Vec<Bug>,
    /// The command that runs scenarios that passed with real threads, for `profile`.
    pub workload: Option<[PathBuf; 2]>,
    /// Drafts of scenarios for the suspects that no generated one has reached.
    pub drafts: Vec<PathBuf>,
}

impl TestedType {
    pub(super) fn untested(name: &str, status: Status, why: &str) -> Self {
        let (left_out, notes, bugs, workload, drafts) = Default::default();
        Self {
            name: name.to_owned(),
            status,
            summary: why.to_owned(),
            time: Duration::ZERO,
            scenarios: 0,
            schedules: 0,
            left_out,
            notes,
            bugs,
            workload,
            drafts,
        }
    }
}

/// A scenario that does what none of its sequential orders does.
#[derive(Clone, Debug)]
pub struct Bug {
    /// The function at fault.
    pub function: String,
    /// Its declaration, as `FILE:LINE`; empty if it has none.
    pub place: String,
    /// What goes wrong; [`FailureKind::OutputMismatch`] for results.
    pub kind: FailureKind,
    /// The same in one line.
    pub title: String,
    /// The other functions beside which it fails.
    pub also_beside: Vec<String>,
    /// The scenario: a column of calls for each thread, with their results.
    pub scenario: Vec<String>,
    /// The line of the table `[api]` in `atomfix.toml` that declares this to be intended.
    pub rule: String,
    /// The source of its plain test.
    pub source: PathBuf,
    /// That test, built.
    pub program: PathBuf,
    /// The exploration of that test, with one failure.
    pub checked: CheckedBuild,
}

impl Bug {
    /// The command that reproduces it.
    #[must_use]
    pub fn replay(&self) -> String {
        let schedule = self.checked.result.failures.first().map(|failure| pasted(failure.schedule.as_ref())).unwrap_or_default();
        format!("atomfix replay {schedule}")
    }

    /// The command of this atomfix that looks for a patch, and the file that it writes.
    #[must_use]
    pub fn fix(&self, atomfix: &Path) -> (Command, PathBuf) {
        let (patch, mut command) = (self.program.with_extension("patch"), Command::new(atomfix));
        command.arg("fix").arg(&self.program).arg("--patch").arg(&patch);
        (command, patch)
    }
}
