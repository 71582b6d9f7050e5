//! Tells when a failure is kept out by precautions alone. They pause under load, so such a failure may come back in production.

use explorer::strategy::config::{Config, Name};
use explorer::strategy::iterative::Preemptions;
use explorer::target::machine::Machine;
use explorer::target::setup::{End, MostSteps, Setup};
use explorer::target::watch::Limits;
use model::hardening::Class;
use model::report::Build;

use super::exploration::{Task, is_failure, location};
use super::options::Options;
use super::prediction;
use crate::base::error::Failure;
use crate::base::event::Observer;
use crate::build::gated::Subject;
use crate::build::sources::Sources;

/// The search without precautions gets so many times the executions that found the original's failures, and at least so many.
const EFFORT: u64 = 3;
const LEAST_EXECUTIONS: u64 = 1000;

/// Explores a hardened program in which no failure was found again, with its precautions off. `effort` is the number of executions that
/// found the last failure of its original. Returns a note if a failure comes back.
pub(super) fn note(
    options: &Options,
    machine: Machine,
    subject: &Subject,
    effort: u64,
    observer: Observer<'_>,
) -> Result<Option<String>, Failure> {
    let Some(plan) = subject.plan.as_ref().filter(|plan| plan.of_class(Class::Precaution).next().is_some()) else { return Ok(None) };
    let subject = &Subject { plan: Some(plan.repairs()), ..subject.clone() };
    let executions = Some(effort.saturating_mul(EFFORT).max(LEAST_EXECUTIONS));
    let strategy = Config { name: Name::Portfolio, preemptions: Preemptions::Unlimited, executions, seed: options.seed };
    let steps = options.max_steps.map_or(MostSteps::AsMeasured, MostSteps::Number);
    let setup = Setup { end: End::FirstFailure, steps, spurious: options.spurious, ..machine.exploring(strategy) };
    let limits = Limits { whole: options.timeout, step: options.step_timeout, stop: options.stop };
    let gated = subject.gated(Build::Hardened, observer)?;
    let task = Task { subject, gated: &gated, arguments: &options.arguments, setup: &setup, limits, end: None, observer };
    Ok(prediction::portfolio(&task)?.explored.found.failures.iter().find(|found| is_failure(found)).map(|found| {
        let place = location(found, &Sources::of(subject, observer));
        format!("only precautions keep out {} at {place}, and they pause under load; `atomfix fix` makes that a repair", found.kind)
    }))
}
