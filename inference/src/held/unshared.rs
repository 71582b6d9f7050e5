//! Finds the mutexes that no two threads have in common, such as one in each request of a server. They guard nothing, whatever their
//! holders happen to use.

use std::collections::BTreeSet;

use model::operation::Effect;
use model::pair::Meeting;
use predictor::ordered::{Gather, set_of};

use super::classes::MutexId;
use super::holds::Holds;
use crate::observed::code::Point;

impl Holds<'_> {
    /// Whether several threads of a program have each held a mutex of this class, and shared nothing under one. The tests of a library
    /// may give each thread its own object, where other callers do not.
    pub(crate) fn is_unshared(&self, id: MutexId) -> bool {
        self.context.execution.is_closed() && self.unshared.get_or_init(|| self.all_unshared()).contains(&id)
    }

    fn all_unshared(&self) -> BTreeSet<MutexId> {
        let (code, totals) = (&self.context.code, &self.context.totals);
        // Threads that ran one after another show nothing, and neither does a helper that only one of them ran under the mutex.
        let parallel = totals.pairs.iter().filter(|(_, counts)| counts.threads > 1 && !totals.conflicts.is_empty());
        let parallel = parallel.map(|(pair, _)| pair.first.point).filter(|&point| self.context.is_within(point, |own| self.is_locked(own)));
        let mut found: BTreeSet<MutexId> = self.holders(self.context.execution.with_callers(parallel)).into_keys().gather();
        found.retain(|&id| !self.is_global(&self.classes.get(id).name));
        // A race of one holder hides that others conflicted under the mutex. On a global, it shows that they held different ones.
        let is_global = |point: Point| self.context.operands.names_global(code, point);
        let conflicts = totals.conflicts.iter().filter(|((a, b), _)| a.effect != Effect::Free && b.effect != Effect::Free);
        let sites = conflicts.flat_map(|((a, b), &meeting)| [a.point, b.point].map(|point| (point, meeting)));
        for point in set_of(sites.filter(|&(point, meeting)| meeting != Meeting::Unordered || !is_global(point)).map(|own| own.0)) {
            if !found.is_empty() {
                self.closest([point].into_iter()).keys().for_each(|id| _ = found.remove(id));
            }
        }
        found
    }
}
