//! The second half of an experiment's search: directed executions that interleave each suspect pair.
//!
//! Random schedules seldom interleave a given pair of a long test. Every build's search ends with these executions, so a repair is tested
//! in the same way that its failure was found.

use std::cell::RefCell;
use std::collections::BTreeSet;

use explorer::protocol::setup::{End, Setup};
use explorer::runner::watch::Explored;
use model::ids::SiteKey;

use super::rounds::Rounds;
use crate::base::error::Failure;
use crate::check::exploration::fails;
use crate::check::prediction::force;
use crate::check::runner::Runner;
use crate::check::sequence::followed_by;

/// Pairs by their frontiers, the riskiest first, and what became of them.
#[derive(Default)]
pub(crate) struct Forcing {
    pub(crate) pairs: Vec<[SiteKey; 2]>,
    reached: RefCell<BTreeSet<[SiteKey; 2]>>,
}

impl Forcing {
    pub(crate) fn of(pairs: Vec<[SiteKey; 2]>) -> Self {
        Self { pairs, reached: RefCell::default() }
    }

    /// Continues a search that has this `end`, unless it was complete, has found what it looks for, samples its steps, or saw no execution end.
    pub(crate) fn after(&self, rounds: &Rounds<'_>, runner: &Runner<'_>, end: End, searched: Explored) -> Result<Explored, Failure> {
        let has_found = end == End::FirstFailure && fails(&searched);
        if self.pairs.is_empty()
            || rounds.samples_steps.get()
            || searched.counts.schedules == 0
            || has_found
            || searched.is_exhaustive()
            || runner.is_stopped()
        {
            return Ok(searched);
        }
        let setup = Setup { shared: searched.found.shared.clone(), ..runner.setup().under(searched.habits()).until(end) };
        let forced =
            rounds.spend(&runner.asking(setup), rounds.directed(), |runner| force(runner, &self.pairs, &mut self.reached.borrow_mut()))?;
        let mut both = followed_by(&searched, forced);
        both.found.coverage = searched.found.coverage;
        Ok(both)
    }

    /// The pairs that no directed execution has interleaved.
    pub(crate) fn unreached(&self) -> Vec<[SiteKey; 2]> {
        self.pairs.iter().copied().filter(|pair| !self.reached.borrow().contains(pair)).collect()
    }
}
