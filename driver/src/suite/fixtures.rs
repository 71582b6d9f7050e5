//! CTest's fixtures. The tests that set one up run once, plainly, before any test is explored, and those that clean up at the end.
//! These runs are real, since the tests must see what they leave.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use super::discovery::{self, Case};
use crate::base::child;
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};

/// How long we wait for such a test.
const LIMIT: Duration = Duration::from_secs(300);

/// The fixtures that some tests need.
#[derive(Default)]
pub(crate) struct Prepared<'c> {
    needed: BTreeSet<&'c str>,
    /// Those that an outer caller has set up, and will clean up.
    given: BTreeSet<&'c str>,
    failed: BTreeSet<&'c str>,
    /// The tests that have run, by name.
    done: BTreeSet<&'c str>,
}

/// The tests that set a fixture up or clean one up, and those that others come after and that cannot be explored. Among `commands` they are excluded from then on.
pub(super) fn take_helpers(commands: &mut [Case]) -> Vec<Case> {
    let mut waiting =
        Vec::from_iter(commands.iter().filter(|case| !case.fixtures.after.is_empty() && !is_of_fixture(case) && !is_foreign(case)));
    let mut awaited = BTreeSet::new();
    while let Some(case) = waiting.pop() {
        waiting.extend(commands.iter().filter(|other| case.fixtures.after.contains(&other.name) && awaited.insert(other.name.clone())));
    }
    let is_helper =
        |case: &&mut Case| case.excluded.is_none() && (is_of_fixture(case) || (awaited.contains(&case.name) && is_foreign(case)));
    let take = |case: &mut Case| {
        let helper = case.clone();
        case.excluded = Some(if is_of_fixture(case) {
            "it belongs to a fixture, and runs without exploration"
        } else {
            "it runs without exploration, before the tests that depend on it"
        });
        helper
    };
    commands.iter_mut().filter(is_helper).map(take).collect()
}

fn is_of_fixture(case: &Case) -> bool {
    !(case.fixtures.sets_up.is_empty() && case.fixtures.cleans_up.is_empty())
}

fn is_foreign(case: &Case) -> bool {
    capture::find::record_of(&case.program).is_none()
}

/// The suite that a test program belongs to, if any.
pub(crate) struct Suite {
    /// The commands that run the program.
    own: Vec<Case>,
    /// The other tests, those of the same program first.
    pub(crate) others: Vec<Case>,
    pub(crate) helpers: Vec<Case>,
}

impl Suite {
    /// With the other tests, for a program that is run with these `arguments`.
    pub(crate) fn around(program: &Path, arguments: &[OsString], stop: fn() -> bool) -> Self {
        let mut suite = Self::of(program, arguments, stop);
        suite.others = discovery::neighbors(program, arguments, std::mem::take(&mut suite.others), stop);
        suite
    }

    /// The same, where the other tests are not split into cases.
    fn of(program: &Path, arguments: &[OsString], stop: fn() -> bool) -> Self {
        let mut commands = discovery::suite_of(program, stop);
        let (helpers, real) = (take_helpers(&mut commands), program.canonicalize().ok());
        // `test` adds the arguments that select a case of a framework.
        let is_own =
            |case: &&Case| case.excluded.is_none() && case.program.canonicalize().ok() == real && arguments.starts_with(&case.arguments);
        Self { own: commands.iter().filter(is_own).cloned().collect(), others: commands, helpers }
    }

    /// For the other tests, within [`with_fixtures`] of the program's own.
    pub(crate) fn fixtures(&self) -> Prepared<'_> {
        let (mut given, mut waiting) = (BTreeSet::new(), Vec::from_iter(&self.own));
        while let Some(case) = waiting.pop() {
            for fixture in case.fixtures.requires.iter().filter(|fixture| given.insert(fixture.as_str())) {
                waiting.extend(self.helpers.iter().filter(|helper| helper.fixtures.sets_up.contains(fixture)));
            }
        }
        Prepared { given, ..Prepared::default() }
    }
}

/// Calls `work` between the set-up and the clean-up of the fixtures that a suite gives a program with these arguments.
pub(crate) fn with_fixtures<T>(
    (program, arguments): (&Path, &[OsString]),
    stop: fn() -> bool,
    observer: Observer<'_>,
    work: impl FnOnce() -> T,
) -> Result<T, Failure> {
    if !discovery::may_have_fixtures(program) {
        return Ok(work());
    }
    let (suite, mut prepared) = (Suite::of(program, arguments, stop), Prepared::default());
    suite.own.iter().for_each(|case| prepared.prepare(case, &suite.helpers, stop));
    let result = match suite.own.iter().find_map(|case| prepared.lacks(case)) {
        Some(fixture) => {
            Err(Failure::usage(format!("{}: its fixture {fixture} could not be set up", program.display()), "run ctest to see why"))
        }
        None => Ok(work()),
    };
    prepared.clean_up(&suite.helpers, observer);
    result
}

impl<'c> Prepared<'c> {
    /// Sets up the fixtures that a test requires, and those that their helpers require.
    pub(crate) fn prepare(&mut self, test: &'c Case, helpers: &'c [Case], stop: fn() -> bool) {
        for fixture in &test.fixtures.requires {
            if self.given.contains(fixture.as_str()) || !self.needed.insert(fixture) {
                continue;
            }
            for helper in helpers.iter().filter(|helper| helper.fixtures.sets_up.contains(fixture)) {
                self.prepare(helper, helpers, stop);
                if self.done.insert(&helper.name) && (self.lacks(helper).is_some() || !passes(helper, stop)) {
                    self.failed.extend(helper.fixtures.sets_up.iter().map(String::as_str));
                }
            }
        }
        // As in CTest, only the order matters, and not whether they pass.
        for helper in helpers.iter().filter(|helper| !is_of_fixture(helper) && test.fixtures.after.contains(&helper.name)) {
            if self.done.insert(&helper.name) {
                self.prepare(helper, helpers, stop);
                passes(helper, stop);
            }
        }
    }

    /// A fixture of a test that could not be set up.
    pub(crate) fn lacks<'t>(&self, test: &'t Case) -> Option<&'t String> {
        test.fixtures.requires.iter().find(|fixture| self.failed.contains(fixture.as_str()))
    }

    /// Cleans them up, also after an interrupt.
    pub(crate) fn clean_up(&self, helpers: &[Case], observer: Observer<'_>) {
        let is_due = |helper: &&Case| helper.fixtures.cleans_up.iter().any(|fixture| self.needed.contains(fixture.as_str()));
        for helper in helpers.iter().filter(is_due).filter(|helper| !passes(helper, || false)) {
            observer(Event::Warning(&format!("{}: it failed to clean up its fixture", helper.name)));
        }
    }
}

fn passes(helper: &Case, stop: fn() -> bool) -> bool {
    let mut command = Command::new(&helper.program);
    helper.surroundings.apply(command.args(&helper.arguments).stdin(Stdio::null()));
    // A clean-up must not overtake its set-up, so an interrupt only keeps one from starting.
    !stop() && child::run_for_real(&mut command, LIMIT, &|| false).is_ok_and(|status| status.is_ok_and(|status| status.success()))
}
