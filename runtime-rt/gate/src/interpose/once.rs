//! `pthread_once`, which `std::call_once` uses too.
//!
//! If the routine throws, it unwinds past this code unnoticed. That is detected at the thread's first scheduling point after these frames
//! were overwritten, and another thread may then run the routine.

use core::cell::Cell;
use core::ffi::c_int;

use super::{interpose, peek, storage};
use crate::engine::points::request::leave_abandoned;
use crate::engine::runtime::fiber::{MARK, Running};
use crate::engine::runtime::instance::Engine;
use crate::gate::ask::Ask;
use crate::gate::objects::State;
use crate::gate::stamp::ONCE_DONE;

type Once = libc::pthread_once_t;
pub(super) type Routine = extern "C" fn();

/// In a fiber: runs the routine, unless that was done, or waits for whoever does.
pub(super) fn enter(engine: &Engine, once: *mut Once, routine: Routine) {
    let site = engine.take_site();
    let range = storage(once);
    let mark = Cell::new(0_usize);
    let frame = mark.as_ptr().expose_provenance();
    leave_abandoned(engine, frame);
    let done = peek(once, 0).cast_unsigned() == ONCE_DONE;
    if done && !matches!(engine.model.borrow().objects.find(range), Some(State::Once(_))) {
        // What was done before the execution began is done for good, as what a thread's end needs of the C compiler's library.
        return;
    }
    if engine.point_at(site, Ask::OnceEnter { once: range, done }) != 0 {
        mark.set(MARK ^ frame);
        engine.with_current(|fiber| fiber.once.borrow_mut().push(Running { frame, once: range }));
        routine();
        mark.set(0);
        engine.with_current(|fiber| fiber.once.borrow_mut().pop());
        engine.point_at(site, Ask::OnceLeave { once: range });
    }
}

interpose! {
    fn pthread_once(once: *mut Once, routine: Routine) -> c_int = modeled(engine) {
        enter(engine, once, routine);
        0
    }
}
