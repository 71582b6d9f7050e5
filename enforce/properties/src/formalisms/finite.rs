//! Builds an automaton from a step function, within limits on its size and on the work.

use std::cell::Cell;
use std::collections::BTreeMap;

use monitors::automaton::Automaton;
use monitors::monitor::{Event, Verdict};

use crate::source::{Error, Span};

pub(super) const MOST_STATES: usize = 10_000;
/// Sets of subformulas are the bits of a `u128`.
pub(super) const MOST_SUBFORMULAS: usize = 128;
const MOST_WORK: usize = 5_000_000;

/// The formula that is being compiled.
pub(super) struct Context<'a> {
    pub(super) at: Span<'a>,
    pub(super) names: &'a [&'a str],
    work: Cell<usize>,
}

/// Numbers values in the order in which they appear.
pub(super) struct Numbered<T> {
    pub(super) all: Vec<T>,
    numbers: BTreeMap<T, usize>,
}

impl<T: Clone + Ord> Numbered<T> {
    pub(super) fn new(first: impl Into<Vec<T>>) -> Self {
        let all: Vec<T> = first.into();
        Self { numbers: all.iter().cloned().zip(0..).collect(), all }
    }

    pub(super) fn number(&mut self, value: T) -> usize {
        *self.numbers.entry(value).or_insert_with_key(|value| {
            self.all.push(value.clone());
            self.all.len() - 1
        })
    }
}

impl<'a> Context<'a> {
    pub(super) fn new(at: Span<'a>, names: &'a [&'a str]) -> Self {
        Self { at, names, work: Cell::new(0) }
    }

    pub(super) fn event(&self, name: Span<'_>) -> Result<Event, Error> {
        name.among(self.names, "event").map(Event)
    }

    pub(super) fn events(&self) -> impl Iterator<Item = Event> {
        (0..self.names.len()).map(Event)
    }

    /// Counts work: a few states can take exponential time.
    pub(super) fn spend(&self, steps: usize) -> Result<(), Error> {
        self.work.update(|work| work + steps);
        if self.work.get() > MOST_WORK { Err(self.at.too_many(MOST_WORK, "steps to build an automaton")) } else { Ok(()) }
    }

    /// The automaton of all states that `step` reaches.
    pub(super) fn automaton<S: Clone + Ord>(
        &self,
        start: S,
        mut step: impl FnMut(&S, Event) -> Result<S, Error>,
        verdict: impl Fn(&S) -> Verdict,
    ) -> Result<Automaton, Error> {
        let (mut states, mut next) = (Numbered::new([start]), Vec::new());
        while let Some(state) = states.all.get(next.len()).cloned() {
            let successor = |event| {
                let number = states.number(step(&state, event)?);
                u16::try_from(number).ok().filter(|_| number < MOST_STATES).ok_or_else(|| self.at.too_many(MOST_STATES, "automaton states"))
            };
            next.push(self.events().map(successor).collect::<Result<_, _>>()?);
        }
        Ok(Automaton { next, verdicts: states.all.iter().map(verdict).collect() })
    }
}

/// Adds to the `marked` states all from which one of them can be reached.
pub(super) fn reaching(mut marked: Vec<bool>, edges: impl Iterator<Item = (usize, usize)>) -> Vec<bool> {
    let mut sources = vec![Vec::new(); marked.len()];
    edges.for_each(|(from, to)| sources[to].push(from));
    let mut todo: Vec<usize> = (0..marked.len()).filter(|&state| marked[state]).collect();
    while let Some(state) = todo.pop() {
        todo.extend(sources[state].iter().filter(|&&source| !std::mem::replace(&mut marked[source], true)));
    }
    marked
}
