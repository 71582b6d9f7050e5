//! The options of `fix`.

use std::ffi::OsString;
use std::path::PathBuf;
use std::time::Duration;

use explorer::runner::surroundings::Surroundings;
use profiler::signals::Interrupt;

use crate::base::settings::SearchSettings;
use crate::infer;

/// The options of [`fix`](super::fix).
#[derive(Clone, Debug)]
pub struct Options {
    /// The program, and how to infer its plan.
    pub infer: infer::Options,
    /// Where to write the repaired program.
    pub output: PathBuf,
    /// The arguments to explore with, and to profile with if there is no profile.
    pub arguments: Vec<OsString>,
    /// A failing schedule to start from. Its arguments apply if there are no others.
    pub schedule: Option<PathBuf>,
    /// A safety limit for profiling, the searches and the builds between them. Each search is bounded by executions.
    pub timeout: Duration,
    /// Those of the searches, and of the patches that follow.
    pub settings: SearchSettings,
    /// The folder, variables and sandbox of the test.
    pub surroundings: Surroundings,
    /// Ends profiling.
    pub interrupt: Interrupt,
    /// Polled during the searches; `true` ends them and keeps the best plan.
    pub stop: fn() -> bool,
}

impl Options {
    /// The default of [`Self::timeout`].
    pub const TIMEOUT: Duration = Duration::from_secs(120);

    /// The defaults of `atomfix fix PROGRAM -o OUTPUT`.
    pub fn new(program: impl Into<PathBuf>, output: impl Into<PathBuf>) -> Self {
        Self {
            infer: infer::Options::new(program),
            output: output.into(),
            arguments: Vec::new(),
            schedule: None,
            timeout: Self::TIMEOUT,
            settings: SearchSettings::default(),
            surroundings: Surroundings::default(),
            interrupt: Interrupt::default(),
            stop: || false,
        }
    }
}
