//! Records the steps and choices of the current execution, so that a schedule can be written if it fails.
//!
//! If the execution is too long for a schedule, only its latest steps are kept.
//!
//! An execution may begin by repeating the first steps of the previous one (`repeat`), so those stay here until it takes a new step.

use alloc::vec::Vec;
use core::ops::RangeInclusive;

use explorer::interface::replay::{Expected, What};
use explorer::interface::strategy::Step;
use explorer::minimize::Traced;
use explorer::protocol::found::TakenStep;
use explorer::protocol::page::MOST_RECORDED;
use model::event::{EventKind, Range};
use model::ids::{SiteKey, ThreadId};
use model::pair::Rw;

use super::steps::{Recorded, Steps};

/// What is kept of an execution.
#[derive(Default)]
pub(crate) struct Recorder {
    /// Its steps.
    pub(crate) steps: Steps,
    /// How many steps came before these.
    pub(crate) dropped: u64,
    /// Options taken: the number of the step, and the option.
    picks: Vec<(usize, u32)>,
    /// For a replay: by thread, which of its accesses are scheduling points. `None`: those to shared memory.
    pub(crate) points: Option<Vec<Points>>,
}

/// What a replayed schedule says of one thread.
#[derive(Clone, Default)]
pub(crate) struct Points {
    /// Which of its accesses are steps, in ascending order.
    pub(crate) accesses: Vec<u64>,
    /// Those of them that are not atomic, likewise.
    pub(crate) plain: Vec<PlainStep>,
    /// How many steps it has, of all kinds; one more if it runs on to something that is no access after the last.
    pub(crate) steps: usize,
    /// How many of them it has taken.
    pub(crate) taken: usize,
    /// The sites of its accesses that have no number.
    pub(crate) unnumbered_sites: Vec<SiteKey>,
    /// Whether its acquisitions of injected locks have no numbers, so that each is a step.
    pub(crate) unnumbered: bool,
}

/// A step of a replayed schedule that is an access, and not atomic.
#[derive(Clone, Copy)]
pub(crate) struct PlainStep {
    pub(crate) ordinal: u64,
    pub(crate) range: Range,
    pub(crate) rw: Rw,
    pub(crate) site: Option<SiteKey>,
}

impl PlainStep {
    pub(crate) fn of(step: &TakenStep) -> Option<Self> {
        let rw = [Rw::Read, Rw::Write, Rw::Update].into_iter().find(|&rw| EventKind::Access { rw, atomic: false }.code() == step.kind)?;
        Some(Self { ordinal: step.ordinal?, range: step.range.unwrap_or(Range { address: 0, length: 1 }), rw, site: step.site })
    }
}

impl Recorder {
    /// An execution begins that takes the first steps of the one before again, as many as are said. Until then no step of it is asked for.
    pub(crate) fn begin(&mut self) {
        if core::mem::take(&mut self.dropped) > 0 {
            self.keep(0);
        }
        for points in self.points.iter_mut().flatten() {
            points.taken = 0;
        }
    }

    /// The steps of the execution before that may be taken again: up to the first with a choice in it.
    pub(crate) fn repeatable(&self) -> usize {
        self.picks.first().map_or(self.steps.len(), |&(step, _)| step.min(self.steps.len()))
    }

    /// So many steps were taken again.
    pub(crate) fn keep(&mut self, steps: usize) {
        self.steps.truncate(steps);
        self.picks.retain(|&(step, _)| step < steps);
    }

    /// The steps of this execution so far.
    #[inline]
    pub(crate) fn length(&self) -> u64 {
        self.dropped + self.steps.len() as u64
    }

    /// Makes room for a long execution. Drops the older steps once there are too many for a schedule.
    pub(crate) fn make_room(&mut self) {
        const KEPT: usize = 1 << 16;
        if self.steps.len() as u64 > MOST_RECORDED {
            let latest = Vec::from_iter(self.steps.since(self.steps.len() - KEPT));
            self.dropped += (self.steps.len() - KEPT) as u64;
            self.keep(0);
            latest.into_iter().for_each(|step| self.steps.push(step));
        } else if self.steps.len() > KEPT / 4 {
            self.steps.reserve(usize::try_from(MOST_RECORDED).unwrap_or(0) + KEPT);
        }
    }

    pub(crate) fn pick(&mut self, step: usize, option: u32) {
        self.picks.push((step, option));
    }

