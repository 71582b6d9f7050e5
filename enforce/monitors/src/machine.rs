//! A monitor of any formalism.

use serde::{Deserialize, Serialize};

use crate::automaton::Automaton;
use crate::grammar::{Grammar, Parses};
use crate::monitor::{Event, Monitor, Overflow, Verdict};
use crate::rewriting::{Rewriting, Text};

/// A compiled formula.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Machine {
    /// From `fsm`, `ere`, `ltl` or `ptltl`.
    Automaton(Automaton),
    /// From `cfg`.
    Grammar(Grammar),
    /// From `srs`.
    Rewriting(Rewriting),
}

/// A state of the [`Machine`] of the same kind.
#[derive(Clone, PartialEq, Eq)]
pub enum State {
    /// Of an automaton.
    Automaton(u16),
    /// Of a grammar.
    Grammar(Parses),
    /// Of rewriting rules.
    Rewriting(Text),
}

impl Monitor for Machine {
    type State = State;

    fn start(&self) -> State {
        match self {
            Self::Automaton(monitor) => State::Automaton(monitor.start()),
            Self::Grammar(monitor) => State::Grammar(monitor.start()),
            Self::Rewriting(monitor) => State::Rewriting(monitor.start()),
        }
    }

    fn step(&self, state: &State, event: Event) -> Result<State, Overflow> {
        match (self, state) {
            (Self::Automaton(monitor), State::Automaton(state)) => monitor.step(state, event).map(State::Automaton),
            (Self::Grammar(monitor), State::Grammar(state)) => monitor.step(state, event).map(State::Grammar),
            (Self::Rewriting(monitor), State::Rewriting(state)) => monitor.step(state, event).map(State::Rewriting),
            _ => unreachable!("the state of another machine"),
        }
    }

    fn verdict(&self, state: &State) -> Verdict {
        match (self, state) {
            (Self::Automaton(monitor), State::Automaton(state)) => monitor.verdict(state),
            (Self::Grammar(monitor), State::Grammar(state)) => monitor.verdict(state),
            (Self::Rewriting(monitor), State::Rewriting(state)) => monitor.verdict(state),
            _ => unreachable!("the state of another machine"),
        }
    }
}
