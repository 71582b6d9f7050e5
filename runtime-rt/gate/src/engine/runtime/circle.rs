//! What a running fiber tells the progress monitor: the places that it passes (`liveness::spinning`), and changes that no hook sees.

use model::ids::SiteKey;

use super::fiber::Fiber;
use super::instance::Engine;
use crate::engine::liveness::spinning::{Changes, Circle, hash, stack_words, state};
use crate::gate::thread::Hope;
use crate::sys::frame::PUSHED;
use crate::sys::text;

/// Passes before a thread that is alone is looked at.
const ALONE: u32 = 1000;
/// The same where others could have come later.
const LEFT_ALONE: u32 = 4;

impl Engine {
    /// In a fiber: the thread looks at what may end its circle, and will not look the same again.
    pub(crate) fn hope(&self, hope: Hope) {
        self.with_current(|fiber| fiber.circle.borrow_mut().hope(hope));
        self.liveness.rounds.look();
    }

    /// In a fiber: it has changed something that no hook sees. So it is in no circle, and no earlier state comes again.
    #[inline]
    pub(crate) fn note_progress(&self) {
        self.with_current(|fiber| fiber.circle.borrow_mut().progress());
        self.liveness.rounds.disturb();
    }
}

/// In a fiber: it passes a place. `frame` is where its stack begins, saved registers included.
#[inline(always)]
pub(crate) fn pass(engine: &Engine, fiber: &Fiber, circle: &mut Circle, site: SiteKey, frame: usize) {
    settle(engine, fiber, circle);
    let me = engine.current();
    let (alone, changes) = {
        let model = engine.model.borrow();
        let most = if model.is_last() { ALONE } else { LEFT_ALONE };
        (model.is_alone().then_some(most), Changes { others: model.changes_by_others(me), own: model.own_changes(me) })
    };
    if !fiber.has(frame) {
        circle.progress();
        return;
    }
    if alone.is_some_and(|most| circle.alone < most) {
        circle.alone += 1;
        return;
    }
    look(fiber, circle, site, changes, frame);
}

#[inline(never)]
fn look(fiber: &Fiber, circle: &mut Circle, site: SiteKey, changes: Changes, frame: usize) {
    // A call of a hook, of which a site may have several.
    let place = stack_words(frame, frame + PUSHED + 8).last().copied().unwrap_or(0) ^ site.0;
    circle.pass(SiteKey(place), changes, |last| state(frame, fiber.base, last));
    if circle.is_found() {
        // It stops at its next access.
        fiber.quick_until.set(0);
    }
}

/// In a fiber: takes note of what it has written since it last passed a place.
#[inline]
pub(crate) fn settle(engine: &Engine, fiber: &Fiber, circle: &mut Circle) {
    if fiber.has_written.take() {
        circle.progress();
        circle.alone = 0;
        engine.liveness.rounds.disturb();
    }
    circle.settle();
}

/// In a fiber: others may go on while it stands at this place, so `rounds` wants to know its state. To take it at every access would cost more than all else.
#[inline]
pub(crate) fn stand(engine: &Engine, fiber: &Fiber, site: SiteKey, frame: usize) {
    if !engine.liveness.rounds.looks_at_states() {
        return;
    }
    if fiber.has(frame) {
        fiber.stood.set(hash(frame, fiber.base) ^ site.0);
    } else {
        fiber.leave_place();
    }
}

/// A hash of the addresses of code from here on to where the running fiber's stack began: of its callers, mostly. On a stack that the program
/// made, of where that is.
pub(crate) fn callers(fiber: &Fiber, from: usize) -> u64 {
    if !fiber.has(from) {
        return from as u64;
    }
    let span = text::code_span();
    let calls = stack_words((from + 7) & !7, fiber.base).iter().filter(|word| span.contains(word) && text::is_code(**word));
    calls.fold(0, |hash: u64, word| (hash.rotate_left(5) ^ word).wrapping_mul(0x9e37_79b9_7f4a_7c15))
}