    /// After an execution of a server: makes its plan the options of the first step.
    pub(crate) fn set_plan(&mut self, words: &[u32]) {
        self.picks.splice(..self.picks.partition_point(|&(step, _)| step == 0), words.iter().map(|&word| (0, word)));
    }

    pub(crate) fn push(&mut self, recorded: Recorded) {
        if let Some(points) = self.points.as_mut().and_then(|points| points.get_mut(recorded.step.thread.index())) {
            points.taken += 1;
        }
        self.steps.push(recorded);
    }

    /// The steps in the form of a schedule; none if some were dropped.
    pub(crate) fn taken(&self) -> Vec<TakenStep> {
        self.first_taken(usize::MAX)
    }

    /// The same, but no more than so many.
    pub(crate) fn first_taken(&self, most: usize) -> Vec<TakenStep> {
        let from = |at| &self.picks[self.picks.partition_point(|&(step, _)| step < at)..];
        let picks = |at| from(at).iter().take_while(|(step, _)| *step == at).map(|&(_, option)| option).collect();
        let taken = |(at, recorded): (usize, Recorded)| {
            let Step { thread, event } = recorded.step;
            let of_code = recorded.is_of_code();
            TakenStep {
                thread,
                kind: event.kind.code(),
                site: event.site,
                ordinal: match event.kind {
                    // Numbers begin at 1: 0 marks an acquisition that is a step in any case.
                    EventKind::Acquire { .. } => recorded.ordinal.or(Some(0)),
                    kind => recorded.ordinal.filter(|_| kind.access().is_some() || ends_timer(kind)),
                },
                range: event.range.filter(|_| of_code),
                picks: picks(at),
            }
        };
        self.steps.since(0).enumerate().take(if self.dropped > 0 { 0 } else { most }).map(taken).collect()
    }

    /// The steps as the minimizer wants them.
    pub(crate) fn traced(&self) -> Vec<Traced> {
        let preempts = self.steps.since(0).map(|step| step.preempts);
        self.taken().iter().zip(preempts).map(|(step, preempts)| Traced { step: expected(step), preempts }).collect()
    }

    /// Whether the thread's acquisitions of injected locks are counted among its accesses.
    pub(crate) fn numbers_acquisitions(&self, thread: ThreadId) -> bool {
        self.points_of(thread).is_none_or(|points| !points.unnumbered)
    }

    /// Whether the thread may have a step without a number at this site. A schedule of an older release has none, and its thread goes on.
    pub(crate) fn may_step_at(&self, thread: ThreadId, site: SiteKey) -> bool {
        self.is_done_with(thread) || self.points_of(thread).is_none_or(|points| points.unnumbered_sites.contains(&site))
    }

    /// Whether this is a replay in which the thread has taken its last step.
    pub(crate) fn is_done_with(&self, thread: ThreadId) -> bool {
        self.points_of(thread).is_some_and(|points| points.taken >= points.steps)
    }

    /// The steps that a replayed schedule has at these accesses of the thread.
    pub(crate) fn plain_steps(&self, thread: ThreadId, ordinals: RangeInclusive<u64>) -> Vec<PlainStep> {
        let plain = self.points_of(thread).map_or(&[][..], |points| &points.plain);
        let first = plain.partition_point(|step| step.ordinal < *ordinals.start());
        plain[first..].iter().take_while(|step| ordinals.contains(&step.ordinal)).copied().collect()
    }

    fn points_of(&self, thread: ThreadId) -> Option<&Points> {
        self.points.as_ref()?.get(thread.index())
    }

    /// Whether the `ordinal`-th access of the thread is a scheduling point in a replay: when the schedule has it as a step;
    /// and any access after the last of the thread's steps, which is where the thread was left standing. `None` when this is
    /// no replay.
    pub(crate) fn wants(&self, thread: ThreadId, ordinal: u64) -> Option<bool> {
        let points = self.points.as_ref()?;
        Some(
            points.get(thread.index()).is_none_or(|points| points.taken >= points.steps || points.accesses.binary_search(&ordinal).is_ok()),
        )
    }
}

/// Whether a step is the end of a sleep or a timeout.
#[inline]
pub(crate) fn ends_timer(kind: EventKind) -> bool {
    kind == EventKind::Sleep || kind.is_timeout()
}

pub(crate) fn expected(step: &TakenStep) -> Expected {
    Expected { thread: step.thread, what: Some(What { kind: step.kind, site: step.site }), picks: step.picks.clone() }
}
