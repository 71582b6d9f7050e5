//! The command: scores several kernels at a time.

use std::num::NonZeroUsize;

use anyhow::Result;

use super::judge::{summary, table};
use super::run::{Settings, score};
use crate::expect;
use crate::session::{Environment, Problems, in_parallel, noted};

/// The arguments of `kernels`.
#[derive(clap::Args)]
pub struct Options {
    /// Run the untouched programs a few times only
    #[arg(long)]
    short: bool,
    /// Take this many profiles of each kernel
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u64).range(1..))]
    seeds: u64,
    /// Make each profile of this many runs
    #[arg(long, default_value_t = 20)]
    runs: u32,
    /// Score this many kernels at a time
    #[arg(long, default_value = "1")]
    jobs: NonZeroUsize,
    /// Take the bug patterns only
    #[arg(long, conflicts_with = "names")]
    patterns: bool,
    /// Kernels to take; all if none is named
    names: Vec<String>,
}

/// Prints the rates.
pub fn run(environment: &Environment, options: &Options) -> Result<Problems> {
    let plain_runs = if options.short { 10 } else { 100 };
    let settings = Settings { plain_runs, seeds: options.seeds, profile_runs: options.runs, ..Settings::default() };
    let kernels = if options.patterns { expect::patterns()? } else { expect::named(&options.names)? };
    let scores =
        in_parallel(options.jobs.get(), &kernels, |kernel| score(&environment.atomfix, kernel, tempfile::tempdir()?.path(), &settings))?;
    let (mut problems, mut rows) = (Vec::new(), Vec::new());
    for (kernel, scored) in kernels.into_iter().zip(scores) {
        let scored = noted(&mut problems, &kernel.name, scored);
        problems.extend(scored.iter().flat_map(|scored| scored.problems(&kernel)).map(|problem| format!("{}: {problem}", kernel.name)));
        rows.push((kernel, scored));
    }
    println!("{}\n{}", table(&rows), summary(&rows));
    Ok(problems)
}
