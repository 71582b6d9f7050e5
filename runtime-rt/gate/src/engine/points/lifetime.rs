//! Detects use after free, double free and invalid free, which are failures even if nothing else goes wrong. Freeing a heap block counts as
//! a write to all of it, and is a scheduling point if the block is shared.
//!
//! Only the first byte of an access is checked. Once a block is reallocated, a dangling access looks valid; a schedule in which it precedes
//! the reallocation exposes it. Allocating is no step, so a block that another thread is about to use is not reused.
//! Not handled: mapped memory, stacks of threads that have ended, and accesses by uninstrumented code.

use alloc::format;

use explorer::protocol::message::Message;
use explorer::protocol::page::Note;
use explorer::races::Party;
use model::event::Range;
use model::ids::{SiteKey, ThreadId};
use model::overlap::Mark;
use model::pair::Rw;
use model::report::FailureKind;

use super::{destroyed, endings};
use crate::engine::host::control;
use crate::engine::host::failure::Failed;
use crate::engine::runtime::heap::{self, Standing};
use crate::engine::runtime::instance::Engine;
use crate::engine::runtime::lifetimes::GivenBack;
use crate::gate::ask::{Ask, Request};

/// In a fiber, right before memory is used: the execution fails if it was given back.
#[inline]
pub(crate) fn look(engine: &Engine, address: u64, site: Option<SiteKey>, what: &str) {
    if engine.points.lifetimes.any.get() && engine.shadow.borrow_mut().is_freed(address) {
        use_after_free(engine, address, site, what);
    }
}

/// In a fiber: it is about to use a lock, condition, semaphore or barrier. Freeing or overwriting its memory is then a scheduling point.
pub(crate) fn note_object(engine: &Engine, me: ThreadId) {
    let Request { ask, site } = engine.model.borrow().threads[me.index()].request;
    for object in ask.objects().into_iter().flatten() {
        note(engine, me, object);
        engine.note_object(object, Rw::Read, site);
    }
}

/// As `note_object`, of this one.
pub(crate) fn note(engine: &Engine, me: ThreadId, Range { address, .. }: Range) {
    engine.shadow.borrow_mut().touch(me, Range { address, length: 1 }, Rw::Read);
}

/// As `look`, of the object that the thread has just used.
#[inline(always)]
pub(crate) fn look_at_object(engine: &Engine, me: ThreadId) {
    if engine.points.lifetimes.any.get() || engine.points.lifetimes.destroyed.any() {
        look_at_objects(engine, me);
    }
}

#[inline(never)]
fn look_at_objects(engine: &Engine, me: ThreadId) {
    let request = engine.model.borrow().threads[me.index()].request;
    for object in request.ask.objects().into_iter().flatten() {
        look(engine, object.address, request.site, "a synchronization object is used");
        destroyed::look(engine, object, request.site);
    }
}

#[cold]
fn use_after_free(engine: &Engine, address: u64, site: Option<SiteKey>, what: &str) -> ! {
    let detail = engine.points.lifetimes.whose(address);
    fail(engine, site, FailureKind::UseAfterFree, &format!("{what} that was freed"), Some(detail))
}

/// In a fiber: the execution fails, here.
pub(crate) fn fail(engine: &Engine, site: Option<SiteKey>, kind: FailureKind, message: &str, detail: Option<Message>) -> ! {
    if site.is_some() {
        engine.with_current(|fiber| fiber.last_site.set(site));
    }
    endings::fail(engine, |site| {
        let failed = Failed::new(kind, Some(engine.current()), site, message);
        Failed { details: detail.into_iter().collect(), ..failed }
    })
}

