//! The lock constraint sets `lc` of Weeratunge et al., Figure 6, for one variable in one function.
//!
//! A constraint ⟨head, tail, mode⟩ says that a lock must be held from head to tail. It is in `lc` of the nodes on each path from head to
//! tail that passes through neither of them again, nor through another *must* access (one that certainly touches the variable). This is the
//! result of the paper's rules Gen and Join with `notreachable` and `conflict`, after two corrections:
//! - A path cannot pass through its head or tail, so a constraint ends on the edges out of its tail. If head and tail are the same node, it
//!   covers one trip around each of the node's loops, and then starts again.
//! - Only must accesses conflict. The paper ends a constraint if one access lies on all remaining paths. Here it also ends if each path has
//!   some such access, since head and tail then cannot be consecutive accesses on any of them.
//!
//! No access ends a *hoisted* constraint (section 8), which holds a lock between two acquisitions, or one that spans a loop (`lift`).

use model::ids::NodeId;
use model::pair::Mode;

use crate::base::sets::{Dense, Set};

/// A constraint of one function and variable, by its place in their list.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct ConstraintId(pub u32);

impl Dense for ConstraintId {
    fn at(index: usize) -> Self {
        Self(u32::try_from(index).expect("fewer than 2^32 constraints"))
    }

    fn position(self) -> usize {
        self.0 as usize
    }
}

/// Why a constraint is there.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Origin {
    /// An admitted pair.
    Pair,
    /// Deadlock resolution: the lock is to be held before another one is taken.
    Hoist,
    /// The lock is to be held around a loop: its tail is the loop's header, which lies in the interior too. Or on from one region to the next.
    Lift,
}

/// A lock of at least `mode` is to be held from `head` to `tail`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Constraint {
    /// Where it begins: the lock is acquired before this node.
    pub head: NodeId,
    /// Where it ends: after this node.
    pub tail: NodeId,
    /// How strongly.
    pub mode: Mode,
    /// Why.
    pub origin: Origin,
    /// The nodes between.
    pub interior: Set<NodeId>,
}

impl Constraint {
    /// Whether it is in force while `node` runs.
    #[must_use]
    pub fn covers(&self, node: NodeId) -> bool {
        node == self.head || node == self.tail || self.interior.contains(node)
    }

    /// Whether it stays in force over an edge.
    #[must_use]
    pub fn carries(&self, from: NodeId, to: NodeId) -> bool {
        (from == self.head || self.interior.contains(from)) && (to == self.tail || self.interior.contains(to))
    }
}

/// All constraints on one variable in one function.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Constraints {
    /// Sorted by (head, tail, mode), hoisted ones after those of pairs. Indexed by `ConstraintId`.
    pub list: Vec<Constraint>,
}

impl Constraints {
    /// Takes the lock for a write already where the write follows its head at once: one operation instead of two. Not so where the head
    /// writes: readers may see what it left.
    pub fn hasten(&mut self, writes: impl Fn(NodeId) -> bool) {
        let hasty = |constraint: &&mut Constraint| constraint.interior.is_empty() && writes(constraint.tail) && !writes(constraint.head);
        self.list.iter_mut().filter(hasty).for_each(|constraint| constraint.mode = Mode::X);
    }

    /// Adds a constraint that is no pair's; `false` when it is there already.
    pub fn add(&mut self, constraint: Constraint) -> bool {
        let new = !self.list.contains(&constraint);
        if new {
            self.list.push(constraint);
        }
        new
    }

    /// With their ids.
    pub fn iter(&self) -> impl Iterator<Item = (ConstraintId, &Constraint)> {
        self.list.iter().enumerate().map(|(c, constraint)| (ConstraintId::at(c), constraint))
    }

    /// The constraint with this id.
    #[must_use]
    pub fn get(&self, id: ConstraintId) -> &Constraint {
        &self.list[id.position()]
    }

    /// Those that begin at a node.
    #[must_use]
    pub fn beginning_at(&self, node: NodeId) -> Set<ConstraintId> {
        self.iter().filter(|(_, constraint)| constraint.head == node).map(|(id, _)| id).collect()
    }

    /// The paper's `lc`: those in force at a node.
    #[must_use]
    pub fn at(&self, node: NodeId) -> Set<ConstraintId> {
        self.iter().filter(|(_, constraint)| constraint.covers(node)).map(|(id, _)| id).collect()
    }
}
