//! What a caller may choose about generated tests.

use std::path::PathBuf;

use crate::suite;

/// The options of [`api()`](super::api).
#[derive(Clone, Debug)]
pub struct Options {
    /// What it shares with a suite. The target is a header or a build directory, and the arguments are the compiler's.
    pub suite: suite::Options,
    /// The types to test, with or without namespaces and template arguments. If empty, those that synchronize.
    pub types: Vec<String>,
    /// The most scenarios of each type.
    pub max_scenarios: Option<u64>,
    /// Source files with scenarios to judge, in place of generated ones.
    pub scenarios: Vec<PathBuf>,
    /// The settings, in place of the nearest `atomfix.toml`.
    pub config: Option<PathBuf>,
    /// The command `atomfix`, which compiles the tests.
    pub atomfix: PathBuf,
}

impl Options {
    /// The defaults of `atomfix api TARGET`.
    pub fn new(target: impl Into<PathBuf>) -> Self {
        let atomfix = crate::build::units::passes().with_file_name("atomfix");
        Self { suite: suite::Options::new(target), types: Vec::new(), max_scenarios: None, scenarios: Vec::new(), config: None, atomfix }
    }
}
