//! Finds lock-order inversions in executed code that the plan checker misses because it cannot identify a mutex: a member that is locked
//! through a guard object or a wrapper. Not found: cycles of more than two mutexes, and inversions between two mutexes of the same name.

use std::collections::BTreeMap;

use model::address::Address;
use model::program::Place;
use predictor::ordered::set_of;

use super::holds::{Holds, Operation};
use crate::observed::code::Point;

/// For each inversion, a node that takes the second mutex under the first, and one that does the opposite.
pub(crate) fn inversions(holds: &Holds<'_>) -> Vec<[Point; 2]> {
    let (code, execution) = (&holds.context.code, &holds.context.execution);
    let mut locks = BTreeMap::<&Address, Vec<Point>>::new();
    for point in code.all_points().filter(|&point| execution.at(point).ran) {
        let taken = holds.steps(point).iter().filter(|step| step.0 == Operation::Lock).filter_map(|step| step.1.name.as_ref());
        taken.for_each(|name| locks.entry(name).or_default().push(point));
    }
    let held = |point: Point| set_of(holds.names_at(point));
    let mut nested = BTreeMap::new();
    for (&inner, points) in &locks {
        for point in
            execution.with_callers(points.iter().copied()).into_iter().filter(|&point| holds.has_rivals(point) && !holds.has(inner, point))
        {
            held(point).into_iter().for_each(|outer| _ = nested.entry((outer, inner)).or_insert(point));
        }
    }
    let is_unnamed = |name: &Address| {
        let mut places = locks[name].iter().filter_map(|&point| code.call(point)?.sync.as_ref()).flat_map(|(_, places)| places);
        places.any(|place| matches!(place, Place::Pointer { .. }))
    };
    let inversion = |(&(a, b), &one): (&(&Address, &Address), &Point)| {
        let other = *nested.get(&(b, a))?;
        // A third mutex around both keeps them apart.
        (a < b && (is_unnamed(a) || is_unnamed(b)) && held(one).is_disjoint(&held(other))).then_some([one, other])
    };
    nested.iter().filter_map(inversion).collect()
}
