//! Sees the jobs of a search through: submits them, resubmits lost ones, and cancels what is left when the search ends early.

use std::ffi::OsString;
use std::fs;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use explorer::parts::campaign::Shard;
use serde::de::IgnoredAny;

use super::options::{Cluster, Job};
use super::slurm::{Queue, State};
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::input;
use crate::project::private;

/// The batch script, which is the same for every search.
const SCRIPT: &str = "job.sh";
/// How often a shard is submitted.
const ATTEMPTS: u32 = 3;
/// The time between two calls of `squeue` grows with the age of the search, within these bounds.
const SHORTEST_PAUSE: Duration = Duration::from_millis(200);
const LONGEST_PAUSE: Duration = Duration::from_secs(30);
/// How long the controller may be unreachable.
const OUTAGE: Duration = Duration::from_secs(600);
/// How long canceled jobs get to store what they found.
const GRACE: Duration = Duration::from_secs(10);

/// The jobs of one search.
pub(crate) struct Array<'a> {
    queue: Queue,
    cluster: &'a Cluster,
    /// Shared by the nodes, and absolute.
    pub(crate) folder: PathBuf,
    /// One for each shard.
    pub(crate) jobs: Vec<Job>,
    /// What the jobs read as standard input.
    pub(super) stdin: PathBuf,
    cpus: u32,
    observer: Observer<'a>,
    stop: fn() -> bool,
}

/// A job that is not known to have ended.
struct Attempt<'a> {
    job: &'a Job,
    number: u32,
    /// `None` until it is submitted.
    id: Option<String>,
}

impl<'a> Array<'a> {
    /// Makes the jobs' folder, which `place` chooses given a relative path that no other search has.
    pub(crate) fn open(
        cluster: &'a Cluster,
        place: impl FnOnce(&Path) -> PathBuf,
        cpus: impl TryInto<u32>,
        observer: Observer<'a>,
        stop: fn() -> bool,
    ) -> Result<Self, Failure> {
        let queue = Queue::open()?;
        let folder = place(&Path::new("slurm").join(&queue.name));
        let made = fs::create_dir_all(&folder).and_then(|()| private::close(&folder));
        let made = made.and_then(|()| fs::write(folder.join(SCRIPT), include_str!("job.sh")));
        let folder = made.and_then(|()| std::path::absolute(&folder)).map_err(|error| unwritable(&folder, &error))?;
        let jobs = (1..=cluster.shards).map(|index| Job { folder: folder.clone(), shard: Shard { index, of: cluster.shards } }).collect();
        Ok(Self { queue, cluster, folder, jobs, stdin: "/dev/null".into(), cpus: cpus.try_into().unwrap_or(u32::MAX), observer, stop })
    }

    /// How many jobs have begun.
    pub(crate) fn started(&self) -> usize {
        self.jobs.iter().filter(|job| job.file("log").exists()).count()
    }

    /// Removes the folder, unless it has the logs of an error. One that stays costs only space.
    pub(crate) fn close(self, ran: &Result<(), Failure>) {
        if ran.is_ok() || self.started() == 0 {
            let _ = fs::remove_dir_all(&self.folder);
        }
    }

