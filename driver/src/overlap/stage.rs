//! Overlaps the calls of each test in turn: traces the test, and then tries its pairs of calls until the time runs out.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::{Duration, Instant};

use inference::overlap::candidates::{Candidate, MOST_TRIES};
use inference::overlap::code::{Callers, Code};
use inference::overlap::contract::{Contract, is_plausible};
use inference::overlap::survey::Survey;
use model::ids::{FunctionId, FunctionKey, SiteKey};
use model::overlap::Pair;

use super::reported::{Reported, Stacks};
use super::surveyed::{Processes, Split, Surveyed, Test};
use super::trial::{Answer, Bench, LONG_CALL, Shown, Unknown};
use crate::base::error::Failure;
use crate::base::parallel::in_parallel;
use crate::base::wording::counted;
use crate::project::progress::TestProgress;
use crate::project::promises::Promises;

/// Pairs run in batches, so that the result does not depend on the number of jobs.
pub(super) const BATCH: usize = 4;
/// So many pairs take less time than the analysis that would put the suspects first.
const FEW_PAIRS: usize = 32;

/// What was tried.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// The calls into the code under test that were traced.
    pub calls: usize,
    /// The pairs of them that were overlapped.
    pub pairs: usize,
    /// Those of them that have no witness.
    pub clean: usize,
    /// Those that were skipped, since a serial order fails or waits, or an argument is gone.
    pub unrepeatable: usize,
    /// Those without a result, mostly since the time ran out.
    pub undecided: usize,
    /// Those that got no time, since nothing shows that they may overlap.
    pub unknown: usize,
    /// Those that were not run, since others with the same conflicts were clean.
    pub similar: usize,
    /// The tests that were not traced to their end.
    pub cut: usize,
    /// Those of them that fail without any overlap.
    pub failed: usize,
}

/// One call of a test.
#[derive(Clone, Debug)]
pub struct TestCall {
    /// The function that it enters.
    pub function: String,
    /// Where the test makes it, as `FILE:LINE`.
    pub line: String,
}

/// Two calls that go wrong when they overlap, and in neither serial order.
#[derive(Clone, Debug)]
pub struct Witness {
    /// The test's call, and the one that the second thread repeats.
    pub calls: [TestCall; 2],
    /// Whether the first is the start routine of the library's own thread instead, with a line of that.
    pub is_of_own_thread: bool,
    /// Why they may overlap.
    pub contract: Contract,
}

/// What the tests of one command share.
pub(crate) struct Session {
    pub(crate) callers: Callers,
    /// How far the current test has got, with earlier commands.
    pub(crate) progress: TestProgress,
    pub(crate) reported: Stacks,
    unknown: Unknown,
    /// The time that the current test has left for pairs whose contract is not known.
    pub(crate) guessing: Duration,
    seed: u64,
    pub(crate) stop: fn() -> bool,
    /// The suspects that have a witness, and whether its contract is unknown.
    witnessed: BTreeSet<(FunctionKey, SiteKey, bool)>,
    /// How many pairs with each signature were clean.
    clean: BTreeMap<u64, usize>,
    /// The functions of the pairs that got no time for lack of a contract, each with its source file.
    not_allowed: BTreeMap<String, String>,
    /// The same for the witnesses without a contract.
    guessed: BTreeMap<String, String>,
    /// The files that any test has shown to be its framework's. A test that never calls the library does not show that.
    framework: BTreeSet<String>,
}

/// The result for one process of a test.
pub(crate) struct Findings<'s> {
    pub(crate) bench: &'s Bench,
    pub(crate) code: &'s Code,
    pub(crate) survey: &'s Survey,
    pub(crate) promises: &'s Promises,
    pub(crate) candidates: &'s [Candidate<'s>],
    pub(crate) found: Vec<(Witness, Shown)>,
    counts: Counts,
}

impl Session {
    pub(crate) fn new(callers: Callers, unknown: Unknown, seed: u64, stop: fn() -> bool) -> Self {
        Self {
            callers,
            progress: TestProgress::default(),
            reported: Stacks::new(),
            unknown,
            guessing: Duration::MAX,
            seed,
            stop,
            witnessed: BTreeSet::new(),
            clean: BTreeMap::new(),
            not_allowed: BTreeMap::new(),
            guessed: BTreeMap::new(),
            framework: BTreeSet::new(),
        }
    }

    /// The library's functions that got no time, since nothing shows that they may be.
    pub(crate) fn not_allowed(&self) -> Vec<String> {
        self.not_allowed.iter().filter(|(_, file)| !self.framework.contains(*file)).map(|(name, _)| name.clone()).collect()
    }

    /// Whether a function of a witness without a contract has turned out to be a test framework's.
    pub(crate) fn is_of_framework(&self, function: &str) -> bool {
        self.guessed.get(function).is_some_and(|file| self.framework.contains(file))
    }

