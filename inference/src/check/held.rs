//! Sets of the program's locks, each with its mode. In a large program hundreds may be held at each node, so they are bit vectors.

use model::pair::Mode;

use crate::base::sets::{Dense, Set};

/// A lock of the program: the number of the place of its object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Name(pub usize);

pub(super) type Held = Set<(Name, Mode)>;

/// The program has no update mode.
impl Dense for (Name, Mode) {
    fn at(index: usize) -> Self {
        (Name(index / 2), if index.is_multiple_of(2) { Mode::R } else { Mode::X })
    }

    fn position(self) -> usize {
        2 * self.0.0 + usize::from(self.1 != Mode::R)
    }
}

/// Keeps the locks that the other set has in any mode. Whether that removed any.
pub(super) fn keep_common(held: &mut Held, other: &Held) -> bool {
    let lost = Vec::from_iter(held.iter().filter(|&(name, _)| !other.contains((name, Mode::R)) && !other.contains((name, Mode::X))));
    lost.into_iter().filter(|&lock| held.remove(lock)).count() > 0
}