    /// Returns when no job is left. `look` is called after each poll. A shard that is lost for good is an error, once the others have ended.
    pub(crate) fn run<'j>(&self, jobs: impl IntoIterator<Item = &'j Job>, look: impl FnMut() -> ControlFlow<()>) -> Result<(), Failure> {
        let mut attempts: Vec<_> = jobs.into_iter().map(|job| Attempt { job, number: 1, id: None }).collect();
        let watched = self.watch(&mut attempts, look);
        // Ctrl-C also ends a running `sbatch`, whose jobs may exist by then.
        let stopped = (self.stop)();
        if stopped || attempts.iter().any(|attempt| attempt.id.is_some()) {
            self.cancel();
        }
        if stopped { Ok(()) } else { watched }
    }

    fn watch(&self, attempts: &mut Vec<Attempt<'_>>, mut look: impl FnMut() -> ControlFlow<()>) -> Result<(), Failure> {
        let (begin, mut outage, mut lost) = (Instant::now(), None::<Instant>, Ok(()));
        while !attempts.is_empty() && look().is_continue() {
            self.submit(attempts)?;
            self.pause((begin.elapsed() / 20).clamp(SHORTEST_PAUSE, LONGEST_PAUSE));
            match self.queue.states() {
                _ if (self.stop)() => break,
                Ok(states) => {
                    outage = None;
                    for attempt in std::mem::take(attempts) {
                        let state = attempt.id.as_ref().and_then(|id| states.get(id));
                        lost = lost.and(self.follow(attempt, state).map(|next| attempts.extend(next)));
                    }
                }
                Err(failure) if outage.is_some_and(|since| since.elapsed() > OUTAGE) => return Err(failure),
                Err(failure) if outage.is_none() => {
                    self.warn(&format!("{}; retrying for {} s", failure.what, OUTAGE.as_secs()));
                    outage = Some(Instant::now());
                }
                Err(_) => {}
            }
        }
        lost
    }

    fn submit(&self, attempts: &mut [Attempt<'_>]) -> Result<(), Failure> {
        let new: Vec<_> = attempts.iter_mut().filter(|attempt| attempt.id.is_none()).collect();
        let indices: Vec<u32> = new.iter().map(|attempt| attempt.job.shard.index).collect();
        if !new.is_empty() {
            let command = self.cluster.command.iter().map(|word| OsString::from_iter(["+".as_ref(), word.as_os_str()]));
            let script = [&self.folder.join(SCRIPT), &self.folder, &self.stdin].map(OsString::from).into_iter().chain(command);
            let ids = self.queue.submit(&indices, self.cpus, &Vec::from_iter(script))?;
            new.into_iter().zip(ids).for_each(|(attempt, id)| attempt.id = Some(id));
        }
        Ok(())
    }

    /// What is left to watch of a shard whose job is in this state.
    fn follow<'j>(&self, attempt: Attempt<'j>, state: Option<&State>) -> Result<Option<Attempt<'j>>, Failure> {
        if state.is_some_and(|state| !state.is_final()) {
            return Ok(Some(attempt));
        }
        let Attempt { job, number, id } = attempt;
        // Opening the folder makes an NFS client forget that the result was missing at the last look.
        let _ = fs::read_dir(&job.folder);
        if job.result::<IgnoredAny>().is_some_and(|result| result.is_final) {
            return Ok(None);
        }
        let (id, state) = (id.unwrap_or_default(), state.map_or("unknown to Slurm", |state| &state.0));
        let what = format!("shard {} of {}: job {id} ended early ({state})", job.shard.index, job.shard.of);
        if number == ATTEMPTS {
            return Err(Failure::toolchain(format!("{what}; giving up after {ATTEMPTS} attempts"), advice(job)));
        }
        self.warn(&format!("{what}; resubmitting it"));
        Ok(Some(Attempt { job, number: number + 1, id: None }))
    }

    fn cancel(&self) {
        if let Err(failure) = self.queue.cancel() {
            return self.warn(&format!("{}; cancel the jobs with `scancel --name {}`", failure.what, self.queue.name));
        }
        let begin = Instant::now();
        while begin.elapsed() < GRACE && self.queue.states().is_ok_and(|states| !states.values().all(State::is_final)) {
            std::thread::sleep(SHORTEST_PAUSE);
        }
    }

    fn pause(&self, length: Duration) {
        let begin = Instant::now();
        while begin.elapsed() < length && !(self.stop)() {
            std::thread::sleep(SHORTEST_PAUSE);
        }
    }

    fn warn(&self, text: &str) {
        (self.observer)(Event::Warning(text));
    }
}

pub(super) fn unwritable(folder: &Path, error: &std::io::Error) -> Failure {
    Failure::usage(
        format!("{}: cannot write: {error}", folder.display()),
        "--slurm needs a writable folder; for `check`, --checkpoint names one",
    )
}

/// Where to look for the reason that a job was lost.
fn advice(job: &Job) -> String {
    let log = job.file("log");
    let Ok(text) = input::read_text(&log, 16) else {
        return format!("it wrote no log: check that the nodes can write to {}", job.folder.display());
    };
    let limits = "check the jobs' limits (SBATCH_TIMELIMIT, SBATCH_MEM_PER_NODE)";
    match text.lines().rev().find_map(|line| line.strip_prefix("atomfix: ")) {
        Some(message) => format!("if Slurm ended it, {limits}; {} says: {message}", log.display()),
        None => format!("see {}, and {limits}", log.display()),
    }
}
