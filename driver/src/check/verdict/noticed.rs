//! Detects whether a test reacted to a timeout in the code under test. That path of the test may never have run before, so a failure on it
//! may be the test's own fault.

use std::collections::BTreeSet;

use model::ids::{SiteKey, ThreadId};
use model::trace::Record;

use crate::base::error::Failure;
use crate::build::sources::Sources;
use crate::check::exploration::{self, MOST_STEPS};
use crate::check::runner::Runner;

/// Whether code outside the libraries makes a call in `later` that it never makes on an idle machine. The threads in `apart` do not count.
pub(super) fn by_test(replay: &Runner<'_>, later: &[Record], apart: &BTreeSet<ThreadId>, sources: &Sources<'_>) -> Result<bool, Failure> {
    let mut unusual = calls(later.iter().filter(|record| record.origin().is_some_and(|(thread, _)| !apart.contains(&thread))));
    unusual.retain(|&site| sources.users_function(site).is_some_and(|function| !sources.is_from_library(function)));
    if unusual.is_empty() {
        return Ok(false);
    }
    let idle = exploration::without_preemption(replay.setup.habits(), MOST_STEPS);
    let (_, usual) = replay.trace(&idle)?;
    Ok(!unusual.is_subset(&calls(usual.iter())))
}

fn calls<'r>(records: impl Iterator<Item = &'r Record>) -> BTreeSet<SiteKey> {
    records.filter_map(|record| if let Record::Call(_, site) = *record { Some(site) } else { None }).collect()
}
