//! The operations of a lock, and their text.
//!
//! Where several operations share a program point, releases run first, by descending `LockId`, then downgrades to read mode (`Degrade`),
//! then acquires by ascending `LockId`, which is the lock order.

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;
use core::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::base::ids::{FunctionKey, Label, NodeId};
use crate::base::pair::Mode;

/// One operation to inject.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Operation {
    /// The function to change.
    pub function: FunctionKey,
    /// Where in it.
    pub at: At,
    /// What to do there.
    #[serde(rename = "do")]
    pub action: Action,
    /// Source, for people.
    #[serde(default)]
    pub source: String,
}

/// A place in a function: `before n3`, or `edge n3 n4`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum At {
    /// Immediately before the node's instruction.
    Before(NodeId),
    /// On the edge from the first node to the second.
    Edge(NodeId, NodeId),
}

/// What an operation does: `acquire X l3`, `release l3`, `degrade l3`, `degrade U l3`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Action {
    /// `?release`: gives the lock up if this frame's hold comes from this label.
    Release(Label),
    /// `?degrade`: weakens it to R under the same condition.
    Degrade(Label),
    /// Weakens X to U under the same condition: readers get in, and the hold can become exclusive again.
    DegradeToUpdate(Label),
    /// Takes the lock, or strengthens a hold; the hold's origin becomes this label.
    Acquire(Mode, Label),
}

impl fmt::Display for At {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Before(node) => write!(f, "before {node}"),
            Self::Edge(from, to) => write!(f, "edge {from} {to}"),
        }
    }
}

impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Release(label) => write!(f, "release {label}"),
            Self::Degrade(label) => write!(f, "degrade {label}"),
            Self::DegradeToUpdate(label) => write!(f, "degrade U {label}"),
            Self::Acquire(mode, label) => write!(f, "acquire {mode} {label}"),
        }
    }
}

fn unknown(text: &str) -> String {
    alloc::format!("'{text}' is not one of 'before nN', 'edge nN nN', 'acquire R|U|X lN', 'release lN', 'degrade lN', 'degrade U lN'")
}

fn number(word: &str, prefix: char) -> Option<u32> {
    word.strip_prefix(prefix)?.parse().ok()
}

impl FromStr for At {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let words: Vec<&str> = text.split(' ').collect();
        let node = |word| number(word, 'n').map(NodeId);
        match words[..] {
            ["before", n] => node(n).map(Self::Before),
            ["edge", from, to] => node(from).zip(node(to)).map(|(from, to)| Self::Edge(from, to)),
            _ => None,
        }
        .ok_or_else(|| unknown(text))
    }
}

impl FromStr for Action {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let words: Vec<&str> = text.split(' ').collect();
        let label = |word| number(word, 'l').map(Label);
        match words[..] {
            ["release", l] => label(l).map(Self::Release),
            ["degrade", l] => label(l).map(Self::Degrade),
            ["degrade", "U", l] => label(l).map(Self::DegradeToUpdate),
            ["acquire", "R", l] => label(l).map(|l| Self::Acquire(Mode::R, l)),
            ["acquire", "U", l] => label(l).map(|l| Self::Acquire(Mode::U, l)),
            ["acquire", "X", l] => label(l).map(|l| Self::Acquire(Mode::X, l)),
            _ => None,
        }
        .ok_or_else(|| unknown(text))
    }
}

crate::base::wire::serde_as_text!(At, Action);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn places_and_actions_read_back_what_they_print() {
        for text in ["before n3", "edge n3 n41"] {
            assert_eq!(text.parse::<At>().expect("a place").to_string(), text);
        }
        for text in ["acquire X l3", "acquire U l0", "release l12", "degrade l1", "degrade U l1"] {
            assert_eq!(text.parse::<Action>().expect("an action").to_string(), text);
        }
        for text in ["", "acquire Q l3", "before 3", "edge n1", "release l1 l2"] {
            assert!(text.parse::<At>().is_err() && text.parse::<Action>().is_err(), "{text}");
        }
    }
}
