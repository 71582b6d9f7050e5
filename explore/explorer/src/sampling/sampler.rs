//! The code common to all samplers, the strategies that draw each schedule at random.
//!
//! A sampler never ends by itself, and reports only the number of schedules as its coverage. The seed decides all its choices, including
//! those within a step.

use alloc::vec::Vec;

use model::report::Estimate;

use super::classes::Classes;
use crate::base::fairness::Fairness;
use crate::base::random::Random;
use crate::interface::strategy::{Choice, Counts, Ending, Outcome, Pick, Point, Step, Strategy};
use crate::tree::sketch::Class;

/// How the threads of a schedule are drawn.
pub trait Draw {
    /// A schedule begins.
    fn begin(&mut self, _random: &mut Random) {}

    /// Who goes on from this point: an enabled thread.
    fn draw(&mut self, point: &Point<'_>, random: &mut Random) -> Choice;

    /// The step was performed.
    fn executed(&mut self, _step: &Step) {}

    /// The schedule is over.
    fn end(&mut self, _random: &mut Random) {}
}

/// A sampler. It never ends by itself: give it a budget.
#[derive(Debug)]
pub struct Sampler<D> {
    draw: D,
    random: Random,
    fairness: Fairness,
    classes: Classes,
    counts: Counts,
}

impl<D: Draw> Sampler<D> {
    /// A sampler of this seed.
    pub(crate) fn drawing(seed: u64, draw: D) -> Self {
        Self { draw, random: Random::new(seed), fairness: Fairness::new(seed), classes: Classes::default(), counts: Counts::default() }
    }
}

impl<D: Draw + Default> Sampler<D> {
    /// The sampler of this seed.
    #[must_use]
    pub fn new(seed: u64) -> Self {
        Self::drawing(seed, D::default())
    }
}

impl<D: Draw> Strategy for Sampler<D> {
    fn begin(&mut self) -> bool {
        self.draw.begin(&mut self.random);
        self.fairness.begin();
        self.classes.begin();
        true
    }

    #[inline]
    fn choose(&mut self, point: &Point<'_>) -> Choice {
        self.fairness.overrule(point.enabled).map_or_else(|| self.draw.draw(point, &mut self.random), Choice::Run)
    }

    fn pick(&mut self, pick: &Pick<'_>) -> u32 {
        let option = self.random.below(pick.options());
        self.classes.picked(option);
        option
    }

    #[inline]
    fn executed(&mut self, step: &Step) {
        self.classes.executed(step.thread, &step.event);
        self.draw.executed(step);
    }

    fn end(&mut self, ending: &Ending<'_>) {
        self.counts.add(ending.outcome);
        if ending.outcome == Outcome::Passed {
            self.fairness.passed();
        }
        self.classes.end();
        self.draw.end(&mut self.random);
    }

    fn learnt(&mut self) -> bool {
        // Schedules with other points are of other classes.
        self.classes = Classes::default();
        self.fairness.forget();
        true
    }

    fn estimate(&self) -> Option<Estimate> {
        self.classes.unseen().map(Estimate::Unseen)
    }

    fn sketch(&self) -> Vec<Class> {
        self.classes.sketch()
    }

    fn counts(&self) -> Counts {
        self.counts
    }
}
