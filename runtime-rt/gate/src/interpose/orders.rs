//! Injected orders (`model::order`), as an atomic counter and a futex. A wait is revoked when nobody else can make progress.

use core::sync::atomic::AtomicU32;
use core::sync::atomic::Ordering::Relaxed;

use model::event::Range;
use model::order::Role;
use model::pair::Rw;

use crate::engine::runtime::instance::{Engine, running};
use crate::gate::ask::{Ask, ORDER_BITS, Until};

/// Performs a role on the entry of the table of locks at `address`. Its first word is the counter; the second counts wake-ups.
pub(super) fn perform(address: u64, role: Role) {
    // SAFETY: an entry is aligned, has at least two words, and lives as long as the process.
    let [counter, wakes]: &[AtomicU32; 2] = unsafe { &*core::ptr::with_exposed_provenance(usize::try_from(address).unwrap_or(0)) };
    let advance = || counter.swap(role.next(counter.load(Relaxed)), Relaxed);
    let Some(engine) = running() else {
        advance();
        return;
    };
    let word = Range { address, length: 4 };
    if role.is_wait() {
        return wait(engine, word, || role.blocks(counter.load(Relaxed)), wakes);
    }
    engine.point_at(None, Ask::Access { range: word, rw: Rw::Update, atomic: true });
    let before = advance();
    if role.next(before) != before {
        engine.note_progress();
    }
    if role.wakes(before) {
        engine.point_at(None, Ask::FutexWake { word, count: u32::MAX, bits: ORDER_BITS });
        wakes.fetch_add(1, Relaxed);
    }
}

/// A wake-up may be stale, since another thread can be expected before it arrives. A return without one is a revocation.
fn wait(engine: &Engine, word: Range, blocks: impl Fn() -> bool, wakes: &AtomicU32) {
    let mut seen = None;
    while seen != Some(wakes.load(Relaxed)) {
        engine.point_at(None, Ask::FutexWait { word });
        seen = Some(wakes.load(Relaxed));
        if blocks() && engine.model.borrow().threads.len() > 1 {
            engine.model.borrow_mut().wait_at(engine.current(), word, Until::Forever);
            engine.point_at(None, Ask::FutexReturn { word, until: Until::Forever, bits: ORDER_BITS });
        }
    }
}
