//! What traces of executions show: accesses with their call stacks and locks, and which of them conflict.
//!
//! Two accesses conflict if one writes and they race, hold a common mutex, or are both atomic; but not if thread creation or a join orders
//! them. So an object that is built and then published under a mutex has no conflict in its constructor.

use std::collections::{BTreeSet, HashMap};

use model::event::EventKind;
use model::ids::ThreadId;

use super::code::Point;

/// The user's calls that led somewhere, outermost first.
pub(crate) type Stack = Vec<Point>;

/// Accesses that agree in all this count as one.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct Access {
    pub(crate) stack: Stack,
    pub(crate) writes: bool,
    pub(crate) is_atomic: bool,
    /// A synchronization counts as a read of its object, and so conflicts with the object's initialization and destruction.
    pub(crate) sync: Option<EventKind>,
    /// Indices of [`Observed::acquisitions`], outermost first.
    pub(crate) held: Vec<usize>,
    /// Where its thread was created.
    pub(crate) origin: Stack,
}

/// A place where a mutex is taken.
pub(crate) struct Acquisition {
    pub(crate) stack: Stack,
    pub(crate) releases: BTreeSet<Stack>,
    /// Equal for acquisitions that took the same mutex in some execution.
    pub(crate) mutex: usize,
    /// Whether it is a reader's.
    pub(crate) is_shared: bool,
    /// Whether a thread waited on a condition variable under it.
    pub(crate) waits: bool,
}

/// Two accesses, by their indices.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Conflict {
    pub(crate) accesses: [usize; 2],
    /// Whether both hold one mutex, and not both as readers.
    pub(crate) is_locked: bool,
    /// Whether one is a synchronization. No further lock helps with that.
    pub(crate) is_sync: bool,
}

/// One occurrence of an access.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Moment {
    pub(crate) time: usize,
    pub(crate) step: u32,
    pub(crate) thread: ThreadId,
    pub(crate) access: usize,
}

/// What a thread did last, or was about to do.
pub(crate) struct End {
    pub(crate) thread: ThreadId,
    pub(crate) stack: Stack,
    pub(crate) does: EventKind,
    /// As [`Access::held`].
    pub(crate) held: Vec<usize>,
}

/// Executions of one build, analyzed.
#[derive(Default)]
pub struct Observed {
    pub(crate) accesses: Vec<Access>,
    pub(crate) acquisitions: Vec<Acquisition>,
    pub(crate) conflicts: BTreeSet<Conflict>,
    /// The conflicts of the failing execution, those nearest to its critical step first.
    pub(crate) failing: Vec<(Conflict, [Moment; 2])>,
    /// The threads of the failing execution.
    pub(crate) ends: Vec<End>,
    /// The condition waits that returned in the failing execution, the last first.
    pub(crate) woken: Vec<Stack>,
    /// Where a thread of the failing execution released a mutex and took it again, with a section of another thread in between.
    pub(crate) gaps: BTreeSet<[Stack; 2]>,
    /// A notification, and a wait on the same condition variable.
    pub(crate) notifications: BTreeSet<[Stack; 2]>,
    pub(crate) joins: BTreeSet<Stack>,
    /// The accesses and calls that ran.
    pub(crate) reached: BTreeSet<Point>,
    /// The functions that ran.
    pub(crate) ran: BTreeSet<usize>,
    pub(super) access_numbers: HashMap<Access, usize>,
    pub(super) acquisition_numbers: HashMap<Stack, usize>,
}

impl Observed {
    /// The conflicts of the failing execution without a common mutex, each both ways round.
    pub(crate) fn failing_races(&self) -> impl Iterator<Item = (&Access, &Access)> {
        self.both_ways(self.failing.iter().map(|(conflict, _)| conflict))
    }

    /// The same, of all executions.
    pub(crate) fn races(&self) -> impl Iterator<Item = (&Access, &Access)> {
        self.both_ways(self.conflicts.iter())
    }

    fn both_ways<'o>(&'o self, conflicts: impl Iterator<Item = &'o Conflict>) -> impl Iterator<Item = (&'o Access, &'o Access)> {
        let racing = conflicts.filter(|conflict| !conflict.is_locked).map(|conflict| conflict.accesses.map(|n| &self.accesses[n]));
        racing.flat_map(|[one, other]| [(one, other), (other, one)])
    }

    /// The frames of the failing execution's races and of its threads' ends, without repeats.
    pub(crate) fn involved(&self) -> Vec<Point> {
        let (stacks, mut seen) = (self.failing_races().map(|(own, _)| &own.stack), BTreeSet::new());
        stacks.chain(self.ends.iter().map(|end| &end.stack)).flatten().copied().filter(|&point| seen.insert(point)).collect()
    }
}
