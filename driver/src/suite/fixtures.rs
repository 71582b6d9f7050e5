//! CTest's fixtures. The tests that set one up run once, plainly, before any test is explored, and those that clean up at the end.

use std::collections::BTreeSet;
use std::process::{Command, Stdio};
use std::time::Duration;

use super::discovery::Case;
use crate::base::child;

/// How long such a test may take.
const LIMIT: Duration = Duration::from_secs(300);

/// The fixtures that some tests need.
#[derive(Default)]
pub(super) struct Prepared<'c> {
    needed: BTreeSet<&'c str>,
    failed: BTreeSet<&'c str>,
    /// The tests that have run, by name.
    done: BTreeSet<&'c str>,
}

/// Whether a test sets a fixture up or cleans one up.
pub(super) fn is_helper(case: &Case) -> bool {
    !case.fixtures.sets_up.is_empty() || !case.fixtures.cleans_up.is_empty()
}

impl<'c> Prepared<'c> {
    /// Sets up the fixtures that a test requires, and those that their helpers require.
    pub(super) fn prepare(&mut self, test: &'c Case, helpers: &'c [Case], stop: fn() -> bool) {
        for fixture in &test.fixtures.requires {
            if !self.needed.insert(fixture) {
                continue;
            }
            for helper in helpers.iter().filter(|helper| helper.fixtures.sets_up.contains(fixture)) {
                self.prepare(helper, helpers, stop);
                if self.done.insert(&helper.name) && (self.lacks(helper).is_some() || !passes(helper, stop)) {
                    self.failed.extend(helper.fixtures.sets_up.iter().map(String::as_str));
                }
            }
        }
    }

    /// A fixture of a test that could not be set up.
    pub(super) fn lacks<'t>(&self, test: &'t Case) -> Option<&'t String> {
        test.fixtures.requires.iter().find(|fixture| self.failed.contains(fixture.as_str()))
    }

    /// Cleans them up, also after an interrupt. Returns the names of the helpers that failed.
    pub(super) fn clean_up(&self, helpers: &'c [Case]) -> Vec<&'c str> {
        let is_due = |helper: &&Case| helper.fixtures.cleans_up.iter().any(|fixture| self.needed.contains(fixture.as_str()));
        helpers.iter().filter(is_due).filter(|helper| !passes(helper, || false)).map(|helper| helper.name.as_str()).collect()
    }
}

fn passes(helper: &Case, stop: fn() -> bool) -> bool {
    let mut command = Command::new(&helper.program);
    helper.surroundings.apply(command.args(&helper.arguments).stdin(Stdio::null()));
    child::run_leaving_children(&mut command, LIMIT, stop).is_ok_and(|status| status.is_some_and(|status| status.success()))
}
