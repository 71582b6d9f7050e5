//! The interface of all formalisms. A step returns a new state, so an event can be tried before it happens.

use core::fmt;

use serde::{Deserialize, Serialize};

/// An event of one property, numbered in the order of declaration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Event(pub usize);

/// What a monitor says of the trace so far. A category, such as `nonfail`, is a set of these.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Verdict {
    /// The trace is in the language.
    Match,
    /// It is not, but the monitor goes on.
    Open,
    /// Neither it nor any continuation is.
    Fail,
}

/// A state has outgrown a limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Overflow {
    /// The limit.
    pub most: usize,
    /// What it counts.
    pub of: &'static str,
}

impl fmt::Display for Overflow {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "needs more than {} {}", self.most, self.of)
    }
}

/// Judges a trace event by event.
pub trait Monitor {
    /// What it remembers of a trace. Equal states have the same future.
    type State: Clone + PartialEq;

    /// The state of the empty trace.
    fn start(&self) -> Self::State;

    /// The state after one more event.
    fn step(&self, state: &Self::State, event: Event) -> Result<Self::State, Overflow>;

    /// The verdict on the trace that led to a state.
    fn verdict(&self, state: &Self::State) -> Verdict;
}
