//! Deterministic finite automata. State machines, regular expressions and both temporal logics compile to these.

use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use crate::monitor::{Event, Monitor, Overflow, Verdict};

/// A complete automaton that starts in state 0.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Automaton {
    /// By state and event.
    pub next: Vec<Vec<u16>>,
    /// By state.
    pub verdicts: Vec<Verdict>,
}

impl Monitor for Automaton {
    type State = u16;

    fn start(&self) -> u16 {
        0
    }

    fn step(&self, state: &u16, event: Event) -> Result<u16, Overflow> {
        Ok(self.next[usize::from(*state)][event.0])
    }

    fn verdict(&self, state: &u16) -> Verdict {
        self.verdicts[usize::from(*state)]
    }
}
