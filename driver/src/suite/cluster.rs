//! `test --slurm`: deals the tests out to the jobs of an array, and gathers their verdicts from a folder that the nodes share.
//!
//! A job runs the user's own command line. It writes `test-N.json` when test N has its verdict, and `I.result` when its share is done.

use std::fs;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::time::Duration;

use explorer::parts::campaign::Shard;
use serde::{Deserialize, Serialize};

use super::findings::inversions::Inversion;
use super::findings::races::Race;
use super::findings::warnings::Warning;
use super::known::Entry;
use super::options::Options;
use super::outcome::{Outcome, Status};
use super::trial::{Trial, Trials};
use crate::base::error::Failure;
use crate::base::event::Observer;
use crate::base::input;
use crate::check::array::Array;
use crate::check::job::{self, JobResult};
use crate::check::slurm::Queue;
use crate::check::{Cluster, Job};

/// Takes the verdict on the test with this place in the suite.
pub(super) type Record<'r> = &'r mut dyn FnMut(usize, Outcome);

#[derive(Serialize, Deserialize)]
struct Verdict {
    name: String,
    status: Status,
    summary: String,
    time: Duration,
    explored: Option<JobResult>,
    #[serde(default)]
    races: Vec<Race>,
    #[serde(default)]
    inversions: Vec<Inversion>,
    #[serde(default)]
    warnings: Vec<Warning>,
    #[serde(default)]
    entries: Vec<Entry>,
    /// False if its job was told to stop, so that another attempt may find more.
    is_final: bool,
}

fn path(folder: &Path, test: usize) -> PathBuf {
    folder.join(format!("test-{test}.json"))
}

fn verdict(folder: &Path, (test, trial): &(usize, Trial<'_>)) -> Option<Verdict> {
    serde_json::from_slice::<Verdict>(&input::read(&path(folder, *test)).ok()?).ok().filter(|verdict| verdict.name == trial.case.name)
}

/// Does a job's share with `explore`. Tests that must not run beside each other all go to the first job.
pub(super) fn work<'a>(
    options: &Options,
    job: &Job,
    mut trials: Trials<'a>,
    record: Record<'_>,
    explore: impl FnOnce(Trials<'a>, Record<'_>),
) -> Result<(), Failure> {
    let (mut shards, mut stored) = ((1..=job.shard.of).cycle(), Ok(()));
    trials.retain(|(_, trial)| if trial.case.is_serial { Some(1) } else { shards.next() } == Some(job.shard.index));
    trials.retain(|trial| !verdict(&job.folder, trial).is_some_and(|earlier| earlier.is_final));
    explore(trials, &mut |test, outcome| {
        let Outcome { name, status, summary, time, checked, races, inversions, warnings, entries, .. } = outcome.clone();
        let explored = checked.map(|checked| JobResult::of(&checked.explored));
        let verdict = Verdict { name, status, summary, time, explored, races, inversions, warnings, entries, is_final: !(options.stop)() };
        stored =
            stored.clone().and(input::write(&path(&job.folder, test), &serde_json::to_vec(&verdict).expect("a verdict has a JSON form")));
        record(test, outcome);
    });
    stored?;
    if (options.stop)() { Ok(()) } else { input::write(&job.file("result"), b"") }
}

/// Has jobs explore the tests. The outer error says that none started; after the inner one every test still has a verdict.
pub(super) fn submit(
    options: &Options,
    cluster: &Cluster,
    mut trials: Trials<'_>,
    observer: Observer<'_>,
    record: Record<'_>,
) -> Result<Result<(), Failure>, Failure> {
    let queue = Queue::open()?;
    let Some((_, first)) = trials.first() else { return Ok(Ok(())) };
    let folder = first.program.subject.project.folder.join("slurm").join(&queue.name);
    let unwritable =
        |error| Failure::usage(format!("{}: cannot write: {error}", folder.display()), "--slurm needs a writable build folder");
    let folder = fs::create_dir_all(&folder).and_then(|()| std::path::absolute(&folder)).map_err(unwritable)?;
    let script = job::script(&folder, "/dev/null".as_ref(), cluster).map_err(unwritable)?;
    let shards = (1..=cluster.shards).take(trials.len()).map(|index| Shard { index, of: cluster.shards });
    let jobs: Vec<Job> = shards.map(|shard| Job { folder: folder.clone(), shard }).collect();
    let (cpus, is_done) = (u32::try_from(options.jobs).unwrap_or(u32::MAX), |job: &Job| job.file("result").exists());
    let ran = Array { queue, cpus, script, is_done, observer, stop: options.stop }.run(&Vec::from_iter(&jobs), || {
        trials
            .retain_mut(|trial| verdict(&folder, trial).filter(|verdict| verdict.is_final).map(|one| adopt(trial, one, record)).is_none());
        ControlFlow::Continue(())
    });
    let has_begun = jobs.iter().any(|job| job.file("log").exists());
    if has_begun || ran.is_ok() {
        for trial in &mut trials {
            let (name, summary) = (trial.1.case.name.clone(), "its job did not come to it".to_owned());
            let (status, races, inversions) = (Status::Inconclusive, Vec::new(), Vec::new());
            let lost = Verdict {
                name,
                status,
                summary,
                time: Duration::ZERO,
                explored: None,
                races,
                inversions,
                warnings: Vec::new(),
                entries: Vec::new(),
                is_final: true,
            };
            adopt(trial, verdict(&folder, trial).unwrap_or(lost), record);
        }
    }
    if !has_begun || ran.is_ok() {
        // A folder that stays costs only space. After an error it has the logs.
        let _ = fs::remove_dir_all(&folder);
    }
    if has_begun { Ok(ran) } else { ran.map(Ok) }
}

fn adopt((test, trial): &mut (usize, Trial<'_>), verdict: Verdict, record: Record<'_>) {
    let explored = verdict.explored.as_ref().map(JobResult::explored);
    if let Some(outcome) = trial.advance(|trial| trial.adopt(verdict.status, &verdict.summary, verdict.time, explored.clone())) {
        record(
            *test,
            Outcome {
                races: verdict.races,
                inversions: verdict.inversions,
                warnings: verdict.warnings,
                entries: verdict.entries,
                ..outcome
            },
        );
    }
}
