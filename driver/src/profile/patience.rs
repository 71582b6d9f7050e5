//! The default time limit of a profiling run. It adapts to the longest passing run, so that a hang in a fast test does not cost a minute.

use std::time::Duration;

/// The limit until a run has passed, and the most afterwards.
const LONGEST: Duration = Duration::from_secs(60);
/// A run may take so many times as long as the longest that passed, since their delays and schedules differ.
const SPREAD: u32 = 20;
/// What a busy machine may add to a run of any length.
const SLACK: Duration = Duration::from_secs(5);

/// A command that has no limit yet counts as hung when it has been silent for so long.
pub(super) const SILENCE: Duration = Duration::from_secs(300);

/// The passing runs so far.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Patience {
    longest: Option<Duration>,
}

impl Patience {
    pub(super) fn passed_in(&mut self, time: Duration) {
        self.longest = self.longest.max(Some(time));
    }

    pub(super) fn limit(self) -> Duration {
        self.limit_of_command().map_or(LONGEST, |limit| LONGEST.min(limit))
    }

    /// A suite may take hours, so it has no limit until it has passed.
    pub(super) fn limit_of_command(self) -> Option<Duration> {
        self.longest.map(|longest| longest * SPREAD + SLACK)
    }
}

#[cfg(test)]
mod tests;
