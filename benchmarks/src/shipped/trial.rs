//! Profiles a variant under its package's own tests, hardens it, and sees whether its bug is gone under load. Nothing is retried.

use std::fmt;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::Result;
use serde::{Deserialize, Serialize};

use super::load::{EVERY_LOCK, Load, Rate};
use super::screen::Baseline;
use super::tree::{Tree, Variant};
use crate::journal::kept_under;
use crate::session::{LIMIT, remove};

/// The rate of a bug is measured until one of these is reached.
const MEASURED: Rate = Rate { wrong: 5, runs: 50 };

/// The flags of `profile` and `harden`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Flags {
    Default,
    Paper,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Timed {
    Load,
    Tests,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) struct Trial {
    pub(super) verdict: Verdict,
    /// Of the bug without hardening, just before.
    pub(super) original: Rate,
    /// The wall time of `profile` and `harden`, if they succeeded.
    pub(super) took: Option<Duration>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Verdict {
    /// The original no longer fails the load, so it is not hardened and not counted.
    Unconfirmed,
    /// `profile` or `harden` failed.
    NotHardened,
    Left {
        in_run: u32,
    },
    Gone {
        runs: u32,
    },
}

impl Flags {
    /// The step of `commands.sh`, and the folder that it fills.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Default => "hardened",
            Self::Paper => "paper",
        }
    }

    pub(super) fn build(self, variant: &Variant) -> PathBuf {
        variant.folder.join(self.name())
    }

    fn result(self, variant: &Variant) -> PathBuf {
        self.build(variant).with_extension("json")
    }

    /// The file of a timing of that build.
    pub(super) fn timing(self, variant: &Variant, timed: Timed) -> PathBuf {
        self.build(variant).with_extension(if timed == Timed::Load { "load.json" } else { "tests.json" })
    }
}

/// The stored trial of a bug, or else a new one.
pub(super) fn trial(tree: &Tree<'_>, baseline: Baseline, bug: &Variant, flags: Flags) -> Result<Trial> {
    kept_under(&tree.atomfix, &flags.result(bug), || {
        bug.plant()?;
        let original = Load::new(tree, &bug.original(), hang_limit(baseline)).rate(MEASURED)?;
        let Some(runs) = original.runs_needed() else { return Ok(Trial { verdict: Verdict::Unconfirmed, original, took: None }) };
        let took = harden(bug, flags)?;
        let verdict =
            match took.map(|_| Load::new(tree, &flags.build(bug), hang_limit(baseline)).rate(Rate { wrong: 1, runs })).transpose()? {
                None => Verdict::NotHardened,
                Some(Rate { wrong: 0, runs }) => Verdict::Gone { runs },
                Some(Rate { runs, .. }) => Verdict::Left { in_run: runs },
            };
        Ok(Trial { verdict, original, took })
    })
}

/// Whether the file of a trial with default flags passes as many runs while no lock pauses.
pub(super) fn is_gone_with_every_lock(tree: &Tree<'_>, baseline: Baseline, bug: &Variant, trial: Trial) -> Result<bool> {
    let Some(runs) = trial.took.and(trial.original.runs_needed()) else { return Ok(false) };
    let build = Flags::Default.build(bug);
    let load = Load::new(tree, &build, hang_limit(baseline)).with_options(EVERY_LOCK);
    kept_under(&tree.atomfix, &build.join("every-lock.json"), || Ok(load.rate(Rate { wrong: 1, runs })?.wrong == 0))
}

/// The folder of a hardened build of a variant without a bug, unless atomfix failed. It is made only once for each build of atomfix.
pub(super) fn hardened(tree: &Tree<'_>, variant: &Variant, flags: Flags) -> Result<Option<PathBuf>> {
    let took = kept_under(&tree.atomfix, &flags.result(variant), || variant.plant().and_then(|()| harden(variant, flags)))?;
    Ok(took.map(|_| flags.build(variant)))
}

/// Deletes the stored results, so that the variant is hardened and timed again.
pub(super) fn forget(variant: &Variant, flags: Flags) -> Result<()> {
    let results = [flags.timing(variant, Timed::Load), flags.timing(variant, Timed::Tests), flags.result(variant)];
    results.iter().try_for_each(|result| remove(result))
}

/// Wide, so that a slow build does not pass for one that hangs.
pub(super) fn hang_limit(baseline: Baseline) -> Duration {
    baseline.load * 10 + Duration::from_secs(2)
}

fn harden(variant: &Variant, flags: Flags) -> Result<Option<Duration>> {
    let end = variant.step(flags.name(), LIMIT)?;
    Ok(end.status.success().then_some(end.wall))
}

impl fmt::Display for Trial {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.verdict {
            Verdict::Unconfirmed => write!(f, "not counted"),
            Verdict::NotHardened => write!(f, "profile or harden failed"),
            Verdict::Left { in_run } => write!(f, "left, wrong in run {in_run}"),
            Verdict::Gone { runs } => write!(f, "gone in {runs} runs"),
        }?;
        write!(f, "; the original was wrong in {} of {}", self.original.wrong, self.original.runs)?;
        self.took.map_or(Ok(()), |took| write!(f, "; profile and harden took {:.0} s", took.as_secs_f64()))
    }
}
