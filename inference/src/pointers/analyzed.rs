//! The program as both engines and the checker read it.

use model::program::Program;

use super::indirect::resolved;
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
        let program = unwrapped(program);
        let points_to = PointsTo::of(&program);
        Self { program: resolved(&program, &points_to), points_to }
    }
}
