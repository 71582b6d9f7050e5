//! The operations to focus on when checking a patch: those that it changes, those that share their data, and how the test calls them.

use std::collections::BTreeSet;

use super::difference::Difference;
use crate::calls::OperationId;

/// What a comparison looks at.
#[derive(Clone, Debug, Default)]
pub struct Aim {
    /// The operations that run changed code.
    pub changed: BTreeSet<OperationId>,
    /// Those that use its data.
    pub users: BTreeSet<OperationId>,
    /// Those that now initialize or destroy a lock, and so are no longer ordinary calls.
    pub life_cycle: BTreeSet<OperationId>,
    /// Those that the test calls before it has threads, and never later.
    pub set_up: BTreeSet<OperationId>,
    /// Those that each thread of the test calls while there are others.
    pub threads: Vec<BTreeSet<OperationId>>,
    /// Whether the test's threads have met only in global variables, though the type has objects.
    pub has_separate_objects: bool,
    /// Whether the test's failure is a hang.
    pub hangs: bool,
    /// Whether a callback may have come under a mutex. Callbacks then call back in.
    pub suspects_callbacks: bool,
}

impl Aim {
    /// The operations that the test shows to be meant for threads.
    pub(super) fn tested(&self) -> BTreeSet<OperationId> {
        self.threads.iter().flatten().copied().collect()
    }

    /// Whether a failure is the test's own in another client: it is of that kind, and among the calls that the test makes beside each other.
    /// Calls that race may be meant for one thread each, so then the test must have each two of them in different threads.
    /// They must share no object either, unless the test's threads do.
    pub(super) fn is_same_bug(&self, failure: &Difference, race: Option<&Difference>) -> bool {
        let (scenario, tested) = (&failure.finding.scenario, BTreeSet::from_iter(meetings(&self.threads).into_iter().flatten()));
        let own = scenario.threads.iter().map(|calls| calls.iter().map(|call| call.operation).collect()).collect::<Vec<_>>();
        let is_shared = |object: u8| scenario.threads.iter().filter(|calls| calls.iter().any(|call| call.object == object)).count() > 1;
        let shares_object = scenario.concurrent().any(|call| is_shared(call.object));
        failure.finding.symptom.is_hang() == self.hangs
            && scenario.threads.len() > 1
            && scenario.concurrent().all(|call| tested.contains(&call.operation))
            && scenario.concurrent().any(|call| self.changed.contains(&call.operation))
            && (race.is_none() || (meetings(&own).is_subset(&meetings(&self.threads)) && !(self.has_separate_objects && shares_object)))
    }
}

/// The pairs of operations that lie in different threads.
fn meetings(threads: &[BTreeSet<OperationId>]) -> BTreeSet<[OperationId; 2]> {
    let with_earlier = |(at, own)| pairs(own, &threads[..at].iter().flatten().copied().collect());
    threads.iter().enumerate().flat_map(with_earlier).collect()
}

/// Each of some operations with each of the others, the lower number first.
pub(super) fn pairs(some: &BTreeSet<OperationId>, others: &BTreeSet<OperationId>) -> BTreeSet<[OperationId; 2]> {
    some.iter().flat_map(|one| others.iter().map(move |other| [*one.min(other), *one.max(other)])).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::{Call, Plan, Scenario};
    use crate::search::finding::Finding;
    use crate::search::oracle::Symptom;

    #[test]
    fn a_test_that_calls_from_one_thread_promises_nothing_for_two() {
        let (id, own) = (OperationId(0), BTreeSet::from([OperationId(0)]));
        let make = Call { operation: id, object: 0, values: Vec::new() };
        let scenario =
            Scenario { threads: vec![vec![make.clone()]; 2], make, prefix: Vec::new(), observers: Vec::new(), nested: None, destroy: None };
        let finding = Finding { scenario, symptom: Symptom::Results(Vec::new()), expected: BTreeSet::new(), suspect: id };
        let failure = Difference { finding, plan: Plan { steps: Vec::new(), items: 0 }, is_ordered: false };
        let aim = |threads| Aim { changed: own.clone(), threads: vec![own.clone(); threads], ..Aim::default() };
        assert_eq!([1, 2].map(|threads| aim(threads).is_same_bug(&failure, None)), [false, true]);
        // Nor do two threads that race only on globals promise anything for one object.
        let separate = |has_separate_objects| Aim { has_separate_objects, ..aim(2) }.is_same_bug(&failure, Some(&failure));
        assert_eq!([false, true].map(separate), [true, false]);
    }
}
