//! What inference must know of the build: whether a node can compute the address of a mutex or of an object, and whether the lock runtime
//! sees the program's mutexes.

use model::address::Address;
use model::collision::Collision;
use model::constraint::Constraint;
use model::ids::{FunctionKey, NodeId};
use model::plan::Key;

use crate::observed::code::Point;
use crate::witness::Witness;

/// An address at one node.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Sought {
    /// Whether a mutex must lie there.
    pub by: Key,
    /// What is sought.
    pub address: Address,
    /// The function of the node.
    pub function: FunctionKey,
    /// An access or a call.
    pub node: NodeId,
}

/// A [`Sought`] within one program.
pub(crate) type Question<'a> = (Key, &'a Address, Point);

/// Says for each whether it can be had. A missing answer is no.
pub type Locator<'a> = &'a (dyn Fn(&[Sought]) -> Vec<bool> + Sync);

/// Finds nothing, so no lock names an address.
pub const NOWHERE: Locator<'static> = &|_| Vec::new();

/// Whether all calls on the program's mutexes reach the lock runtime.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MutexCalls {
    /// They do.
    Seen,
    /// Some may not, so no lock keeps or takes a mutex.
    Unseen,
    /// The file's own do, and those of the libraries that it links may not. Only the locks of the locking discipline, which is read from the
    /// file's own code, keep or take a mutex.
    OwnSeen,
}

/// The steps of inference: pointers, profile, pairs, mutexes, repairs, discipline, precautions and the check.
pub const STEPS: usize = 8;

/// Is told when each of the [`STEPS`] begins, counted from 1.
pub type Progress<'a> = &'a dyn Fn(usize);

/// What the passes and the link can do for a plan.
#[derive(Clone, Copy)]
pub struct Target<'a> {
    /// Which addresses can be had.
    pub locator: Locator<'a>,
    /// Whether mutexes can be reserved.
    pub mutex_calls: MutexCalls,
    /// What overlapped calls have shown. Each gets a repair or a guard.
    pub witnesses: &'a [Witness],
    /// Those of the options' constraints that exclude only a result which may be right. They get precautions.
    pub tentative: &'a [Constraint],
    /// What production has logged. The precautions there become repairs.
    pub collisions: &'a [Collision],
}

impl<'a> Target<'a> {
    /// A target with these two.
    #[must_use]
    pub fn new(locator: Locator<'a>, mutex_calls: MutexCalls) -> Self {
        Self { locator, mutex_calls, witnesses: &[], tentative: &[], collisions: &[] }
    }
}
