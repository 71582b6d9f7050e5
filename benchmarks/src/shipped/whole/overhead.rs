//! What a hardened file costs under the heavy load, beside its original.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use serde::{Deserialize, Serialize};

use crate::child::Child;
use crate::journal::kept_under;
use crate::measure::{alternate, ratio};
use crate::session::{LIMIT, plan_in};
use crate::shipped::load::{EVERY_LOCK, Load};
use crate::shipped::tree::{Tree, Variant};
use crate::shipped::trial::Flags;

/// Ratios of the hardened file to the original, and counts of its locks.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) struct Overhead {
    /// Of processor time, with every lock on.
    pub(super) all_on: f64,
    /// What the plan predicts for that.
    pub(super) predicted: f64,
    /// Of processor time, with default flags.
    pub(super) default: f64,
    /// Of the bytes of machine code.
    pub(super) code: f64,
    pub(super) locks: usize,
    /// Those that paused in one run with default flags.
    pub(super) paused: usize,
}

/// A line of `stats=json`.
#[derive(Deserialize)]
struct Statistics {
    lock: u32,
    #[serde(default)]
    pauses: u64,
}

/// Of the program without a bug, once it is hardened.
pub(super) fn overhead(tree: &Tree<'_>, rounds: usize) -> Result<Overhead> {
    let (original, hardened) = (tree.unmutated()?.original(), Flags::Default.build(&tree.unmutated()?));
    kept_under(&format!("{} {rounds}", tree.atomfix), &hardened.join("overhead.json"), || {
        let load = |build: &Path| Load::new(tree, build, LIMIT);
        let ways = [load(&original), load(&hardened).with_options(EVERY_LOCK), load(&hardened)];
        let (costs, plan) = (alternate(rounds, &ways, Load::cost)?, plan_in(&hardened)?);
        let predicted = plan.fixed_ns + plan.locks.iter().map(|lock| lock.predicted_ns).sum::<u64>();
        Ok(Overhead {
            all_on: ratio(costs[1].cpu, costs[0].cpu),
            predicted: 1.0 + predicted as f64 / plan.baseline_ns as f64,
            default: ratio(costs[2].cpu, costs[0].cpu),
            code: machine_code(&ways[2].file)? / machine_code(&ways[0].file)?,
            locks: plan.locks.len(),
            paused: paused(load(&hardened))?,
        })
    })
}

/// The processor time of a hardened variant with every lock on, beside the program without a bug.
pub(super) fn all_on(tree: &Tree<'_>, variant: &Variant, rounds: usize) -> Result<f64> {
    let hardened = Flags::Default.build(variant);
    let ways = [Load::new(tree, &tree.unmutated()?.original(), LIMIT), Load::new(tree, &hardened, LIMIT).with_options(EVERY_LOCK)];
    let measure = || alternate(rounds, &ways, Load::cost).map(|costs| ratio(costs[1].cpu, costs[0].cpu));
    kept_under(&format!("{} {rounds}", tree.atomfix), &hardened.join("all-on.json"), measure)
}

fn paused(load: Load) -> Result<usize> {
    let log = tempfile::NamedTempFile::new()?;
    load.with_options(&format!("stats=json:log={}", log.path().display())).cost()?;
    let text = fs::read_to_string(&log)?;
    let all = text.lines().filter(|line| line.starts_with('{')).map(serde_json::from_str).collect::<Result<Vec<Statistics>, _>>()?;
    Ok(all.iter().filter(|one| one.pauses > 0).map(|one| one.lock).collect::<BTreeSet<_>>().len())
}

/// In bytes.
fn machine_code(file: &Path) -> Result<f64> {
    let sections = Child::new("size", LIMIT).arg("-A").arg(file).succeed()?.stdout;
    let bytes = sections.lines().find_map(|line| line.strip_prefix(".text ")?.split_whitespace().next()?.parse().ok());
    bytes.with_context(|| format!("{} has no section .text", file.display()))
}
