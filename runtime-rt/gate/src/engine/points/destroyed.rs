//! Detects misuse around the destruction of locks, conditions, semaphores and barriers: use after destruction, double destruction, and
//! destruction while held or awaited. POSIX leaves these undefined, and the C library mostly lets them pass.
//!
//! A destroyed object's address is recorded and its storage is poisoned. It becomes valid again through an initializing call, or when its
//! storage looks like a static initializer: only zeros and small numbers. Uninstrumented code may write those, as the C++ library's
//! constructors do. Other contents do not revive it, since it often lay in a dead stack frame that any code may overwrite.
//!
//! invariant: the real lock and wait functions never run during exploration, so a live object's storage stays as initialized, except for
//! its stamp (`gate::stamp`).
//! Not handled: objects destroyed before `main`, and those in a dead frame that is overwritten with only zeros and small numbers.
//! Destroying a held mutex leaves it intact and returns an error.

use explorer::protocol::detail::Disposal;
use explorer::protocol::message::Message;
use model::event::{Event, EventKind, Range};
use model::ids::SiteKey;
use model::pair::Rw;
use model::report::FailureKind;
use model::trace::Kind;

use super::{lifetime, stamps};
use crate::engine::runtime::habits::{self, Habit};
use crate::engine::runtime::instance::{Engine, running};
use crate::engine::runtime::lifetimes::{By, MARK, words};
use crate::gate::ask::Ask;
use crate::gate::model::Model;
use crate::gate::objects::State;

/// An object is about to be initialized by a call. Another thread's use of it may come first.
pub(crate) fn before_initializing(object: Range) {
    let Some(engine) = running().filter(|engine| !engine.model.borrow().is_last()) else { return };
    let first = Range { length: 1, ..object };
    let may_learn = || engine.recorder.borrow().points.is_none() && !engine.points.habits.are_final.get();
    if engine.points.habits.has(Habit::InitializesLate) {
        lifetime::meet_out_of_sight(engine, object, Rw::Write);
    } else if may_learn() && engine.shadow.borrow_mut().touch(engine.current(), first, Rw::Write) {
        habits::show(engine, Habit::InitializesLate);
    }
}

/// In a fiber: an object is initialized.
pub(crate) fn initialize(engine: &Engine, object: Range, state: State) {
    let site = engine.take_site();
    engine.note_object(object, Rw::Write, site);
    engine.mark(model::overlap::Mark::Manages(object.address));
    if engine.warns() {
        engine.trace(engine.current(), || Kind::Done(EventKind::Access { rw: Rw::Write, atomic: false }.code()), site, Some(object));
    }
    engine.model.borrow_mut().objects.replace(object, state);
    if engine.points.lifetimes.destroyed.any() {
        engine.points.lifetimes.destroyed.list.borrow_mut().remove(&object.address);
    }
}

/// In a fiber, right after an object was used: the execution fails if it was destroyed.
#[inline]
pub(crate) fn look(engine: &Engine, object: Range, site: Option<SiteKey>) {
    if let Some(by) = engine.points.lifetimes.destroyed.has(object) {
        fail(engine, by, site, "a synchronization object is used that was destroyed");
    }
}

/// In a fiber: the step in which an object is destroyed that others may use.
pub(crate) fn begin(engine: &Engine, object: Range) -> Option<SiteKey> {
    let site = engine.take_site();
    lifetime::note(engine, engine.current(), object);
    // Before the step, which acquires the object.
    engine.note_object(object, Rw::Write, site);
    engine.mark(model::overlap::Mark::Manages(object.address));
    engine.point_at(site, Ask::Access { range: object, rw: Rw::Write, atomic: true });
    lifetime::look(engine, object.address, site, "a synchronization object is destroyed");
    if let Some(by) = engine.points.lifetimes.destroyed.has(object) {
        fail(engine, by, site, "a synchronization object is destroyed that was destroyed already");
    }
    stamps::verify_object(engine, object);
    site
}

/// In the same step: it is destroyed, which fails if threads have it or wait for it.
pub(crate) fn finish(engine: &Engine, object: Range, site: Option<SiteKey>) {
    if is_in_use(&engine.model.borrow(), object) {
        lifetime::fail(
            engine,
            site,
            FailureKind::Misuse,
            "a synchronization object is destroyed while threads hold it or wait for it",
            None,
        );
    }
    engine.note_progress();
    let is_semaphore = matches!(engine.model.borrow().objects.find(object), Some(State::Semaphore(_)));
    if is_semaphore {
        // Who waits, or comes to wait, gets as far as to find out.
        engine.model.borrow_mut().objects.replace(object, State::Semaphore(1));
    }
    let destroyed = &engine.points.lifetimes.destroyed;
    destroyed.any.set(true);
    destroyed.list.borrow_mut().insert(object.address, By { thread: engine.current(), site });
    for word in words(object) {
        // SAFETY: the program passes a valid object, and these are words of it.
        unsafe { word.write_volatile(MARK) };
    }
}

/// In the same step: it is not destroyed after all, and nothing has changed.
pub(crate) fn keep(engine: &Engine, object: Range) {
    let event = Event { kind: EventKind::Access { rw: Rw::Write, atomic: true }, range: Some(object), object: None, site: None };
    engine.model.borrow_mut().changed_nothing(engine.current(), &event);
}

/// In a fiber: an object is destroyed.
pub(crate) fn destroy(engine: &Engine, object: Range) {
    let site = begin(engine, object);
    finish(engine, object, site);
}

/// Whether threads have the object, or wait for it. Who waits for a semaphore finds out by itself, as before.
fn is_in_use(model: &Model, object: Range) -> bool {
    match model.objects.find(object) {
        Some(State::Lock(lock)) => lock.holders().next().is_some(),
        Some(State::Condition(condition)) => !condition.waiters.is_empty(),
        Some(State::Barrier(barrier)) => !barrier.arrived.is_empty(),
        _ => false,
    }
}

#[cold]
fn fail(engine: &Engine, By { thread, site: place }: By, site: Option<SiteKey>, message: &str) -> ! {
    lifetime::fail(engine, site, FailureKind::Misuse, message, Some(Message::Disposal(Disposal { by: thread, frees: false, site: place })))
}
