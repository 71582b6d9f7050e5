//! `atomfix-bench prediction`: measures the time to the first bug, how often runs reach a predicted interleaving, or the analysis's cost.

use anyhow::Result;

use super::{adherence, equivalents, scale};
use crate::session::{Environment, Problems};

/// One table.
#[derive(Clone, Copy, Debug, clap::ValueEnum)]
pub enum Part {
    /// Executions and time to the first bug, on C++ equivalents of the papers' subjects
    Bugs,
    /// The share of directed runs that reach their interleaving, on the kernels
    Adherence,
    /// The time and memory of PENELOPE's analysis
    Scale,
}

/// Measures one part, and prints its table.
pub fn run(environment: &Environment, part: Part) -> Result<Problems> {
    let table = match part {
        Part::Bugs => equivalents::table(&environment.atomfix),
        Part::Adherence => adherence::table(&environment.atomfix),
        Part::Scale => scale::table(),
    };
    print!("{}", table?);
    Ok(Vec::new())
}
