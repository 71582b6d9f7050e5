//! What a failing schedule shows, in terms of the source.

use explorer::protocol::found::TakenStep;
use model::ids::ThreadId;

use super::tasks;
use super::unprotected::Unprotected;
use crate::build::sources::Sources;

/// What is known about a failure beyond its entry in the report.
#[derive(Clone, Debug)]
pub struct Diagnosis {
    /// Where it is; inside the C++ library, the user's call that led there.
    pub location: String,
    /// The number of steps in its schedule.
    pub length: usize,
    /// The steps around the critical one and at the end, with their numbers from 1.
    pub timeline: Vec<(usize, Step)>,
    /// From where on the schedule fails, if that was sampled.
    pub critical: Option<Critical>,
    /// Further lines: what each thread of a deadlock waits for, where a block was freed.
    pub details: Vec<String>,
    /// The pairs that the schedule interleaves, the likeliest cause first. `None` for kinds of failure that atomicity does not explain.
    pub interleavings: Option<Vec<Interleaving>>,
}

/// Two consecutive accesses of one thread to one address, and a remote access between them that no serial order explains.
/// For a use after free: the thread's last step before the free, the free, and the use.
#[derive(Clone, Debug)]
pub struct Interleaving {
    /// The first access.
    pub first: Step,
    /// The other thread's access.
    pub remote: Step,
    /// The second access.
    pub second: Step,
    /// In a hardened build: why no lock prevented it.
    pub unprotected: Option<Unprotected>,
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
    /// The thread that takes it. In a pair or a critical step it may stand for an async task, so name it by [`Self::actor`].
    pub thread: ThreadId,
    /// The operation: `read`, `lock`, `free`.
    pub operation: String,
    /// The variable, if it has a name.
    pub variable: Option<String>,
    /// `FILE:LINE:COLUMN`, if known.
    pub position: Option<String>,
}

impl Step {
    /// The name of its thread or task: `t1`, `task 2`.
    #[must_use]
    pub fn actor(&self) -> String {
        tasks::actor(self.thread)
    }

    pub(super) fn of(step: &TakenStep, sources: &Sources<'_>) -> Self {
        Self {
            thread: step.thread,
            operation: sources.verb(step.site, step.kind),
            variable: step.site.and_then(|site| sources.variable(site)).map(str::to_owned),
            position: step.site.and_then(|site| sources.position(site)).map(str::to_owned),
        }
    }
}

impl Interleaving {
    pub(super) fn of(steps: &[TakenStep; 3], sources: &Sources<'_>) -> Self {
        let [first, remote, second] = steps.each_ref().map(|step| Step::of(step, sources));
        Self { first, remote, second, unprotected: None }
    }
}
