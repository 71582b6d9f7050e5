//! Runs the stages that the planner asks for.

use std::time::Instant;

use explorer::protocol::habits::Feature;
use explorer::runner::watch::Explored;
use model::memory::MemoryModel;

use super::budget::{Budget, Part};
use super::parts::Joined;
use super::plan::{self, Goal, Observations, Stage, Step};
use super::prediction;
use super::runner::Runner;
use super::verdict::gaps;
use crate::base::error::Failure;

/// Searches for a goal, within the runner's limits. It starts over if a failure comes only of the real time stamps of files.
pub(crate) fn run(runner: &Runner<'_>, goal: Goal, model: MemoryModel) -> Result<Joined, Failure> {
    let done = resume(runner, &mut Observations::new(goal, runner.setup(), model))?;
    if goal != Goal::Strategy || !gaps::needs_real_file_times(runner, &done.explored)? {
        return Ok(done);
    }
    let time = runner.limits.whole.map(|time| time.saturating_sub(done.explored.time).max(Part::Least.of(time)));
    resume(&runner.clone().lasting(time), &mut Observations::new(goal, runner.setup().with(Feature::VirtualFileTimes), model))
}

/// A finished search of the sequential model, with what another model adds to it.
pub(crate) fn in_model(runner: &Runner<'_>, model: MemoryModel, done: Joined) -> Result<Joined, Failure> {
    let both = resume(runner, &mut Observations::after(done.explored, runner.setup(), model))?;
    Ok(Joined { saved: done.saved, ..both })
}

/// Goes on from these observations, and adds to them.
pub(crate) fn resume(runner: &Runner<'_>, seen: &mut Observations) -> Result<Joined, Failure> {
    if runner.has_clients() {
        return seen.result.take().map_or_else(|| runner.run(), Ok).map(Joined::from);
    }
    let (model, mut saved) = (seen.model, Ok(()));
    let explored = drive(seen, runner.budget(), runner.limits.stop, |stage| {
        let runner = &runner.asking(stage.setup.clone()).lasting(stage.time);
        let joined = match stage.step {
            Step::Portfolio => run(runner, Goal::Strategy, model)?,
            Step::Sequential => prediction::portfolio(runner)?,
            _ => runner.run()?.into(),
        };
        saved = saved.clone().and(joined.saved);
        Ok::<_, Failure>(joined.explored)
    })?;
    Ok(Joined { explored, saved })
}

/// Has `perform` run each stage, and returns their one result.
pub(crate) fn drive<E>(
    seen: &mut Observations,
    whole: Budget,
    stop: fn() -> bool,
    mut perform: impl FnMut(&Stage) -> Result<Explored, E>,
) -> Result<Explored, E> {
    while let Some(stage) = plan::next(seen, &whole).filter(|_| seen.result.is_none() || !stop()) {
        let begin = Instant::now();
        let explored = perform(&stage)?;
        seen.add(&stage, explored, begin.elapsed());
    }
    let mut explored = seen.result.take().expect("every plan has a stage with a result");
    explored.timed_out |= seen.has_run_out(&whole);
    Ok(explored)
}
