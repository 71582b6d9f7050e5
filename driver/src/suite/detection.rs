//! What the race detector has shown of one test so far.

use std::time::Duration;

use explorer::protocol::habits::Feature;
use explorer::protocol::message::Message;
use explorer::runner::watch::Explored;

use super::aims::Aims;
use super::findings::inversions::Inversion;
use super::findings::races::{self, Race};
use super::findings::suppressions::Suppressions;
use super::findings::warnings::Warnings;
use crate::base::error::Failure;
use crate::build::sources::Sources;
use crate::check::exploration::has_ended;
use crate::check::runner::Runner;
use crate::check::sequence::joined;

#[derive(Default)]
pub(super) struct Detection {
    pub(super) suppressions: Suppressions,
    pub(super) races: Vec<Race>,
    pub(super) inversions: Vec<Inversion>,
    pub(super) warnings: Warnings,
    /// The races that no search was aimed at yet.
    pub(super) aims: Aims,
    /// Its runs, if one came to its end. They count in a long test, and if no search has time for that.
    pub(super) ended: Option<Explored>,
    /// How many races its last runs have left unconfirmed.
    unconfirmed: Option<u64>,
    /// Whether it has run at all.
    pub(super) has_run: bool,
}

impl Detection {
    /// Lists the new races and warnings of some runs, and takes known and suppressed races out of their failures. `runner` finds the stacks.
    pub(super) fn add(&mut self, runner: &Runner<'_>, explored: &mut Explored, sources: &Sources<'_>) -> Result<(), Failure> {
        races::add(&mut self.races, runner, explored, &self.suppressions, sources)?;
        self.warnings.add(runner, explored, &self.suppressions, sources)?;
        self.unconfirmed = unconfirmed(explored).next();
        (self.aims, self.has_run) = (Aims::of(explored), true);
        // Nearly all steps of an async test are its runtime's, so a sampler seldom lets the test's own atomics meet.
        if explored.has(Feature::Tasks) && explored.threads > 1 {
            self.aims.add(sources.atomics_of_workspace());
        }
        Ok(())
    }

    /// Keeps the runs that were last added, none of which has failed. Returns how long one took, if one came to its end.
    pub(super) fn keep(&mut self, mut explored: Explored) -> Option<Duration> {
        // A depth-first search takes an execution that was stopped for one that has ended.
        explored.found.coverage.take_if(|covered| explored.timed_out && covered.is_complete());
        has_ended(&explored).then(|| {
            self.ended = self.ended.take().into_iter().chain([explored]).reduce(joined);
            self.aims.execution
        })
    }

    /// Gives the notes of a result one count of the unconfirmed races.
    pub(super) fn note_unconfirmed(&self, explored: &Explored, notes: &mut Vec<String>) {
        let note = |count| Message::Unconfirmed(count).sentence();
        unconfirmed(explored).filter_map(note).for_each(|earlier| notes.retain(|own| *own != earlier));
        notes.extend(self.unconfirmed.and_then(note));
    }
}

fn unconfirmed(explored: &Explored) -> impl Iterator<Item = u64> {
    explored.found.remarks.iter().filter_map(|message| if let Message::Unconfirmed(count) = message { Some(*count) } else { None })
}
