//! Runs two calls concurrently. Their results, and those of the test's next calls, are compared with runs that make the two calls in
//! sequence.

use core::cell::Cell;
use core::ffi::c_void;

use model::ids::{SiteKey, ThreadId};
use model::overlap::{Mark, Order, Pair, Request};
use model::report::FailureKind;
use model::trace::{Kind, mix};

use super::site::{SLOT, Site, pointer};
use super::{copies, outputs, survey};
use crate::engine::points::quick::SPELL;
use crate::engine::points::{fast_forward, lifetime};
use crate::engine::runtime::fiber::{Fiber, Routine};
use crate::engine::runtime::instance::{Engine, Stop, running};
use crate::engine::runtime::prefix;
use crate::gate::ask::Ask;
use crate::sys::given;
use crate::sys::switch::stack_pointer;

/// Later calls are compared for so many accesses, since every schedule repeats them.
const MOST_LATER_ACCESSES: u64 = 20_000;

/// Creates a thread.
pub(crate) type Spawn = fn(&Engine, Routine) -> ThreadId;

#[derive(Clone, Copy)]
enum Phase {
    Before,
    /// Within a serial order.
    Alone,
    /// The test's thread and the second one.
    Overlapped([ThreadId; 2]),
    Later {
        calls: u32,
        digest: u64,
        last_access: u64,
    },
}

/// A static variable, so that every driver resets it or keeps it in a snapshot together with the program's own.
struct State {
    phase: Cell<Phase>,
    /// The call to repeat, with the address of its operands.
    kept: Cell<Option<(&'static Site, usize)>>,
    repeated_result: Cell<u64>,
}

// SAFETY: only the engine and its fibers use it, and they all run on one thread of the system.
unsafe impl Sync for State {}

static STATE: State = State { phase: Cell::new(Phase::Before), kept: Cell::new(None), repeated_result: Cell::new(0) };

/// The two threads, while their calls overlap.
pub(super) fn overlapping() -> Option<[ThreadId; 2]> {
    if let Phase::Overlapped(threads) = STATE.phase.get() { Some(threads) } else { None }
}

/// Returns the token for [`end`]: the address of the operands if the pair runs at this call, and otherwise 0.
pub(crate) fn begin(engine: &Engine, pair: &Pair, site: &'static Site, (operands, stack): (usize, usize), spawn: Spawn) -> u64 {
    if matches!(STATE.phase.get(), Phase::Before) {
        fast_forward::begin(engine);
    }
    if ![pair.at.site, pair.repeated.site].contains(&SiteKey(site.key)) {
        return 0;
    }
    let call = site.count();
    if call == pair.repeated {
        STATE.kept.set(Some((site, copies::keep(engine, pair, site, operands))));
    }
    let Some((repeated, kept)) = STATE.kept.get().filter(|_| call == pair.at) else { return 0 };
    if let Some((own, other)) = pair.object.filter(|&(own, other)| own < repeated.operands && other < site.operands) {
        given::store(kept + own as usize * SLOT, pointer(operands, other));
    }
    STATE.phase.set(Phase::Alone);
    fast_forward::end(engine);
    prefix::end(engine, SPELL);
    match pair.order {
        Order::Overlapped => STATE.phase.set(Phase::Overlapped([engine.current(), spawn(engine, SECOND)])),
        Order::Before => join(engine, spawn(engine, SECOND)),
        Order::After => {}
    }
    // The call's own hook was fast-forwarded, and a report needs the test's line.
    engine.trace(engine.current(), || Kind::Call, Some(call.site), None);
    survey::open(engine, call, stack);
    operands as u64
}

pub(crate) fn end(engine: &Engine, pair: &Pair, site: &Site, (token, result): (u64, u64), spawn: Spawn) {
    let (calls, digest, last_access) = match STATE.phase.get() {
        _ if token != 0 => {
            let digest = finish(engine, pair, (site, given::place::<u8>(token).addr()), result, spawn);
            (0, digest, engine.with_current(Fiber::ordinal) + MOST_LATER_ACCESSES)
        }
        Phase::Later { calls, digest, last_access } => (calls + 1, mix(digest, site.key ^ site.comparable(result)), last_access),
        Phase::Before | Phase::Alone | Phase::Overlapped(_) => return,
    };
    if pair.order != Order::Overlapped && engine.with_current(Fiber::ordinal) > last_access {
        engine.leave_for_good(Stop::Exited(0));
    }
    STATE.phase.set(Phase::Later { calls, digest, last_access });
    engine.mark(Mark::Outcome(digest));
    if calls < pair.later {
        return;
    }
    if !pair.outcomes.is_empty() && !pair.outcomes.contains(&digest) {
        let message = "the two calls, or the test's next calls, return results that neither serial order gives";
        lifetime::fail(engine, Some(pair.at.site), FailureKind::OutputMismatch, message, None);
    }
    engine.point(Ask::ExitProcess);
    engine.leave_for_good(Stop::Exited(0));
}

/// Waits for the second call. Returns the digest of both results.
fn finish(engine: &Engine, pair: &Pair, own @ (site, _): (&Site, usize), result: u64, spawn: Spawn) -> u64 {
    survey::close(engine, site, result);
    if let Some(second) = overlapping().map(|[_, second]| second).or_else(|| (pair.order == Order::After).then(|| spawn(engine, SECOND))) {
        join(engine, second);
    }
    let other = STATE.repeated_result.get();
    let repeated = STATE.kept.get().unwrap_or(own);
    let returned = [site.comparable(result), repeated.0.comparable(other), (result == other).into()].into_iter().fold(0, mix);
    outputs::digest(returned, &pair.outputs, [own, repeated])
}

fn join(engine: &Engine, child: ThreadId) {
    engine.point_at(None, Ask::Join { child });
    engine.with_current(|fiber| fiber.circle.borrow_mut().progress());
}

const SECOND: Routine = Routine { function: repeat, argument: core::ptr::null_mut() };

extern "C" fn repeat(nothing: *mut c_void) -> *mut c_void {
    if let Some((engine, (site, operands))) = running().zip(STATE.kept.get())
        && let Some(Request::Pair(pair)) = engine.overlap.get()
    {
        survey::open(engine, pair.repeated, stack_pointer());
        STATE.repeated_result.set((site.repeat)(operands));
        survey::close(engine, site, STATE.repeated_result.get());
    }
    nothing
}
