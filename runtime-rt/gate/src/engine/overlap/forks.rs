//! Chooses the child to follow in a test runner that forks for each case, and what becomes of the other children.

use core::sync::atomic::Ordering::Relaxed;
use core::sync::atomic::{AtomicBool, AtomicU32};

use explorer::expectations::{ENV_CHILD, Followed};
use explorer::protocol::page::SKIPS;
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

/// Set in a runner that goes on after its followed child, if the later children are to exit at once.
pub(crate) static LATER_ONES_EXIT: AtomicBool = AtomicBool::new(false);

/// Before any execution.
pub(crate) fn read(engine: &Engine) {
    engine.execution.followed.set(variable(ENV_CHILD).as_deref().and_then(Followed::parse));
}

/// After an execution: a runner without that child has no test.
pub(crate) fn end(engine: &Engine) {
    if engine.execution.followed.get().is_some_and(|wanted| FORKS.load(Relaxed) < wanted.number) {
        control::note_bit(SKIPS);
    }
}

/// Before a fork, of a fiber or of a process without control. A child has one thread, so only the forks of a lone thread count.
pub(crate) fn next(engine: Option<&Engine>) -> Child {
    let Some(engine) = engine else { return if LATER_ONES_EXIT.load(Relaxed) { Child::Exits } else { Child::Runs } };
    let named =
        engine.execution.followed.get().map(|own| overlap::Child { number: own.number, runs_earlier: own.others_run, has_turns: false });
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
