//! Splits the schedule tree near its root: a depth-first search that stops after a given number of branching points, and records the
//! subtree that starts there.
//!
//! Above that depth every thread is tried, unless it is in the sleep set or beyond the bound. So no subtree ever needs a backtracking point
//! above its root, and any search can explore each independently.

use alloc::vec::Vec;

use model::report::Coverage;

use super::depth_first::{DepthFirst, Extent};
use crate::interface::divergence::Divergence;
use crate::interface::strategy::{Choice, Counts, Ending, Outcome, Pick, Point, Step, Strategy};
use crate::tree::subtree::Subtree;

/// Divides the tree of schedules.
#[derive(Debug)]
pub struct Frontier {
    search: DepthFirst,
    branchings: usize,
    found: Vec<Subtree>,
    /// How many were found before the current execution.
    before: usize,
    /// Without executions that were given up at a subtree.
    counts: Counts,
}

impl Frontier {
    /// Divides what begins with a subtree's steps, after so many points with anything to choose.
    #[must_use]
    pub fn new(extent: Extent, subtree: Subtree, branchings: usize) -> Self {
        let search = DepthFirst::below(extent, subtree);
        Self { search, branchings, found: Vec::new(), before: 0, counts: Counts::default() }
    }
}

impl Strategy for Frontier {
    fn begin(&mut self) -> bool {
        self.before = self.found.len();
        self.search.begin()
    }

    fn choose(&mut self, point: &Point<'_>) -> Choice {
        // The last branch is complete when its step is known, that is at the next new point.
        if self.search.branchings() == Some(self.branchings) {
            self.found.push(self.search.here());
            return Choice::Abandon;
        }
        self.search.choose(point)
    }

    fn pick(&mut self, pick: &Pick<'_>) -> u32 {
        self.search.pick(pick)
    }

    fn executed(&mut self, step: &Step) {
        self.search.executed(step);
    }

    fn end(&mut self, ending: &Ending<'_>) {
        self.search.end(ending);
        if self.found.len() == self.before {
            self.counts.add(if self.search.divergence().is_some() { Outcome::Diverged } else { ending.outcome });
        }
    }

    fn counts(&self) -> Counts {
        self.counts
    }

    fn coverage(&self) -> Coverage {
        Coverage::Partial(self.counts.schedules)
    }

    fn left(&self) -> Vec<Subtree> {
        self.found.clone()
    }

    fn is_limited(&self) -> bool {
        self.search.is_limited()
    }

    fn divergence(&self) -> Option<Divergence> {
        self.search.divergence()
    }
}
