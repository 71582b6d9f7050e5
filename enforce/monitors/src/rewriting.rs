//! String rewriting: each event is appended to a string, which is then rewritten until no rule applies.
//!
//! The match that ends first is rewritten first; of several that end at one place, that of the earliest rule.

use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use crate::monitor::{Event, Monitor, Overflow, Verdict};

/// Rules need not terminate.
const REWRITES: Overflow = Overflow { most: 100_000, of: "rewrites for one event" };
const LENGTH: Overflow = Overflow { most: 10_000, of: "symbols in its string" };

/// Rules over symbols. The first symbols are the events.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rewriting(pub Vec<Rule>);

/// One rule.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rule {
    /// Whether it matches only at the start of the string.
    pub at_start: bool,
    /// What it matches.
    pub left: Vec<usize>,
    /// Whether it matches only at the end.
    pub at_end: bool,
    /// What takes the place of the match.
    pub right: Text,
}

/// A string, or the verdict that ended rewriting for good.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Text {
    /// A string.
    Symbols(Vec<usize>),
    /// `#fail` or `#succeed`.
    Ended(Verdict),
}

impl Rule {
    fn ends_between(&self, before: &[usize], after: &[usize]) -> bool {
        before.len() >= self.left.len()
            && self.left.iter().rev().zip(before.iter().rev()).all(|(wanted, found)| wanted == found)
            && (!self.at_start || before.len() == self.left.len())
            && (!self.at_end || after.is_empty())
    }
}

impl Monitor for Rewriting {
    type State = Text;

    fn start(&self) -> Text {
        Text::Symbols(Vec::new())
    }

    fn step(&self, state: &Text, event: Event) -> Result<Text, Overflow> {
        let Text::Symbols(normal) = state else { return Ok(state.clone()) };
        // invariant: no match ends before the end of `read`; `unread` is the rest of the string, reversed.
        let (mut read, mut unread, mut rewrites) = ([normal, &[event.0][..]].concat(), Vec::new(), 0);
        while rewrites <= REWRITES.most {
            if read.len() + unread.len() > LENGTH.most {
                return Err(LENGTH);
            }
            if let Some(rule) = self.0.iter().find(|rule| rule.ends_between(&read, &unread)) {
                let Text::Symbols(right) = &rule.right else { return Ok(rule.right.clone()) };
                read.truncate(read.len() - rule.left.len());
                unread.extend(right.iter().rev());
                rewrites += 1;
            } else if let Some(symbol) = unread.pop() {
                read.push(symbol);
            } else {
                return Ok(Text::Symbols(read));
            }
        }
        Err(REWRITES)
    }

    fn verdict(&self, state: &Text) -> Verdict {
        match state {
            Text::Symbols(_) => Verdict::Open,
            Text::Ended(verdict) => *verdict,
        }
    }
}
