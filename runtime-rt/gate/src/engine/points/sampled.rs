//! What a fiber does in an execution with sampled steps (`runtime::sampling`).

use explorer::target::page::Word;
use model::ids::{SiteKey, ThreadId};

use crate::engine::host::control;
use crate::engine::runtime::heap;
use crate::engine::runtime::instance::Engine;
use crate::gate::ask::{Ask, Nanoseconds, Request};
use crate::gate::model::Model;

/// The virtual time of an access while the initial thread sleeps. A test that lets its workers run for seconds then takes a fraction of
/// that. Otherwise an access takes one nanosecond, about as on real threads.
const WHILE_ASLEEP: u64 = 100;
/// So many bytes of a freed block are overwritten, since most uses of it are not seen.
const POISONED: usize = 4096;
const POISON: u8 = 0xdb;

/// At an access: whether it is seen. It is then a step, whatever it accesses.
pub(crate) fn takes_access(engine: &Engine, site: SiteKey) -> bool {
    if engine.points.sampling.skips(site) {
        return false;
    }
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
    let is_of_lock = matches!(ask, Ask::Lock { .. } | Ask::ReadLock { .. } | Ask::Unlock { .. });
    let Some(site) = site.filter(|_| is_of_lock && engine.points.sampling.is_on()) else { return false };
    let skips = engine.points.sampling.skips(site);
    if !skips {
        take(engine, model, site);
    }
    skips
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
