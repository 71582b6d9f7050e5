//! Injected orders (`model::order`), as an atomic counter and a futex. A wait is revoked when nobody else can make progress.

use model::event::Range;
use model::order::Role;
use model::pair::Rw;

use crate::engine::runtime::instance::{Engine, running};
use crate::gate::ask::{Ask, ORDER_BITS, Until};

/// Performs a role on the counter at `address`, which begins an entry of the table of locks.
pub(super) fn perform(address: u64, role: Role) {
    let (word, engine) = (Range { address, length: 4 }, running());
    let counter: *mut u32 = core::ptr::with_exposed_provenance_mut(usize::try_from(address).unwrap_or(0));
    if let Some(engine) = engine {
        engine.point_at(
            None,
            if role.is_wait() { Ask::FutexWait { word } } else { Ask::Access { range: word, rw: Rw::Update, atomic: true } },
        );
    }
    // SAFETY: the table lives as long as the process, and no other thread runs.
    let before = unsafe { counter.read_volatile() };
    // SAFETY: as above.
    unsafe { counter.write_volatile(role.next(before)) };
    if let Some(engine) = engine {
        follow(engine, word, role, before);
    }
}

fn follow(engine: &Engine, word: Range, role: Role, before: u32) {
    if role.next(before) != before {
        engine.with_current(|fiber| fiber.circle.borrow_mut().progress());
        engine.rounds.disturb();
    }
    if role.wakes(before) {
        engine.point_at(None, Ask::FutexWake { word, count: u32::MAX, bits: ORDER_BITS });
    }
    if role.blocks(before) && engine.model.borrow().threads.len() > 1 {
        engine.model.borrow_mut().wait_at(engine.current(), word, Until::Forever);
        engine.point_at(None, Ask::FutexReturn { word, until: Until::Forever, bits: ORDER_BITS });
    }
}
