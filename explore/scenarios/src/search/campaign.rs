//! The search of one type. In each round, every pair of functions gets one new scenario, with any of their overloads. Equally many
//! scenarios target suspects, and equally many mutate a scenario that reached new code.
//!
//! Later scenarios never run all the operations of a known finding concurrently, so an easy bug does not use up the time for others.

use std::collections::BTreeSet;

use fastrand::Rng;
use serde::{Deserialize, Serialize};

use super::aim::pairs;
use super::calibration::Calibrated;
use super::finding::Finding;
use super::generator::Generator;
use super::oracle::Verdict;
use crate::calls::{Api, Callee, Domain, LeftOut, OperationId};
use crate::rules::Mark;
use crate::scenario::Scenario;

/// After so many draws without a new scenario, there is taken to be none.
const MOST_REPEATS: u32 = 2000;

/// So many scenarios are drawn before any is varied. At first all code is new.
const PLAIN: usize = 30;
/// If the object has threads, one scenario in so many has only one of its own.
const FOR_EACH_ALONE: usize = 5;

/// So many scenarios that passed are kept.
const MOST_PASSED: usize = 200;
/// An operation that is at fault so often conflicts with anything, and leaves the threads of later scenarios.
const MOST_BLAME: usize = 4;

/// What a search has done.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Counts {
    /// Scenarios that were explored.
    pub explored: u64,
    /// Scenarios that fail or block without concurrency.
    pub illegal: u64,
    /// The operations that ran beside another in an explored scenario.
    pub covered: BTreeSet<OperationId>,
}

/// The state of a search.
pub struct Campaign<'a> {
    api: &'a Api,
    calibrated: Calibrated,
    random: Rng,
    /// What threads may still call.
    pub concurrent: Vec<OperationId>,
    /// What is left of this round.
    pairs: Vec<[OperationId; 2]>,
    rounds: u64,
    /// For each suspect, the pairs that may show it.
    aims: Vec<Vec<[OperationId; 2]>>,
    draws: usize,
    /// The scenarios that have reached new code, each with how often it was varied.
    corpus: Vec<(u32, Scenario)>,
    seen: BTreeSet<Scenario>,
    /// What it has done.
    pub counts: Counts,
    /// An even sample of the scenarios that passed.
    pub passed: Vec<Scenario>,
    /// No two have the same operations.
    pub findings: Vec<Finding>,
}

impl<'a> Campaign<'a> {
    /// `calibrated` must have a maker.
    #[must_use]
    pub fn new(api: &'a Api, calibrated: Calibrated, seed: u64) -> Self {
        let concurrent = calibrated.calls.iter().copied().filter(|id| why_not_concurrent(api, *id).is_none()).collect();
        let (pairs, seen, passed, findings) = Default::default();
        Self {
            api,
            calibrated,
            random: Rng::with_seed(seed),
            concurrent,
            pairs,
            rounds: 0,
            aims: Vec::new(),
            draws: 0,
            corpus: Vec::new(),
            seen,
            counts: Counts::default(),
            passed,
            findings,
        }
    }

    /// Aims at a suspect, given the operations that reach it and those that reach its conflict.
    pub fn aim_at(&mut self, [some, others]: &[BTreeSet<OperationId>; 2]) {
        // A function without an object that lacks the lock of its neighbors may have forgotten it.
        let is_added = |id: &&OperationId| {
            self.calibrated.calls.contains(id) && !self.concurrent.contains(id) && !self.api.is(**id, Mark::NotConcurrent)
        };
        self.concurrent.extend(Vec::from_iter(some.iter().filter(is_added)));
        let usable = Vec::from_iter(pairs(some, others).into_iter().filter(|pair| pair.iter().all(|id| self.concurrent.contains(id))));
        self.aims.extend((!usable.is_empty()).then_some(usable));
    }

    /// A pair of the next suspect with its round, if it is a suspect's turn.
    fn aimed_pair(&mut self) -> Option<([OperationId; 2], u64)> {
        self.draws += 1;
        let turn = (self.draws % 2 == 1).then_some(self.draws / 2)?;
        let pair = *self.random.choice(&self.aims[turn.checked_rem(self.aims.len())?])?;
        pair.iter().all(|id| self.concurrent.contains(id)).then(|| (pair, (turn / self.aims.len()) as u64))
    }

    fn next_pair(&mut self) -> Option<([OperationId; 2], u64)> {
        if self.pairs.is_empty() {
            let mut names = BTreeSet::new();
            let all: Vec<_> = self.concurrent.iter().copied().filter(|id| names.insert(&self.api[*id].name)).collect();
            self.pairs = all.iter().enumerate().flat_map(|(at, a)| all[at..].iter().map(move |b| [*a, *b])).collect();
            self.random.shuffle(&mut self.pairs);
            self.rounds += 1;
        }
        let pair = self.pairs.pop()?.map(|id| {
            let overloads: Vec<_> = self.concurrent.iter().copied().filter(|other| self.api[*other].name == self.api[id].name).collect();
            self.random.choice(overloads).unwrap_or(id)
        });
        Some((pair, self.rounds - 1))
    }

