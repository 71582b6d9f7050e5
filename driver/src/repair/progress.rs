//! The repair loop: take a failure, add a candidate against it and have a judge run the result, until no failure is left; then take parts
//! of the repair away again to see whether they are needed.
//!
//! | Judge | Candidate | A failure is |
//! |---|---|---|
//! | The gate | A constraint, or an edit of the source | A kind of failure at a place |
//! | Overlapped calls | The lock of a witness | A witness whose calls still fail |
//! | A load | The locks for its conflicts | Any failing run |

use crate::base::error::Failure;

/// Says what fails in a program. It knows nothing of how candidates are chosen.
pub(crate) trait Judge {
    /// A program with some candidates, and what this judge has seen of it.
    type Build;
    /// What tells one failure from another, in any build.
    type Class: PartialEq;

    /// The failures that a build has shown so far, in the order in which they are to be taken on.
    fn left(&self, build: &Self::Build) -> Result<Vec<Self::Class>, Failure>;

    /// Whether the user has stopped the command, so that the last runs show nothing.
    fn is_stopped(&self) -> bool;

    /// Whether it is stopped or out of time. Ask only before work that is then left undone.
    fn is_over(&self) -> bool {
        self.is_stopped()
    }
}

/// Some candidates in the order of their addition, and the program with them, judged.
pub(crate) struct State<R: Repair> {
    pub(crate) added: Vec<R::Candidate>,
    pub(crate) build: <R::Judge as Judge>::Build,
}

/// One way to choose candidates. On an error, the loop leaves the last state that it has reached.
pub(crate) trait Repair: Sized {
    type Judge: Judge;
    type Candidate;

    fn judge(&self) -> &Self::Judge;

    /// Whether a further candidate is to be tried against a failure.
    fn is_open(&self, _: &State<Self>, _: &<Self::Judge as Judge>::Class) -> bool {
        true
    }

    /// Proposes against one or more of the `open` failures, and has the result judged. Returns the next state, if there is one.
    /// A failure that has no candidate left is given up.
    fn attempt(&mut self, state: &State<Self>, open: &[<Self::Judge as Judge>::Class]) -> Result<Option<State<Self>>, Failure>;

    /// Adds candidates until every failure is gone or given up.
    fn grow(&mut self, state: &mut State<Self>) -> Result<(), Failure> {
        loop {
            let mut open = self.judge().left(&state.build)?;
            open.retain(|class| self.is_open(state, class));
            if open.is_empty() || self.judge().is_over() {
                return Ok(());
            }
            if let Some(next) = self.attempt(state, &open)? {
                *state = next;
            }
        }
    }
}

/// A repair that may have more than it needs.
pub(crate) trait Prune: Repair {
    /// Names what is taken away.
    type Cut: ?Sized;

    /// Has the program judged without that, if this can be done.
    fn without(&mut self, state: &State<Self>, cut: &Self::Cut) -> Result<Option<State<Self>>, Failure>;

    /// Whether a smaller state that has shown no further failure has run long enough, and nothing else speaks against it.
    fn confirms(&self, _smaller: &State<Self>, _full: &State<Self>) -> Result<bool, Failure> {
        Ok(true)
    }

    /// Makes a cut, unless the judge then finds a further failure.
    fn drop_if_needless(&mut self, state: &mut State<Self>, cut: &Self::Cut) -> Result<(), Failure> {
        if !self.judge().is_stopped()
            && let Some(smaller) = self.without(state, cut)?.filter(|_| !self.judge().is_stopped())
        {
            let (left, known) = (self.judge().left(&smaller.build)?, self.judge().left(&state.build)?);
            if left.iter().all(|class| known.contains(class)) && self.confirms(&smaller, state)? {
                *state = smaller;
            }
        }
        Ok(())
    }

    /// Drops those of the first `count` candidates that are not needed. Of two that would each do, the earlier stays, since it ranks higher.
    fn prune(&mut self, state: &mut State<Self>, count: usize) -> Result<(), Failure>
    where
        Self: Prune<Cut = [usize]>,
    {
        (0..count).rev().try_for_each(|n| self.drop_if_needless(state, &[n]))
    }
}
