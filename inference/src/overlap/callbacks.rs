//! Decides whether a repair is first tried without spanning the callbacks that the library makes outside its mutexes.
//!
//! The search alone cannot always tell: a lock on each side of a callback removes a data race, and may leave the lost update behind it.
//! So the traces count too. A call that carries a value across a callback needs the lock there.

use std::collections::BTreeMap;

use super::footprint::{Access, Call, Time};
use super::meeting::{Conflict, Meeting, Side};
use crate::witness::StoredWitness;

/// The repairs to try for two calls, each first in the form that ends at callbacks.
pub fn narrow_first(tries: Vec<Vec<StoredWitness>>, controls: &[[Call; 2]; 2]) -> Vec<Vec<StoredWitness>> {
    let calls_back = controls.iter().flatten().any(|call| call.did.calls_back);
    let is_needed = |entry: &StoredWitness| {
        let orders = Meeting::of_orders(controls).map(|meeting| meeting.within(|access| entry.data.contains(&access.place.site)));
        orders.iter().any(|meeting| [0, 1].into_iter().any(|own| carries(meeting, &meeting.0[own], meeting.0[1 - own].call)))
    };
    let mut all = Vec::new();
    for entries in tries {
        let wide = Vec::from_iter(entries.into_iter().map(|own| StoredWitness { ends_at_callbacks: false, ..own }));
        let narrow =
            Vec::from_iter(wide.iter().map(|own| StoredWitness { ends_at_callbacks: !(calls_back && is_needed(own)), ..own.clone() }));
        let has_fallback = calls_back && narrow != wide;
        all.push(narrow);
        all.extend(has_fallback.then_some(wide));
    }
    all
}

/// Whether a side, without a mutex, does one of these across a callback:
///
/// - It reads memory and then writes it, and does not read it again under the mutex.
/// - It sets memory and then reads it, as with a scratch buffer.
/// - It goes on to a block that the other call frees, or has made in place of one. The next such call would free that.
fn carries(meeting: &Meeting<'_>, side: &Side<'_>, other: &Call) -> bool {
    let Some(first) = side.accesses().next().map(|access| stretch(side.call, access)) else { return false };
    let is_freed = |access: &Access| !other.did.freed.is_empty() && other.transient.overlaps(access.range);
    let mut by_address = BTreeMap::<u64, Vec<Conflict<'_>>>::new();
    if side.unprotected().any(|access| is_freed(access) && stretch(side.call, access) != first) {
        return true;
    }
    for conflict in side.conflicts.iter().filter(|own| !meeting.is_transient(own.access.range)) {
        by_address.entry(conflict.access.range.address).or_default().push(*conflict);
    }
    by_address.values().any(|uses| {
        let last_write = uses.iter().rposition(|own| own.access.writes);
        uses.iter().zip(&uses[1..]).enumerate().any(|(at, (before, after))| {
            let is_checked = !before.access.writes && last_write > Some(at) && (after.is_unprotected || !after.access.reads);
            let is_scratch = !uses[0].access.reads && after.access.reads;
            before.is_unprotected && (is_checked || is_scratch) && stretch(side.call, before.access) != stretch(side.call, after.access)
        })
    })
}

/// What the accesses have in common that one hold can cover: how many callbacks came before, and the innermost activation that leads to one.
fn stretch(call: &Call, access: &Access) -> (usize, Option<Time>) {
    let leading = access.place.outward().map(|place| place.activation).find(|activation| call.did.calling_back.contains(activation));
    (call.did.callbacks.partition_point(|&time| time < access.time), leading)
}
