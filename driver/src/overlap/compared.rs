//! Overlaps the calls of tests with a patch. A pair that goes wrong is run without it too: what was clean before must be clean after.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use judge::Concerned;
use model::ids::FunctionId;
use model::report::FailureKind;

use super::evidence::candidates::{Candidate, candidate, candidates, path};
use super::evidence::code::{Callers, Code};
use super::evidence::contract::Contract;
use super::stage::{BATCH, Witness};
use super::surveyed::{Surveyed, Test};
use super::trial::Answer;
use crate::base::error::Failure;
use crate::base::parallel::in_parallel;
use crate::build::gated::{Gated, Subject};

/// So many pairs of one test are run, and so many of all.
const MOST_OF_TEST: usize = 24;
const MOST_PAIRS: usize = 96;

/// What the tests of one patch have shown.
pub(crate) struct Comparison<'a> {
    concerned: &'a Concerned,
    seed: u64,
    stop: fn() -> bool,
    /// The paths of the pairs that were run.
    tried: BTreeSet<[u64; 2]>,
    /// The patched builds, which are of no further use.
    built: Vec<Arc<Gated>>,
    /// The pairs that pass with the patch, and those that got no result.
    pub(crate) clean: u64,
    pub(crate) open: usize,
    /// The allowed overlaps that go wrong in both versions, by their functions.
    pub(crate) left: BTreeMap<BTreeSet<String>, (Witness, FailureKind)>,
}

impl<'a> Comparison<'a> {
    pub(crate) fn new(concerned: &'a Concerned, seed: u64, stop: fn() -> bool) -> Self {
        Self { concerned, seed, stop, tried: BTreeSet::new(), built: Vec::new(), clean: 0, open: 0, left: BTreeMap::new() }
    }

    /// Returns two calls of a patched test that go wrong only with the patch.
    pub(crate) fn add(&mut self, test: Test, original: &Subject, time: Duration) -> Result<Option<(Witness, FailureKind)>, Failure> {
        let (code, jobs) = (&Code::of(&test.subject)?, test.jobs);
        let [changed, users] = [&self.concerned.changed, &self.concerned.users].map(|names| code.leading_to(names));
        if !changed.iter().any(|&function| code.may_be_overlapped(function)) {
            return Ok(None);
        }
        let Surveyed { bench, survey, promises, .. } = &test.clone().survey(code, 0, time, self.seed, self.stop)?;
        self.built.push(Arc::clone(&bench.gated));
        let enters =
            |own: &Candidate<'_>, functions: &BTreeSet<FunctionId>| own.calls.iter().any(|call| functions.contains(&call.function));
        let all = candidates(code, survey, promises, Callers::Any);
        let (first, others): (Vec<_>, Vec<_>) =
            all.iter().filter(|own| !self.tried.contains(&own.calls.map(path))).partition(|own| enters(own, &changed));
        let mut aimed = Vec::from_iter(first.into_iter().chain(others.into_iter().filter(|own| enters(own, &users))));
        self.open += aimed.drain(aimed.len().min(MOST_OF_TEST).min(MOST_PAIRS - self.tried.len())..).count();
        self.tried.extend(aimed.iter().map(|own| own.calls.map(path)));
        let before = std::cell::LazyCell::new(|| -> Result<_, Failure> {
            let code = Code::of(original)?;
            Ok((Test { subject: original.clone(), ..test }.survey(&code, 0, time, self.seed, self.stop)?, code))
        });
        let answered =
            aimed.chunks(BATCH).flat_map(|batch| batch.iter().zip(in_parallel(batch, jobs, |own| bench.answer(code, survey, own))));
        for (pair, answer) in answered {
            match answer {
                Ok(Answer::Clean | Answer::Tolerated) => self.clean += 1,
                Ok(Answer::Shown(shown)) => {
                    let found = (Witness::of(code, pair, shown.contract), shown.explored.found.failures[0].kind);
                    match without_patch(before.as_ref().map_err(Clone::clone)?, pair) {
                        Some(true) => return Ok(Some(found)),
                        _ if shown.contract == Contract::Unknown => {}
                        _ => drop(self.left.entry(found.0.calls.iter().map(|call| call.function.clone()).collect()).or_insert(found)),
                    }
                }
                _ => self.open += 1,
            }
        }
        Ok(None)
    }
}

impl Drop for Comparison<'_> {
    fn drop(&mut self) {
        self.built.iter().for_each(|gated| gated.remove());
    }
}

/// Whether the same pair is clean in the original; `None` if that has no such pair.
fn without_patch((Surveyed { bench, survey, .. }, code): &(Surveyed, Code), patched: &Candidate<'_>) -> Option<bool> {
    let mut same = candidate(code, survey, survey.calls_of(&patched.pair)?, None)?;
    (same.compares_results, same.is_static_only) = (patched.compares_results, patched.is_static_only);
    Some(matches!(bench.answer(code, survey, &same), Ok(Answer::Clean)))
}