    /// Builds a test, and overlaps its calls for this time. `conclude` gets the result of its first process, and of each that this forks.
    /// Returns what was tried, and the time without builds, analyses and conclusions.
    pub(crate) fn explore(
        &mut self,
        (test, split): (&Test, Split<'_>),
        code: &Code,
        time: Duration,
        conclude: &mut dyn FnMut(&Findings<'_>) -> Result<(), Failure>,
    ) -> Result<(Counts, Duration), Failure> {
        let (mut all, mut spent, mut processes, mut obstacle) = (Counts::default(), Duration::ZERO, Processes::of(test, code, split), None);
        // Whether all pairs of each process are decided.
        let mut whole = BTreeMap::new();
        processes.done.clone_from(&self.progress.processes);
        loop {
            let before = Instant::now();
            let surveyed @ Surveyed { bench, survey, promises, begin, has_failed, .. } =
                &match processes.next(time.saturating_sub(spent), self.seed, self.stop) {
                    None => break,
                    Some(Ok(surveyed)) => surveyed,
                    // A child may need its parent, or start another program.
                    Some(Err(failure)) => {
                        (obstacle, spent) = (obstacle.or(Some(failure)), spent + before.elapsed());
                        continue;
                    }
                };
            all.failed |= usize::from(*has_failed);
            let choosing = Instant::now();
            let candidates = &surveyed.candidates(code, &Reported(promises, &self.reported), self.callers);
            let ordered = self.ordered(code, survey, candidates);
            // The analysis of a large library would leave its pairs no time.
            let analysis = choosing.elapsed();
            let bench = &Bench { end: bench.end.and_then(|end| end.checked_add(analysis)), ..bench.clone() };
            let counts = Counts { calls: survey.calls.len(), ..Counts::default() };
            let mut findings = Findings { bench, code, survey, promises, candidates, found: Vec::new(), counts };
            *whole.entry(surveyed.process()).or_insert(true) &= self.try_pairs(&mut findings, ordered, test.jobs);
            spent += begin.elapsed().saturating_sub(analysis);
            all.add(findings.counts);
            conclude(&findings)?;
        }
        whole.extend(processes.half_done().map(|process| (process, false)));
        self.progress.is_done = !processes.has_more() && whole.values().all(|is_whole| *is_whole);
        self.progress.processes.extend(whole.into_iter().filter_map(|(process, is_whole)| is_whole.then_some(process)));
        all.cut = (processes.is_cut() || obstacle.is_some()).into();
        obstacle.filter(|_| all.calls == 0).map_or(Ok((all, spent)), Err)
    }

    /// The pairs to run, the likeliest bugs first.
    fn ordered<'s>(&self, code: &Code, survey: &Survey, candidates: &'s [Candidate<'s>]) -> Vec<&'s Candidate<'s>> {
        let mut pending = Vec::from_iter(candidates);
        let has_many = pending.iter().filter(|own| self.unknown == Unknown::Run || !is_guess(own)).count() > FEW_PAIRS;
        let is_lead = |own: &Candidate<'_>| has_many && own.suspects.iter().any(|&(function, site)| code.is_suspect(function, site));
        let mut earlier = self.clean.clone();
        pending.sort_by_cached_key(|own| {
            let alike = *earlier.entry(own.signature).and_modify(|count| *count += 1).or_insert(1);
            // One pair of long calls takes the time of many short ones, so each doubling puts it off by a round.
            let length = (1 + own.calls.iter().map(|call| call.did.accesses.len()).sum::<usize>() / LONG_CALL).ilog2() as usize;
            (is_guess(own).then(|| !is_plausible(code, survey, own.calls)), alike + own.turn + length, !is_lead(own))
        });
        pending
    }

    /// Leaves out the pairs that an earlier command has decided. Returns whether the time was enough for the others.
    fn try_pairs(&mut self, findings: &mut Findings<'_>, mut pending: Vec<&Candidate<'_>>, jobs: usize) -> bool {
        let &mut Findings { bench, code, survey, candidates, ref mut found, ref mut counts, .. } = findings;
        let (id, mut cut) = (|own: &Candidate<'_>| bench.identity(&Pair { child: bench.child, ..own.pair.clone() }), Vec::new());
        pending.retain(|own| !self.progress.decided.contains(&id(own)));
        pending.sort_by_cached_key(|own| self.progress.cut.contains(&id(own)));
        let has_time = || bench.end.is_none_or(|end| Instant::now() < end);
        let key = |&(function, site): &(FunctionId, SiteKey), contract| {
            (code.program.function(function).key, site, contract == Contract::Unknown)
        };
        let (unknown, mut left_out) = (self.unknown, Vec::new());
        while !pending.is_empty() && !(self.stop)() && has_time() {
            pending.retain(|own| !own.suspects.iter().all(|suspect| self.witnessed.contains(&key(suspect, own.contract))));
            counts.similar += pending.extract_if(.., |own| self.clean.get(&own.signature) >= Some(&MOST_TRIES)).count();
            left_out.extend(pending.extract_if(.., |own| self.guessing.is_zero() && is_guess(own)));
            let (batch, begin) = (Vec::from_iter(pending.drain(..BATCH.min(pending.len()))), Instant::now());
            for (candidate, answer) in batch.iter().zip(in_parallel(&batch, jobs, |own| bench.answer(code, survey, own, unknown))) {
                match answer {
                    Ok(Answer::Unrepeatable) => counts.unrepeatable += 1,
                    // A repeated call may overwrite the engine's own memory.
                    Ok(Answer::Undecided) | Err(_) => {
                        counts.undecided += 1;
                        cut.extend((!has_time() || (self.stop)()).then(|| id(candidate)));
                    }
                    Ok(Answer::Passed(_)) => {
                        (counts.pairs, counts.clean) = (counts.pairs + 1, counts.clean + 1);
                        *self.clean.entry(candidate.signature).or_default() += 1;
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
            if batch.iter().all(|own| is_guess(own)) {
                self.guessing = self.guessing.saturating_sub(begin.elapsed());
            }
        }
        left_out.extend(pending.extract_if(.., |own| unknown == Unknown::Guarded && is_guess(own)));
        (counts.undecided, counts.unknown) = (counts.undecided + pending.len(), left_out.len());
        let named = |function: FunctionId| (code.name(function), code.file(function).to_owned());
        self.not_allowed.extend(left_out.iter().flat_map(|own| own.calls).map(|call| named(call.function)));
        let guessed = found.iter().filter(|(_, shown)| shown.contract == Contract::Unknown);
        self.guessed.extend(guessed.flat_map(|(_, shown)| &shown.controls[0]).map(|call| named(call.function)));
        self.framework.extend(survey.framework.iter().cloned());
        let open = BTreeSet::from_iter(pending.into_iter().chain(left_out).map(id).chain(cut.iter().copied()));
        self.progress.decided.extend(candidates.iter().map(id).filter(|pair| !open.contains(pair)));
        self.progress.cut.extend(cut);
        open.is_empty()
    }
}

/// Whether nothing shows that two calls may overlap, and they are no initialization. The library's own thread is no guess.
fn is_guess(candidate: &Candidate<'_>) -> bool {
    candidate.contract == Contract::Unknown && !candidate.is_first_use_only && !candidate.pair.at.is_turn()
}

impl Findings<'_> {
    /// The folder for the schedule of a witness. `harden` does not take that for a failure of the test itself.
    pub(crate) fn folder(&self, shown: &Shown) -> Result<PathBuf, Failure> {
        self.bench.subject.project.subfolder(&format!("overlap/{:016x}", self.bench.identity(&shown.question.pair)))
    }
}

impl Witness {
    pub(super) fn of(code: &Code, candidate: &Candidate<'_>, contract: Contract) -> Self {
        let calls = candidate.calls.map(|call| TestCall { function: code.name(call.function), line: code.line_of(call) });
        Self { calls, is_of_own_thread: candidate.pair.at.is_turn(), contract }
    }

    /// The two calls with their lines in the test.
    #[must_use]
    pub(crate) fn title(&self) -> String {
        let [one, other] = self.calls.each_ref().map(|call| format!("{} ({})", call.function, call.line));
        if self.is_of_own_thread { format!("{other} beside the library's thread {one}") } else { format!("{one} beside {other}") }
    }

    /// Its contract, and how to overrule that.
    #[must_use]
    pub fn advice(&self) -> String {
        let condition = if self.contract == Contract::Unknown { "may" } else { "must not overlap" };
        format!("{}. If they {condition}, add to [api] in atomfix.toml: {}", self.contract.words(), self.rule())
    }

    /// The line for `[api]` in `atomfix.toml` that says the opposite of its contract.
    #[must_use]
    pub(crate) fn rule(&self) -> String {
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
        let Self { calls, pairs, clean, unrepeatable, undecided, unknown, similar, cut, failed } = self;
        let sums = [calls, pairs, clean, unrepeatable, undecided, unknown, similar, cut, failed];
        let more =
            [more.calls, more.pairs, more.clean, more.unrepeatable, more.undecided, more.unknown, more.similar, more.cut, more.failed];
        sums.into_iter().zip(more).for_each(|(sum, more)| *sum += more);
    }

    /// In one line.
    #[must_use]
    pub fn words(&self) -> String {
        let rest = [
            (self.unrepeatable, "pair", "could not be repeated"),
            (self.undecided, "pair", "left undecided"),
            (self.unknown, "pair", "not known to be allowed, and left for lack of time"),
            (self.similar, "pair", "skipped after similar ones passed"),
            (self.cut, "test", "not traced to the end"),
            (self.failed, "test", "failed without any overlap (`atomfix test` shows where)"),
        ];
        let rest = rest.into_iter().filter(|(count, ..)| *count > 0).map(|(count, noun, why)| format!("; {} {why}", counted(count, noun)));
        format!("{} overlapped among {}", counted(self.pairs, "pair"), counted(self.calls, "traced call")) + &rest.collect::<String>()
    }
}
