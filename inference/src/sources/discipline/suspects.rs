//! Lists the missing locks and split critical sections that static analysis finds, with their sites. Coverage reports and the search for
//! calls to overlap use them as hints.

use std::collections::BTreeSet;

use model::ids::SiteKey;
use model::program::Place;
use predictor::ordered::{Arrange, Gather};

use super::fault::lacks;
use super::gaps::all_gaps;
use super::guard::{Guarded, Guards, Tie};
use crate::context::Context;
use crate::held::holds::Holds;
use crate::held::paths::owner;
use crate::observed::code::Point;
use crate::observed::operands::source_name;
use crate::uses::table::Table;

/// One function that lacks the mutex of some data, or splits a critical section. It need not be wrong.
#[derive(Clone, Debug, PartialEq)]
pub struct Suspect {
    /// The global or field that it uses without the mutex, with its name in the source. `None` for a split section.
    pub data: Option<(Place, String)>,
    /// Between 0 and 1. It only orders suspects.
    pub score: f64,
    /// Whether it is likely enough for a precaution.
    pub is_likely: bool,
    /// Whether the mutex lies in the same record as the data, or both are globals and a holder writes the data.
    pub has_own_mutex: bool,
    /// Its accesses without the mutex, or its calls that lead to them. For a split section, the unlock and the lock.
    pub sites: Vec<SiteKey>,
    /// The uses of the data, or the calls that lead to them, in the functions that hold the mutex there. Writes come last.
    /// For a split section, the same as `locks`.
    pub rivals: Vec<SiteKey>,
    /// The calls that take the mutex.
    pub locks: Vec<SiteKey>,
}

/// The best first.
pub(crate) fn suspects(context: &Context<'_>) -> (Vec<Suspect>, BTreeSet<SiteKey>) {
    let (code, holds) = (&context.code, Holds::of(context));
    let (uses, guards, mut found) = (Table::of(&holds), Guards::of(&holds), Vec::new());
    let site = |point: Point| code.node(point).site;
    let locks = |id| Vec::from_iter(holds.classes.get(id).acquisitions.iter().filter_map(|&(lock, _)| site(lock)));
    for (mutex, gap) in all_gaps(&holds) {
        let sites = gap.points().take(2).filter_map(site).collect();
        let locks = holds.classes.of_path(mutex).map(locks).unwrap_or_default();
        found.push(Suspect { data: None, score: 1.0, is_likely: true, has_own_mutex: false, sites, rivals: locks.clone(), locks });
    }
    for data @ Guarded { uses, held, tie } in guards.guarded(&uses) {
        let lacks = lacks(data);
        if lacks.is_empty() {
            continue;
        }
        let (writers, all) = (&held.contexts(uses.writes()).holding, held.contexts(uses.points()));
        let (rivals, locks) = (Vec::from_iter(all.holding.difference(writers).chain(writers).copied().filter_map(site)), locks(held.id));
        found.extend(lacks.into_iter().map(|lack| Suspect {
            data: Some((uses.place.clone(), source_name(code, uses.place))),
            score: lack.score,
            is_likely: lack.is_likely,
            has_own_mutex: tie == Tie::Own && uses.record().is_none_or(|record| owner(held.guard) == Some(record)),
            sites: lack.points.union(&all.bare).copied().filter(|point| point.0 == lack.function).filter_map(site).collect(),
            rivals: rivals.clone(),
            locks: locks.clone(),
        }));
    }
    found.arrange_by(|one, other| other.score.total_cmp(&one.score));
    let locked = code.all_points().filter(|&point| holds.is_locked(point));
    (found, locked.filter_map(site).gather())
}
