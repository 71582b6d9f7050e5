//! The command line of `rust`, and its parts.

use anyhow::Result;

use super::packages::Bench;
use super::{bugs, compared, suites, tasks};
use crate::session::{Environment, Problems};

/// The arguments of `rust`.
#[derive(clap::Args)]
pub struct Options {
    /// The table to measure
    part: Part,
    /// Crates or tests to take; all if none is named
    names: Vec<String>,
}

#[derive(Clone, Copy, clap::ValueEnum)]
enum Part {
    /// Published bugs, and their fixed versions
    Bugs,
    /// The crates' own tests
    Suites,
    /// Five small tests, beside loom and Shuttle
    Compared,
    /// Tests on tokio: schedules a second, and the time of a rebuild
    Tasks,
}

/// Measures one part, and prints its table.
pub fn run(environment: &Environment, options: &Options) -> Result<Problems> {
    let bench = Bench { atomfix: &environment.atomfix, folder: environment.work.join("rust"), names: &options.names };
    match options.part {
        Part::Bugs => bugs::run(&bench),
        Part::Suites => suites::run(&bench),
        Part::Compared => compared::run(&bench),
        Part::Tasks => tasks::run(&bench),
    }
}
