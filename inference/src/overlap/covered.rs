//! Keeps a repair in the function that has the fault. A long call that races only by calling that function needs no lock of its own.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::SiteKey;

use super::footprint::{Access, Call};
use super::meeting::{Meeting, Side};
use super::spans::Spans;
use crate::witness::StoredWitness;

/// The sites over which a repair holds its lock.
pub struct Covered(BTreeSet<SiteKey>);

impl Covered {
    pub fn by(entry: &StoredWitness) -> Self {
        Self(entry.faults().collect())
    }

    /// Whether it covers a race of two calls, and all their writes that lack a mutex. Only a search can show that this is enough.
    pub fn may_repair(&self, controls: &[[Call; 2]; 2]) -> bool {
        let orders = Meeting::of_orders(controls);
        let is_left = |meeting: &Meeting<'_>, own: &Access| own.writes && !meeting.is_transient(own.range) && !self.has(own);
        orders.iter().flat_map(|meeting| &meeting.0).flat_map(unlocked).any(|own| self.has(own))
            && orders.iter().all(|meeting| {
                meeting.0.iter().all(|side| !self.is_raced_by(meeting, side) && !unlocked(side).any(|own| is_left(meeting, own)))
            })
    }

    /// Whether one side uses the memory of a covered race elsewhere, without a mutex. If it covers no race, any memory counts.
    pub(super) fn is_raced_by(&self, meeting: &Meeting<'_>, side: &Side<'_>) -> bool {
        let racing = || meeting.0.iter().flat_map(unlocked).filter(|own| self.has(own));
        let (is_any, memory) = (racing().next().is_none(), Spans::from_iter(racing().map(|own| own.range)));
        unlocked(side).any(|own| !self.has(own) && (is_any || (memory.overlaps(own.range) && !meeting.is_transient(own.range))))
    }

    fn has(&self, access: &Access) -> bool {
        access.place.outward().any(|place| self.0.contains(&place.site))
    }
}

/// For each race of a side, the accesses of the innermost function that also has a critical section. `None` if there is no such function.
pub(super) fn racing_callees<'c>(meeting: &Meeting<'c>, side: &Side<'c>) -> Option<Vec<Vec<&'c Access>>> {
    let activations = |access: &'c Access| access.place.outward().map(|place| place.activation);
    let locking = BTreeSet::from_iter(side.accesses().filter(|own| !own.held.is_empty()).flat_map(activations));
    let mut callees = BTreeMap::new();
    for access in unlocked(side).filter(|own| !meeting.is_transient(own.range)) {
        let place = access.place.outward().find(|place| locking.contains(&place.activation))?;
        callees.entry(place.site).or_insert(place.activation);
    }
    let within = |callee| Vec::from_iter(side.accesses().filter(|&own| activations(own).any(|one| one == callee)));
    Some(BTreeSet::from_iter(callees.into_values()).into_iter().map(within).collect())
}

fn unlocked<'c>(side: &Side<'c>) -> impl Iterator<Item = &'c Access> {
    side.unprotected().filter(|access| access.held.is_empty())
}
