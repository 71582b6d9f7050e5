//! What every format is made from.

use std::collections::BTreeMap;

use model::certificate::LockTitle;
use model::plan::{Lock, Plan};
use model::program::Program;
use model::report::FailureKind;
use proposer::SourceFile;
use serde::{Deserialize, Serialize};

/// All that is known about one program.
#[derive(Clone, Debug, Default)]
pub struct Subject {
    /// Its name.
    pub name: String,
    /// Its code.
    pub program: Program,
    /// Its plan, which the checker accepts; empty if it has none.
    pub plan: Plan,
    /// The second lock may be taken while the first is held.
    pub lock_order: Vec<[LockTitle; 2]>,
    /// What each constraint of `fix` enforces, and the failure that it excludes.
    pub constraints: Vec<[String; 2]>,
    /// The last exploration of the original.
    pub before: Option<Search>,
    /// The last exploration with this plan.
    pub after: Option<Search>,
    /// The source files that were found, by the path that the compiler was given.
    pub sources: BTreeMap<String, SourceFile>,
}

/// The exploration of one build.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Search {
    /// The build's name.
    pub program: String,
    /// Executions that ran to their end.
    pub schedules: u64,
    /// What they cover, in words.
    pub coverage: String,
    /// Whether that is everything.
    pub complete: bool,
    /// Wall time.
    pub seconds: f64,
    /// What limits the result.
    pub notes: Vec<String>,
    /// What passing executions printed.
    pub outcomes: Vec<String>,
    /// What went wrong.
    pub failures: Vec<Finding>,
}

/// One class of failure.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Finding {
    /// Its kind.
    pub kind: FailureKind,
    /// The program's message, or the explorer's.
    pub message: String,
    /// `FILE:LINE`, perhaps with a column; or `?`.
    pub location: String,
    /// In how many executions it was seen.
    pub count: u64,
    /// Further lines.
    pub details: Vec<String>,
    /// The command that reproduces it.
    pub replay: String,
    /// The steps that matter most.
    pub timeline: Vec<Step>,
}

/// One step of a failing schedule.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Step {
    /// From 1.
    pub number: usize,
    /// Who takes it.
    pub thread: u32,
    /// What it does: `read counter`.
    pub action: String,
    /// As [`Finding::location`]; empty if unknown.
    pub location: String,
    /// Whether every sampled continuation fails from here on.
    pub critical: bool,
}

impl Subject {
    pub(crate) fn locks(&self) -> impl Iterator<Item = &Lock> {
        self.plan.locks.iter().filter(|lock| lock.enabled)
    }

    /// The code at a place, without its indentation.
    pub(crate) fn code_at(&self, place: &str) -> Option<&str> {
        let (file, line) = line_of(place)?;
        Some(self.sources.get(file)?.text.lines().nth(line - 1)?.trim())
    }
}

/// The file and line of `FILE:LINE`, `FILE:LINE:COLUMN` or `FILE:LINE (FUNCTION)`.
#[must_use]
pub fn line_of(place: &str) -> Option<(&str, usize)> {
    let at = |(colon, _)| Some((&place[..colon], place[colon + 1..].split([':', ' ']).next()?.parse().ok()?));
    place.match_indices(':').find_map(at).filter(|&(_, line)| line > 0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_form_of_a_place_has_a_line() {
        for place in ["a (1):b.c:7", "a (1):b.c:7:3", "a (1):b.c:7 (ns::f)"] {
            assert_eq!(line_of(place), Some(("a (1):b.c", 7)));
        }
        assert_eq!(["?", "n3 (ns::f)", "a.c:0"].map(line_of), [None; 3]);
    }
}
