//! The text of a litmus test: threads between bars, operations between blanks.
//!
//! | operation | meaning |
//! |---|---|
//! | `Rx:acq` | loads `x`; the other orders are `rel`, `ar` and `sc`, and without one it is relaxed |
//! | `Wx1:rel` | stores 1 |
//! | `Ax2`, `Xx2` | adds 2; exchanges for 2 |
//! | `Cx01:ar:acq` | swaps 0 for 1, with a failure order |
//! | `F:sc` | a fence |
//! | `?Rx` | only if the last value that the thread read is not 0 |
//!
//! The locations `x`, `y` and `z` are atomic and begin at 0. `d` is plain: it can race, and its values are no part of an outcome.

use model::memory::{Order, Orders};

pub(super) const LOCATIONS: &str = "xyzd";
pub(super) const PLAIN: usize = 3;

/// For each thread the values that it read, and last the final values of `x`, `y` and `z`.
pub type Outcome = Vec<Vec<u64>>;

/// Threads without loops.
#[derive(Clone, Debug)]
pub struct Litmus {
    pub(super) threads: Vec<Vec<Operation>>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Operation {
    pub(super) does: Does,
    pub(super) location: usize,
    pub(super) orders: Orders,
    pub(super) is_guarded: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Does {
    Load,
    Store(u64),
    Add(u64),
    Exchange(u64),
    Compare(u64, u64),
    Fence,
}

impl Does {
    pub(super) fn reads(self) -> bool {
        !matches!(self, Self::Store(_) | Self::Fence)
    }

    /// What it writes where it finds this value.
    pub(super) fn writes(self, found: u64) -> Option<u64> {
        match self {
            Self::Load | Self::Fence => None,
            Self::Store(value) | Self::Exchange(value) => Some(value),
            Self::Add(value) => Some(found + value),
            Self::Compare(expected, value) => (found == expected).then_some(value),
        }
    }
}

impl Litmus {
    /// Reads the text of a test.
    ///
    /// # Panics
    ///
    /// If it is none.
    #[must_use]
    pub fn parse(text: &str) -> Self {
        Self { threads: text.split('|').map(|thread| thread.split_whitespace().map(operation).collect()).collect() }
    }
}

fn operation(word: &str) -> Operation {
    let mut parts = word.trim_start_matches('?').split(':');
    let head = parts.next().unwrap_or_default().as_bytes();
    let mut orders =
        parts.map(|name| Order::ALL[["rlx", "acq", "rel", "ar", "sc"].iter().position(|known| *known == name).expect("an order")]);
    let order = orders.next().unwrap_or(Order::Relaxed);
    let digit = |at: usize| u64::from(head[at] - b'0');
    let does = match head[0] {
        b'R' => Does::Load,
        b'W' => Does::Store(digit(2)),
        b'A' => Does::Add(digit(2)),
        b'X' => Does::Exchange(digit(2)),
        b'C' => Does::Compare(digit(2), digit(3)),
        b'F' => Does::Fence,
        _ => panic!("{word} is no operation"),
    };
    let location = head.get(1).map_or(0, |&name| LOCATIONS.find(char::from(name)).expect("a location"));
    Operation {
        does,
        location,
        orders: Orders { order, failure: orders.next().unwrap_or(order.of_load()) },
        is_guarded: word.starts_with('?'),
    }
}
