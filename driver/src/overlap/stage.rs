//! Overlaps the calls of tests, one test after the other: a survey, and then its pairs until the time is over.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use explorer::strategy::config::Name;
use explorer::target::machine::{Machine, Pace};
use explorer::target::setup::Setup;
use explorer::target::surroundings::Surroundings;
use explorer::target::watch::Limits;
use model::ids::{FunctionId, FunctionKey, SiteKey, fnv1a};
use model::overlap::Request;

use super::evidence::candidates::{Candidate, candidates, path};
use super::evidence::code::{Callers, Code};
use super::evidence::contract::Contract;
use super::evidence::survey::Survey;
use super::trial::{Answer, Bench, Shown};
use crate::base::error::Failure;
use crate::base::parallel::in_parallel;
use crate::base::wording::counted;
use crate::build::gated::Subject;
use crate::check::exploration::{is_failure, is_restored};
use crate::project::promises::Promises;
use crate::project::settings::Settings;

/// The steps of a test before a pair, and those of the pair.
const MOST_STEPS: u64 = 100_000;
const PAIR_STEPS: u64 = 50_000;
/// The limit of a survey, and of each run of a pair.
const LONGEST_RUN: Duration = Duration::from_secs(5);
/// Pairs run in batches, so that the result does not depend on the number of jobs.
const BATCH: usize = 4;

/// What was tried.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Counts {
    /// The calls into the code under test that were traced.
    pub calls: usize,
    /// The pairs of them that were overlapped.
    pub pairs: usize,
    /// Those that were skipped, since a serial order fails or waits, or an argument is gone.
    pub unrepeatable: usize,
    /// Those without a result, mostly since the time ran out.
    pub undecided: usize,
    /// Those that were not run, since nothing shows that they may overlap.
    pub unknown: usize,
    /// The tests that were too long to be traced to their end.
    pub cut: usize,
}

/// One call of a test.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct TestCall {
    /// The function that it enters.
    pub function: String,
    /// Where the test makes it, as `FILE:LINE`.
    pub line: String,
}

/// Two calls that go wrong when they overlap, and in neither serial order.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Witness {
    /// The test's call, and the one that the second thread repeats.
    pub calls: [TestCall; 2],
    /// Why they may overlap.
    pub contract: Contract,
}

/// A test to overlap.
pub(crate) struct Test {
    pub(crate) subject: Subject,
    pub(crate) arguments: Vec<OsString>,
    pub(crate) surroundings: Surroundings,
    pub(crate) jobs: usize,
}

/// What is done with pairs whose contract is not known.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Unknown {
    Run,
    Counted,
}

/// What the tests of one command share.
pub(crate) struct Session {
    callers: Callers,
    unknown: Unknown,
    seed: u64,
    stop: fn() -> bool,
    /// The suspects that have a witness, and whether its contract is unknown.
    witnessed: BTreeSet<(FunctionKey, SiteKey, bool)>,
    /// The paths of the pairs that earlier tests have found clean.
    clean: BTreeSet<[u64; 2]>,
}

/// The result for one test.
pub(crate) struct Findings<'s> {
    pub(crate) bench: &'s Bench,
    pub(crate) code: &'s Code,
    pub(crate) survey: &'s Survey,
    pub(crate) candidates: &'s [Candidate<'s>],
    pub(crate) found: Vec<(Witness, Shown)>,
    pub(crate) counts: Counts,
    /// Without its build.
    pub(crate) time: Duration,
}

impl Session {
    pub(crate) fn new(callers: Callers, unknown: Unknown, seed: u64, stop: fn() -> bool) -> Self {
        Self { callers, unknown, seed, stop, witnessed: BTreeSet::new(), clean: BTreeSet::new() }
    }

