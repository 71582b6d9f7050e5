//! Checks a patch for regressions in overlapped calls. A pair that fails with the patch is also run without it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use inference::overlap::candidates::{Candidate, candidate, path};
use inference::overlap::code::{Callers, Code};
use inference::overlap::contract::Contract;
use inference::overlap::controls::Pass;
use judge::Concerned;
use model::ids::FunctionId;
use model::report::FailureKind;

use super::code::read_code;
use super::stage::{BATCH, Witness};
use super::surveyed::{Processes, Surveyed, Test};
use super::trial::{Answer, Unknown};
use crate::base::error::Failure;
use crate::base::parallel::in_parallel;
use crate::build::gated::{Subject, Temporary};

/// So many pairs of one test are run, and so many of all.
const MOST_OF_TEST: usize = 24;
const MOST_PAIRS: usize = 96;

/// Two calls that go wrong with a patch.
pub(crate) struct Broken {
    pub(crate) witness: Witness,
    pub(crate) kind: FailureKind,
    /// Whether they pass without it. Otherwise they got no result there.
    pub(crate) was_clean: bool,
}

/// What the tests of one patch have shown.
pub(crate) struct Comparison<'a> {
    concerned: &'a Concerned,
    seed: u64,
    stop: fn() -> bool,
    /// The paths of the pairs that were run.
    tried: BTreeSet<[u64; 2]>,
    built: Temporary,
    /// The pairs that pass with the patch, and those that got no result.
    pub(crate) clean: u64,
    pub(crate) open: usize,
    /// The tests that were not traced to their end.
    pub(crate) cut: usize,
    /// The allowed overlaps that go wrong in both versions, by their functions.
    pub(crate) left: BTreeMap<BTreeSet<String>, (Witness, FailureKind)>,
}

impl<'a> Comparison<'a> {
    pub(crate) fn new(concerned: &'a Concerned, seed: u64, stop: fn() -> bool) -> Self {
        Self {
            concerned,
            seed,
            stop,
            tried: BTreeSet::new(),
            built: Temporary::default(),
            cut: 0,
            clean: 0,
            open: 0,
            left: BTreeMap::new(),
        }
    }

    /// Returns two calls of a patched test that go wrong, and that were not seen to do so without the patch.
    pub(crate) fn add(&mut self, test: &Test, code: &Code, original: &Subject, time: Duration) -> Result<Option<Broken>, Failure> {
        let aims = [&self.concerned.changed, &self.concerned.users].map(|names| code.leading_to(names));
        if !aims[0].iter().any(|&function| code.may_be_overlapped(function)) {
            return Ok(None);
        }
        let (mut processes, mut left) = (Processes::of(test, code, &Vec::new), time);
        while self.tried.len() < MOST_PAIRS
            && let Some(surveyed) = processes.next(left, self.seed, self.stop).transpose()?
        {
            self.built.add(&surveyed.bench.gated);
            if let Some(broken) = self.compare((&surveyed, code), &aims, Test { subject: original.clone(), ..test.clone() }, time)? {
                return Ok(Some(broken));
            }
            left = left.saturating_sub(surveyed.begin.elapsed());
        }
        self.cut += usize::from(processes.is_cut());
        Ok(None)
    }

    fn compare(
        &mut self,
        (surveyed @ Surveyed { bench, survey, promises, .. }, code): (&Surveyed, &Code),
        [changed, users]: &[BTreeSet<FunctionId>; 2],
        original: Test,
        time: Duration,
    ) -> Result<Option<Broken>, Failure> {
        let enters =
            |own: &Candidate<'_>, functions: &BTreeSet<FunctionId>| own.calls.iter().any(|call| functions.contains(&call.function));
        let (all, jobs) = (surveyed.candidates(code, promises, Callers::Any), original.jobs);
        let (first, others): (Vec<_>, Vec<_>) =
            all.iter().filter(|own| !self.tried.contains(&own.calls.map(path))).partition(|own| enters(own, changed));
        let mut aimed = Vec::from_iter(first.into_iter().chain(others.into_iter().filter(|own| enters(own, users))));
        self.open += aimed.drain(aimed.len().min(MOST_OF_TEST).min(MOST_PAIRS - self.tried.len())..).count();
        self.tried.extend(aimed.iter().map(|own| own.calls.map(path)));
        let before = std::cell::LazyCell::new(|| -> Result<_, Failure> {
            let code = read_code(&original.subject)?;
            Ok((original.survey(&code, bench.child, time, self.seed, self.stop)?, code))
        });
        let answered = aimed
            .chunks(BATCH)
            .flat_map(|batch| batch.iter().zip(in_parallel(batch, jobs, |own| bench.answer(code, survey, own, Unknown::Run))));
        for (pair, answer) in answered {
            match answer {
                Ok(Answer::Passed(_)) => self.clean += 1,
                Ok(Answer::Shown(shown)) => {
                    let (witness, kind) = (Witness::of(code, pair, shown.contract), shown.explored.found.failures[0].kind);
                    match before.as_ref().map_err(Clone::clone).and_then(|before| without_patch(before, pair)) {
                        Ok(Answer::Passed(Pass::Clean)) => return Ok(Some(Broken { witness, kind, was_clean: true })),
                        _ if shown.contract == Contract::Unknown => {}
                        Ok(Answer::Undecided) | Err(_) => return Ok(Some(Broken { witness, kind, was_clean: false })),
                        _ => drop(
                            self.left.entry(witness.calls.iter().map(|call| call.function.clone()).collect()).or_insert((witness, kind)),
                        ),
                    }
                }
                _ => self.open += 1,
            }
        }
        Ok(None)
    }
}

/// Runs the same pair in the original.
fn without_patch((Surveyed { bench, survey, .. }, code): &(Surveyed, Code), patched: &Candidate<'_>) -> Result<Answer, Failure> {
    let Some(mut same) = survey.calls_of(&patched.pair).and_then(|calls| candidate(code, survey, calls, None)) else {
        return Ok(Answer::Unrepeatable);
    };
    (same.compares_results, same.is_static_only) = (patched.compares_results, patched.is_static_only);
    bench.answer(code, survey, &same, Unknown::Run)
}
