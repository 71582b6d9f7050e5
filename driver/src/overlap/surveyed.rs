//! Builds a test with its calls wrapped, and traces it once.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::ops::Range;
use std::sync::Arc;
use std::time::{Duration, Instant};

use explorer::protocol::machine::{Machine, Pace};
use explorer::protocol::setup::Setup;
use explorer::runner::surroundings::Surroundings;
use explorer::runner::watch::Limits;
use explorer::select::config::Name;
use inference::overlap::candidates::{Candidate, candidates};
use inference::overlap::code::{Callers, Code};
use inference::overlap::survey::Survey;
use inference::overlap::{Rules, workers};
use model::ids::fnv1a;
use model::overlap::{Child, Request};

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

/// With less, a process would be surveyed and get no pair.
const LEAST_SHARE: Duration = Duration::from_secs(2);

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
    is_cut: bool,
    pub(super) has_failed: bool,
    children: u32,
}

impl Surveyed {
    pub(super) fn candidates(&self, code: &Code, rules: &dyn Rules, callers: Callers) -> Vec<Candidate<'_>> {
        let choose = if self.bench.child.has_turns { workers::candidates } else { candidates };
        choose(code, &self.survey, rules, callers)
    }

    /// The same for both surveys of a process.
    pub(super) fn process(&self) -> u64 {
        process(&self.bench.arguments, self.bench.child.number)
    }
}

fn process(arguments: &[OsString], child: u32) -> u64 {
    fnv1a(format!("{arguments:?} {child}").as_bytes())
}

/// Gives the arguments for each case of a test.
pub(crate) type Split<'a> = &'a dyn Fn() -> Vec<Vec<OsString>>;

/// Surveys a test's first process, and then each that this forks. If its trace is cut short, each of its cases follows by itself.
/// A process in which the library creates a thread is surveyed a second time, for the turns of that.
pub(super) struct Processes<'t> {
    test: &'t Test,
    code: &'t Code,
    split: Split<'t>,
    cases: Vec<Vec<OsString>>,
    pending: Range<u32>,
    runs_earlier: bool,
    /// The process whose second survey comes next.
    with_turns: Option<(Test, Child)>,
    /// The children and cases to leave out.
    pub(super) done: BTreeSet<u64>,
    /// Whether a trace has ended before its process.
    is_cut: bool,
}

impl<'t> Processes<'t> {
    pub(super) fn of(test: &'t Test, code: &'t Code, split: Split<'t>) -> Self {
        Self {
            test,
            code,
            split,
            cases: Vec::new(),
            pending: 0..1,
            runs_earlier: false,
            with_turns: None,
            done: BTreeSet::new(),
            is_cut: false,
        }
    }

    /// The next one gets a share of the time that is left.
    pub(super) fn next(&mut self, left: Duration, seed: u64, stop: fn() -> bool) -> Option<Result<Surveyed, Failure>> {
        while self.pending.start > 0 && !self.pending.is_empty() && self.done.contains(&process(&self.test.arguments, self.pending.start)) {
            self.pending.start += 1;
        }
        self.cases.retain(|arguments| !self.done.contains(&process(arguments, 0)));
        if left.is_zero() || stop() {
            return None;
        }
        let time = share(left, self.pending.len() + self.cases.len()).max(left.min(LEAST_SHARE));
        if let Some((test, child)) = self.with_turns.take() {
            return Some(test.survey(self.code, child, time, seed, stop));
        }
        let mut surveyed = self.next_process(time, seed, stop)?;
        if let Some(Surveyed { bench, begin, .. }) = surveyed.as_mut().ok().filter(|own| own.survey.has_own_thread) {
            self.with_turns =
                Some((Test { arguments: bench.arguments.clone(), ..self.test.clone() }, Child { has_turns: true, ..bench.child }));
            bench.end = bench.end.min(begin.checked_add(time / 2));
        }
        Some(surveyed)
    }

    fn next_process(&mut self, time: Duration, seed: u64, stop: fn() -> bool) -> Option<Result<Surveyed, Failure>> {
        let begin = Instant::now();
        let Some(number) = self.pending.next() else {
            let surveyed = Test { arguments: self.cases.pop()?, ..self.test.clone() }.survey(self.code, Child::default(), time, seed, stop);
            return Some(surveyed.map(|surveyed| Surveyed { begin, ..surveyed }));
        };
        let survey = |runs_earlier| self.test.clone().survey(self.code, Child { number, runs_earlier, has_turns: false }, time, seed, stop);
        let mut surveyed = survey(self.runs_earlier);
        let has_ended = |surveyed: &Result<Surveyed, Failure>| surveyed.as_ref().is_ok_and(|own| !own.has_failed);
        if !has_ended(&surveyed) && number > 1 && !self.runs_earlier {
            surveyed = survey(true);
            self.runs_earlier = has_ended(&surveyed);
        }
        if let Ok(own) = &mut surveyed {
            self.pending.end += if number == 0 { own.children } else { 0 };
            self.is_cut |= own.is_cut;
            if number == 0 && own.is_cut {
                self.cases = (self.split)();
                own.bench.end = if self.cases.is_empty() { own.bench.end } else { own.begin.checked_add(time / 2) };
            }
        }
        Some(surveyed)
    }

    /// Whether some part of the test has not been traced.
    pub(super) fn is_cut(&self) -> bool {
        self.is_cut || self.has_more()
    }

    /// Whether a survey is left that more time would allow.
    pub(super) fn has_more(&self) -> bool {
        !self.pending.is_empty() || !self.cases.is_empty() || self.with_turns.is_some()
    }

    /// The process that lacks its second survey.
    pub(super) fn half_done(&self) -> Option<u64> {
        self.with_turns.as_ref().map(|(test, child)| process(&test.arguments, child.number))
    }
}

/// The time for the next of so many tests. Most need far less than an equal share, so each may take several.
pub(crate) fn share(left: Duration, tests: usize) -> Duration {
    left / u32::try_from(tests.min(1 + tests.div_ceil(4)).max(1)).unwrap_or(u32::MAX)
}

impl Test {
    /// The survey and all pairs together get this time.
    pub(super) fn survey(self, code: &Code, child: Child, time: Duration, seed: u64, stop: fn() -> bool) -> Result<Surveyed, Failure> {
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
        let forks = run.is_cut || !is_restored(&explored);
        let bench = Bench { setup, limits: of_pair, end: begin.checked_add(time), forks, ..bench };
        Ok(Surveyed {
            bench,
            children: run.children,
            survey: Survey::of(code, run),
            promises,
            begin,
            is_cut,
            has_failed: explored.found.failures.iter().any(is_failure),
        })
    }
}
