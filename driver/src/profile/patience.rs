//! How long a run may take if the user has set no limit. A test that has been timed is not given a minute for each hang.

use std::time::Duration;

/// The limit until a run has passed, and the most afterwards.
const LONGEST: Duration = Duration::from_secs(60);
/// A run may take so many times as long as the longest that passed, since their delays and schedules differ.
const SPREAD: u32 = 20;
/// What a busy machine may add to a run of any length.
const SLACK: Duration = Duration::from_secs(5);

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
        self.longest.map_or(LONGEST, |longest| LONGEST.min(longest * SPREAD + SLACK))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_limit_follows_the_longest_passing_run() {
        let after = |milliseconds: &[u64]| {
            let mut patience = Patience::default();
            milliseconds.iter().for_each(|&time| patience.passed_in(Duration::from_millis(time)));
            patience.limit().as_secs()
        };
        assert_eq!([after(&[]), after(&[1]), after(&[500, 1]), after(&[10_000])], [60, 5, 15, 60]);
    }
}
