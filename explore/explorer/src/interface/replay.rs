//! Follows a given schedule.
//!
//! *Strict* replay stops at the first step that differs from the schedule, and reports the expected and the actual one ([`Divergence`]).
//! *Tolerant* replay, which the minimizer uses, runs the default thread wherever the scheduled one is not enabled. After the last step both
//! continue with the default thread, since the last step of a failing schedule often never completed.

use alloc::vec::Vec;

use model::ids::ThreadId;

use super::strategy::{Choice, Counts, Ending, Outcome, Pick, Point, Strategy};

pub use super::divergence::Divergence;
pub use crate::base::step::What;

/// One step of a schedule to follow.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Expected {
    /// Who performs it.
    pub thread: ThreadId,
    /// What it does, where that is known.
    pub what: Option<What>,
    /// The options taken in it, in order.
    pub picks: Vec<u32>,
}

/// What to do where the schedule cannot be followed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Discipline {
    /// Stop, and say where.
    Strict,
    /// Go on with the default thread.
    Tolerant,
}

/// Follows a schedule, once.
#[derive(Debug)]
pub struct Replay {
    steps: Vec<Expected>,
    discipline: Discipline,
    at: usize,
    picked: usize,
    begun: bool,
    divergence: Option<Divergence>,
    counts: Counts,
}

impl Replay {
    /// A replay of these steps.
    #[must_use]
    pub fn new(steps: Vec<Expected>, discipline: Discipline) -> Self {
        Self { steps, discipline, at: 0, picked: 0, begun: false, divergence: None, counts: Counts::default() }
    }
}

impl Strategy for Replay {
    fn begin(&mut self) -> bool {
        !core::mem::replace(&mut self.begun, true)
    }

    fn choose(&mut self, point: &Point<'_>) -> Choice {
        let default = point.default_thread().map_or(Choice::Abandon, Choice::Run);
        let Some(expected) = self.steps.get(self.at) else { return default };
        let fits = point.enabled.contains(expected.thread)
            && expected.what.is_none_or(|what| point.event(expected.thread).map(What::of) == Some(what));
        let choice = match self.discipline {
            _ if fits => Choice::Run(expected.thread),
            Discipline::Strict => {
                self.divergence = Some(Divergence::at(self.at as u64, expected.thread, expected.what, point));
                return Choice::Diverged;
            }
            Discipline::Tolerant if point.enabled.contains(expected.thread) => Choice::Run(expected.thread),
            Discipline::Tolerant => default,
        };
        self.at += 1;
        self.picked = 0;
        choice
    }

    fn pick(&mut self, pick: &Pick<'_>) -> u32 {
        let taken = self.at.checked_sub(1).and_then(|at| self.steps.get(at)).and_then(|step| step.picks.get(self.picked));
        self.picked += 1;
        taken.copied().unwrap_or(0).min(pick.options().saturating_sub(1))
    }

    fn end(&mut self, ending: &Ending<'_>) {
        self.counts.add(if self.divergence.is_some() { Outcome::Diverged } else { ending.outcome });
    }

    fn counts(&self) -> Counts {
        self.counts
    }

    fn divergence(&self) -> Option<Divergence> {
        self.divergence
    }
}
