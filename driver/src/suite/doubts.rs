//! Reasons not to believe a failure that a search has found, and the runs that look for them.
//!
//! All executions of a test share the machine's files and ports, and the model of the system may be wrong. So a failure counts only if its
//! schedule fails again in a fresh process, and some other schedule passes there or plain runs fail too.

use explorer::strategy::config::{Config, Name};
use explorer::strategy::iterative::Preemptions;
use explorer::target::found::FoundFailure;
use explorer::target::page::{Note, TIMELY};
use explorer::target::setup::{MostSteps, Sequel, Setup};
use explorer::target::watch::Explored;
use model::event::EventKind;
use model::prediction::direction::LONG_STEPS;
use model::report::FailureKind;

use crate::base::error::Failure;
use crate::check::exploration::{self, Task, is_failure};
use crate::check::plain::{self, Plain};

/// How many random schedules must fail before all are taken to.
const SAMPLES: u64 = 10;

/// What the further runs show.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Doubt {
    /// Nothing speaks against the failure.
    None,
    /// No schedule passes, and neither do plain runs.
    FailsPlainly,
    /// No schedule passes, but plain runs do.
    Model,
    /// No schedule passes, and plain runs take too long to tell.
    Unconfirmed,
    /// The schedule that passed at first fails now.
    Leftovers,
    /// The failing schedule does not fail again.
    NotRepeated,
    /// It is not known whether random schedules leave the livelock.
    MayBeLeft,
}

/// How a test's first run ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum First {
    Passed,
    DidNotPass,
}

/// The setup of a test's first run: one schedule, with timely timers.
pub(super) fn first_run(seed: u64) -> Setup {
    sampling(Name::Pairs, 1, seed)
}

fn sampling(name: Name, executions: u64, seed: u64) -> Setup {
    let strategy = Config { name, preemptions: Preemptions::Unlimited, executions: Some(executions), seed };
    Setup { steps: MostSteps::Number(LONG_STEPS as u64), habits: TIMELY, sequel: Sequel::Nothing, ..Setup::exploring(strategy) }
}

/// The failure that ended a search.
pub(super) fn last_failure(explored: &Explored) -> Option<&FoundFailure> {
    explored.found.failures.iter().find(|found| is_failure(found) && found.kind != FailureKind::DataRace)
}

/// Whether its schedule leads to the same kind of failure, with these habits.
pub(crate) fn fails_again(task: &Task<'_>, found: &FoundFailure, habits: u64) -> Result<bool, Failure> {
    let setup = exploration::replaying(found.minimized.as_ref().unwrap_or(&found.steps).clone(), Some(found.kind), habits);
    let again = exploration::run(&Task { setup: &setup, ..*task })?;
    Ok(again.found.divergence.is_none() && again.found.failures.iter().any(|again| again.kind == found.kind))
}

/// Whether a failure's schedule has a timer or polls the clock, and cannot be followed to a failure when timers are timely.
pub(crate) fn needs_early_timer(task: &Task<'_>, explored: &Explored, found: &FoundFailure) -> Result<bool, Failure> {
    let timers = [EventKind::Sleep, EventKind::WaitTimeout { by: None }, EventKind::LockTimeout { by: None }].map(EventKind::code);
    let has_timer = found.minimized.as_ref().unwrap_or(&found.steps).iter().any(|step| timers.contains(&step.kind));
    Ok((has_timer || explored.notes & Note::LateTime.bit() != 0) && !fails_again(task, found, explored.habits | TIMELY)?)
}

/// Tries random continuations of a livelock, if the search had no time left for them.
pub(super) fn probe_livelock(task: &Task<'_>, explored: &mut Explored) -> Result<(), Failure> {
    let Some(found) = explored.found.failures.iter_mut().find(|found| is_unprobed(found)) else { return Ok(()) };
    let setup = exploration::replaying(found.minimized.as_ref().unwrap_or(&found.steps).clone(), Some(found.kind), explored.habits);
    let again = exploration::run(&Task { setup: &Setup { sequel: Sequel::Simplify, ..setup }, ..*task })?;
    if let Some(again) = again.found.failures.into_iter().find(|again| again.kind == found.kind && !is_unprobed(again)) {
        (found.minimized, found.critical, found.comes_out) = (again.minimized, again.critical, again.comes_out);
    }
    Ok(())
}

/// Whether it is a livelock of which no random continuations were tried.
pub(super) fn is_unprobed(found: &FoundFailure) -> bool {
    found.kind == FailureKind::Livelock && found.critical.is_none() && !found.comes_out
}

/// Runs the test a few more times, each within the limits of `task`.
pub(super) fn doubt(task: &Task<'_>, explored: &Explored, first: First) -> Result<Doubt, Failure> {
    let Some(found) = last_failure(explored) else { return Ok(Doubt::None) };
    let seed = task.setup.strategy.seed;
    let only_fails = |setup: Setup| {
        let counts = exploration::run(&Task { setup: &setup, ..*task })?.counts;
        Ok::<_, Failure>(counts.failed > 0 && counts.failed + counts.cut == counts.schedules)
    };
    if first == First::Passed {
        // A failing run may clear away what made it fail.
        if only_fails(first_run(seed))? && only_fails(first_run(seed))? {
            return Ok(Doubt::Leftovers);
        }
    } else if plain::would_show(found) && only_fails(sampling(Name::Pos, SAMPLES, seed))? {
        return Ok(match plain::runs(task, task.limits.step) {
            Plain::Pass => Doubt::Model,
            Plain::Fail => Doubt::FailsPlainly,
            Plain::Unknown => Doubt::Unconfirmed,
        });
    }
    // An interrupt ends the replay, and is no reason to drop what was found.
    Ok(if fails_again(task, found, explored.habits)? || (task.limits.stop)() { Doubt::None } else { Doubt::NotRepeated })
}
