//! Gives the engine the state in which an execution begins.

use explorer::protocol::habits::Habits;
use explorer::protocol::page::{IDLE, Word, woken};
use model::ids::ThreadId;

use super::fibers::add_fiber;
use crate::engine::host::control;
use crate::engine::points::quick;
use crate::engine::record::follower::Follower;
use crate::engine::runtime::habits::Habit;
use crate::engine::runtime::instance::Engine;
use crate::engine::runtime::prefix;
use crate::engine::serving;
use crate::gate::timely::Pace;

pub(super) fn begin(engine: &Engine) {
    if Habits::stored(engine.points.habits.all()).has(Habits::SAMPLED_STEPS) {
        engine.points.sampling.begin();
    } else {
        engine.points.sampling.stop();
    }
    engine.points.wants_each.set(quick::is_each_access_wanted(engine));
    prefix::review(engine);
    engine.model.borrow_mut().begin();
    // A host's child processes get real time while it starts.
    let habits = if engine.prebuilt.is_starting.get() || engine.serves() { IDLE } else { engine.points.habits.all() };
    engine.model.borrow_mut().pace = Pace::of(habits);
    engine.prebuilt.begin();
    engine.model.borrow_mut().vacant = engine.points.habits.has(Habit::ReusesThreads).then(Default::default);
    engine.search.to_wake.set(woken(engine.search.asked.get()));
    engine.shadow.borrow_mut().begin();
    engine.recorder.borrow_mut().begin();
    engine.note_beginning();
    engine.follow(Follower::begin);
    engine.points.lifetimes.begin();
    engine.liveness.begin();
    if engine.points.habits.has(Habit::Tasks) {
        engine.liveness.rounds.watch_late();
    }
    engine.points.pieces.begin();
    engine.points.is_fast_forward.set(false);
    engine.libraries.streams.begin();
    engine.search.guide.begin();
    engine.traps.refuges.borrow_mut().begin();
    engine.traps.caught.set(None);
    engine.execution.spare.borrow_mut().extend(engine.execution.fibers.borrow_mut().drain(..).rev());
    engine.syscalls.names.take();
    engine.timers.take();
    engine.tasks.borrow_mut().begin();
    engine.syscalls.supplies.begin();
    engine.syscalls.services.begin();
    engine.syscalls.sandboxed.views.begin();
    engine.syscalls.inside.borrow_mut().clear();
    engine.syscalls.instants.borrow_mut().clear();
    engine.unseen.begin();
    engine.syscalls.entropy.set(0);
    engine.syscalls.has_drawn.set(false);
    control::set(Word::AwaitsOutside, 0);
    if !prefix::add_fiber(engine) && !serving::snapshot::resume(engine) {
        add_fiber(engine, ThreadId(0), engine.initial.get(), None);
    }
    engine.model.borrow_mut().threads[0].name(engine.initial.get().identity);
}
