//! The scheduling points of prebuilt code.
//!
//! When such code spins, yields or polls a clock, its thread is blocked until another thread changes something, or until all threads wait.

use explorer::protocol::page::{Note, Word};

use crate::engine::host::control;
use crate::engine::runtime::fiber::Fiber;
use crate::engine::runtime::instance::Engine;
use crate::gate::ask::{Ask, Request};
use crate::gate::lock::LockKind;
use crate::gate::readiness::Readiness;
use crate::sys::{given, text};

/// So many reads of a clock with nothing between them are a polling loop.
const POLLS: u32 = 32;
/// So many yields in a row are one wait. A back-off may yield a fixed number of times, and must not take a step of others for each.
const YIELDS: u32 = 128;

/// In a fiber.
pub(crate) fn wait(engine: &Engine) {
    control::note(Note::UnseenAtomics);
    engine.note_progress();
    engine.with_current(|fiber| fiber.is_polling.set(true));
    engine.point_at(engine.with_current(|fiber| fiber.last_site.get()), Ask::Yield);
}

/// In a fiber: such code yields.
pub(crate) fn yields(engine: &Engine) {
    let (now, (before, mut left)) = engine.with_current(|fiber| (progress(fiber), fiber.free_yields.get()));
    if before != now || left == 0 {
        wait(engine);
        left = YIELDS;
    }
    engine.with_current(|fiber| fiber.free_yields.set((progress(fiber), left - 1)));
}

fn progress(fiber: &Fiber) -> [u64; 2] {
    [control::get(Word::Steps), fiber.accesses.get()]
}

/// In a fiber: it reads a clock. Whether it has to [`wait`].
pub(crate) fn polls_clock(engine: &Engine) -> bool {
    let may_wait = engine.points.habits.is_current() && !engine.model.borrow().is_alone();
    engine.with_current(|fiber| {
        let (progress, (before, reads)) = (progress(fiber), fiber.clock_polls.get());
        let reads = if before == progress && may_wait && fiber.has_run_prebuilt.get() { reads + 1 } else { 0 };
        fiber.clock_polls.set((progress, reads));
        reads >= POLLS
    })
}

/// In a fiber that has run prebuilt code, and may be within it.
#[inline(never)]
pub(super) fn before_request(engine: &Engine, Request { ask, site }: Request) {
    let (waits, wakes) = match ask {
        Ask::FutexWait { .. } | Ask::WaitRelease { .. } | Ask::SemWait { .. } | Ask::BarrierArrive { .. } => (true, false),
        Ask::Join { .. } | Ask::Yield | Ask::Exit => (true, false),
        Ask::Call { ready, .. } => (!matches!(ready, Readiness::Always), false),
        Ask::FutexWake { .. } | Ask::Signal { .. } | Ask::Broadcast { .. } | Ask::SemPost { .. } => (false, true),
        _ => (false, false),
    };
    if ask != Ask::Yield {
        engine.model.borrow_mut().may_have_written(engine.current());
    }
    engine.with_current(|fiber| {
        // Else one thread of a pool could do all jobs within this step, and their memory would never be seen to be shared.
        if (waits || wakes) && engine.prebuilt.has_threads.get() {
            fiber.stop_next();
        }
        let is_on_stack = |&(_, place): &(_, usize)| (&raw const ask).addr() < place && given::load(place).is_some_and(text::is_code);
        engine.model.borrow_mut().threads[engine.current().index()].caller =
            fiber.last_call.get().filter(is_on_stack).map(|(site, _)| site);
    });
    // A library may have unlocked its mutexes for this wait, so from here on only the real ones exclude other threads.
    let next = |fiber: &Fiber| {
        fiber.library_holds.borrow_mut().iter_mut().find_map(|hold| core::mem::take(&mut hold.has_stand_in).then_some(hold.lock))
    };
    while waits && let Some(lock) = engine.with_current(next) {
        engine.request_once(engine.current(), Request { ask: Ask::Unlock { lock, kind: LockKind::ReadWrite }, site });
    }
}
