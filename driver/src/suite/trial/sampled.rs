//! Searches a long test with random schedules in which only a sample of the steps are scheduling points, so that more schedules fit.

use std::time::{Duration, Instant};

use model::memory::MemoryModel;

use super::{Judged, Trial};
use crate::check::budget::Part;
use crate::check::exploration::{cut, fails, has_ended};
use crate::check::plan::{Goal, Length, MANY, Observations};
use crate::check::search;

impl Trial<'_> {
    /// Takes a part of this time, and the rest too if only sampled schedules come to their end.
    pub(super) fn search_sampled(&mut self, time: Duration, round: u64) -> Judged {
        let (begin, part) = (Instant::now(), Part::Sampled { is_only: self.detection.execution.is_none() }.of(time));
        if self.length.is_short() || self.options.memory_model == MemoryModel::C11 || self.detection.fits(time / MANY) {
            return Ok(None);
        }
        match self.sample(part, round)? {
            None if self.sampled.is_some() && self.detection.execution.is_none() && !self.is_over => {
                self.sample(time.saturating_sub(begin.elapsed()), round + 1)
            }
            judged => Ok(judged),
        }
    }

    fn sample(&mut self, time: Duration, round: u64) -> Judged {
        let (begin, setup) = (Instant::now(), self.setup(round).with(self.learned));
        let mut seen = Observations::new(Goal::SampledTest, setup.clone(), self.options.memory_model);
        seen.length = Length::Unknown;
        let explored = search::resume(&self.runner(setup, time), &mut seen)?.into_result()?;
        if self.learn(&explored) {
            return self.sample(time.saturating_sub(begin.elapsed()), round);
        }
        if has_ended(&explored) {
            let sampled = self.sampled.get_or_insert_default();
            sampled.schedules += explored.counts.schedules - cut(&explored);
            sampled.seconds += explored.time.as_secs_f64();
        }
        // Without an end, the ordinary search can tell more of what keeps the test from it.
        if has_ended(&explored) || fails(&explored) { self.take(explored, time) } else { Ok(None) }
    }
}
