//! Samples schedules similar to one that no longer replays. The threads run in the same order, each turn for about as many steps.
//!
//! A switch is likeliest when a thread reaches the event at which the old schedule switched away from it. That event is recognizable
//! because site keys survive unrelated edits.

use alloc::vec::Vec;

use crate::base::random::Random;
use crate::interface::replay::{Expected, What};
use crate::interface::strategy::{Choice, Counts, Ending, Pick, Point, Strategy};

/// Consecutive steps of one thread.
#[derive(Debug)]
struct Turn {
    steps: Vec<Expected>,
    /// The thread's next step after them.
    before: Option<What>,
}

/// The sampler.
#[derive(Debug)]
pub struct Nearby {
    turns: Vec<Turn>,
    random: Random,
    turn: usize,
    /// The steps of this turn so far, and the picks of the last.
    taken: usize,
    picked: usize,
    /// By how many steps this turn may be shorter.
    slack: usize,
    counts: Counts,
}

impl Nearby {
    /// One for these steps.
    #[must_use]
    pub fn new(steps: &[Expected], seed: u64) -> Self {
        let mut later = steps;
        let turn = |own: &[Expected]| {
            later = &later[own.len()..];
            Turn { steps: own.to_vec(), before: later.iter().find(|step| step.thread == own[0].thread).and_then(|step| step.what) }
        };
        let turns = steps.chunk_by(|one, next| one.thread == next.thread).map(turn).collect();
        Self { turns, random: Random::new(seed), turn: 0, taken: 0, picked: 0, slack: 0, counts: Counts::default() }
    }

    fn start(&mut self, turn: usize) {
        (self.turn, self.taken, self.slack) = (turn, 0, self.random.next_u64().trailing_zeros() as usize);
    }
}

impl Strategy for Nearby {
    fn begin(&mut self) -> bool {
        self.start(0);
        true
    }

    fn choose(&mut self, point: &Point<'_>) -> Choice {
        while let Some(Turn { steps, before }) = self.turns.get(self.turn) {
            let thread = steps[0].thread;
            let has_arrived = || point.event(thread).map(What::of) == *before;
            let is_due = self.taken + self.slack >= steps.len();
            if point.enabled.contains(thread) && !(is_due && self.random.below(16) < if has_arrived() { 15 } else { 3 }) {
                (self.taken, self.picked) = (self.taken + 1, 0);
                return Choice::Run(thread);
            }
            self.start(self.turn + 1);
        }
        point.default_thread().map_or(Choice::Abandon, Choice::Run)
    }

    fn pick(&mut self, pick: &Pick<'_>) -> u32 {
        let step = self.turns.get(self.turn).and_then(|turn| turn.steps.get(self.taken.checked_sub(1)?));
        self.picked += 1;
        step.and_then(|step| step.picks.get(self.picked - 1)).map_or(0, |&option| option.min(pick.options().saturating_sub(1)))
    }

    fn end(&mut self, ending: &Ending<'_>) {
        self.counts.add(ending.outcome);
    }

    fn counts(&self) -> Counts {
        self.counts
    }
}
