//! What inference asks of the passes: whether a node can compute the address of a mutex or of an object.

use model::address::Address;
use model::ids::{FunctionKey, NodeId};
use model::repair::Key;

/// An address at one node.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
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

/// Says for each whether it can be had. A missing answer is no.
pub type Locator<'a> = &'a dyn Fn(&[Sought]) -> Vec<bool>;

/// Finds nothing, so no lock names an address.
pub const NOWHERE: Locator<'static> = &|_| Vec::new();
