//! The two steps in which `profile` finds sets of correlated variables.
//!
//! The first third of the runs count which variables are accessed together; runs already in the profile count toward that third. Then the
//! sets are chosen, and the remaining runs track each set as one variable. With a single run, tracking starts with the next command.

use std::fs;
use std::path::Path;

use inference::Thresholds;
use inference::paper::correlate::{self, Candidates, Subject};
use model::correlation::encode_watched;
use model::profile::Evidence;
use profiler::ProfileError;
use profiler::perturb::{Watching, watch_list};

/// How many runs each step has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Steps {
    /// Runs of this command that only count.
    pub counting: u32,
    /// Runs that watch.
    pub watching: u32,
}

impl Steps {
    /// Divides the runs of one command, where the profile has some already.
    pub(crate) fn of(runs: u32, known: usize) -> Self {
        let known = u32::try_from(known).unwrap_or(u32::MAX);
        let counting = runs.div_ceil(3).saturating_sub(known);
        Self { counting, watching: runs - counting }
    }
}

/// Chooses the sets to watch, and writes the watch list for processes that record into `folder`.
pub(crate) fn choose(
    subject: &Subject,
    evidence: &Evidence,
    thresholds: &Thresholds,
    folder: &Path,
) -> Result<(Candidates, Watching), ProfileError> {
    let candidates = correlate::candidates(subject, evidence, thresholds);
    if candidates.sets.is_empty() {
        return Ok((candidates, Watching::Nothing));
    }
    let path = watch_list(folder);
    fs::write(&path, encode_watched(&candidates.watched)).map_err(|error| ProfileError::Write { path, error })?;
    Ok((candidates, Watching::Sets))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_third_of_the_runs_counts_unless_earlier_ones_have() {
        for (runs, known, counting) in [(20, 0, 7), (20, 2, 5), (20, 40, 0), (1, 0, 1), (1, 1, 0), (2, 0, 1), (5, 0, 2)] {
            assert_eq!(Steps::of(runs, known), Steps { counting, watching: runs - counting }, "{runs} runs, {known} known");
        }
    }
}
