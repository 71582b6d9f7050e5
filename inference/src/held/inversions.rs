//! Finds lock-order inversions in executed code that the plan checker misses because it cannot identify a mutex: a member that is locked
//! through a guard object or a wrapper. Not found: cycles of more than two mutexes, and inversions between two mutexes of the same name.

use std::collections::BTreeMap;

use model::program::Place;

use super::classes::MutexId;
use super::holds::Holds;
use super::locking::Operation;
use crate::observed::code::Point;

/// For each inversion, a node that takes the second mutex under the first, and one that does the opposite.
pub(crate) fn inversions(holds: &Holds<'_>) -> Vec<[Point; 2]> {
    let (code, execution) = (&holds.context.code, &holds.context.execution);
    let locks = |id: MutexId| {
        let all = holds.classes.get(id).acquisitions.iter();
        all.filter(|&&(point, operation)| operation == Operation::Lock && execution.at(point).ran).map(|&(point, _)| point)
    };
    let mut nested = BTreeMap::new();
    for inner in holds.classes.ids() {
        for point in execution.with_callers(locks(inner)).into_iter().filter(|&point| holds.has_rivals(point) && !holds.has(inner, point)) {
            holds.classes.at(point).iter().for_each(|&outer| _ = nested.entry((outer, inner)).or_insert(point));
        }
    }
    let is_unnamed = |id: MutexId| {
        let mut places = locks(id).filter_map(|point| code.call(point)?.sync.as_ref()).flat_map(|(_, places)| places);
        places.any(|place| matches!(place, Place::Pointer { .. }))
    };
    let inversion = |(&(a, b), &one): (&(MutexId, MutexId), &Point)| {
        let other = *nested.get(&(b, a))?;
        // A third mutex around both keeps them apart.
        (a < b && (is_unnamed(a) || is_unnamed(b)) && !holds.classes.at(one).iter().any(|&id| holds.has(id, other))).then_some([one, other])
    };
    nested.iter().filter_map(inversion).collect()
}
