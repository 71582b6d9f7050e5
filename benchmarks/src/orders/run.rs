//! Runs both parts.

use std::path::Path;

use anyhow::Result;

use super::{litmus, mutants};

/// How much to run.
#[derive(Debug, clap::Args)]
pub struct Settings {
    /// Run this many random litmus tests in the pure model
    #[arg(long, default_value_t = 5000)]
    count: u64,
    /// Compile this many more, and explore them with `atomfix check`
    #[arg(long, default_value_t = 300)]
    compiled: u64,
    /// Leave out the mutants
    #[arg(long)]
    litmus_only: bool,
}

/// Shows the results, and returns the problems.
pub fn run(atomfix: &Path, settings: &Settings, show: &dyn Fn(&str)) -> Result<Vec<String>> {
    let &Settings { count, compiled, litmus_only } = settings;
    let mut problems = litmus::interpreted(0..count);
    if compiled > 0 {
        problems.extend(litmus::compiled(atomfix, count..count.saturating_add(compiled))?);
    }
    show(&format!("{count} interpreted and {compiled} compiled litmus tests: {} differ from RC11\n\n", problems.len()));
    if !litmus_only {
        let (table, more) = mutants::run(atomfix)?;
        show(&table.to_string());
        problems.extend(more);
    }
    Ok(problems)
}