    /// Builds a test, overlaps its calls for this time, and hands the result to `conclude`.
    pub(crate) fn explore<T>(
        &mut self,
        test: Test,
        code: &Code,
        time: Duration,
        conclude: impl FnOnce(Findings<'_>) -> T,
    ) -> Result<T, Failure> {
        let Test { subject, arguments, surroundings, jobs } = test;
        if !sandbox::is_on() {
            return Err(Failure::usage(
                "calls are overlapped only in the sandbox, since a repeated call could damage files",
                "see docs/sandbox.md",
            ));
        }
        let promises = Promises::of(&Settings::find(None, &subject.project.program)?);
        let subject = Subject { wraps_calls: true, ..subject };
        let gated = subject.gated(subject.named(), &|_| ())?.into();
        let (begin, setup) = (Instant::now(), Setup::new(Name::Random, self.seed, Machine::default()).at(Pace::Idle).cut_at(MOST_STEPS));
        let limits = Limits { whole: Some(LONGEST_RUN), step: LONGEST_RUN, stop: self.stop };
        let bench = Bench { subject: Arc::new(subject), gated, arguments, surroundings, setup, limits, end: None, forks: false };
        let (explored, run) = bench.trace(code, &Request::Survey)?;
        if let Some(found) = explored.found.failures.iter().find(|found| is_failure(found) && run.calls.is_empty()) {
            return Err(Failure::usage(format!("it fails by itself: {}", found.message), "run it where it passes"));
        }
        let is_cut = run.is_cut || explored.timed_out || !explored.found.failures.is_empty();
        let setup =
            Setup { threads: explored.threads + 1, ..bench.setup.clone().under(explored.habits()).cut_at(explored.steps + PAIR_STEPS) };
        let bench = &Bench { setup, end: begin.checked_add(time), forks: !is_restored(&explored), ..bench };
        let survey = &Survey::of(code, run);
        let candidates = &candidates(code, survey, &promises, self.callers);
        let counts = Counts { calls: survey.calls.len(), cut: is_cut.into(), ..Counts::default() };
        let mut findings = Findings { bench, code, survey, candidates, found: Vec::new(), counts, time };
        self.try_pairs(&mut findings, jobs);
        Ok(conclude(Findings { time: begin.elapsed(), ..findings }))
    }

    fn try_pairs(&mut self, findings: &mut Findings<'_>, jobs: usize) {
        let &mut Findings { bench, code, survey, candidates, ref mut found, ref mut counts, .. } = findings;
        let key = |&(function, site): &(FunctionId, SiteKey), contract| {
            (code.program.function(function).key, site, contract == Contract::Unknown)
        };
        let (left_out, mut pending): (Vec<_>, Vec<_>) =
            candidates.iter().partition(|candidate| candidate.contract == Contract::Unknown && self.unknown == Unknown::Counted);
        counts.unknown = left_out.len();
        pending.sort_by_cached_key(|own| (own.contract == Contract::Unknown, self.clean.contains(&own.calls.map(path))));
        while !pending.is_empty() && !(self.stop)() && bench.end.is_none_or(|end| Instant::now() < end) {
            pending.retain(|own| !own.suspects.iter().all(|suspect| self.witnessed.contains(&key(suspect, own.contract))));
            let batch: Vec<_> = pending.drain(..BATCH.min(pending.len())).collect();
            for (candidate, answer) in batch.iter().zip(in_parallel(&batch, jobs, |candidate| bench.answer(code, survey, candidate))) {
                match answer {
                    Ok(Answer::Unrepeatable) => counts.unrepeatable += 1,
                    // A repeated call may overwrite the engine's own memory.
                    Ok(Answer::Undecided) | Err(_) => counts.undecided += 1,
                    Ok(Answer::Clean) => {
                        counts.pairs += 1;
                        self.clean.insert(candidate.calls.map(path));
                    }
                    Ok(Answer::Shown(shown)) => {
                        counts.pairs += 1;
                        let known = self.witnessed.len();
                        self.witnessed.extend(candidate.suspects.iter().map(|suspect| key(suspect, shown.contract)));
                        let place = |shown: &Shown| {
                            (shown.contract, shown.explored.found.failures[0].site, shown.controls[0].each_ref().map(|call| call.function))
                        };
                        if self.witnessed.len() > known && found.iter().all(|(_, other)| place(other) != place(&shown)) {
                            found.push((Witness::of(code, candidate, shown.contract), *shown));
                        }
                    }
                }
            }
        }
        counts.undecided += pending.len();
    }
}

/// The time for the next of so many tests. Most need far less than an equal share, so each may take several.
pub(crate) fn share(left: Duration, tests: usize) -> Duration {
    left / u32::try_from(tests.min(1 + tests.div_ceil(4)).max(1)).unwrap_or(u32::MAX)
}

impl Findings<'_> {
    /// The folder for the schedule of a witness. `harden` does not take that for a failure of the test itself.
    pub(crate) fn folder(&self, shown: &Shown) -> Result<PathBuf, Failure> {
        let identity = format!("{:?} {}", self.bench.arguments, Request::Pair(shown.question.pair.clone()));
        self.bench.subject.project.subfolder(&format!("overlap/{:016x}", fnv1a(identity.as_bytes())))
    }
}

impl Witness {
    fn of(code: &Code, candidate: &Candidate<'_>, contract: Contract) -> Self {
        Self { calls: candidate.calls.map(|call| TestCall { function: code.name(call.function), line: code.line(call.id.site) }), contract }
    }

    /// The two calls with their lines in the test.
    #[must_use]
    pub fn title(&self) -> String {
        self.calls.each_ref().map(|call| format!("{} ({})", call.function, call.line)).join(" beside ")
    }

    /// Its contract, and how to overrule that.
    #[must_use]
    pub fn advice(&self) -> String {
        let condition = if self.contract == Contract::Unknown { "may" } else { "must not overlap" };
        format!("{}. If they {condition}, add to [api] in atomfix.toml: {}", self.contract.words(), self.rule())
    }

    /// The line for `[api]` in `atomfix.toml` that says the opposite of its contract.
    #[must_use]
    pub fn rule(&self) -> String {
        let [one, other] = self.calls.each_ref().map(|call| &call.function);
        let key = toml::Value::from(if one == other { one.clone() } else { format!("{one}|{other}") });
        match self.contract {
            Contract::Unknown => format!("{key} = \"concurrent\""),
            _ if one == other => format!("{key} = \"one-thread\""),
            _ => format!("{key} = {{ thread = \"owner\" }}"),
        }
    }
}

impl Counts {
    pub(crate) fn add(&mut self, more: Self) {
        let Self { calls, pairs, unrepeatable, undecided, unknown, cut } = self;
        let sums = [calls, pairs, unrepeatable, undecided, unknown, cut];
        let more = [more.calls, more.pairs, more.unrepeatable, more.undecided, more.unknown, more.cut];
        sums.into_iter().zip(more).for_each(|(sum, more)| *sum += more);
    }

    /// In one line.
    #[must_use]
    pub fn words(&self) -> String {
        let rest = [
            (self.unrepeatable, "pair", "could not be repeated"),
            (self.undecided, "pair", "left undecided"),
            (self.unknown, "pair", "not known to be allowed"),
            (self.cut, "test", "not traced to the end"),
        ];
        let rest = rest.into_iter().filter(|(count, ..)| *count > 0).map(|(count, noun, why)| format!("; {} {why}", counted(count, noun)));
        format!("{} overlapped among {}", counted(self.pairs, "pair"), counted(self.calls, "traced call")) + &rest.collect::<String>()
    }
}
