//! What a comparison of two builds by `check` shows about a bug. Kernels, mutants and published bugs share this rule.

use std::fmt;

use anyhow::{Context, Result};
use model::report::{Build, CheckResult, Coverage, Report};
use serde::{Deserialize, Serialize};

/// Schedules without a failure that are asked of a small program whose search is not exhaustive.
pub(crate) const LEAST_SAMPLE: u64 = 10_000;

/// The result of one build.
pub(crate) fn result(report: &Report, build: Build) -> Result<CheckResult> {
    let found = report.results.iter().find(|result| result.build == build);
    found.cloned().with_context(|| format!("the report has no result for the {build} build"))
}

/// The failures of a result, in a few words.
#[must_use]
pub(crate) fn words(result: &CheckResult) -> String {
    if result.failures.is_empty() {
        return "no failure".to_owned();
    }
    let each: Vec<String> = result.failures.iter().map(|failure| format!("{} at {}", failure.kind, failure.location)).collect();
    each.join(", ")
}

/// What became of a bug.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Verdict {
    /// The original fails, and the hardened build does not in a search that is exhaustive or large enough.
    Suppressed,
    /// The hardened build fails.
    Left,
    /// Neither build fails.
    NotReproduced,
    /// The original fails, and too few schedules of the hardened build were explored to tell.
    Unconfirmed,
    /// `profile`, `harden` or `check` gave no result.
    Error,
}

impl Verdict {
    /// A search that is not exhaustive must run `least` schedules to their end, and three times as many as the original needed to fail.
    #[must_use]
    pub(crate) fn of(original: &CheckResult, hardened: &CheckResult, least: u64) -> Self {
        let needed = original.failures.iter().map(|failure| failure.first.unwrap_or(1)).min();
        let finished = hardened.schedules.saturating_sub(hardened.cut);
        match needed {
            _ if !hardened.failures.is_empty() => Self::Left,
            None => Self::NotReproduced,
            Some(needed) if hardened.coverage == Coverage::All || finished >= least.max(3 * needed) => Self::Suppressed,
            Some(_) => Self::Unconfirmed,
        }
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Suppressed => "suppressed",
            Self::Left => "left",
            Self::NotReproduced => "not reproduced",
            Self::Unconfirmed => "unconfirmed",
            Self::Error => "error",
        })
    }
}
