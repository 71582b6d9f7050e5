//! Stores the arguments and settings of the last `fix`, and the bugs and patches found since. As everywhere in the `build` folder, an
//! unreadable file is treated as missing.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs;
use std::time::Duration;

use explorer::protocol::machine::Machine;
use model::report::Build;
use report::bugs::Bug;
use serde::{Deserialize, Serialize};

use crate::base::error::Failure;
use crate::base::settings::SearchSettings;
use crate::build::gated::Subject;
use crate::build::units::own_version;
use crate::replay;

const OF_ANOTHER_BUILD: &str =
    "Another build of atomfix wrote this patch, and this one may refuse it. Run `atomfix fix --patch` again before you merge it.";

#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct Stored {
    pub(super) arguments: Vec<OsString>,
    pub(super) timeout: Duration,
    #[serde(default)]
    pub(super) seed: u64,
    #[serde(default)]
    pub(super) max_schedules: Option<u64>,
    /// A [`Machine`] in its stored form; 0 for the default.
    #[serde(default)]
    pub(super) machine: u64,
    #[serde(default)]
    pub(super) races: bool,
    #[serde(default)]
    pub(super) step_timeout: Option<Duration>,
    #[serde(skip)]
    pub(super) jobs: Option<usize>,
    pub(super) bugs: Vec<Bug>,
    /// The build of atomfix that has judged their patches.
    #[serde(default)]
    pub(super) judged_by: String,
    /// Whether the arguments are a stress load, which only `fix` runs.
    #[serde(default)]
    pub(super) is_of_load: bool,
}

fn name(subject: &Subject) -> String {
    format!("build/bugs-{}.json", subject.identity(Build::Original))
}

/// The bugs that `fix` explained or that were patched. The patches of another build of atomfix say that they are.
pub(crate) fn known(subject: &Subject) -> Vec<Bug> {
    let Some(Stored { mut bugs, judged_by, .. }) = Stored::read(subject) else { return Vec::new() };
    for patch in bugs.iter_mut().flat_map(|bug| &mut bug.patch).filter(|_| judged_by != own_version()) {
        patch.paragraphs.insert(0, OF_ANOTHER_BUILD.to_owned());
    }
    bugs
}

impl Stored {
    /// A search that has found nothing yet.
    pub(super) fn new(arguments: Vec<OsString>, timeout: Duration) -> Self {
        Self { arguments, timeout, judged_by: own_version(), ..Self::default() }
    }

    /// Forgets the bugs if they are of a search with other settings.
    pub(super) fn searching(mut self, settings: SearchSettings) -> Self {
        let deciding = |own: SearchSettings| (own.seed, own.max_schedules, own.max_stall, own.races);
        if deciding(self.settings()) != deciding(settings) {
            self.bugs.clear();
        }
        // Every field is named, so that a new one cannot be dropped here.
        let SearchSettings { seed, max_schedules, max_stall, races, step_timeout, jobs, memory_model: _ } = settings;
        Self { seed, max_schedules, machine: Machine::from(max_stall).habits(), races, step_timeout, jobs, ..self }
    }

    pub(super) fn settings(&self) -> SearchSettings {
        let Self { seed, max_schedules, machine, races, step_timeout, jobs, .. } = *self;
        let max_stall = Machine::of(machine).unwrap_or_default().max_stall;
        SearchSettings { seed, max_schedules, max_stall, races, step_timeout, jobs, ..SearchSettings::default() }
    }

    pub(super) fn read(subject: &Subject) -> Option<Self> {
        subject.project.note(&name(subject))
    }

    pub(super) fn write(&self, subject: &Subject) -> Result<(), Failure> {
        subject.project.store_note(&name(subject), self)
    }

    /// Whether every bug has a patch, and that still applies. Those of another build of atomfix do not count, since this one may refuse them.
    pub(super) fn is_complete(&self) -> bool {
        let mut seen = BTreeSet::new();
        let mut first =
            self.bugs.iter().flat_map(|bug| &bug.patch).flat_map(|patch| &patch.changes).filter(|change| seen.insert(&change.path));
        let applies = first.all(|change| fs::read(&change.path).is_ok_and(|bytes| proposer::change::decode(&bytes) == change.old));
        applies && self.judged_by == own_version() && !self.bugs.is_empty() && self.bugs.iter().all(|bug| bug.patch.is_some())
    }
}

/// The arguments of the newest stored failing schedule of the original.
pub(super) fn failing_arguments(subject: &Subject) -> Option<Vec<OsString>> {
    let mut files: Vec<fs::DirEntry> = fs::read_dir(subject.project.folder.join("schedules")).ok()?.flatten().collect();
    files.sort_by_cached_key(|file| file.metadata().and_then(|file| file.modified()).ok());
    let identity = subject.identity(Build::Original);
    let schedule = files.iter().rev().filter_map(|file| replay::read(&file.path()).ok()).find(|schedule| schedule.build == identity)?;
    Some(schedule.arguments.iter().map(OsString::from).collect())
}
