//! Searches in the C11 memory model: when it is asked for, and as a share of the portfolio for programs with weaker orders.
//!
//! The share comes on top of the bound on executions, and unless it fails only adds a note. So the verdict under sequential consistency stays what it was.

use std::time::Duration;

use explorer::strategy::config::{Config, Name};
use explorer::strategy::iterative::Preemptions;
use explorer::target::detail::Remark;
use explorer::target::found::FoundFailure;
use explorer::target::page::{C11, ENDED_AT_WEAK, EVERY_STORE, HUNG, UNTIL_WEAK, WEAK_ORDERS};
use explorer::target::setup::{End, Setup};
use explorer::target::watch::Explored;
use model::memory::MemoryModel;

use super::budget::{Budget, Stage};
use super::exploration::{self, Task, fails, is_failure};
use super::parts::Joined;
use super::prediction;
use crate::base::error::Failure;
use crate::base::wording::counted;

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

/// Explores in one process, as the setup says. The share comes first, since the search may never end; but last if time is
/// only a safety limit, so that it can have what the search leaves.
pub(crate) fn portfolio(task: &Task<'_>, model: MemoryModel) -> Result<Joined, Failure> {
    if task.setup.habits & C11 != 0 {
        // Prediction knows only the order of steps.
        return Ok(Joined { explored: exploration::run(task)?, saved: Ok(()) });
    }
    if !has_share(task.setup, model) {
        return prediction::portfolio(task);
    }
    if Budget::of(task).has_safety_limit() {
        return followed_by_share(task, model, prediction::portfolio(task)?);
    }
    let first = prediction::portfolio(&Task { setup: &Setup { habits: task.setup.habits | UNTIL_WEAK, ..task.setup.clone() }, ..*task })?;
    if first.explored.notes & ENDED_AT_WEAK == 0 {
        return followed_by_share(task, model, first);
    }
    let weak = share(task, first.explored.time)?;
    if (task.limits.stop)() {
        return Ok(Joined { explored: weak, saved: Ok(()) });
    }
    if task.setup.end == End::FirstFailure && weak.found.failures.iter().filter(|found| is_failure(found)).any(misses_store) {
        let explored = Some(without_weak_memory(task, &weak)?).filter(fails).unwrap_or(weak);
        return Ok(Joined { explored, saved: Ok(()) });
    }
    let sequential = Budget::of(task).after(first.explored.time + weak.time).spend(task, prediction::portfolio)?;
    Ok(Joined { explored: together(sequential.explored, weak), ..sequential })
}

/// A finished search with its share, if it is due one.
pub(crate) fn followed_by_share(task: &Task<'_>, model: MemoryModel, done: Joined) -> Result<Joined, Failure> {
    if !has_share(task.setup, model) || done.explored.notes & WEAK_ORDERS == 0 || fails(&done.explored) || (task.limits.stop)() {
        return Ok(done);
    }
    let weak = share(task, done.explored.time)?;
    let ran_out = Budget::of(task).has_safety_limit() && (done.explored.timed_out || weak.timed_out);
    let both = together(done.explored, weak);
    Ok(Joined { explored: Explored { timed_out: both.timed_out || ran_out, ..both }, ..done })
}

/// A short search in the sequential model. A missed store may stand for a plain interleaving, which is easier to understand.
fn without_weak_memory(task: &Task<'_>, weak: &Explored) -> Result<Explored, Failure> {
    Budget::of(task).share(Stage::Recheck { schedules: weak.counts.schedules }).spend(task, exploration::run)
}

fn share(task: &Task<'_>, used: Duration) -> Result<Explored, Failure> {
    let setup = in_model(task.setup.clone(), MemoryModel::C11);
    Budget::of(task).share(Stage::WeakMemory { used }).spend(&Task { setup: &setup, ..*task }, exploration::run)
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
