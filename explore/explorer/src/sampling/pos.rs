//! Partial order sampling (Yuan, Yang, Gu, CAV 2018): a random priority for each pending event, and a new one for every
//! pending event that conflicts with the one performed. Partial orders are drawn more evenly than by the random walk.

use model::event::{Event, EventKind};

use super::sampler::{Draw, Sampler};
use crate::base::dependence::dependent;
use crate::base::random::Random;
use crate::base::threads::{ByThread, ThreadSet};
use crate::interface::strategy::{Choice, Point};

/// Partial order sampling. It never ends by itself: give it a budget.
pub type Pos = Sampler<Priorities>;

/// The priorities of pending events.
#[derive(Debug, Default)]
pub struct Priorities {
    /// Indexed by thread: the priority of its pending event.
    priorities: ByThread<u64>,
    /// The threads whose pending event has a priority.
    drawn: ThreadSet,
}

impl Priorities {
    /// Runs the enabled thread with the highest priority. The pending events that `conflict` with its own get new ones, and all do after a yield.
    #[inline]
    pub(super) fn run_highest(&mut self, point: &Point<'_>, random: &mut Random, conflict: impl Fn(&Event, &Event) -> bool) -> Choice {
        let mut best = None;
        for thread in point.enabled.iter() {
            let priority = &mut self.priorities[thread];
            if !self.drawn.contains(thread) {
                *priority = random.next_u64();
                self.drawn.insert(thread);
            }
            if best.is_none_or(|(highest, _)| *priority > highest) {
                best = Some((*priority, thread));
            }
        }
        let Some((_, chosen)) = best else { return Choice::Abandon };
        self.drawn.remove(chosen);
        let Some(event) = point.event(chosen) else { return Choice::Run(chosen) };
        for thread in self.drawn.iter() {
            if point.event(thread).is_none_or(|other| event.kind.is_yield() || conflict(event, other)) {
                self.drawn.remove(thread);
            }
        }
        Choice::Run(chosen)
    }
}

impl Draw for Priorities {
    fn begin(&mut self, _random: &mut Random) {
        self.drawn = ThreadSet::EMPTY;
    }

    /// The end of the process conflicts with all events, and would come early in all schedules if each of them had it drawn anew: it keeps
    /// its first draw.
    #[inline]
    fn draw(&mut self, point: &Point<'_>, random: &mut Random) -> Choice {
        self.run_highest(point, random, |event, other| other.kind != EventKind::ExitProcess && dependent(event, other))
    }
}
