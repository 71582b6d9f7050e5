//! Infers the *guard* of each global and field, the mutex that protects it: a static, context-sensitive form of Eraser's lock sets.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::OnceLock;

use model::ids::FunctionId;
use predictor::ordered::Gather;
use rayon::prelude::*;

use crate::held::classes::MutexId;
use crate::held::guard::Held;
use crate::held::holds::Holds;
use crate::held::paths::owner;
use crate::held::set_up::is_set_up;
use crate::observed::code::Point;
use crate::uses::row::Uses;
use crate::uses::table::Table;

/// The program's mutexes by class. Where each is held is found on demand.
pub(crate) struct Guards<'a> {
    pub(super) holds: &'a Holds<'a>,
    held: BTreeMap<MutexId, OnceLock<Held<'a>>>,
}

/// What ties a mutex to some data, the strongest first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Tie {
    /// It lies in the same record or is reached from it, or both are globals and a holder writes the data.
    Own,
    /// The data is a global, or the runs shared it.
    Shared,
    /// Only that a holder uses the data itself. It may belong to one thread, whatever locks that happens to hold.
    Loose,
}

/// One global or field with its guard.
#[derive(Clone, Copy)]
pub(super) struct Guarded<'g, 'a> {
    pub(super) uses: &'g Uses<'g>,
    pub(super) held: &'g Held<'a>,
    pub(super) tie: Tie,
}

impl<'a> Guards<'a> {
    pub(crate) fn of(holds: &'a Holds<'a>) -> Self {
        Self { holds, held: holds.classes.used().map(|id| (id, OnceLock::new())).gather() }
    }

    /// The data that have a guard. The other fields of its record get it too, if one exported function makes all their updates: that
    /// function would have been the only one to lock.
    pub(super) fn guarded<'g>(&'g self, table: &'g Table<'g>) -> Vec<Guarded<'g, 'a>> {
        let (mut found, mut rest) = (Vec::new(), BTreeMap::<&str, Vec<&Uses<'_>>>::new());
        let guards: Vec<_> = table.rows.par_iter().map(|uses| self.guard(uses)).collect();
        for (uses, guard) in table.rows.iter().zip(guards) {
            match (guard, uses.record()) {
                (None, Some(record)) => rest.entry(record).or_default().push(uses),
                (guarded, _) => found.extend(guarded),
            }
        }
        let is_exported = |function| !self.holds.context.code.program.function(function).local;
        for Guarded { held, .. } in found.clone() {
            let mut others = owner(held.guard).and_then(|record| rest.remove(record)).unwrap_or_default();
            others.retain(|uses| !lacking(held, uses.updates()).is_empty());
            let updaters = Vec::from_iter(lacking(held, others.iter().flat_map(|uses| uses.updates())));
            if matches!(updaters[..], [only] if is_exported(only) && !self.holds.locks_any(only)) {
                found.extend(others.into_iter().map(|uses| Guarded { uses, held, tie: Tie::Shared }));
            }
        }
        found
    }

    /// The candidates are the mutexes that are closest to the writes in the most functions, and the data's own that are closest to any use.
    /// The one that the fewest writers lack wins, and of nested ones the inner.
    fn guard<'g>(&'g self, uses: &'g Uses<'g>) -> Option<Guarded<'g, 'a>> {
        let holds = self.holds;
        let is_own = |id: MutexId| {
            let guard = &holds.classes.get(id).name;
            uses.record().map_or_else(|| holds.is_global(guard), |record| owner(guard) == Some(record)) || uses.attached.contains(&id)
        };
        let written = holds.closest(uses.writes());
        let most = written.values().map(BTreeSet::len).max();
        let usual = written.iter().filter(|(_, functions)| Some(functions.len()) == most).map(|(&guard, _)| guard);
        let names: BTreeSet<MutexId> = usual.chain(holds.closest(uses.points()).into_keys().filter(|&guard| is_own(guard))).gather();
        let rated = names.into_iter().filter(|&guard| !holds.is_unshared(guard)).filter_map(|guard| {
            let held = self.held.get(&guard)?.get_or_init(|| Held::of(holds, guard));
            uses.writes().find(|&write| !is_set_up(held, write))?;
            let (writers, lacking) = (&held.contexts(uses.writes()).holding, lacking(held, uses.writes()).len());
            let tie = match uses.record() {
                record if is_own(guard) && (record.is_some() || !writers.is_empty()) => Tie::Own,
                Some(_) if uses.is_generic => return None,
                Some(record) if is_behind(held, record) && !held.contexts(uses.updates()).holding.is_empty() => Tie::Own,
                Some(_) if !uses.is_shared() => uses.is_used_under(guard).then_some(Tie::Loose)?,
                _ => Tie::Shared,
            };
            let rank = (tie == Tie::Loose && lacking > 0, lacking, tie, writers.iter().any(|&point| held.is_outer(point)));
            Some((rank, Guarded { uses, held, tie }))
        });
        rated.min_by_key(|(rank, _)| *rank).map(|(_, guarded)| guarded)
    }
}

/// Whether the program locks a guard through a pointer in this record.
fn is_behind(held: &Held<'_>, record: &str) -> bool {
    held.routes(Some(record)).iter().any(|route| route != held.guard)
}

/// The functions that lead to some accesses without a guard.
fn lacking(held: &Held<'_>, accesses: impl Iterator<Item = Point>) -> BTreeSet<FunctionId> {
    held.contexts(accesses).bare.iter().copied().filter(|&point| !is_set_up(held, point)).map(|point| point.0).gather()
}

pub(super) fn functions(points: &BTreeSet<Point>) -> BTreeSet<FunctionId> {
    points.iter().map(|point| point.0).gather()
}
