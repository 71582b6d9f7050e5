//! One job of `check --slurm`. It runs the user's own command line, and learns from its environment which shard of which build is its part.
//!
//! A build's folder has three files for shard I: `I.checkpoint`, `I.log`, and `I.result`, which the job writes last.

use std::path::{Path, PathBuf};

use explorer::interface::strategy::Counts;
use explorer::parts::campaign::Shard;
use explorer::parts::total::nothing;
use explorer::protocol::found::Found;
use explorer::runner::watch::{Ending, Explored};
use model::report::Build;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::options::{Guide, Job, Options};
use crate::base::error::Failure;
use crate::base::input;
use crate::build::gated::Subject;

/// What a job hands to the process that submitted it, as a file.
#[derive(Serialize, Deserialize)]
pub(crate) struct JobResult<T> {
    /// False if a signal or an error ended its search, so that another attempt may find more.
    pub(crate) is_final: bool,
    pub(crate) value: T,
}

/// A search in such a file, whatever its strategy. Unlike a checkpoint, it includes work units that were cut short.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Saved {
    timed_out: bool,
    numbers: [u64; 10],
    found: String,
}

impl Job {
    /// In a job of a cluster, the options for its shard. Elsewhere, the same options.
    #[must_use]
    pub fn adapt(options: Options) -> Options {
        let Some(job) = options.cluster.as_ref().and_then(|cluster| Self::from_environment(cluster.shards)) else { return options };
        // The submitting process explores changes first, watches for the first failure, and writes the reports.
        let (shard, checkpoint, guide) = (Some(job.shard), Some(job.checkpoint()), Guide::default());
        Options { shard, checkpoint, guide, until_failure: false, json: None, cluster: None, job: Some(job), ..options }
    }

    pub(crate) fn from_environment(of: u32) -> Option<Self> {
        let index = std::env::var("SLURM_ARRAY_TASK_ID").ok()?.parse().ok().filter(|index| (1..=of).contains(index))?;
        Some(Self { folder: std::env::var_os("ATOMFIX_JOB_FOLDER")?.into(), shard: Shard { index, of } })
    }

    pub(super) fn explores(&self, options: &Options, subject: &Subject, build: Build) -> bool {
        self.folder.ends_with(folder_name(options, subject, build))
    }

    pub(super) fn checkpoint(&self) -> PathBuf {
        self.file("checkpoint")
    }

    pub(crate) fn file(&self, extension: &str) -> PathBuf {
        self.folder.join(format!("{}.{extension}", self.shard.index))
    }

    pub(super) fn store(&self, options: &Options, explored: &Explored, finished: &Result<(), Failure>) -> Result<(), Failure> {
        let is_final = finished.is_ok() && !(options.stop)() && (explored.ending == Ending::Ended || explored.timed_out);
        let value = Saved { timed_out: explored.timed_out && is_final, ..Saved::of(explored) };
        JobResult { is_final, value }.write(&self.file("result"))
    }

    pub(crate) fn result<T: DeserializeOwned>(&self) -> Option<JobResult<T>> {
        JobResult::read(&self.file("result"))
    }
}

impl<T> JobResult<T> {
    pub(crate) fn write(&self, path: &Path) -> Result<(), Failure>
    where
        T: Serialize,
    {
        input::write(path, &serde_json::to_vec(self).expect("a result has a JSON form"))
    }

    /// `None` if there is none yet.
    pub(crate) fn read(path: &Path) -> Option<Self>
    where
        T: DeserializeOwned,
    {
        serde_json::from_slice(&input::read(path).ok()?).ok()
    }
}

impl Saved {
    pub(crate) fn of(explored: &Explored) -> Self {
        let Explored { steps, executions, threads, notes, habits, timed_out, .. } = *explored;
        let Counts { schedules, failed, cut, abandoned, diverged } = explored.counts;
        let numbers = [schedules, failed, cut, abandoned, diverged, steps, executions, threads, notes, habits];
        Self { timed_out, numbers, found: explored.found.to_text() }
    }

    pub(crate) fn explored(&self) -> Explored {
        let [schedules, failed, cut, abandoned, diverged, steps, executions, threads, notes, habits] = self.numbers;
        let (counts, found) = (Counts { schedules, failed, cut, abandoned, diverged }, Found::from_text(&self.found));
        Explored { counts, steps, executions, threads, notes, habits, found, timed_out: self.timed_out, ..nothing() }
    }
}

/// The folder of a build: the one that the user named, or the one that it is compared with.
pub(super) fn folder_name(options: &Options, subject: &Subject, build: Build) -> &'static Path {
    Path::new(if build == subject.named() && subject.program == options.program { "named" } else { "other" })
}
