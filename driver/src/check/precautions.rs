//! Tells when a failure is kept out by precautions alone. They pause under load, so such a failure may come back in production.

use explorer::target::machine::MaxStall;
use explorer::target::setup::End;
use model::hardening::Class;
use model::report::Build;

use super::exploration::{is_failure, location};
use super::options::Options;
use super::prediction;
use crate::base::error::Failure;
use crate::base::event::Observer;
use crate::build::gated::Subject;

/// The search without precautions gets so many times the executions that found the original's failures, and at least so many.
const EFFORT: u64 = 3;
const LEAST_EXECUTIONS: u64 = 1000;

/// Explores a hardened program in which no failure was found again, with its precautions off. `effort` is the number of executions that
/// found the last failure of its original. Returns a note if a failure comes back.
pub(super) fn note(
    options: &Options,
    max_stall: MaxStall,
    subject: &Subject,
    effort: u64,
    observer: Observer<'_>,
) -> Result<Option<String>, Failure> {
    let Some(plan) = subject.plan.as_ref().filter(|plan| plan.of_class(Class::Precaution).next().is_some()) else { return Ok(None) };
    let repaired =
        options.runner(Subject { plan: Some(plan.repairs()), ..subject.clone() }.into(), Build::Hardened, max_stall, observer)?;
    let runner = repaired.asking(repaired.setup().until(End::FirstFailure).times(effort.saturating_mul(EFFORT).max(LEAST_EXECUTIONS)));
    Ok(prediction::portfolio(&runner)?.explored.found.failures.iter().find(|found| is_failure(found)).map(|found| {
        let place = location(found, &runner.sources());
        format!("only precautions keep out {} at {place}, and they pause under load; `atomfix fix` makes that a repair", found.kind)
    }))
}
