//! Turns a pair that gets a lock into a constraint: over which nodes the lock must be held, and in which mode.

use model::pair::{Atomicity, Mode};

use crate::paper::admission::pair::AdmittedPair;
use crate::place::constraint::{Constraint, Constraints, Origin};

impl Constraints {
    /// Adds a pair's constraint.
    pub fn add_pair(&mut self, pair: &AdmittedPair) {
        let Some(mode) = Mode::demanded_by(pair.atomicity).filter(|_| pair.atomicity != Atomicity::None) else { return };
        let interior = pair.interior.clone();
        self.list.push(Constraint { head: pair.head, tail: pair.tail, mode, origin: Origin::Pair, interior });
    }
}
