//! What a caller may choose about profiling.

use std::ffi::OsString;
use std::path::PathBuf;
use std::time::Duration;

use inference::Thresholds;
use profiler::signals::Interrupt;

/// The options of [`profile`](super::profile).
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// The program, built with `atomfix cc`.
    pub program: PathBuf,
    /// Its arguments; with `swap`, a command and its arguments.
    pub arguments: Vec<OsString>,
    /// The number of runs; by default 20, or 1 with `swap`.
    pub runs: Option<u32>,
    /// The seed of the injected delays; by default a random one.
    pub seed: Option<u64>,
    /// The time limit of a run; by default 60 s, or none with `swap`.
    pub timeout: Option<Duration>,
    /// What a run must print to pass.
    pub expected: Option<Vec<u8>>,
    /// Whether every other run tries to force interleavings that were not observed yet.
    pub directed: bool,
    /// Whether to run a command while the recording build is in the program's place.
    pub swap: bool,
    /// Whether to record by address and track correlated sets, for the algorithm of the paper.
    pub paper: bool,
    /// When variables count as correlated, with `paper`.
    pub correlation: Thresholds,
    /// Stops profiling when requested.
    pub interrupt: Interrupt,
}

impl Options {
    /// The defaults of `atomfix profile PROGRAM`.
    pub fn new(program: impl Into<PathBuf>) -> Self {
        Self { program: program.into(), ..Self::default() }
    }
}
