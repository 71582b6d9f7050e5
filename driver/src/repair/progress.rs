//! The repair loop: take a failure, add a candidate against it and explore, until none is left; then take each candidate away again to see
//! whether it is needed.
//!
//! A candidate is a constraint for a hardened program, or an edit for a source patch.

use explorer::target::found::FoundFailure;
use explorer::target::watch::Explored;

use super::searches::Conditions;
use crate::base::error::Failure;
use crate::check::budget::Budget;
use crate::check::causes::{Class, Classes};

/// A search shows that a failure is gone if it runs so many times the executions that found it.
pub(crate) const EFFORT: u64 = 3;

/// A failure, with the search that has found it.
pub(crate) struct Failing<'b> {
    pub(crate) class: Class,
    pub(crate) found: &'b FoundFailure,
    pub(crate) explored: &'b Explored,
}

/// Some candidates in the order of their addition, and the program with them, explored.
pub(crate) struct State<R: Repair> {
    pub(crate) added: Vec<R::Candidate>,
    pub(crate) build: R::Build,
}

/// One kind of repair. On an error, the loop leaves the last state that it has reached.
pub(crate) trait Repair: Sized {
    type Candidate;
    type Build;

    fn conditions(&self) -> Conditions<'_>;

    /// The failures that a build has shown so far.
    fn failures<'b>(&self, build: &'b Self::Build) -> Result<Vec<Failing<'b>>, Failure>;

    /// Whether a further candidate is to be tried against the failures of a class.
    fn is_open(&self, state: &State<Self>, class: &Class) -> bool;

    /// Proposes against a failure and explores. Returns the next state, if there is one. A failure that has no candidate left is given up.
    fn attempt(&mut self, state: &State<Self>, failing: &Failing<'_>) -> Result<Option<State<Self>>, Failure>;

    /// Builds and explores without the candidates that have these indices, if that can be done.
    fn without(&self, state: &State<Self>, dropped: &[usize]) -> Result<Option<State<Self>>, Failure>;

    /// Whether a smaller state that has shown no further failure was searched long enough, and nothing else speaks against it.
    fn confirms(&self, smaller: &State<Self>, full: &State<Self>) -> Result<bool, Failure>;

    fn classes(&self, build: &Self::Build) -> Result<Classes, Failure> {
        Ok(self.failures(build)?.into_iter().map(|failing| failing.class).collect())
    }

    /// Adds candidates until every failure is gone or given up.
    fn grow(&mut self, state: &mut State<Self>) -> Result<(), Failure> {
        while let Some(failing) = self.failures(&state.build)?.into_iter().find(|failing| self.is_open(state, &failing.class))
            && !self.conditions().is_over()
        {
            if let Some(next) = self.attempt(state, &failing)? {
                *state = next;
            }
        }
        Ok(())
    }

    /// Drops those of the first `count` candidates that are not needed. Of two that would each do, the earlier stays, since it ranks higher.
    fn prune(&self, state: &mut State<Self>, count: usize) -> Result<(), Failure> {
        (0..count).rev().try_for_each(|n| self.drop_if_needless(state, &[n]))
    }

    /// Drops some candidates if a search without them finds no further failure.
    fn drop_if_needless(&self, state: &mut State<Self>, dropped: &[usize]) -> Result<(), Failure> {
        let is_stopped = || self.conditions().is_stopped();
        if !dropped.is_empty()
            && !is_stopped()
            && let Some(smaller) = self.without(state, dropped)?.filter(|_| !is_stopped())
            && self.classes(&smaller.build)?.is_subset(&self.classes(&state.build)?)
            && self.confirms(&smaller, state)?
        {
            *state = smaller;
        }
        Ok(())
    }
}

impl Conditions<'_> {
    pub(crate) fn is_stopped(&self) -> bool {
        (self.limits.stop)()
    }

    /// Ask only before work that is then left undone.
    pub(crate) fn is_over(&self) -> bool {
        self.is_stopped() || self.rounds.is_over()
    }

    /// The search that shows a failure to be gone, if it took `first` executions to find.
    pub(crate) fn outlasting(&self, first: u64) -> Budget {
        self.rounds.at_least(1, first.saturating_mul(EFFORT))
    }
}
