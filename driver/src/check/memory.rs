//! Searches in the C11 memory model: when it is asked for, and as a share of the portfolio for programs with weaker orders.
//!
//! The share comes on top of the limits, and unless it fails only adds a note. So the verdict under sequential consistency stays what it was.

use std::time::Duration;

use explorer::strategy::config::{Config, Name};
use explorer::strategy::iterative::Preemptions;
use explorer::target::detail::Remark;
use explorer::target::found::FoundFailure;
use explorer::target::page::{C11, ENDED_AT_WEAK, EVERY_STORE, HUNG, UNTIL_WEAK, WEAK_ORDERS};
use explorer::target::setup::{End, Setup};
use explorer::target::watch::{Explored, Limits};
use model::memory::MemoryModel;

use super::exploration::{self, Task, is_failure};
use super::parts::Joined;
use super::prediction;
use crate::base::error::Failure;
use crate::base::wording::counted;

/// The share is this part of the limits.
const PART: u32 = 4;
/// Its limits where the search has none.
const EXECUTIONS: u64 = 50_000;
const TIME: Duration = Duration::from_secs(10);
/// The portfolio's opening.
const LEAST_SEQUENTIAL: u64 = 1000;

/// A setup in the C11 model, if that is the one asked for.
pub(crate) fn in_model(setup: Setup, model: MemoryModel) -> Setup {
    let Config { name, preemptions, .. } = setup.strategy;
    let has_bound =
        preemptions != Preemptions::Unlimited || matches!(name, Name::DepthFirst | Name::Delays | Name::Unpruned | Name::ExitBlock(_));
    let habits = if has_bound { C11 | EVERY_STORE } else { C11 };
    if model == MemoryModel::C11 { Setup { habits: setup.habits | habits, ..setup } } else { setup }
}

/// Whether the schedule of a failure misses a store.
pub(crate) fn misses_store(found: &FoundFailure) -> bool {
    let steps = found.minimized.as_ref().unwrap_or(&found.steps);
    steps.iter().any(|step| step.kind.access().is_some() && step.picks.first().is_some_and(|&pick| pick != 0))
}

fn has_share(setup: &Setup, model: MemoryModel) -> bool {
    model == MemoryModel::Auto && setup.strategy.name == Name::Portfolio && !setup.reads_from
}

fn fails(explored: &Explored) -> bool {
    explored.found.failures.iter().any(is_failure)
}

/// Explores in one process, as the setup says. The share comes first, since the search may never end.
pub(crate) fn portfolio(task: &Task<'_>, model: MemoryModel) -> Result<Joined, Failure> {
    if task.setup.habits & C11 != 0 {
        // Prediction knows only the order of steps.
        return Ok(Joined { explored: exploration::run(task)?, saved: Ok(()) });
    }
    if !has_share(task.setup, model) {
        return prediction::portfolio(task);
    }
    let first = prediction::portfolio(&Task { setup: &Setup { habits: task.setup.habits | UNTIL_WEAK, ..task.setup.clone() }, ..*task })?;
    if first.explored.notes & ENDED_AT_WEAK == 0 {
        return followed_by_share(task, model, first);
    }
    let weak = share(task)?;
    if (task.limits.stop)() {
        return Ok(Joined { explored: weak, saved: Ok(()) });
    }
    if task.setup.end == End::FirstFailure && weak.found.failures.iter().filter(|found| is_failure(found)).any(misses_store) {
        let explored = Some(without_weak_memory(task, &weak)?).filter(fails).unwrap_or(weak);
        return Ok(Joined { explored, saved: Ok(()) });
    }
    let limits = Limits { whole: task.limits.whole.map(|whole| whole.saturating_sub(first.explored.time)), ..task.limits };
    let sequential = prediction::portfolio(&Task { limits, ..*task })?;
    Ok(Joined { explored: together(sequential.explored, weak), ..sequential })
}

/// A finished search with its share, if it is due one.
pub(crate) fn followed_by_share(task: &Task<'_>, model: MemoryModel, done: Joined) -> Result<Joined, Failure> {
    if !has_share(task.setup, model) || done.explored.notes & WEAK_ORDERS == 0 || fails(&done.explored) || (task.limits.stop)() {
        return Ok(done);
    }
    Ok(Joined { explored: together(done.explored, share(task)?), ..done })
}

/// A short search in the sequential model. A missed store may stand for a plain interleaving, which is easier to understand.
fn without_weak_memory(task: &Task<'_>, weak: &Explored) -> Result<Explored, Failure> {
    let mut setup = task.setup.clone();
    let executions = weak.counts.schedules.saturating_mul(PART.into()).max(LEAST_SEQUENTIAL);
    setup.strategy.executions = Some(setup.strategy.executions.map_or(executions, |most| most.min(executions)));
    let whole = Some(task.limits.whole.unwrap_or(TIME));
    exploration::run(&Task { setup: &setup, limits: Limits { whole, ..task.limits }, ..*task })
}

fn share(task: &Task<'_>) -> Result<Explored, Failure> {
    let mut setup = in_model(task.setup.clone(), MemoryModel::C11);
    let executions = setup.strategy.executions.map(|most| most.div_ceil(PART.into()));
    setup.strategy.executions = executions.or(task.limits.whole.is_none().then_some(EXECUTIONS));
    let whole = task.limits.whole.map(|whole| whole / PART).or(executions.is_none().then_some(TIME));
    exploration::run(&Task { setup: &setup, limits: Limits { whole, ..task.limits }, ..*task })
}

/// One result. The schedules of a result are of one model, so failures that need no weak memory come first.
fn together(mut sequential: Explored, mut weak: Explored) -> Explored {
    const SHARE: &str = "the program uses weaker memory orders, so the portfolio also ran";
    let schedules = counted(weak.counts.schedules, "schedule");
    if fails(&weak) && !fails(&sequential) {
        let others = counted(sequential.counts.schedules, "schedule");
        weak.found.remarks.push(format!("no failure was found in {others} with `--memory-model sc`"));
        weak.timed_out &= sequential.timed_out;
        return weak;
    }
    sequential.notes |= weak.notes & HUNG;
    let is_known =
        |found: &FoundFailure| sequential.found.failures.iter().any(|known| (known.kind, known.site) == (found.kind, found.site));
    let further = weak.found.failures.iter().filter(|found| is_failure(found) && !is_known(found)).count();
    let found = match further {
        0 if fails(&weak) => "no further failure".to_owned(),
        0 if weak.found.coverage.is_some_and(|covered| covered.is_complete()) => "no failure".to_owned(),
        0 => "no failure, in a part of that model's schedules".to_owned(),
        count => counted(count, "further failure"),
    };
    sequential.found.remarks.push(format!("{SHARE} {schedules} with `--memory-model c11`, and found {found}"));
    let is_unfollowed = |remark: &String| matches!(Remark::read(remark), Some(Remark::Unfollowed(_)));
    sequential.found.remarks.extend(weak.found.remarks.into_iter().filter(is_unfollowed));
    sequential
}
