//! The random walk: at every point each enabled thread is as likely as the others.
//!
//! Cheap and without assumptions; schedules with many switches are far more likely than those with few.

use super::sampler::{Draw, Sampler};
use crate::base::random::Random;
use crate::interface::strategy::{Choice, Point};

/// The random walk. It never ends by itself: give it a budget.
pub type RandomWalk = Sampler<Uniform>;

/// How the random walk draws.
#[derive(Debug, Default)]
pub struct Uniform;

impl Draw for Uniform {
    #[inline]
    fn draw(&mut self, point: &Point<'_>, random: &mut Random) -> Choice {
        let rank = random.below(point.enabled.len());
        point.enabled.nth(rank).map_or(Choice::Abandon, Choice::Run)
    }
}
