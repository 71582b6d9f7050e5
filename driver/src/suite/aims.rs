//! Aims some schedules at each data race that the detector has found, to show what it breaks.

use std::time::{Duration, Instant};

use explorer::guided::Guidance;
use explorer::protocol::habits::Request;
use explorer::protocol::machine::Pace;
use explorer::runner::watch::Explored;
use explorer::select::config::Name;
use model::ids::SiteKey;

use super::findings::races;
use crate::base::error::Failure;
use crate::check::budget::Share;
use crate::check::exploration::{self, MOST_STEPS};
use crate::check::runner::Runner;

#[derive(Default)]
pub(super) struct Aims {
    races: Vec<Vec<SiteKey>>,
    /// How long one execution took under the detector.
    pub(super) execution: Duration,
}

impl Aims {
    pub(super) fn of(detected: &Explored) -> Self {
        let mut races = Vec::new();
        for mut sites in detected.found.failures.iter().filter_map(races::sites).map(Vec::from) {
            sites.sort_unstable();
            races.extend((!races.contains(&sites)).then_some(sites));
        }
        Self { races, execution: detected.time / u32::try_from(detected.counts.schedules.max(1)).unwrap_or(u32::MAX) }
    }

    /// Also aims at these sites, as if they were of one race.
    pub(super) fn add(&mut self, sites: Vec<SiteKey>) {
        self.races.extend((!sites.is_empty()).then_some(sites));
    }

    /// Divides the time of a runner among the races. Returns the first search that fails.
    pub(super) fn search(&self, runner: &Runner<'_>) -> Result<Option<Explored>, Failure> {
        // A longer schedule would be stored as its seed, which does not say where it was aimed.
        let setup = runner.setup().by(Name::Pos).cut_at(MOST_STEPS).at(Pace::Busy).with(Request::StopsAtOnce);
        let begin = Instant::now();
        for (sites, races) in self.races.iter().zip((1..=u32::try_from(self.races.len()).unwrap_or(0)).rev()) {
            let share = runner.budget().after(begin.elapsed()).share(Share::Aim { races, execution: self.execution });
            if share.time == Some(Duration::ZERO) || runner.is_stopped() {
                break;
            }
            let runner = runner.asking(setup.clone()).within(share);
            let aimed = runner.guided(&runner.setup, &Guidance::aimed_at(sites))?;
            if exploration::fails(&aimed) {
                return Ok(Some(aimed));
            }
        }
        Ok(None)
    }
}
