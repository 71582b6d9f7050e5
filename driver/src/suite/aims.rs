//! Aims some schedules at each data race that the detector has found, to show what it breaks.

use std::time::{Duration, Instant};

use explorer::guided::Guidance;
use explorer::strategy::config::{Config, Name};
use explorer::target::page::{BUSY, STOPS_AT_ONCE};
use explorer::target::setup::{MostSteps, Setup};
use explorer::target::watch::{Explored, Limits};
use model::ids::SiteKey;

use super::findings::races;
use crate::base::error::Failure;
use crate::check::exploration::{self, MOST_STEPS, Task};

/// The schedules for each race.
const RUNS: u64 = 64;

#[derive(Default)]
pub(super) struct Aims {
    races: Vec<[SiteKey; 2]>,
    /// How long one execution took under the detector.
    pub(super) execution: Duration,
}

impl Aims {
    pub(super) fn of(detected: &Explored) -> Self {
        let mut races = Vec::new();
        for mut sites in detected.found.failures.iter().filter_map(races::sites) {
            sites.sort_unstable();
            races.extend((!races.contains(&sites)).then_some(sites));
        }
        Self { races, execution: detected.time / u32::try_from(detected.counts.schedules.max(1)).unwrap_or(u32::MAX) }
    }

    /// Divides the time of a task among the races. Returns the first search that fails.
    pub(super) fn search(&self, task: &Task<'_>) -> Result<Option<Explored>, Failure> {
        let setup = Setup {
            strategy: Config { name: Name::Pos, executions: Some(RUNS), ..task.setup.strategy },
            // A longer schedule would be stored as its seed, which does not say where it was aimed.
            steps: MostSteps::Number(MOST_STEPS),
            habits: task.setup.habits | BUSY | STOPS_AT_ONCE,
            ..task.setup.clone()
        };
        let (begin, time) = (Instant::now(), task.limits.whole.unwrap_or(Duration::MAX));
        for (sites, later) in self.races.iter().zip((0..u32::try_from(self.races.len()).unwrap_or(0)).rev()) {
            let left = time.saturating_sub(begin.elapsed());
            if left.is_zero() || (task.limits.stop)() {
                break;
            }
            // If time is short, the first races get a few schedules, rather than each a part of one.
            let limits = Limits { whole: Some((left / (later + 1)).max(self.execution * 3).min(left)), ..task.limits };
            let aimed = exploration::guided(&Task { setup: &setup, limits, ..*task }, &Guidance::aimed_at(sites))?;
            if exploration::fails(&aimed) {
                return Ok(Some(aimed));
            }
        }
        Ok(None)
    }
}
