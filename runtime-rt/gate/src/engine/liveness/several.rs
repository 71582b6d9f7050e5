//! Threads that take several locks at once by a function of the library, which tries and backs off (`std::lock`): since when each does.
//!
//! Two of them may make each other back off for ever. The standard promises of such functions that they do not deadlock, so whoever calls them is
//! not to blame. Rounds (`rounds`) that lie within them are therefore no failures: what threads may do after a round, they may do before it, so the execution ends
//! there and is left out. A round is within them when each thread that changes something on the way round has been in one and the same call all
//! the time. Others may look on, as who waits for those threads does: they would see what they wait for if the round were left.
//!
//! Not handled: locks of the program's own that go round in themselves, within such a call, are taken for a part of it.

use explorer::threads::ThreadSet;
use model::ids::ThreadId;

use crate::engine::runtime::instance::Engine;
use crate::engine::state::rounds::Round;

/// Whether threads go round within the library: at least two get in each other's way there, and nobody else does.
pub(crate) fn go_round(engine: &Engine, round: &Round) -> bool {
    let fibers = engine.execution.fibers.borrow();
    let within = |thread: &ThreadId| fibers[thread.index()].takes_several.has_since(round.first);
    let within: ThreadSet = round.took.iter().filter(within).collect();
    within.len() > 1 && round.changed.difference(&within).is_empty()
}
