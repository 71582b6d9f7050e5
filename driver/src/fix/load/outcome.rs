//! The result of a repair under a load.

use super::tally::Runs;
use crate::harden::Hardened;

/// What the load has shown of the file that was written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Verdict {
    /// It passed every run, and chance does not explain that.
    Repaired,
    /// It passed every run, but these were too few, or the original fails too seldom.
    TooFewRuns,
    /// It passed every run, but fails if threads pause outside of its locks. They may only make the failure rare.
    Hidden,
    /// It still fails, or no file was written.
    Left,
}

/// One candidate that ran.
#[derive(Clone, Debug)]
pub struct Attempt {
    /// Its locks, for people.
    pub title: String,
    /// Its runs.
    pub runs: Runs,
    /// What they have shown.
    pub verdict: Verdict,
}

/// The result of [`repair`](super::repair).
#[derive(Clone, Debug)]
pub struct Hotfix {
    /// The runs of the original.
    pub original: Runs,
    /// Whether all runs were made under the recorder, since plain ones pass.
    pub is_recorded: bool,
    /// The best candidate, unless none has passed a run.
    pub written: Option<(Attempt, Hardened)>,
    /// The other candidates.
    pub others: Vec<Attempt>,
    /// Whether the time ended, or the user interrupted the search.
    pub was_stopped: bool,
}

impl Hotfix {
    /// That of the file which was written.
    #[must_use]
    pub fn verdict(&self) -> Verdict {
        self.written.as_ref().map_or(Verdict::Left, |(attempt, _)| attempt.verdict)
    }
}
