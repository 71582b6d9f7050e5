//! What a caller may choose about a run of a suite.

use std::ffi::OsString;
use std::path::PathBuf;
use std::time::Duration;

use explorer::protocol::machine::MaxStall;
use model::memory::MemoryModel;

use crate::check::{Cluster, Job, STEP_TIMEOUT};

/// The options of [`test()`](super::test).
#[derive(Clone, Debug)]
pub struct Options {
    /// A build directory of CMake, Meson or Automake, or one test program.
    pub target: PathBuf,
    /// Further arguments of every test.
    pub arguments: Vec<OsString>,
    /// Whether `target` is a server, and `arguments` are the command that starts it and its clients.
    pub swap: bool,
    /// If not empty, only tests whose name contains one of these are run.
    pub filters: Vec<String>,
    /// Tests whose name contains one of these are skipped.
    pub excluded: Vec<String>,
    /// A file of failures that do not fail the run.
    pub known_failures: Option<PathBuf>,
    /// Whether new failures are added to that file, and count as known.
    pub records_failures: bool,
    /// The most executions of each search of a test.
    pub max_schedules: Option<u64>,
    /// For how long a thread may be stalled, so that a timer ends first.
    pub max_stall: MaxStall,
    /// Whether `api` stalls threads too. Otherwise the sleeps and timeouts of its scenarios end on time.
    pub stalls_scenarios: bool,
    /// The option that sets `timeout`, for advice.
    pub(crate) time_option: &'static str,
    /// Whether only what a schedule replays is of use, so that no test runs under ThreadSanitizer.
    pub(crate) needs_schedules: bool,
    /// The time for all tests together, without the time to build.
    pub timeout: Duration,
    /// How long an execution may go without a step before it is given up.
    pub step_timeout: Duration,
    /// How many tests run at a time.
    pub jobs: usize,
    /// Slurm jobs to deal the tests out to. Each has the whole `timeout`, and runs `jobs` tests at a time.
    pub cluster: Option<Cluster>,
    /// The seed of randomized strategies.
    pub seed: u64,
    /// Whether data races are failures. They are listed in any case.
    pub races: bool,
    /// Which values atomic loads may return.
    pub memory_model: MemoryModel,
    /// Whether a failure counts that needs a long stall across a sleep or a timeout.
    pub timing_fails: bool,
    /// A file for the results as JSON.
    pub json: Option<PathBuf>,
    /// A file for the results as JUnit XML.
    pub junit: Option<PathBuf>,
    /// A file for the bugs as a SARIF log.
    pub sarif: Option<PathBuf>,
    /// A file for the bugs as an HTML page.
    pub html: Option<PathBuf>,
    /// Whether to measure concurrency coverage, and list suspects.
    pub coverage: bool,
    /// Whether to also overlap each test's own calls, for at least half of the time. That runs on this machine, also with a cluster.
    pub overlap: bool,
    /// A file for the coverage as an LCOV tracefile. It implies `coverage`.
    pub lcov: Option<PathBuf>,
    /// Polled throughout; `true` ends the run and keeps the results so far.
    pub stop: fn() -> bool,
}

impl Options {
    /// The flags under which `atomfix fix` counts the same failures.
    #[must_use]
    pub fn fix_flags(&self) -> Vec<String> {
        let mut flags = vec![format!("--max-stall={}", self.max_stall), format!("--step-timeout={}", self.step_timeout.as_secs_f64())];
        let model = [(MemoryModel::Sequential, "sc"), (MemoryModel::C11, "c11")].into_iter().find(|(model, _)| *model == self.memory_model);
        flags.extend(model.map(|(_, name)| format!("--memory-model={name}")));
        flags.extend(self.races.then(|| "--races".to_owned()));
        flags
    }

    /// The defaults of `atomfix test TARGET`.
    pub fn new(target: impl Into<PathBuf>) -> Self {
        Self {
            target: target.into(),
            arguments: Vec::new(),
            swap: false,
            filters: Vec::new(),
            excluded: Vec::new(),
            known_failures: None,
            records_failures: false,
            max_schedules: None,
            max_stall: MaxStall::default(),
            stalls_scenarios: false,
            time_option: "--timeout",
            needs_schedules: false,
            timeout: Duration::from_secs(60),
            step_timeout: STEP_TIMEOUT,
            jobs: 1,
            cluster: None,
            seed: 0,
            races: false,
            memory_model: MemoryModel::Auto,
            timing_fails: false,
            json: None,
            junit: None,
            sarif: None,
            html: None,
            coverage: false,
            overlap: false,
            lcov: None,
            stop: || false,
        }
    }

    /// Whether this process is one of the cluster's jobs, which leave reports and patches to the process that submitted them.
    #[must_use]
    pub fn is_job(&self) -> bool {
        self.job().is_some()
    }

    pub(crate) fn measures_coverage(&self) -> bool {
        self.coverage || self.lcov.is_some()
    }

    pub(super) fn job(&self) -> Option<Job> {
        Job::from_environment(self.cluster.as_ref()?.shards)
    }
}
