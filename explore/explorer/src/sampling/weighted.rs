//! The random walk weighted by what is left (Zhao et al., ASPLOS 2025): a thread goes on with a probability in proportion to
//! the steps that it, and the threads it has yet to create, still have to do. Schedules are drawn far more evenly than by
//! the plain walk, which runs short threads to their end first.
//!
//! How many steps threads have is learnt: the most that each had in any execution so far. The first one is a plain walk.

use model::event::EventKind;

use super::families::{self, Families};
use super::sampler::{Draw, Sampler};
use crate::base::random::Random;
use crate::base::threads::ByThread;
use crate::interface::strategy::{Choice, Point};

/// The weighted random walk. It never ends by itself: give it a budget.
pub type Weighted = Sampler<Lengths>;

/// What is known of the lengths of threads.
#[derive(Debug, Default)]
pub struct Lengths {
    /// Indexed by thread: the most steps that it had.
    lengths: ByThread<u32>,
    families: Families,
    /// Indexed by thread: its steps in the current execution.
    done: ByThread<u32>,
}

impl Draw for Lengths {
    fn begin(&mut self, _random: &mut Random) {
        self.families.begin(self.lengths.clone());
        self.done = ByThread::default();
    }

    #[inline]
    fn draw(&mut self, point: &Point<'_>, random: &mut Random) -> Choice {
        // A thread's share is never nothing, as it may do more than it did before.
        let weights = || point.enabled.iter().map(|thread| (thread, self.families.left[thread].max(1)));
        let Some(thread) = families::draw(random, weights) else { return Choice::Abandon };
        self.done[thread] += 1;
        self.lengths[thread] = self.lengths[thread].max(self.done[thread]);
        self.families.count_event(thread);
        if let Some(EventKind::Create { child }) = point.event(thread).map(|event| event.kind) {
            self.families.create(thread, child);
        }
        Choice::Run(thread)
    }
}
