//! Derives regression tests: schedules that make real threads repeat a failing execution. [`candidates`] is the older interface to
//! [`schedules`], kept for compatibility.

use std::collections::BTreeMap;

use model::ids::{SiteKey, ThreadId};
use model::trace::Entry;
use predictor::execution::Execution;

use super::log::PointId;
pub use super::orderings::{Moment, Ordering, schedules};
pub use super::segments::{Site, Visit};

/// A failing execution, with its trace in the flat form.
pub struct Failing<'a> {
    /// From the start of the function that gets the schedule.
    pub trace: &'a [Entry],
    /// The sites in source that can be edited.
    pub sites: &'a BTreeMap<SiteKey, Site>,
    /// The function in which each thread can be named. Threads without one are not ordered.
    pub roots: &'a BTreeMap<ThreadId, PointId>,
    /// The first thread that is created in `trace`.
    pub first_created: ThreadId,
    /// The thread that fails; `None` for a deadlock.
    pub culprit: Option<ThreadId>,
}

/// Schedules to try.
#[must_use]
pub fn candidates(failing: &Failing<'_>) -> Vec<Vec<Ordering>> {
    let execution = Execution::of(&Entry::to_records(failing.trace, failing.first_created), &|_| None);
    schedules(execution.events(), failing.sites, failing.roots, failing.culprit)
}
