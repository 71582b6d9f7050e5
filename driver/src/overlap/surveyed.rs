//! Builds a test with its calls wrapped, and traces it once.

use std::ffi::OsString;
use std::sync::Arc;
use std::time::{Duration, Instant};

use explorer::strategy::config::Name;
use explorer::target::machine::{Machine, Pace};
use explorer::target::setup::Setup;
use explorer::target::surroundings::Surroundings;
use explorer::target::watch::Limits;
use model::overlap::Request;

use super::evidence::code::Code;
use super::evidence::survey::Survey;
use super::trial::Bench;
use crate::base::error::Failure;
use crate::build::gated::Subject;
use crate::check::exploration::{is_failure, is_restored};
use crate::project::promises::Promises;
use crate::project::settings::Settings;

/// The steps of a test before a pair.
const MOST_STEPS: u64 = 100_000;
/// Those of the pair in a serial order.
const SERIAL_STEPS: u64 = 500_000;
/// The limit of each run of a pair. A survey may take half of its test's time if that is more.
const LONGEST_RUN: Duration = Duration::from_secs(5);

/// A test to overlap.
#[derive(Clone)]
pub(crate) struct Test {
    pub(crate) subject: Subject,
    pub(crate) arguments: Vec<OsString>,
    pub(crate) surroundings: Surroundings,
    pub(crate) jobs: usize,
}

pub(super) struct Surveyed {
    pub(super) bench: Bench,
    pub(super) survey: Survey,
    pub(super) promises: Promises,
    /// When the build had ended.
    pub(super) begin: Instant,
    /// Whether the trace ends before the test.
    pub(super) is_cut: bool,
    pub(super) children: u32,
}

impl Test {
    /// The survey and all pairs together get this time. `child` is the number of a forked process, or 0.
    pub(super) fn survey(self, code: &Code, child: u32, time: Duration, seed: u64, stop: fn() -> bool) -> Result<Surveyed, Failure> {
        let Self { subject, arguments, surroundings, .. } = self;
        if !sandbox::is_on() {
            return Err(Failure::usage(
                "calls are overlapped only in the sandbox, since a repeated call could damage files",
                "see docs/sandbox.md",
            ));
        }
        let promises = Promises::of(&Settings::find(None, &subject.project.program)?);
        let subject = Subject { wraps_calls: true, ..subject };
        let gated = subject.gated(subject.named(), &|_| ())?.into();
        let (begin, setup) = (Instant::now(), Setup::new(Name::Random, seed, Machine::default()).at(Pace::Idle).cut_at(MOST_STEPS));
        let [limits, of_pair] = [LONGEST_RUN.max(time / 2), LONGEST_RUN].map(|time| Limits { whole: Some(time), step: time, stop });
        let bench = Bench { subject: Arc::new(subject), gated, arguments, surroundings, setup, limits, end: None, forks: false, child };
        let (explored, run) = bench.trace(code, &Request::Survey { child })?;
        if let Some(found) = explored.found.failures.iter().find(|found| is_failure(found) && run.calls.is_empty()) {
            return Err(Failure::usage(format!("it fails by itself: {}", found.message), "run it where it passes"));
        }
        let is_cut = run.is_cut || explored.timed_out || !explored.found.failures.is_empty();
        let setup =
            Setup { threads: explored.threads + 1, ..bench.setup.clone().under(explored.habits()).cut_at(explored.steps + SERIAL_STEPS) };
        // Only a fork spares the race detector the way to the pair.
        let forks = run.is_cut || !is_restored(&explored);
        let bench = Bench { setup, limits: of_pair, end: begin.checked_add(time), forks, ..bench };
        Ok(Surveyed { bench, children: run.children, survey: Survey::of(code, run), promises, begin, is_cut })
    }
}
