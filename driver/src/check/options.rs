//! What a caller may choose about exploration.

use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use explorer::parts::campaign::Shard;
use explorer::protocol::machine::{Machine, MaxStall};
use explorer::protocol::setup::{Driver, MostSteps, Setup};
use explorer::runner::watch::Limits;
use explorer::select::config::Name;
use explorer::systematic::iterative::Preemptions;
use model::memory::MemoryModel;
use model::report::Build;

use super::marking::Heuristic;
use super::prediction::{Method, Prediction};
use super::runner::Runner;
use crate::base::error::Failure;
use crate::base::event::Observer;
use crate::build::gated::Subject;
use crate::project::captured::refuse_unwritable;

/// How long an execution may go without a step, unless the caller says otherwise.
pub const STEP_TIMEOUT: Duration = Duration::from_secs(10);

/// The options of [`check`](super::check).
#[derive(Clone, Debug)]
pub struct Options {
    /// The program, built with `atomfix cc` or hardened.
    pub program: PathBuf,
    /// Its arguments.
    pub arguments: Vec<OsString>,
    /// The build to compare with, instead of a hardened program's original.
    pub against: Option<PathBuf>,
    /// How schedules are chosen.
    pub strategy: Name,
    /// A strategy that predicts, in place of `strategy`.
    pub prediction: Option<Prediction>,
    /// The preemption bound.
    pub preemptions: Preemptions,
    /// The seed of randomized strategies.
    pub seed: u64,
    /// How the program is reset between executions.
    pub driver: Driver,
    /// The most executions of each build.
    pub max_schedules: Option<u64>,
    /// The time limit for each build.
    pub timeout: Option<Duration>,
    /// Whether to stop at the first failure.
    pub until_failure: bool,
    /// How long an execution may go without a step before it counts as hung.
    pub step_timeout: Duration,
    /// The step limit of an execution; by default it adapts to the program.
    pub max_steps: Option<u64>,
    /// Whether condition waits may wake spuriously.
    pub spurious: bool,
    /// Whether data races are failures.
    pub races: bool,
    /// The stores that an atomic load may return.
    pub memory_model: MemoryModel,
    /// For how long a thread may be stalled, so that a timer ends first.
    pub max_stall: MaxStall,
    /// Whether to collect the distinct outputs of passing executions.
    pub outcomes: bool,
    /// Whether to count reads-from equivalence classes.
    pub reads_from: bool,
    /// Whether to look for interleavings of the pairs that the plan enforces.
    pub kept: bool,
    /// The number of worker processes.
    pub jobs: Option<u32>,
    /// A file to save progress in and to resume from.
    pub checkpoint: Option<PathBuf>,
    /// The shard to explore; needs `checkpoint`.
    pub shard: Option<Shard>,
    /// Checkpoints of all shards, to merge instead of exploring.
    pub merge: Vec<PathBuf>,
    /// Changes to explore first, and code to trust.
    pub guide: Guide,
    /// Explores on a Slurm cluster. `checkpoint` then names a folder.
    pub cluster: Option<Cluster>,
    /// Set by [`Job::adapt`] in the jobs of a cluster.
    pub job: Option<Job>,
    /// A file to write the JSON report to, after each build.
    pub json: Option<PathBuf>,
    /// Polled during exploration; `true` ends it and keeps what was found.
    pub stop: fn() -> bool,
}

/// What guides a search.
#[derive(Clone, Debug, Default)]
pub struct Guide {
    /// A git revision. Preemptions in code that has changed since then are explored first.
    pub changed_since: Option<String>,
    /// Which preemptions those are.
    pub heuristic: Heuristic,
    /// Functions, classes, namespaces, source files and folders that are assumed to be thread-safe.
    pub trust: Vec<String>,
    /// Whether `unpruned` explores breadth first.
    pub breadth_first: bool,
}

/// A search on a Slurm cluster.
#[derive(Clone, Debug)]
pub struct Cluster {
    /// The number of jobs.
    pub shards: u32,
    /// What each job runs: a command that calls [`check`](super::check) with the same options, passed through [`Job::adapt`].
    pub command: Vec<OsString>,
}

/// A shard of a search on a cluster.
#[derive(Clone, Debug)]
pub struct Job {
    pub(crate) folder: PathBuf,
    pub(crate) shard: Shard,
}

impl Options {
    /// A build with the limits and the machine that all searches of `check` share.
    pub(super) fn runner<'a>(&'a self, subject: Arc<Subject>, build: Build, observer: Observer<'a>) -> Result<Runner<'a>, Failure> {
        let limits = Limits { whole: self.timeout, step: self.step_timeout, stop: self.stop };
        let steps = self.max_steps.map_or(MostSteps::AsMeasured, MostSteps::Number);
        let setup = Setup { steps, spurious: self.spurious, ..Setup::new(Name::Portfolio, self.seed, Machine::from(self.max_stall)) };
        Ok(Runner::build(subject, build, &self.arguments, limits, observer)?.asking(setup))
    }

    pub(super) fn refuse_what_prediction_ignores(&self) -> Result<(), Failure> {
        let Some(Prediction { method, save_trace, .. }) = &self.prediction else { return Ok(()) };
        let ignored = [
            (self.preemptions != Preemptions::Unlimited, "--preemptions", "has no such bound"),
            (self.reads_from, "--reads-from", "does not count classes"),
            (!self.guide.trust.is_empty(), "--trust", "must be able to switch threads at every step"),
            (self.checkpoint.is_some() && self.cluster.is_none() && self.job.is_none(), "--checkpoint", "cannot be resumed"),
            (self.cluster.is_some() && *method == Method::Causal, "--slurm", "cannot be divided"),
        ];
        match ignored.into_iter().find(|(is_given, ..)| *is_given) {
            Some((_, option, why)) => {
                Err(Failure::usage(format!("{option}: {} {why}", method.name()), "leave it out, or choose another strategy"))
            }
            None => save_trace.as_deref().map_or(Ok(()), refuse_unwritable),
        }
    }

    pub(super) fn refuse_what_needs_sequential_consistency(&self) -> Result<(), Failure> {
        let what = self.prediction.as_ref().map(|prediction| prediction.method.name()).or(self.reads_from.then_some("--reads-from"));
        let Some(what) = what.filter(|_| self.memory_model == MemoryModel::C11) else { return Ok(()) };
        Err(Failure::usage(format!("--memory-model c11: {what} assumes sequential consistency"), "leave out one of the two"))
    }

    /// The defaults of `atomfix check PROGRAM`.
    pub fn new(program: impl Into<PathBuf>) -> Self {
        Self {
            program: program.into(),
            arguments: Vec::new(),
            against: None,
            strategy: Name::Portfolio,
            prediction: None,
            preemptions: Preemptions::Unlimited,
            seed: 0,
            driver: Driver::Auto,
            max_schedules: None,
            timeout: None,
            until_failure: false,
            step_timeout: STEP_TIMEOUT,
            max_steps: None,
            spurious: false,
            races: false,
            memory_model: MemoryModel::Auto,
            max_stall: MaxStall::default(),
            outcomes: false,
            reads_from: false,
            kept: false,
            jobs: None,
            checkpoint: None,
            shard: None,
            merge: Vec::new(),
            guide: Guide::default(),
            cluster: None,
            job: None,
            json: None,
            stop: || false,
        }
    }
}
