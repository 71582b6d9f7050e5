//! The hooks that `include/atomfix/test/gate.h` calls.
//!
//! To strategies, an event is a wait on one semaphore that all events share: they conflict with each other, and may enable each other.

use alloc::format;
use core::ffi::{c_char, c_int, c_long, c_void};

use explorer::protocol::page::BLOCK_EVENTS;
use model::event::{Event, EventKind, Range};
use model::ids::{SiteKey, ThreadId};
use model::pair::Rw;
use model::report::FailureKind;

use super::export;
use super::process::text;
use crate::engine::host::control;
use crate::engine::host::failure::Failed;
use crate::engine::points::endings::fail;
use crate::engine::runtime::habits::{self, Habit};
use crate::engine::runtime::instance::{Engine, running};
use crate::gate::ask::{Ask, Request, Until};
use crate::gate::events::{HeldEvent, IsAllowed};
use crate::gate::thread::Cancellation;

/// A replay leaves a thread at the first access after its last step, which may be before the wait in which it was blocked.
/// The on-demand points for interrupts put a step directly before every wait.
fn make_blocking_replayable(engine: &Engine) {
    habits::show(engine, Habit::Interrupts);
}

/// An event that needs threads to be blocked also conflicts with what could wake them. So it reads the objects that they wait on,
/// and then asks again.
fn raise(engine: &Engine, semaphore: Range, event: HeldEvent) {
    let site = engine.take_site();
    if !step(engine, site, semaphore, event) {
        return make_blocking_replayable(engine);
    }
    if !engine.model.borrow().needs_blocking(event) {
        return;
    }
    // No list is kept over a step: an execution that ends there would leak it.
    let threads = engine.model.borrow().threads.len();
    for range in (0..threads).filter_map(|thread| engine.model.borrow().observed_wait(ThreadId::new(thread))) {
        engine.request_once(engine.current(), Request { ask: Ask::Access { range, rw: Rw::Read, atomic: true }, site: None });
    }
    step(engine, site, semaphore, event);
}

/// Whether the event was allowed, rather than released because no thread could go on.
fn step(engine: &Engine, site: Option<SiteKey>, semaphore: Range, event: HeldEvent) -> bool {
    let me = engine.current();
    let exchange = |event, cancellation, signals| {
        let entry = &mut engine.model.borrow_mut().threads[me.index()];
        entry.held_event = event;
        (core::mem::replace(&mut entry.cancellation, cancellation), core::mem::replace(&mut entry.blocked, signals))
    };
    // Unlike a real wait on a semaphore, this one cannot be cancelled or interrupted.
    let (cancellation, signals) = exchange(Some(event), Cancellation::Disabled, u64::MAX);
    engine.request_once(me, Request { ask: Ask::SemWait { semaphore, count: u32::MAX, until: Until::Forever }, site });
    let was_allowed = engine.model.borrow().threads[me.index()].held_event.is_some();
    exchange(None, cancellation, signals);
    // For the race detector, an event happens before later ones.
    engine.note_step(me, &Event { kind: EventKind::SemPost, range: Some(semaphore), object: None, site });
    was_allowed
}

export! {
    /// The number of the calling thread; -1 if it is not controlled.
    fn __atomfix_gate_event_thread() -> c_long {
        running().map_or(-1, |engine| engine.current().0.into())
    }

    /// An atomic access to the test's monitor.
    fn __atomfix_gate_event_access(address: u64, length: u32, writes: bool) {
        if let Some(engine) = running() {
            let rw = if writes { Rw::Write } else { Rw::Read };
            engine.point_at(None, Ask::Access { range: Range { address, length }, rw, atomic: true });
        }
    }

    /// Returns when an event is allowed, or when no thread can go on.
    fn __atomfix_gate_event_step(address: u64, is_allowed: IsAllowed, arrival: *const c_void) {
        if let Some(engine) = running() {
            raise(engine, Range { address, length: 4 }, HeldEvent { is_allowed, arrival: arrival.expose_provenance() });
        }
    }

    /// Whether each thread is blocked.
    fn __atomfix_gate_event_blocked() -> *const bool {
        // The model may ask the kernel.
        running().map_or(core::ptr::null(), |engine| engine.aside(|| engine.model.borrow().blocked()))
    }

    /// The schedule has advanced, so the thread is not spinning. No timeouts are deferred until the test says so again.
    fn __atomfix_gate_event_progress() {
        if let Some(engine) = running() {
            engine.with_current(|fiber| fiber.circle.borrow_mut().progress());
            engine.liveness.rounds.disturb();
            engine.model.borrow_mut().threads.iter_mut().for_each(|thread| thread.defers_timeouts = false);
        }
    }

    /// An ordering needs this thread to stay blocked.
    fn __atomfix_gate_event_defer_timeouts(thread: usize) {
        let Some(engine) = running() else { return };
        make_blocking_replayable(engine);
        control::note_bit(BLOCK_EVENTS);
        if let Some(thread) = engine.model.borrow_mut().threads.get_mut(thread) {
            thread.defers_timeouts = true;
        }
    }

    /// Ends the execution with an error of the schedule that was declared at this place.
    fn __atomfix_gate_event_fail(file: *const c_char, line: c_int, message: *const c_char) {
        let Some(engine) = running() else { return };
        fail(engine, |_| {
            let message = text(message);
            let mut lines = message.split("\n  ");
            let failed = Failed::new(FailureKind::Assert, Some(engine.current()), None, lines.next().unwrap_or_default());
            Failed { location: Some(format!("{}:{line}", text(file))), details: lines.map(Into::into).collect(), ..failed }
        });
    }
}
