//! What the hooks of atomic instructions, fences and unknown code tell the memory model.

use alloc::format;

use explorer::memory::{Action, Atomic};
use explorer::protocol::page::WEAK_ORDERS;
use model::event::Range;
use model::external::handed::{Callee, Handed, Handing, Object};
use model::ids::SiteKey;
use model::memory::{Author, Kind, Operation, Order, Orders, Unfollowed};
use model::pair::Rw;

use crate::engine::host::control;
use crate::engine::libraries::handed::handed_by;
use crate::engine::runtime::instance::Engine;
use crate::gate::memory::Announced;

/// The step that an atomic instruction asks for.
#[derive(Clone, Copy)]
pub(crate) enum Step {
    Access(Rw),
    Compare,
}

/// In a fiber: code calls the interface of `std::atomic`.
#[inline]
pub(crate) fn called(engine: &Engine, author: Author, site: SiteKey) {
    *engine.model.borrow_mut().atomics.caller(engine.current()) = Some((author, site));
}

/// Whose an instruction is, where that code stands, and its orders. `None` if the model is not to be told.
#[inline]
fn resolve(engine: &Engine, kind: Kind, site: SiteKey) -> Option<(Author, SiteKey, Orders)> {
    let (is_on, is_weak) = (engine.memory.is_on.get(), kind.orders.order != Order::SeqCst);
    let mut model = engine.model.borrow_mut();
    if !(is_on || is_weak) || model.is_last() || engine.with_current(|fiber| fiber.muted.get() > 0) {
        return None;
    }
    let caller = if kind.author == Author::Caller { *model.atomics.caller(engine.current()) } else { None };
    let (author, site) = caller.unwrap_or((kind.author, site));
    if is_weak && author != Author::Library {
        control::note_bit(WEAK_ORDERS);
    }
    is_on.then(|| (author, site, engine.memory.overrides.borrow().0.get(&site).map_or(kind.orders, |more| kind.orders.join(*more))))
}

/// In a fiber: an atomic instruction, whose scheduling point is `ask`. Returns the address that it is to work on.
#[inline(always)]
pub(crate) fn access(engine: &Engine, range: Range, kind: Kind, expected: u64, instruction: SiteKey, ask: impl FnOnce(Step)) -> u64 {
    let (action, step) = match kind.operation {
        Operation::Load => (Action::Load, Step::Access(Rw::Read)),
        Operation::Store => (Action::Store, Step::Access(Rw::Write)),
        // It may succeed on an older store, so it conflicts as an update whatever the last one is.
        Operation::Compare => {
            (Action::Compare(expected), if engine.memory.is_c11.get() { Step::Access(Rw::Update) } else { Step::Compare })
        }
        Operation::Update | Operation::Fence => (Action::Update, Step::Access(Rw::Update)),
    };
    let me = engine.current();
    let outer = resolve(engine, kind, instruction).map(|(author, site, orders)| {
        let announced = Announced { atomic: Atomic { site, range, action, orders, author }, instruction, missed: None };
        engine.model.borrow_mut().atomics.announce(me, Some(announced))
    });
    ask(step);
    let Some(Announced { atomic, missed: Some(missed), .. }) =
        outer.and_then(|outer| engine.model.borrow_mut().atomics.announce(me, outer))
    else {
        return range.address;
    };
    // The same instruction may read a later store next time, so this is no turn of an endless loop.
    engine.note_progress();
    engine.note_missed(&atomic, &missed);
    engine.model.borrow().atomics.copy()
}

/// In a fiber: a fence.
#[inline]
pub(crate) fn fence(engine: &Engine, kind: Kind, site: SiteKey) {
    let Some((_, site, orders)) = resolve(engine, kind, site) else { return };
    let memory = &mut engine.model.borrow_mut().atomics.memory;
    memory.fence(engine.current(), site, orders.order);
    engine.tell_clocks(|races| races.follow(engine.current(), memory.links()));
}

/// In a fiber: code is about to run that the C11 model may be unable to follow.
pub(crate) fn unfollowed(engine: &Engine, what: Unfollowed, callee: u64, site: SiteKey) {
    let call = |by| {
        let handing = Handing { bytes: 0, rw: Rw::Read, object: Object::Memory, callee: by, argument: 0, certain: false };
        leaves_program(engine, handing, callee, site);
    };
    let what = match what {
        Unfollowed::Assembly => "the assembly",
        Unfollowed::Wide => "the atomic access of more than 8 bytes",
        Unfollowed::Barrier => "the call of `membarrier`",
        Unfollowed::Named => return call(Callee::Unknown),
        Unfollowed::Indirect => return call(Callee::Pointer),
    };
    engine.stop_choosing(site.0, || format!("{what} at {site}"));
}

/// In a fiber: a call is about to be made. Code without hooks may synchronize threads by atomics of its own.
#[inline]
pub(crate) fn leaves_program(engine: &Engine, handing: Handing, callee: u64, site: SiteKey) {
    engine.look_at_libraries();
    if handing.object != Object::Kept && handed_by(engine, handing, callee) == Handed::Anything {
        engine.enter_prebuilt();
        engine.stop_choosing(callee, || format!("the call of uninstrumented code at {site}"));
    }
}
