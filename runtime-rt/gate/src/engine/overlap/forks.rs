//! Follows a runner that forks for each case into one child. That `fork` makes no process, and returns as it would in the child.

use core::sync::atomic::AtomicU32;
use core::sync::atomic::Ordering::Relaxed;

use model::overlap::{Mark, Request};

use crate::engine::runtime::instance::Engine;

/// What becomes of the child of a `fork`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Child {
    Runs,
    Exits,
    IsFollowed,
}

/// A static variable, so that every driver resets it together with the program's own.
static FORKS: AtomicU32 = AtomicU32::new(0);

/// In a fiber that is about to fork. A child has one thread, so only the forks of a lone thread count.
pub(crate) fn next(engine: &Engine) -> Child {
    let Some(wanted) = engine.overlap.get().map(Request::child).filter(|_| engine.model.borrow().is_alone()) else { return Child::Runs };
    match FORKS.fetch_add(1, Relaxed) + 1 {
        number if number < wanted.number && !wanted.runs_earlier => Child::Exits,
        number if number == wanted.number => Child::IsFollowed,
        _ => {
            engine.mark(Mark::Forks);
            Child::Runs
        }
    }
}
