//! Runs a failing execution again, now that it has found more shared memory.
//!
//! A replay stops each thread at its first access after its last step. That is right only if the thread's later accesses touch nothing
//! shared, so such a schedule needs steps for the accesses that were not known to be shared when they were made.

use alloc::boxed::Box;
use alloc::collections::BTreeSet;

use explorer::strategy::replay::{Discipline, Replay};
use explorer::strategy::{Choice, Counts, Ending, Pick, Point, Step, Strategy};
use model::ids::ThreadId;
use model::report::Coverage;

use crate::engine::drivers::driver::{self, InUse};
use crate::engine::execution::run::Ended;
use crate::engine::host::failure::Classes;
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
        return;
    }
    engine.libraries.printed.clear();
    if let Ended::Failed(failed) = driver::execute(engine, driver, &mut *strategy, explorer::target::page::MOST_RECORDED) {
        classes.replace(|class| output::shows(engine, &failed, class), &engine.recorder.borrow().taken());
    }
}

impl Strategy for Refined<'_> {
    fn name(&self) -> &'static str {
        self.replay.name()
    }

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
