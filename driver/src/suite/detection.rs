//! What the race detector has shown of one test so far.

use std::time::Duration;

use explorer::target::watch::Explored;

use super::aims::Aims;
use super::inversions::Inversion;
use super::portable::Portable;
use super::races::{self, Race};
use super::suppressions::Suppressions;
use crate::base::error::Failure;
use crate::build::sources::Sources;
use crate::check::exploration::{Task, has_ended};

#[derive(Default)]
pub(super) struct Detection {
    pub(super) suppressions: Suppressions,
    pub(super) races: Vec<Race>,
    pub(super) inversions: Vec<Inversion>,
    /// The races that no search was aimed at yet.
    pub(super) aims: Aims,
    /// Its last runs, if one came to its end. They count if no search has time for that.
    pub(super) ended: Option<Portable<Explored>>,
    /// How long one of those took.
    execution: Option<Duration>,
}

impl Detection {
    /// Lists the new races of some runs, and takes the known and the suppressed ones out of their failures. `task` finds the stacks.
    pub(super) fn add(&mut self, task: &Task<'_>, explored: &mut Explored, sources: &Sources<'_>) -> Result<(), Failure> {
        explored.found.failures.retain(|found| !races::is_among(found, &self.races, sources));
        self.races.extend(races::of(task, explored, &self.suppressions, sources)?);
        self.aims = Aims::of(explored);
        Ok(())
    }

    /// Keeps the runs that were last added, none of which has failed.
    pub(super) fn keep(&mut self, mut explored: Explored) {
        // A depth-first search takes an execution that was stopped for one that has ended.
        explored.found.coverage.take_if(|covered| explored.timed_out && covered.is_complete());
        if has_ended(&explored) {
            (self.execution, self.ended) = (Some(self.aims.execution), Some(explored.into()));
        }
    }

    /// Whether one run is known to end within this time.
    pub(super) fn fits(&self, time: Duration) -> bool {
        self.execution.is_some_and(|one| one < time)
    }
}
