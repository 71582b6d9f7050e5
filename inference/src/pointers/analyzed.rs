//! The program as both engines and the checker read it.

use model::program::Program;

use super::indirect::{MOST_TARGETS, resolved};
use super::points_to::PointsTo;
use super::wrapper::unwrapped;

/// A program with its lock wrappers and indirect calls resolved.
#[derive(Debug)]
pub struct Analyzed {
    pub(crate) program: Program,
    pub(crate) points_to: PointsTo,
}

impl Analyzed {
    /// Looks where its pointers lead.
    #[must_use]
    pub fn of(program: &Program) -> Self {
        Self::new(program, MOST_TARGETS)
    }

    /// The same without dispatchers. The paper's algorithm may place a lock in any caller.
    pub(crate) fn for_paper(program: &Program) -> Self {
        Self::new(program, usize::MAX)
    }

    fn new(program: &Program, most_targets: usize) -> Self {
        let program = unwrapped(program);
        let points_to = PointsTo::of(&program);
        Self { program: resolved(program, &points_to, most_targets), points_to }
    }
}
