//! `atomfix-bench prediction`: measures the time to the first bug, how often runs reach a predicted interleaving, or the analysis's cost.

use std::path::Path;

use anyhow::Result;

use super::{adherence, equivalents, scale};
use crate::table::Table;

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

/// Measures one part.
pub fn run(atomfix: &Path, part: Part) -> Result<Table> {
    match part {
        Part::Bugs => equivalents::table(atomfix),
        Part::Adherence => adherence::table(atomfix),
        Part::Scale => scale::table(),
    }
}
