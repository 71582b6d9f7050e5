//! Follows one child of a test runner that forks for each case. That `fork` creates no process, and returns as it would in the child.

use core::sync::atomic::Ordering::Relaxed;
use core::sync::atomic::{AtomicI32, AtomicU32};

use explorer::expectations::ENV_CHILD;
use explorer::target::page::SKIPS;
use model::overlap::{self, Mark, Request};

use crate::engine::host::control;
use crate::engine::process::expected::variable;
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

/// The value of [`ENV_CHILD`].
static WANTED: AtomicI32 = AtomicI32::new(0);

/// Before any execution.
pub(crate) fn read() {
    WANTED.store(variable(ENV_CHILD).and_then(|number| number.parse().ok()).unwrap_or(0), Relaxed);
}

/// After an execution: a runner without that child has no test.
pub(crate) fn end() {
    if FORKS.load(Relaxed) < WANTED.load(Relaxed).unsigned_abs() {
        control::note_bit(SKIPS);
    }
}

/// In a fiber that is about to fork. A child has one thread, so only the forks of a lone thread count.
pub(crate) fn next(engine: &Engine) -> Child {
    let named =
        Some(WANTED.load(Relaxed)).filter(|&own| own != 0).map(|own| overlap::Child { number: own.unsigned_abs(), runs_earlier: own < 0 });
    let Some(wanted) = engine.overlap.get().map(Request::child).or(named).filter(|_| engine.model.borrow().is_alone()) else {
        return Child::Runs;
    };
    match FORKS.fetch_add(1, Relaxed) + 1 {
        number if number < wanted.number && !wanted.runs_earlier => Child::Exits,
        number if number == wanted.number => Child::IsFollowed,
        _ => {
            engine.mark(Mark::Forks);
            Child::Runs
        }
    }
}
