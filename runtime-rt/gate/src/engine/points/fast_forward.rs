//! Speeds up the part of a test before its overlapped calls: while there is only one thread, its accesses are counted but not checked.
//!
//! Counting keeps the numbers in a schedule the same as without this shortcut. Spin loops and uses after free in that part are missed.

use model::overlap::Request;

use crate::engine::runtime::habits::Habit;
use crate::engine::runtime::instance::Engine;

/// In a fiber: fast-forwards from here on, unless another thread or a signal could interfere.
pub(crate) fn begin(engine: &Engine) {
    if engine.model.borrow().is_last() && !engine.points.habits.has(Habit::Interrupts) {
        engine.points.is_fast_forward.set(true);
        engine.with_current(|fiber| fiber.quick_until.set(0));
    }
}

/// The same, if this is a survey that does not trace the current call any further.
#[inline]
pub(crate) fn begin_unless_surveyed(engine: &Engine) {
    if engine.follow(|follower| follower.has_enough(engine.current())) == Some(true)
        && matches!(engine.overlap.get(), Some(Request::Survey { .. }))
    {
        begin(engine);
    }
}

/// In a fiber: its accesses matter again.
pub(crate) fn end(engine: &Engine) {
    if engine.points.is_fast_forward.take() {
        engine.note_progress();
    }
}

/// In a fiber, at an access: whether that is dealt with.
#[inline(always)]
pub(crate) fn passes(engine: &Engine) -> bool {
    let is_on = engine.points.is_fast_forward.get();
    if is_on {
        engine.with_current(|fiber| fiber.accesses.set(fiber.accesses.get() + 1));
    }
    is_on
}
