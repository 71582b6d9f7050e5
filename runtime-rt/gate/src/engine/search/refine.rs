//! Reruns a failing execution that discovered new shared memory, to get a schedule that replays correctly.
//!
//! A replay stops each thread at its first access after its last step. That is right only if the thread's later accesses touch nothing
//! shared, so such a schedule needs steps for the accesses that were not known to be shared when they were made.
//! Prebuilt code may touch anything after an access, so the last access of a thread that runs such code needs a step too.

use alloc::boxed::Box;
use alloc::collections::BTreeSet;
use alloc::vec::Vec;

use explorer::interface::replay::{Discipline, Replay};
use explorer::interface::strategy::{Choice, Counts, Ending, Pick, Point, Step, Strategy};
use explorer::protocol::found::{TakenStep, minimized_text};
use model::ids::ThreadId;
use model::report::Coverage;

use crate::engine::drivers::driver::{self, InUse};
use crate::engine::execution::run::Ended;
use crate::engine::host::control;
use crate::engine::host::failure::{Classes, Failed};
use crate::engine::libraries::output;
use crate::engine::record::recorder::{ends_timer, expected};
use crate::engine::runtime::instance::Engine;

/// Follows a schedule, and lets the running thread go on at each access that was no scheduling point in it.
struct Refined<'e> {
    engine: &'e Engine,
    replay: Replay,
    /// The accesses at which threads stopped, by their numbers.
    stops: BTreeSet<(ThreadId, u64)>,
}

/// After the last execution: gives the classes of its failure a schedule with all scheduling points, if it fails so again.
pub(super) fn refine(engine: &Engine, driver: InUse, classes: &mut Classes) {
    if let Some((failed, steps)) = again(engine, driver) {
        classes.replace(|class| output::shows(engine, &failed, class), &steps);
    }
}

/// After a failing execution: reports its schedule with the steps of [`with_last_accesses`]. The classes keep the one that a search can follow.
pub(super) fn complete(engine: &Engine, driver: InUse, classes: &Classes) {
    let Some((failed, steps)) = with_last_accesses(engine, driver) else { return };
    for (index, _) in classes.list.iter().enumerate().filter(|(_, class)| output::shows(engine, &failed, class)) {
        control::report(&minimized_text(index, &steps));
    }
}

/// Repeats a failing execution with a step at the last access of each thread that was left standing after prebuilt code, if there is one.
pub(super) fn with_last_accesses(engine: &Engine, driver: InUse) -> Option<(Failed, Vec<TakenStep>)> {
    engine.prebuilt.last_accesses.replace(Some(last_accesses(engine)).filter(|all| !all.is_empty())?);
    let were_final = engine.points.habits.are_final.replace(true);
    let repeated = again(engine, driver);
    engine.points.habits.are_final.set(were_final);
    engine.prebuilt.last_accesses.take();
    repeated
}

fn again(engine: &Engine, driver: InUse) -> Option<(Failed, Vec<TakenStep>)> {
    let (steps, stops) = {
        let (recorder, fibers) = (engine.recorder.borrow(), engine.execution.fibers.borrow());
        let accesses = recorder.steps.since(0).filter(|recorded| !ends_timer(recorded.step.event.kind));
        let taken = accesses.filter_map(|recorded| Some((recorded.step.thread, recorded.ordinal?)));
        let pending = (0..).map(ThreadId).zip(fibers.iter()).filter_map(|(thread, fiber)| Some((thread, fiber.asks_for.get()?)));
        (recorder.taken(), taken.chain(pending).collect())
    };
    // In a box: fresh processes find it in the engine's memory.
    let mut strategy = Box::new(Refined { engine, replay: Replay::new(steps.iter().map(expected).collect(), Discipline::Tolerant), stops });
    if steps.is_empty() || !strategy.begin() {
        return None;
    }
    engine.libraries.printed.clear();
    let Ended::Failed(failed) = driver::execute(engine, driver, &mut *strategy, explorer::protocol::page::MOST_RECORDED) else {
        return None;
    };
    Some((failed, engine.recorder.borrow().taken()))
}

fn last_accesses(engine: &Engine) -> Vec<(ThreadId, u64)> {
    let (model, fibers) = (engine.model.borrow(), engine.execution.fibers.borrow());
    let standing = model.alive().filter(|&thread| thread != engine.current() && engine.may_be_ordered_unseen());
    let fibers = standing.filter_map(|thread| Some((thread, fibers.get(thread.index()).filter(|fiber| fiber.has_run_prebuilt.get())?)));
    fibers.map(|(thread, fiber)| (thread, fiber.accesses.get().saturating_sub(fiber.asks_for.get().is_some().into()))).collect()
}

impl Strategy for Refined<'_> {
    fn begin(&mut self) -> bool {
        self.replay.begin()
    }

    fn choose(&mut self, point: &Point<'_>) -> Choice {
        let is_new = |&thread: &ThreadId| {
            let access = self.engine.execution.fibers.borrow()[thread.index()].asks_for.get();
            point.enabled.contains(thread) && access.is_some_and(|access| !self.stops.contains(&(thread, access)))
        };
        point.current.filter(is_new).map_or_else(|| self.replay.choose(point), Choice::Run)
    }

    fn pick(&mut self, pick: &Pick<'_>) -> u32 {
        self.replay.pick(pick)
    }

    fn executed(&mut self, _step: &Step) {}

    fn end(&mut self, _ending: &Ending<'_>) {}

    fn counts(&self) -> Counts {
        self.replay.counts()
    }

    fn coverage(&self) -> Coverage {
        self.replay.coverage()
    }
}
