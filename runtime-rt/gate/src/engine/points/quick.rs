//! The fast path of the access hooks, for an access that is not a scheduling point and does not make its memory shared.
//!
//! Spin detection runs at all steps and calls, but at other accesses only in periodic windows called *spells*, the first at the thread's
//! start. Outside a spell such an access is only counted and noted in shadow memory. Spells depend only on the thread's access count, so a
//! replay, which never takes the fast path, finds the same loops.
//!
//! The same shadow lookup says whether the race detector needs the access (`Engine::note_quick`).

use explorer::races::Party;
use model::event::Range;
use model::ids::SiteKey;
use model::pair::Rw;

use crate::engine::runtime::fiber::Fiber;
use crate::engine::runtime::habits::Habit;
use crate::engine::runtime::instance::Engine;
use crate::gate::model::Model;

/// Accesses in a spell.
pub(crate) const SPELL: u64 = 1 << 11;
/// Accesses from the beginning of one spell to that of the next.
const PERIOD: u64 = 1 << 19;

/// Whether anything wants to be told of each access in the execution that begins.
pub(crate) fn is_each_access_wanted(engine: &Engine) -> bool {
    engine.search.trace_file.get().is_some()
        || engine.search.guide.is_on()
        || engine.recorder.borrow().points.is_some()
        || engine.points.tells_all.get()
}

/// Whether the access that a thread has just counted lies in a spell.
#[inline]
pub(crate) fn is_in_spell(fiber: &Fiber) -> bool {
    fiber.accesses.get() % PERIOD < SPELL
}

/// The same, but not for its first spell.
#[inline]
pub(crate) fn is_in_later_spell(fiber: &Fiber) -> bool {
    is_in_spell(fiber) && fiber.accesses.get() >= PERIOD
}

/// Whether an access is a step, if that does not depend on what is shared: in a replay, and where a server has one request at a time.
#[inline(always)]
pub(crate) fn is_step(engine: &Engine, fiber: &Fiber, ordinal: u64, always: bool) -> Option<bool> {
    if engine.served.is_serial.get() {
        Some(always || is_in_later_spell(fiber))
    } else {
        engine.recorder.borrow().wants(engine.current(), ordinal)
    }
}

/// At an access outside a spell: opens the quick way up to the next spell, if nothing is against it.
#[inline]
pub(crate) fn open(engine: &Engine, fiber: &Fiber) {
    // A signal is taken at the first access after it became due.
    let needs_each = engine.points.wants_each.get() || engine.points.habits.has(Habit::Interrupts) || engine.points.sampling.is_on();
    if !needs_each && engine.prebuilt.last_accesses.borrow().is_empty() {
        fiber.quick_until.set(fiber.accesses.get() | (PERIOD - 1));
    }
}

/// Tells the race detector of a plain access that is no step, as the quick way would have.
#[inline]
pub(crate) fn tell_detector(engine: &Engine, fiber: &Fiber, party: Party, range: Range) {
    if is_in_spell(fiber) { engine.note_access(party, range) } else { engine.note_quick(range, party.rw, party.site) }
}

/// Takes a checked access the quick way if one look at the shadow allows it; whether it did. Its only call is its last act, so a hook
/// needs no frame of its own. `frame` is no higher than the general hook's, or a search would find the stack full later than its replay.
#[inline(always)]
pub(crate) fn at_once(engine: &Engine, (range, rw, site): (Range, Rw, SiteKey), frame: usize) -> bool {
    engine.with_current(
        #[inline(always)]
        |fiber| {
            if !is_open(fiber, frame) || !engine.coverage.knows(site) {
                return false;
            }
            // SAFETY: nothing is borrowed while this is used, since the shadow knows no engine.
            let Ok(shadow) = (unsafe { engine.shadow.try_borrow_unguarded() }) else { return false };
            let Some(touched) = shadow.touch_quickly(engine.current(), range, rw, || is_last(engine)) else { return false };
            pass(fiber, (range, rw, site), frame);
            if engine.races.is_on.get() && (engine.points.wants_calls.get() || !touched.repeats(rw)) {
                engine.note_quick(range, rw, site);
            }
            true
        },
    )
}

#[inline(always)]
fn is_last(engine: &Engine) -> bool {
    // SAFETY: nothing is borrowed while this is used, since the model knows no engine.
    unsafe { engine.model.try_borrow_unguarded() }.is_ok_and(Model::is_last) || engine.served.is_serial.get()
}

/// Takes any access the quick way if it can, and leaves the race detector to the caller. If it returns `false` the access may be in the
/// shadow already, where noting it again changes nothing.
#[inline(always)]
pub(crate) fn in_full(engine: &Engine, fiber: &Fiber, (range, rw, site): (Range, Rw, SiteKey), frame: usize) -> bool {
    let passes = is_open(fiber, frame) && touches(engine, range, rw);
    if passes {
        pass(fiber, (range, rw, site), frame);
    }
    passes
}

#[inline(always)]
fn touches(engine: &Engine, range: Range, rw: Rw) -> bool {
    let (mut shadow, me) = (engine.shadow.borrow_mut(), engine.current());
    shadow.touch_quickly(me, range, rw, || is_last(engine)).is_some()
        || ((!shadow.touch(me, range, rw) || is_last(engine)) && !shadow.is_freed(range.address))
}

#[inline(always)]
fn is_open(fiber: &Fiber, frame: usize) -> bool {
    fiber.accesses.get() < fiber.quick_until.get() && !fiber.is_full(frame)
}

#[inline(always)]
fn pass(fiber: &Fiber, (range, rw, site): (Range, Rw, SiteKey), frame: usize) {
    fiber.accesses.set(fiber.accesses.get() + 1);
    fiber.last_site.set(Some(site));
    if rw.writes() && !fiber.is_on_stack(frame, range) {
        fiber.has_written.set(true);
    }
}
