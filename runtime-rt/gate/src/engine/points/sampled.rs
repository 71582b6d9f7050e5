//! What a fiber does in an execution with sampled steps (`runtime::sampling`).

use explorer::protocol::page::Word;
use model::event::Range;
use model::ids::{SiteKey, ThreadId};
use model::pair::Rw;

use crate::engine::host::control;
use crate::engine::runtime::fiber::Fiber;
use crate::engine::runtime::habits::Habit;
use crate::engine::runtime::heap;
use crate::engine::runtime::instance::Engine;
use crate::gate::ask::{Ask, Nanoseconds, Request, Until};
use crate::gate::lock::LockKind;
use crate::gate::model::Model;
use crate::gate::objects::State;
use crate::sys::given;

/// The virtual time of an access while the initial thread sleeps. A test that lets its workers run for seconds then takes a fraction of
/// that. Otherwise an access takes one nanosecond, about as on real threads.
const WHILE_ASLEEP: u64 = 100;
/// So many bytes of a freed block are overwritten, since most uses of it are not seen.
const POISONED: usize = 4096;
const POISON: u8 = 0xdb;

/// At an access: whether it is seen. It is then a step, whatever it accesses.
pub(crate) fn takes_access(engine: &Engine, site: SiteKey, rw: Rw) -> bool {
    if engine.points.sampling.skips(site) {
        return false;
    }
    engine.points.sampling.note(rw);
    take(engine, &mut engine.model.borrow_mut(), site);
    engine.note_progress();
    // The accesses of the last thread are no steps, and only a step ends an execution whose time is over.
    if control::get(Word::Stop) != 0 && !engine.search.is_replay.get() {
        engine.point_at(None, Ask::Yield);
    }
    true
}

/// At a request: whether it needs no step if it can be granted at once.
#[inline]
pub(crate) fn skips_request(engine: &Engine, model: &mut Model, thread: ThreadId) -> bool {
    let Request { ask, site } = model.threads[thread.index()].request;
    let is_of_lock =
        matches!(ask, Ask::Lock { .. } | Ask::ReadLock { .. } | Ask::Unlock { .. } | Ask::SemWait { until: Until::Forever, .. });
    // With a step at each of these, a producer would take turns with its consumers for each item.
    let wakes = matches!(ask, Ask::Signal { .. } | Ask::Broadcast { .. } | Ask::SemPost { .. } | Ask::FutexWake { .. });
    let is_once = matches!(ask, Ask::OnceEnter { .. } | Ask::OnceLeave { .. });
    let Some(site) = site.filter(|_| (is_of_lock || wakes || is_once) && engine.points.sampling.is_on()) else { return false };
    let skips = engine.points.sampling.skips(site);
    if !skips {
        engine.points.sampling.note(Rw::Update);
        take(engine, model, site);
    }
    skips
}

/// In a fiber: locks a free mutex or unlocks its own, if the call is no sample; whether it did.
///
/// This is only a short cut. A replay makes a request instead, and must come to the same state.
#[inline]
pub(crate) fn passes_mutex(engine: &Engine, ask: Ask) -> bool {
    engine.points.sampling.is_on() && pass_mutex(engine, ask).is_some()
}

fn pass_mutex(engine: &Engine, ask: Ask) -> Option<()> {
    let (Ask::Lock { lock: mutex, kind: LockKind::NORMAL, .. } | Ask::Unlock { lock: mutex, kind: LockKind::NORMAL }) = ask else {
        return None;
    };
    let is_plain = |fiber: &Fiber| !fiber.has_run_prebuilt.get() && fiber.once.borrow().is_empty() && !fiber.circle.borrow().is_found();
    let site = engine.with_current(|fiber| fiber.call_site.get().filter(|_| is_plain(fiber)))?;
    let (me, mut model, locks) = (engine.current(), engine.model.borrow_mut(), matches!(ask, Ask::Lock { .. }));
    let is_watched = engine.points.wants_each.get() || engine.coverage.is_on() || engine.points.habits.has(Habit::Interrupts);
    if is_watched || model.is_last() || model.is_exiting() || model.holds.is_any() || model.holds.has_scopes() {
        return None;
    }
    let id = model.objects.id(mutex)?;
    let (object, stamp) = (model.objects.get(id), model.objects.get(id).stamp()?);
    let place = usize::try_from(stamp.address).ok()?;
    let is_due = matches!(&object.state, State::Lock(lock) if lock.kind == LockKind::NORMAL && lock.owner == (!locks).then_some(me));
    let is_alive = given::load(place) == Some(stamp.word) && !engine.shadow.borrow_mut().is_freed(mutex.address);
    if !(is_due && is_alive && engine.points.sampling.skips(site)) {
        return None;
    }
    let lock = model.objects.lock(id);
    let _ = if locks { lock.lock(me) } else { lock.unlock(me) };
    if !locks {
        model.note_change(me);
    }
    let word = model.objects.get(id).stamp().map_or(0, |stamp| stamp.word);
    // The restore driver takes a fault at the first write to a page.
    drop(model);
    given::store(place, word);
    engine.shadow.borrow_mut().touch(me, Range { length: 1, ..mutex }, Rw::Read);
    engine.take_site().map(drop)
}

fn take(engine: &Engine, model: &mut Model, site: SiteKey) {
    let is_asleep = engine.current() != ThreadId(0) && matches!(model.threads[0].request.ask, Ask::Sleep { .. });
    model.advance(Nanoseconds(engine.points.sampling.take(site) * if is_asleep { WHILE_ASLEEP } else { 1 }));
}

/// Before a block is freed.
pub(crate) fn poison(engine: &Engine, block: *mut u8) {
    if engine.points.sampling.is_on() {
        // SAFETY: the block is in use, and has at least so many bytes.
        unsafe { block.write_bytes(POISON, heap::usable(block).min(POISONED)) };
    }
}
