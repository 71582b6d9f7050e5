//! What a failing schedule shows, in terms of the source.

use explorer::target::found::{FoundFailure, TakenStep};
use model::ids::ThreadId;

use crate::build::sources::Sources;

/// What is known about a failure beyond its entry in the report.
#[derive(Clone, Debug)]
pub struct Diagnosis {
    /// From where on the schedule fails, if that was sampled.
    pub critical: Option<Critical>,
    /// Further lines: what each thread of a deadlock waits for, where a block was freed.
    pub details: Vec<String>,
}

/// From where on every sampled continuation of a schedule failed. This is no proof.
#[derive(Clone, Debug)]
pub enum Critical {
    /// Some continuations of the whole schedule pass.
    Never,
    /// Every random schedule failed.
    Start,
    /// After this step.
    After {
        /// Its number, from 1.
        number: usize,
        /// The length of the schedule.
        of: usize,
        /// What it does.
        step: Step,
    },
}

/// One step of a schedule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Step {
    /// The thread that takes it.
    pub thread: ThreadId,
    /// The operation: `read`, `lock`, `free`.
    pub operation: String,
    /// The variable, if it has a name.
    pub variable: Option<String>,
    /// `FILE:LINE:COLUMN`, if known.
    pub position: Option<String>,
}

impl Step {
    fn of(step: &TakenStep, sources: &Sources<'_>) -> Self {
        Self {
            thread: step.thread,
            operation: sources.verb(step.site, step.kind),
            variable: step.site.and_then(|site| sources.variable(site)).map(str::to_owned),
            position: step.site.and_then(|site| sources.position(site)).map(str::to_owned),
        }
    }
}

pub(super) fn diagnose(found: &FoundFailure, sources: &Sources<'_>) -> Diagnosis {
    Diagnosis { critical: critical(found, sources), details: found.details.iter().map(|detail| sources.resolve(detail)).collect() }
}

fn critical(found: &FoundFailure, sources: &Sources<'_>) -> Option<Critical> {
    if found.comes_out {
        return Some(Critical::Never);
    }
    let (number, steps) = (usize::try_from(found.critical?).ok()?, found.minimized.as_ref()?);
    let step = number.checked_sub(1).and_then(|at| steps.get(at));
    Some(step.map_or(Critical::Start, |step| Critical::After { number, of: steps.len(), step: Step::of(step, sources) }))
}
