//! Remembers what feeds a descriptor until the next system call. Finding out reads `/proc`, and an event loop waits again after each timeout.

use explorer::target::page::Note;

use super::outside::{Origin, source};
use crate::engine::host::control;
use crate::engine::runtime::instance::Engine;
use crate::gate::readiness::Readiness;

/// Whether only the world outside can end this wait.
pub(super) fn is_outside(engine: &Engine, ready: Readiness) -> bool {
    let Readiness::Descriptor { descriptor, .. } = ready else { return source(ready) == Origin::Outside };
    let calls = engine.model.borrow().calls();
    // Starting a child is no such call.
    if engine.syscalls.inside.borrow().get(&descriptor) == Some(&calls) && !control::has_noted(Note::Forks) {
        return false;
    }
    let is_outside = source(ready) == Origin::Outside;
    if !is_outside {
        engine.syscalls.inside.borrow_mut().insert(descriptor, calls);
    }
    is_outside
}
