//! Sees the jobs of a search through: submits them, resubmits lost ones, and cancels what is left when the search ends early.

use std::ffi::OsString;
use std::ops::ControlFlow;
use std::time::{Duration, Instant};

use super::options::Job;
use super::slurm::{Queue, State};
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::input;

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
    pub(crate) queue: Queue,
    pub(crate) cpus: u32,
    /// The batch script and its arguments.
    pub(crate) script: Vec<OsString>,
    /// Whether a job that has left the queue did its part.
    pub(crate) is_done: fn(&Job) -> bool,
    pub(crate) observer: Observer<'a>,
    pub(crate) stop: fn() -> bool,
}

/// A job that is not known to have ended.
struct Attempt<'a> {
    job: &'a Job,
    number: u32,
    /// `None` until it is submitted.
    id: Option<String>,
}

impl Array<'_> {
    /// Returns when no job is left. `look` is called after each poll. A shard that is lost for good is an error, once the others have ended.
    pub(crate) fn run(&self, jobs: &[&Job], look: impl FnMut() -> ControlFlow<()>) -> Result<(), Failure> {
        let mut attempts: Vec<_> = jobs.iter().map(|job| Attempt { job, number: 1, id: None }).collect();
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
            let ids = self.queue.submit(&indices, self.cpus, &self.script)?;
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
        let _ = std::fs::read_dir(&job.folder);
        if (self.is_done)(job) {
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

/// Where to look for the reason that a job was lost.
fn advice(job: &Job) -> String {
    let log = job.file("log");
    let Ok(text) = input::read_text(&log, 16) else {
        return format!("it wrote no log: check that the nodes can write to {}", job.folder.display());
    };
    match text.lines().rev().find_map(|line| line.strip_prefix("atomfix: ")).filter(|error| !error.starts_with("interrupted")) {
        Some(error) => format!("{} says: {error}", log.display()),
        None => format!("see {}, and check the jobs' limits (SBATCH_TIMELIMIT, SBATCH_MEM_PER_NODE)", log.display()),
    }
}
