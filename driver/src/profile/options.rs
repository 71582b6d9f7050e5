//! What a caller may choose about profiling.

use std::ffi::OsString;
use std::path::PathBuf;
use std::time::Duration;

use inference::Thresholds;
use profiler::signals::Interrupt;

use crate::base::error::Failure;
use crate::project::Project;

/// Where fewer runs are asked for, no experiments follow.
pub(crate) const LEAST_RUNS: u32 = 3;
/// The most time for experiments while none fails.
pub(crate) const LONGEST_ROUND: Duration = Duration::from_secs(30);
/// Finding the pairs that fail a command may take so many times as long.
pub(crate) const ROUNDS: u32 = 10;

/// The options of [`profile`](super::profile).
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// The program or shared library, built with `atomfix cc`; with `tree`, a build folder.
    pub program: PathBuf,
    /// Whether to record every program and library in the folder `program` while a command runs.
    pub tree: bool,
    /// After this long a run is shut down, and passes unless it crashes.
    pub duration: Option<Duration>,
    /// Its arguments; with `swap`, `tree` or a library, a command and its arguments.
    pub arguments: Vec<OsString>,
    /// The number of runs; by default 20, 1 with `duration`, 1 with `swap` (more while none passes), and 3 for a tree or library.
    pub runs: Option<u32>,
    /// The seed of the injected delays; by default a random one.
    pub seed: Option<u64>,
    /// The time limit of a run; by default 60 s, or none for a command, and then it follows the longest run that passed.
    pub timeout: Option<Duration>,
    /// What a run must print to pass.
    pub expected: Option<Vec<u8>>,
    /// Whether every other run tries to force interleavings that were not observed yet.
    pub directed: bool,
    /// Follows the runs with AssetFuzzer's directed ones, within these limits.
    pub fuzzing: Option<Fuzzing>,
    /// Whether to run a command while the recording build is in the program's place.
    pub swap: bool,
    /// Whether further runs of a command pause the program's threads. Pairs whose interleaving fails it become repairs.
    pub forces: bool,
    /// The time to explore, which also limits the search for repairs; by default 30 s.
    pub explore: Option<Duration>,
    /// Whether to record by address and track correlated sets, for the algorithm of the paper.
    pub paper: bool,
    /// When variables count as correlated, with `paper`.
    pub correlation: Thresholds,
    /// Shuts the current run down when requested, and keeps what was learned.
    pub interrupt: Interrupt,
}

/// When the directed runs end, if before the last candidate.
#[derive(Clone, Copy, Debug, Default)]
pub struct Fuzzing {
    /// After so many.
    pub runs: Option<u64>,
    /// None starts after this time.
    pub time: Option<Duration>,
    /// At the first failure.
    pub until_failure: bool,
}

impl Options {
    /// Why these runs are followed by no search of schedules and no overlapped calls.
    #[must_use]
    pub fn why_no_experiments(&self) -> Option<String> {
        if self.duration.is_some() {
            return Some("with --duration; also profile a test that ends by itself".to_owned());
        }
        self.runs.filter(|runs| *runs < LEAST_RUNS).map(|runs| format!("with --runs {runs}; leave that out, or give at least {LEAST_RUNS}"))
    }

    /// The project that has their profile.
    pub(crate) fn project(&self) -> Result<Project, Failure> {
        if self.tree { Ok(Project::of_tree(&self.program)) } else { Project::open(&self.program, &|_| ()) }
    }

    /// The defaults of `atomfix profile PROGRAM --no-experiments`.
    pub fn new(program: impl Into<PathBuf>) -> Self {
        Self { program: program.into(), ..Self::default() }
    }
}
