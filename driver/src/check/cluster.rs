//! `check --slurm`: explores the shards of one build as a job array, in a folder that the nodes share, and merges them.
//!
//! A search is complete only if every shard finished. Otherwise the result has what the shards found so far, and the folder is kept.

use std::fs::{self, File};
use std::io;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::time::Instant;

use explorer::parts::campaign::{Campaign, Shard, WHOLE};
use explorer::parts::pool::Workers;
use explorer::parts::total::{class, total};
use explorer::protocol::setup::End;
use explorer::runner::watch::{Explored, Progress};
use model::report::Coverage;

use super::array::{Array, unwritable};
use super::job::{self, Saved};
use super::options::{Cluster, Job, Options};
use super::parts::{self, Joined, Parts};
use super::runner::Runner;
use crate::base::error::Failure;
use crate::base::event::Event;
use crate::base::wording::pasted;

impl Cluster {
    /// Jobs that repeat this process's command line.
    pub fn of_this_command(shards: u32) -> Result<Self, Failure> {
        let own =
            std::env::current_exe().map_err(|error| Failure::toolchain(format!("--slurm: cannot find atomfix: {error}"), "mount /proc"))?;
        Ok(Self { shards, command: [own.into()].into_iter().chain(std::env::args_os().skip(1)).collect() })
    }
}

pub(super) fn run(runner: &Runner<'_>, options: &Options, cluster: &Cluster) -> Result<Joined, Failure> {
    let (begin, of, cpus) = (Instant::now(), cluster.shards, options.jobs.unwrap_or(1));
    let runner = &runner.asking(runner.setup().until(End::Strategy));
    if options.prediction.is_none() {
        parts::refuse_vague("--slurm", &runner.setup, Shard { index: 1, of })?;
    }
    let mut root = PathBuf::new();
    let place = |own: &Path| {
        root = options.checkpoint.clone().unwrap_or_else(|| runner.subject.project.folder.join(own));
        root.join(job::folder_name(options, &runner.subject, runner.gated.build))
    };
    let mut array = Array::open(cluster, place, cpus, runner.observer, runner.limits.stop)?;
    let (_claim, jobs) = (claim(&array.folder).map_err(|error| unwritable(&root, &error))?, array.jobs.clone());
    let due = unfinished(runner, &jobs)?;
    prepare(runner, &mut array, &due).map_err(|error| unwritable(&root, &error))?;
    let ran = array.run(due, || look(runner, options, &array));
    let has_begun = array.started() > 0;
    let (mut explored, left) = merge(runner, &jobs, Workers(cpus))?;
    let is_finished = left == 0 && !explored.timed_out;
    if !is_finished {
        let what = if left > 0 { format!("{left} of {of} shards") } else { "the merge".to_owned() };
        let resume = if has_begun { format!("; resume with `--checkpoint {}`", pasted(&root)) } else { String::new() };
        explored.found.remarks.insert(0, format!("{what} did not finish{resume}").into());
    }
    if options.checkpoint.is_none() && (!has_begun || is_finished) {
        // A folder that stays costs only space.
        let _ = fs::remove_dir_all(&root);
    }
    match ran {
        Err(failure) if !has_begun && options.guide.changed_since.is_none() => Err(failure),
        saved => Ok(Joined { explored: Explored { time: begin.elapsed(), earlier: 0, ..explored }, saved }),
    }
}

/// Keeps other searches out of the folder where the file system has locks.
fn claim(folder: &Path) -> io::Result<File> {
    let file = File::create(folder.join("lock"))?;
    if matches!(file.try_lock(), Err(fs::TryLockError::WouldBlock)) {
        Err(io::Error::other("another search is using it"))
    } else {
        Ok(file)
    }
}

/// Removes the results of an earlier search, and gives the jobs our standard input.
fn prepare(runner: &Runner<'_>, array: &mut Array<'_>, due: &[&Job]) -> io::Result<()> {
    due.iter().map(|job| job.file("result")).filter(|stale| stale.exists()).try_for_each(fs::remove_file)?;

    if let Some(mut file) = runner.surroundings.input_file()? {
        array.stdin = array.folder.join("stdin");
        io::copy(&mut file, &mut File::create(&array.stdin)?)?;
    }
    Ok(())
}

/// A job's checkpoint. One of another build or of other options is an error.
fn campaign(runner: &Runner<'_>, job: &Job) -> Result<Campaign, Failure> {
    parts::resume(runner, &Parts { workers: Workers(1), shard: job.shard, checkpoint: Some(job.checkpoint()) })
}

/// The jobs that have no finished checkpoint.
fn unfinished<'j>(runner: &Runner<'_>, jobs: &'j [Job]) -> Result<Vec<&'j Job>, Failure> {
    jobs.iter().filter_map(|job| campaign(runner, job).map(|campaign| (!campaign.is_over()).then_some(job)).transpose()).collect()
}

/// What a job has found so far: its result, or its checkpoint if that has come further.
fn so_far(runner: &Runner<'_>, job: &Job) -> Option<Explored> {
    let saved = campaign(runner, job).ok().map(|campaign| campaign.total());
    saved.into_iter().chain(job.result::<Saved>().map(|result| result.value.explored())).max_by_key(|explored| explored.executions)
}

/// Shows progress, and ends the search at the first failure if that is wanted.
fn look(runner: &Runner<'_>, options: &Options, array: &Array<'_>) -> ControlFlow<()> {
    let shards: Vec<Explored> = array.jobs.iter().filter_map(|job| so_far(runner, job)).collect();
    let counts = shards.iter().map(|explored| explored.counts);
    let (schedules, failed) = counts.fold((0, 0), |(schedules, failed), counts| (schedules + counts.schedules, failed + counts.failed));

    let program = format!("{} ({} of {} jobs started)", runner.name(), array.started(), array.jobs.len());
    (runner.observer)(Event::Exploring { program: &program, progress: Progress { schedules, failed, estimate: None } });
    if options.until_failure && shards.iter().any(Explored::has_failed) { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
}

/// The result of all shards, and how many did not finish.
fn merge(runner: &Runner<'_>, jobs: &[Job], workers: Workers) -> Result<(Explored, usize), Failure> {
    let mut left = unfinished(runner, jobs)?;
    let shards: Vec<Explored> = jobs.iter().filter_map(|job| so_far(runner, job)).collect();
    let mut sum = total(shards.iter());
    if left.is_empty() {
        let campaign = parts::merge(&jobs.iter().map(Job::checkpoint).collect::<Vec<_>>(), runner)?;
        parts::explored_besides(&campaign).into_iter().for_each(|why| (runner.observer)(Event::Warning(why)));
        let mut merged = parts::finish(runner, campaign, &Parts { workers, shard: WHOLE, checkpoint: None })?.explored;
        // A merge that starts over may be stopped before it finds again what the shards found.
        sum.found.failures.retain(|failure| merged.found.failures.iter().all(|known| class(known) != class(failure)));
        merged.found.failures.append(&mut sum.found.failures);
        return Ok((merged, 0));
    }
    // A strategy that writes no checkpoints has only its result to show that it finished.
    left.retain(|job| {
        job.checkpoint().exists() || job.result::<Saved>().is_none_or(|result| !result.is_final || result.value.explored().timed_out)
    });
    let is_sample = shards.iter().all(|shard| matches!(shard.found.coverage, Some(Coverage::Sampled(_))));
    sum.found.coverage = is_sample.then_some(Coverage::Sampled(sum.counts.schedules));
    sum.timed_out |= runner.is_stopped();
    Ok((sum, left.len()))
}