    fn generator(&mut self) -> Generator<'_> {
        Generator { api: self.api, calibrated: &self.calibrated, concurrent: &self.concurrent, random: &mut self.random }
    }

    /// A variation of the scenario that has had the fewest, if it is their turn.
    fn varied(&mut self) -> Option<Scenario> {
        let is_turn = self.seen.len() >= PLAIN && self.random.u8(..if self.aims.is_empty() { 2 } else { 3 }) == 0;
        let (uses, base) = self.corpus.iter_mut().rev().filter(|_| is_turn).min_by_key(|(uses, _)| *uses)?;
        *uses += 1;
        let base = base.clone();
        self.generator().varied(&base)
    }

    /// Keeps a scenario that has run some code for the first time, or for the first time beside a conflict.
    pub fn vary(&mut self, scenario: &Scenario) {
        if scenario.nested.is_none() && scenario.prefix.iter().chain(scenario.concurrent()).all(|call| call.object == 0) {
            self.corpus.push((0, scenario.clone()));
        }
    }

    /// A scenario that was not drawn before.
    pub fn draw(&mut self) -> Option<Scenario> {
        let has_threads = self.api.operations.iter().any(|operation| operation.reach.starts_threads);
        for _ in 0..MOST_REPEATS {
            let mut scenario = self.varied().or_else(|| {
                let (pair, round) = self.aimed_pair().or_else(|| self.next_pair())?;
                Some(self.generator().scenario(pair, round))
            })?;
            if has_threads && self.seen.len() >= PLAIN && self.random.usize(..FOR_EACH_ALONE) == 0 {
                scenario = self.generator().beside_own_threads(scenario);
            }
            let operations = scenario.concurrent().map(|call| call.operation).collect();
            let is_known = self.findings.iter().any(|finding| finding.is_within(self.api, &operations));
            if !is_known && scenario.plan(self.api).is_some() && self.seen.insert(scenario.clone()) {
                return Some(scenario);
            }
        }
        None
    }

    /// Counts a verdict.
    pub fn count(&mut self, scenario: &Scenario, verdict: &Verdict) {
        if *verdict == Verdict::Illegal {
            self.counts.illegal += 1;
        } else {
            self.counts.explored += 1;
            self.counts.covered.extend(scenario.concurrent().map(|call| call.operation));
        }
        if *verdict == Verdict::Passed {
            // Reservoir sampling, with numbers of its own so that it changes no scenario.
            let place = Rng::with_seed(self.counts.explored).usize(..usize::try_from(self.counts.explored).unwrap_or(usize::MAX));
            if self.passed.len() < MOST_PASSED {
                self.passed.push(scenario.clone());
            } else if let Some(earlier) = self.passed.get_mut(place) {
                earlier.clone_from(scenario);
            }
        }
    }

    /// Keeps a finding.
    pub fn add(&mut self, finding: Finding) {
        let (api, suspect) = (self.api, finding.suspect);
        // With threads of the object's own, any call is concurrent.
        let is_alone = finding.scenario.threads.len() < 2;
        if self.findings.iter().all(|known| known.operations() != finding.operations()) {
            self.findings.push(finding);
        }
        let is_other = |id: &OperationId| api[*id].name != api[suspect].name;
        if is_alone || self.findings.iter().filter(|known| !is_other(&known.suspect)).count() >= MOST_BLAME {
            self.concurrent.retain(is_other);
            self.pairs.retain(|pair| pair.iter().all(is_other));
        }
        if is_alone {
            let Calibrated { calls, writers, readers, destroy, .. } = &mut self.calibrated;
            [calls, writers, readers].into_iter().for_each(|list| list.retain(is_other));
            *destroy = destroy.filter(is_other);
        }
    }

    /// The operations that never ran beside another.
    #[must_use]
    pub fn left_out(&self) -> Vec<LeftOut> {
        let api = self.api;
        let is_covered = |id: &OperationId| self.counts.covered.iter().any(|other| api[*other].name == api[*id].name);
        let why = |id: OperationId| match () {
            () if let Some(why) = why_not_concurrent(api, id) => why,
            () if self.rounds < 2 => "the search ended before its turn",
            () if api[id].arguments.iter().any(|argument| argument.domain == Domain::Number) => {
                "it failed or blocked in a sequential order of every scenario; it may need other `values`"
            }
            () => "it failed or blocked in a sequential order of every scenario",
        };
        let idle = self
            .calibrated
            .calls
            .iter()
            .filter(|id| !is_covered(id))
            .map(|id| LeftOut { name: api[*id].name.clone(), why: why(*id).to_owned() });
        self.calibrated.left_out.iter().cloned().chain(idle).collect()
    }
}

/// A header need not be one abstraction, so a function without an object is meant for threads only if it synchronizes.
fn why_not_concurrent(api: &Api, id: OperationId) -> Option<&'static str> {
    let by_rule = api.is(id, Mark::NotConcurrent).then_some("atomfix.toml says that it is not concurrent");
    let is_free = matches!(api[id].callee, Callee::Function(_)) && !api[id].takes(&Domain::Object);
    by_rule.or((is_free && !api[id].reach.synchronizes).then_some("it has no object, and uses no lock and no atomic"))
}