/// In a fiber: the program gives a block back.
pub(crate) fn free(engine: &Engine, block: *mut u8) {
    let called = engine.take_site();
    let standing = heap::standing(block);
    let range = match standing {
        Standing::Foreign => return,
        Standing::NoBlock => fail(engine, called, FailureKind::BadFree, "the freed pointer is not the start of a heap block", None),
        Standing::InUse => heap::asked_for(block),
        Standing::GivenBack => heap::extent(block),
    };
    let Some(range) = range else { return };
    let site = called.or_else(|| engine.with_current(|fiber| fiber.last_site.get()));
    announce(engine, range, site);
    engine.follow(|follower| follower.free(engine.current(), range));
    if heap::standing(block) != Standing::InUse {
        let detail = engine.points.lifetimes.whose(range.address);
        fail(engine, site, FailureKind::DoubleFree, "a block is freed that was freed already", Some(detail));
    }
    engine.shadow.borrow_mut().mark(range, true);
    engine.mark(Mark::Frees(range));
    engine.points.lifetimes.add(GivenBack { block: range, by: engine.current(), site });
    super::sampled::poison(engine, block);
    if is_about_to_be_used(engine, range) { heap::retire(block) } else { heap::free(block) }
}

/// Whether the next step of another thread lies in a block.
fn is_about_to_be_used(engine: &Engine, block: Range) -> bool {
    let model = engine.model.borrow();
    let uses = |thread: ThreadId| match model.threads[thread.index()].request.ask {
        Ask::Access { range, .. } | Ask::CompareAndSwap { range, .. } => block.overlaps(range),
        ask => ask.objects().into_iter().flatten().any(|object| block.overlaps(object)),
    };
    model.alive().filter(|thread| *thread != engine.current()).any(uses)
}

/// Asks for the write to all of the block, or of the pages that are taken away, where others may see it.
pub(crate) fn announce(engine: &Engine, block: Range, site: Option<SiteKey>) {
    let me = engine.current();
    let ordinal = engine.count_access();
    engine.with_current(|fiber| fiber.circle.borrow_mut().progress());
    engine.liveness.rounds.disturb();
    let shared = engine.shadow.borrow_mut().touch_all(me, block);
    if shared {
        note_write_at_exit(engine);
    }
    let Some(site) = site else { return };
    access_out_of_sight(engine, ordinal, (block, Rw::Write), Some(site), shared);
    engine.note_end(Party { thread: me, site, rw: Rw::Write, atomic: false }, block);
}

/// In a fiber: a function that does not come to us as an access is about to make one.
pub(crate) fn meet_out_of_sight(engine: &Engine, range: Range, rw: Rw) {
    let (ordinal, site) = (engine.count_access(), engine.with_current(|fiber| fiber.call_site.get()));
    let shared = engine.shadow.borrow_mut().touch(engine.current(), range, rw);
    access_out_of_sight(engine, ordinal, (range, rw), site, shared);
}

/// In a fiber: asks for an access that no hook announces, the access with this number, where others may see it.
pub(crate) fn access_out_of_sight(engine: &Engine, ordinal: u64, (range, rw): (Range, Rw), site: Option<SiteKey>, shared: bool) {
    let me = engine.current();
    if engine.with_current(|fiber| super::quick::is_step(engine, fiber, ordinal, false)).unwrap_or(shared) || engine.is_last_access() {
        let request = Request { ask: Ask::Access { range, rw, atomic: false }, site };
        engine.with_current(|fiber| {
            fiber.ask_for(ordinal, || {
                engine.request(me, request);
            });
        });
    } else {
        engine.trace(me, || model::trace::Kind::Done(model::event::EventKind::Access { rw, atomic: false }.code()), site, Some(range));
    }
}

/// In a fiber: a block was handed out.
pub(crate) fn begin(engine: &Engine, block: *mut u8) {
    let Some(extent) = heap::extent(block) else { return };
    if engine.points.lifetimes.any.get() {
        engine.shadow.borrow_mut().mark(extent, false);
    }
    engine.note_allocation(extent);
    if engine.overlap.get().is_some() {
        engine.mark(Mark::Allocates(heap::asked_for(block).unwrap_or(extent)));
    }
}

/// Shared memory is written or freed. During exit handlers, other threads run only once the exiting one blocks or polls.
#[inline]
pub(crate) fn note_write_at_exit(engine: &Engine) {
    let model = engine.model.borrow();
    if model.is_exiting() && !model.is_alone() {
        control::note(Note::WrittenAtExit);
    }
}
