//! Tells when a failure that exploration no longer finds may come back in production: precautions pause there, and any lock can step back.

use explorer::compare::{self, Fate};
use explorer::protocol::message::Message;
use explorer::protocol::setup::End;
use model::plan::Class;
use model::report::{Build, CheckResult};

use super::exploration::{is_failure, location};
use super::options::Options;
use super::prediction;
use super::summary::CheckedBuild;
use crate::base::error::Failure;
use crate::base::event::Observer;
use crate::build::gated::Subject;

/// The search without precautions gets so many times the executions that found the original's failures, and at least so many.
const EFFORT: u64 = 3;
const LEAST_EXECUTIONS: u64 = 1000;

const UNEXPLORED: &str = "not explored without precautions";

/// What to say if the plan has a repair that the runtime can drop where the gate does not.
pub(super) fn stepping_back(subject: &Subject) -> Option<String> {
    let note = "the search keeps a lock however long its holder takes; in production a repair that keeps stalling other threads steps back \
                (ATOMFIX_OPTIONS=log=FILE records that)";
    inference::limits::locking_repairs(subject.plan.as_ref()?).next().map(|_| note.to_owned())
}

/// Whether a failure that this build lacks may come back when precautions pause.
#[must_use]
pub fn rests_on_precautions(build: &CheckedBuild) -> bool {
    build.explored.found.remarks.contains(&Message::RestsOnPrecautions)
}

/// If a hardened program lacks a failure of its original, explores it again with its precautions off. `effort` is the number of executions
/// that found the original's last failure. Returns a note if a failure comes back, or if that is not known.
pub(super) fn note(
    options: &Options,
    subject: &Subject,
    [before, after]: [&CheckResult; 2],
    effort: u64,
    observer: Observer<'_>,
) -> Option<String> {
    let plan = subject.plan.as_ref().filter(|plan| plan.of_class(Class::Precaution).next().is_some())?;
    compare::classes(before, after).iter().find(|class| class.fate() == Fate::Gone)?;
    if options.job.is_some() || (options.stop)() {
        return Some(UNEXPLORED.to_owned());
    }
    let search = || -> Result<Option<String>, Failure> {
        let repaired = options.runner(Subject { plan: Some(plan.repairs()), ..subject.clone() }.into(), Build::Hardened, observer)?;
        let end = if after.failures.is_empty() { End::FirstFailure } else { End::Strategy };
        let runner = repaired.asking(repaired.setup().until(end).times(effort.saturating_mul(EFFORT).max(LEAST_EXECUTIONS)));
        let (failures, sources) = (prediction::portfolio(&runner)?.explored.found.failures, runner.sources());
        let mut found = failures.iter().filter(|found| is_failure(found)).map(|found| (found.kind, location(found, &sources)));
        let back = found.find(|(kind, place)| !after.failures.iter().any(|left| left.kind == *kind && left.location == *place));
        Ok(back.map(|(kind, place)| {
            format!(
                "only precautions keep out {kind} at {place}, and they pause under load; `atomfix fix` replaces them with \
                 an always-on repair"
            )
        }))
    };
    search().unwrap_or_else(|failure| Some(format!("{UNEXPLORED}: {}", failure.what)))
}
