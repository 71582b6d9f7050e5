//! Runs the analyses, and keeps the most promising instance of each candidate.

use std::collections::BTreeMap;

use rustc_hash::FxHashMap;

use super::code::{Code, Units};
use super::pattern::{Candidate, Pattern, key};
use super::variables::Variables;
use super::witnesses::Witness;
use super::{one_variable, rank, two_variables};
use crate::execution::{EventId, Execution};

/// How many events after its first chance a thread may pause.
const PAUSES_TRIED: usize = 16;

/// Which patterns to look for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    /// The five on one variable.
    OneVariable,
    /// All eleven.
    AtomicSets,
    /// Data races.
    Races,
    /// The eleven, data races and repeated checks.
    All,
}

/// What a trace says about the patterns.
#[derive(Debug)]
pub struct Analysis {
    /// Those that another schedule may show, the most promising first.
    pub candidates: Vec<Candidate>,
    /// Those that the trace shows, by key.
    pub observed: BTreeMap<u64, Pattern>,
}

pub(super) struct Collector<'a> {
    pub(super) execution: &'a Execution,
    pub(super) code: &'a Code,
    pub(super) scope: Scope,
    /// By key, with how far its events have to move.
    best: FxHashMap<u64, (usize, Candidate)>,
    observed: BTreeMap<u64, Pattern>,
}

/// Analyzes an execution.
#[must_use]
pub fn analyze(execution: &Execution, code: &Code, scope: Scope) -> Analysis {
    let variables = Variables::of(execution);
    let mut collector = Collector { execution, code, scope, best: FxHashMap::default(), observed: BTreeMap::new() };
    one_variable::search(&mut collector, &variables);
    if matches!(scope, Scope::AtomicSets | Scope::All) {
        two_variables::search(&mut collector);
    }
    let mut analysis = Analysis { candidates: collector.best.into_values().map(|(_, best)| best).collect(), observed: collector.observed };
    rank::sort(execution, &variables, &mut analysis);
    analysis
}

impl Collector<'_> {
    /// Whether two accesses of a thread lie in one unit of work.
    pub(super) fn is_unit(&self, Witness { first, second }: Witness) -> bool {
        let is_named = |(sites, _)| match &self.code.units {
            Units::Functions => true,
            Units::Pairs(pairs) => pairs.contains::<[_; 2]>(&sites),
        };
        self.execution.events[first].epoch == self.execution.events[second].epoch
            && self.execution.frontier(first, second).is_some_and(is_named)
    }

    /// Considers an instance of a pattern. `pause` says where its first thread can pause, if it is feasible.
    pub(super) fn offer(&mut self, pattern: Pattern, events: &[EventId], pause: impl FnOnce() -> Option<EventId>) {
        let key = key(self.execution, pattern, events);
        if events.is_sorted() && pattern != Pattern::Race {
            self.observed.insert(key, pattern);
            return;
        }
        // The less is reordered, the likelier the threads behave as observed.
        let distance = events[0].abs_diff(events[1]);
        if self.best.get(&key).is_none_or(|(known, _)| distance < *known)
            && let Some(pause) = pause()
        {
            self.best.insert(key, (distance, Candidate { pattern, events: events.to_vec(), pause, key }));
        }
    }
}

/// An event of a window after which another thread can perform `remote`, by the relaxed happens-before relation and by the locks.
pub(super) fn cut_point(execution: &Execution, window: Witness, remote: Witness) -> Option<EventId> {
    let earliest = execution.needed(remote.second, execution.events[window.first].thread()).unwrap_or(0).max(window.first);
    let pause = execution.pause(earliest, window.second);
    if pause >= window.second || execution.precedes(remote.first, pause) {
        return None;
    }
    // Later pauses help only where locks are not nested, so that one was taken on the way.
    let is_nested = execution.held(pause).all(|section| section.acquire <= earliest);
    let later = if is_nested { &[pause] } else { execution.onward(earliest) };
    let fits = |&at: &EventId| execution.are_compatible(at, remote.first) && execution.are_compatible(at, remote.second);
    later.iter().copied().take(PAUSES_TRIED).take_while(|&at| at < window.second).find(fits)
}
