//! What is reported when a program does not repeat the steps of an earlier execution.

use model::ids::ThreadId;

use super::strategy::Point;
use crate::base::step::What;

/// The first difference between an execution and the one that it was to repeat.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Divergence {
    /// How many steps went as expected.
    pub step: u64,
    /// Who was to go on.
    pub thread: ThreadId,
    /// What it was to do, where that is known.
    pub expected: Option<What>,
    /// What it is about to do instead; `None` when it has ended, or is not there yet.
    pub found: Option<What>,
    /// Whether it could do so: `false` says that it is blocked.
    pub enabled: bool,
}

impl Divergence {
    /// That `thread`, which was to do `expected`, cannot at this point.
    #[must_use]
    pub fn at(step: u64, thread: ThreadId, expected: Option<What>, point: &Point<'_>) -> Self {
        Self { step, thread, expected, found: point.event(thread).map(What::of), enabled: point.enabled.contains(thread) }
    }
}
