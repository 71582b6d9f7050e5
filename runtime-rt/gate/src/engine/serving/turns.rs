//! Advances the replayed clients, and decides which of the server's threads may take the next step.
//!
//! There are scheduling choices only in the window in which requests overlap. Time passes only while the server is idle and a client waits,
//! so every execution reaches its window in the same state.

use alloc::boxed::Box;
use alloc::format;
use alloc::vec::Vec;

use explorer::protocol::page::Note;
use explorer::threads::ThreadSet;
use model::ids::ThreadId;
use model::report::FailureKind;
use traffic::plan::{Order, Partner};
use traffic::recording::{Client, Recording};

use crate::engine::host::control;
use crate::engine::host::failure::Failed;
use crate::engine::liveness::deadlock;
use crate::engine::overlap::turns::{in_turn, unfinished};
use crate::engine::peers::player::{Progress, Server};
use crate::engine::points::interrupts;
use crate::engine::runtime::instance::{Engine, Stop};
use crate::engine::syscalls::outside;
use crate::gate::ask::Nanoseconds;
use crate::gate::model::Model;
use crate::gate::readiness::{Fed, Readiness};
use crate::gate::timely::SLACK;

/// A timer ends so much after its time, as by default on Linux.
const LATENESS: u64 = 50_000;
/// A child that runs longer in real time is no part of the server's start.
const LONGEST_HELPER: Nanoseconds = Nanoseconds(10_000_000_000);

/// Whether the strategy chooses now.
pub(crate) fn is_overlapped(engine: &Engine) -> bool {
    engine.served.plan.get().order == Order::Overlapped && engine.served.player.borrow().opened.is_some()
}

/// Those threads, or how the execution ends.
pub(crate) fn allowed(engine: &Engine, recording: &'static Recording, current: Option<ThreadId>) -> Result<ThreadSet, Box<Stop>> {
    loop {
        let ready = ready(engine);
        if ready.is_empty() && (engine.recheck_spinning() || has_awaited_helper(engine)) {
            continue;
        }
        let (server, step) = (if ready.is_empty() { Server::Idle } else { Server::Busy }, engine.recorder.borrow().length());
        let progress = engine.served.player.borrow_mut().advance(recording, &mut engine.model.borrow_mut(), step, server);
        // The steps of a run without a window tell its requests apart.
        let is_outside = engine.served.plan.get().window.partner != Partner::None && engine.served.player.borrow().opened.is_none();
        engine.served.is_serial.set(is_outside || engine.prebuilt.is_starting.get());
        engine.races.is_on.set(!engine.served.is_serial.get() && engine.races.clocks.borrow().is_some());
        match progress {
            Progress::Waits if is_overlapped(engine) => return Ok(ready),
            Progress::Waits => return Ok(in_turn(&engine.model.borrow(), ready, current)),
            Progress::Until(end) => pass_time(engine, &mut engine.model.borrow_mut(), end),
            Progress::Begun if engine.prebuilt.is_starting.get() => return Err(Stop::Learnt.into()),
            Progress::NeverBegun => control::unable(
                "it does not listen on the address that its recorded clients used",
                "give it a fixed address, and keep it in the foreground",
            ),
            Progress::Signal(number) if interrupts::send_from_outside(engine, number) => return Err(Stop::Exited(0).into()),
            Progress::Hangs(client) => {
                return Err(Stop::Failed(deadlocked(engine).unwrap_or_else(|| hung(&engine.model.borrow(), client))).into());
            }
            Progress::Ended => return Err(deadlocked(engine).map_or(Stop::Exited(0), Stop::Failed).into()),
            Progress::Acted | Progress::Begun | Progress::Signal(_) => engine.model.borrow_mut().open_to_outside(),
        }
        engine.liveness.rounds.disturb();
    }
}

/// A server that starts, and waits for a child with its only thread, is not ready even if it listens. A snapshot would lack that child.
fn has_awaited_helper(engine: &Engine) -> bool {
    let mut model = engine.model.borrow_mut();
    let waits = model.is_alone() && model.awaited().any(|ready| matches!(ready, Readiness::Outside(Fed::Child { .. })));
    let has_ended = engine.prebuilt.is_starting.get() && waits && outside::comes_within(&model, LONGEST_HELPER) == Some(true);
    has_ended.then(|| model.open_to_outside()).is_some()
}

/// The enabled threads whose timers are due. One that was set within the window may end early, as on a busy machine;
/// but not where a timer is the partner, whose thread would only repeat its round.
fn ready(engine: &Engine) -> ThreadSet {
    let (mut model, opened) = (engine.model.borrow_mut(), engine.served.player.borrow().opened);
    let (enabled, opened) = (model.enabled(), opened.filter(|_| !matches!(engine.served.plan.get().window.partner, Partner::Timer(_))));
    let is_due = |thread: ThreadId, due: Nanoseconds| {
        let set = due.0 - model.span_of_timer(thread).unwrap_or_default().0;
        due <= model.now() || opened.is_some_and(|opened| opened.0 <= set && due.0 <= opened.0 + SLACK.0)
    };
    let (ready, recorder) =
        (enabled.iter().filter(|&own| model.due(own).is_none_or(|due| is_due(own, due))).collect(), engine.recorder.borrow());
    if recorder.length() < engine.served.replayed.get() { unfinished(&recorder, ready) } else { ready }
}

/// Up to the next timer, or to `end`.
fn pass_time(engine: &Engine, model: &mut Model, end: Nanoseconds) {
    if model.free_timeouts() {
        return;
    }
    let timers = model.found_enabled().iter().filter_map(|thread| model.due(thread)).filter(|&due| due > model.now());
    let next = timers.map(|due| Nanoseconds(due.0.saturating_add(LATENESS))).fold(end, Ord::min);
    let span = Nanoseconds(next.0 - model.now().0);
    if let Some(&kept) = model.kept_waiting().first().filter(|_| next == end && span > SLACK) {
        model.revoke_for(kept);
        control::note(Note::Revocations);
    } else if outside::comes_within(model, span) == Some(true) {
        model.open_to_outside();
    } else if !model.let_hope() {
        model.advance(span);
        engine.timers.borrow_mut().fire(model);
    }
}

fn deadlocked(engine: &Engine) -> Option<Failed> {
    let model = engine.model.borrow();
    // A thread may wait for a mutex of its own, which another one unlocks to stop the server.
    let stuck = deadlock::stuck(&model);
    stuck.iter().any(|&thread| !model.waits_for(thread).contains(&thread)).then(|| deadlock::of(&model, &stuck))
}

fn hung(model: &Model, client: Option<Client>) -> Failed {
    let message = if client.is_some() { "a client never gets its answer" } else { "the server does not end after the test's signal" };
    let waiting = client.map(|Client(number)| format!("client {} waits", number + 1).into());
    let details = waiting.into_iter().chain(deadlock::of(model, &Vec::from_iter(model.alive())).details).collect();
    Failed { details, ..Failed::of_client(FailureKind::DeadlockCondition, message) }
}
