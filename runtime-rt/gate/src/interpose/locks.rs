//! Acquires injected locks, and decides which acquisitions are scheduling points.
//!
//! Acquiring a lock is a step only once it is *contended*: two threads of one execution have taken it, one of them in update or exclusive
//! mode. Like shared memory, that is learned during the search. Acquisitions are numbered along with the thread's accesses, so that a
//! schedule can say which of them were steps.

use model::event::Range;
use model::ids::SiteKey;
use model::pair::{Mode, Rw};

use crate::engine::runtime::circle;
use crate::engine::runtime::fiber::Fiber;
use crate::engine::runtime::instance::Engine;
use crate::gate::ask::{Ask, Request};
use crate::gate::holds::{Hold, Kind};

/// In a fiber: takes a hold, waiting if necessary. `frame` is where the stack begins, if the call comes straight from the program.
pub(super) fn take(engine: &Engine, hold: Hold, frame: Option<usize>) {
    let Hold { thread: me, lock, mode, .. } = hold;
    {
        let mut model = engine.model.borrow_mut();
        if model.holds.covers(me, lock, mode) {
            // Nothing that another thread could see: only the origin changes.
            model.holds.acquire(hold);
            return;
        }
        if hold.kind != Kind::Object && !model.holds.can_acquire(me, lock, mode) {
            model.give_up_weaker(me, lock);
        }
    }
    engine.with_current(|fiber| {
        let ask = || {
            if let Some(frame) = frame {
                // What it has read since the last place is in its registers now, and decides where it goes.
                circle::stand(engine, fiber, SiteKey(lock), frame);
            }
            engine.request(me, Request { ask: Ask::Acquire { hold }, site: None });
        };
        if engine.model.borrow().is_last() || !engine.recorder.borrow().numbers_acquisitions(me) {
            return ask();
        }
        let ordinal = engine.count_access();
        if is_step(engine, fiber, &hold, ordinal) {
            fiber.ask_for(ordinal, ask);
        } else {
            engine.model.borrow_mut().holds.acquire(hold);
            engine.note_step(me, &hold.event());
        }
    });
}

/// In a fiber: ends the holds and scopes of frames that `longjmp` has left, which lie below `frame`.
#[inline(always)]
pub(super) fn end_dead_frames(engine: &Engine, fiber: &Fiber, frame: usize) {
    // The registers and the return address that a hook has put below the stack pointer of its caller.
    const SAVED: usize = 56;
    let holds = &mut engine.model.borrow_mut().holds;
    if (holds.is_any() || holds.has_scopes()) && fiber.has(frame) {
        holds.end_frames(engine.current(), |held| usize::try_from(held).is_ok_and(|held| held < frame + SAVED && fiber.has(held)));
    }
}

fn is_step(engine: &Engine, fiber: &Fiber, hold: &Hold, ordinal: u64) -> bool {
    let rw = if hold.mode == Mode::R { Rw::Read } else { Rw::Write };
    let contended = engine.shadow.borrow_mut().touch(hold.thread, Range { address: hold.lock, length: 1 }, rw);
    let model = engine.model.borrow();
    if !model.holds.can_acquire(hold.thread, hold.lock, hold.mode) || fiber.circle.borrow().is_found() {
        return true;
    }
    // The region that this step began with touched nothing shared, so it might as well have run right before this one.
    let same = |last: Hold| (last.lock, last.mode) == (hold.lock, hold.mode) && model.holds.is_as_before_grant(hold.thread);
    let repeats = matches!(model.threads[hold.thread.index()].request.ask, Ask::Acquire { hold: last } if same(last));
    !repeats && engine.recorder.borrow().wants(hold.thread, ordinal).unwrap_or(contended)
}
