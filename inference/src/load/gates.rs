//! Makes a gate lock for threads that wait for each other's mutexes: all code that nests those holds it from the first to the second.

use std::collections::{BTreeMap, BTreeSet};

use predictor::ordered::set_of;

use crate::base::sets::closure;
use crate::held::classes::MutexId;
use crate::held::holds::Holds;
use crate::observed::code::Point;
use crate::parties::calls::Frames;
use crate::witness::{StoredParty, StoredWitness};

/// A mutex that is held, and one that is locked under it.
type Nesting = (MutexId, MutexId);

/// The witness of the gate, and how sure it is. `None` if no thread waits in an inversion. Beside a crash, only a whole cycle counts.
pub(super) fn gate(holds: &Holds<'_>, crashed: Option<&Frames>, others: &[Frames]) -> Option<(StoredWitness, String)> {
    let code = &holds.context.code;
    let mut seen = BTreeMap::<Nesting, Vec<[Point; 2]>>::new();
    for stack in crashed.into_iter().chain(others) {
        let acquired = |at: Point| holds.steps(at).iter().filter(|step| step.0.acquires());
        let locks = Vec::from_iter(stack[0].iter().copied().filter(|&at| acquired(at).next().is_some()));
        let frames = || [&locks].into_iter().chain(&stack[1..]).filter(|_| !locks.is_empty());
        // A wrapper knows the mutex only as its parameter, so the outermost name counts.
        let named =
            |nodes: &Vec<Point>| set_of(nodes.iter().flat_map(|&at| acquired(at)).filter_map(|step| holds.classes.of_path(&step.1)));
        for inner in frames().map(named).filter(|own| !own.is_empty()).last().into_iter().flatten() {
            // A thread counts once, though its line may have several nodes.
            let own = BTreeMap::from_iter(nestings(holds, frames().flatten().copied(), inner));
            own.into_iter().for_each(|(nesting, ends)| seen.entry(nesting).or_default().push(ends));
        }
    }
    let in_code = |wanted: Nesting| {
        let locks = holds.classes.get(wanted.1).acquisitions.iter().map(|&(point, _)| point);
        let leading = holds.context.with_known_callers(locks, |point| !holds.has(wanted.0, point));
        Vec::from_iter(nestings(holds, leading.into_iter(), wanted.1).filter(|own| own.0 == wanted).map(|own| own.1))
    };
    let after = |outer: MutexId| seen.keys().filter(move |own| own.0 == outer).map(|own| own.1);
    // Two mutexes of one name need two threads.
    let is_in_cycle = |&&(outer, inner): &&Nesting| {
        if outer == inner { seen[&(outer, inner)].len() > 1 } else { closure([inner], after).contains(&outer) }
    };
    let mut cycle: BTreeSet<Nesting> = seen.keys().filter(is_in_cycle).copied().collect();
    let is_whole = !cycle.is_empty();
    if !is_whole && crashed.is_none() {
        cycle.extend(seen.keys().filter(|own| own.0 != own.1 && !in_code((own.1, own.0)).is_empty()).flat_map(|&(a, b)| [(a, b), (b, a)]));
    }
    let each = Vec::from_iter(cycle.iter().map(|own| [seen.get(own).cloned().unwrap_or_default(), in_code(*own)].concat()));
    let [one, other] = [each.first()?.first()?, each.last()?.get(usize::from(each.len() == 1))?].map(|ends| code.text(ends[1]));
    let party = |ends: &[Point; 2]| StoredParty {
        sites: ends.iter().filter_map(|&at| code.node(at).site).collect(),
        writes: true,
        at_fault: true,
        ..StoredParty::default()
    };
    let parties = set_of(each.iter().flatten().map(party));
    let data = parties.iter().flat_map(|party| &party.sites).copied().collect();
    let reasoning = format!("{}cause: {one} and {other} take the same mutexes in opposite orders", if is_whole { "" } else { "likely " });
    Some((StoredWitness { parties, data, needs_lock: true, is_of_load: true, ..StoredWitness::default() }, reasoning))
}

/// For some nodes that lead to a lock of `inner`: each mutex that their function holds there, with the node that took it and that node.
fn nestings(holds: &Holds<'_>, points: impl Iterator<Item = Point>, inner: MutexId) -> impl Iterator<Item = (Nesting, [Point; 2])> {
    points.flat_map(move |point| {
        holds.at(point).filter_map(move |(since, mutex)| Some(((holds.classes.of_path(mutex)?, inner), [(point.0, *since), point])))
    })
}
