//! The one schedule by which the stages of a search divide its limits.
//!
//! A search that has a bound on executions divides only those. Its time is then a safety limit: each stage may use all that is left, and
//! one that runs out sets `timed_out` of the whole result. So the result depends on the machine's speed only if it says so.

use std::time::Duration;

use explorer::target::watch::Explored;

/// The limits of a search, or of one of its stages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Budget {
    pub(crate) executions: Option<u64>,
    pub(crate) time: Option<Duration>,
}

/// A stage that runs beside the ordinary search, which gets what the others leave.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Share {
    /// The first schedules of DPOR, after which a small test is often done.
    Opening,
    /// The schedules near a stored one that no longer fails.
    Nearby,
    /// The one schedule that shows how long a test's executions are.
    Measure,
    /// One of several samplers, with its parts of the time. Each has a bound of its own on executions.
    Sampler { parts: u32, of: u32 },
    /// A pass of `--changed-since` or `--trust`.
    Guided,
    /// Prediction, when executions are long.
    Prediction,
    /// The C11 model. It comes on top of the executions, and may overrun the time by a tenth. The sequential search has used this much.
    WeakMemory { used: Duration },
    /// A sequential search for a failure that the C11 model has found within so many schedules.
    Recheck { schedules: u64 },
}

/// The executions of the opening.
const OPENING: u64 = 100;
/// Those near a stored schedule.
const NEARBY: u64 = 1000;
/// The fewest executions of a recheck: those of the portfolio's own opening.
const LEAST_RECHECK: u64 = 1000;
/// The limits of a stage that comes on top of a search without any.
const DEFAULT: Budget = Budget { executions: Some(50_000), time: Some(Duration::from_secs(10)) };

impl Budget {
    pub(crate) fn new(executions: u64, time: Duration) -> Self {
        Self { executions: Some(executions), time: Some(time) }
    }

    /// What a stage gets of it.
    pub(crate) fn share(self, stage: Share) -> Self {
        let is_unlimited = self.executions.is_none() && self.time.is_none();
        match stage {
            Share::Opening => self.part(|most| most.div_ceil(2), |time| time / 2).at_most(OPENING),
            Share::Nearby => self.part(|most| most, |time| time / 4).at_most(NEARBY),
            Share::Measure => self.part(|most| most, |time| time - time / 10),
            Share::Sampler { parts, of } => self.part(|most| most, |time| time / of * parts),
            Share::Guided => self.part(|most| most.div_ceil(2), |time| time / 2),
            Share::Prediction => self.part(|most| most / 4 * 3, |time| time / 4 * 3),
            Share::WeakMemory { .. } if is_unlimited => DEFAULT,
            Share::WeakMemory { used } => {
                let share = |time: Duration| {
                    let left = time.saturating_sub(used).saturating_add(time / 10);
                    if self.executions.is_some() { left } else { left.min(time / 4) }
                };
                Self { executions: self.executions.map(|most| most.div_ceil(4)), time: self.time.map(share) }
            }
            Share::Recheck { schedules } => Self { time: if is_unlimited { DEFAULT.time } else { self.time }, ..self }
                .at_most(schedules.saturating_mul(4).max(LEAST_RECHECK)),
        }
    }

    fn part(self, of_executions: fn(u64) -> u64, of_time: impl Fn(Duration) -> Duration) -> Self {
        match self.executions {
            Some(most) => Self { executions: Some(of_executions(most)), ..self },
            None => Self { time: self.time.map(of_time), ..self },
        }
    }

    /// The same with no more than so many executions.
    pub(crate) fn at_most(self, executions: u64) -> Self {
        Self { executions: Some(self.executions.map_or(executions, |most| most.min(executions))), ..self }
    }

    /// What a finished stage leaves.
    pub(crate) fn less(self, done: &Explored) -> Self {
        Self { executions: self.executions.map(|most| most.saturating_sub(done.counts.executions())), ..self.after(done.time) }
    }

    /// The same with this much less time.
    pub(crate) fn after(self, used: Duration) -> Self {
        Self { time: self.time.map(|time| time.saturating_sub(used)), ..self }
    }

    /// Whether its time is only a safety limit, so that a stage that runs out of it ends the search.
    pub(crate) fn has_safety_limit(self) -> bool {
        self.executions.is_some() && self.time.is_some()
    }

    /// Whether it has room for so many executions, each of which takes this long. A safety limit decides nothing.
    pub(crate) fn fits(self, executions: u32, each: Duration) -> bool {
        self.executions.is_some() || self.time.is_none_or(|time| time >= each * executions)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SHARES: [Share; 5] = [
        Share::Opening,
        Share::Guided,
        Share::Prediction,
        Share::WeakMemory { used: Duration::from_secs(20) },
        Share::Recheck { schedules: 300 },
    ];

    /// The executions and seconds of each stage; 0 for no limit.
    fn shares(executions: Option<u64>, seconds: Option<u64>) -> [(u64, u64); 5] {
        let whole = Budget { executions, time: seconds.map(Duration::from_secs) };
        SHARES.map(|stage| whole.share(stage)).map(|share| (share.executions.unwrap_or(0), share.time.unwrap_or_default().as_secs()))
    }

    #[test]
    fn without_a_bound_on_executions_the_time_is_divided() {
        assert_eq!(shares(None, Some(80)), [(100, 40), (0, 40), (0, 60), (0, 20), (1200, 80)]);
        assert_eq!(shares(None, None), [(100, 0), (0, 0), (0, 0), (50_000, 10), (1200, 10)]);
    }

    #[test]
    fn with_a_bound_on_executions_a_stage_has_all_the_time_that_is_left() {
        assert_eq!(shares(Some(400), Some(80)), [(100, 80), (200, 80), (300, 80), (100, 60 + 8), (400, 80)]);
        assert_eq!(shares(Some(400), None), [(100, 0), (200, 0), (300, 0), (100, 0), (400, 0)]);
    }
}
