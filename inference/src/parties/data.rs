//! The variables on which the threads of a load conflict, each with the code that uses it.

use std::collections::BTreeSet;

use model::external::kept::kept;
use model::operation::Effect;
use model::pair::Rw;
use model::program::{Access, Place};
use predictor::ordered::{Gather, set_of};

use crate::context::Context;
use crate::held::holds::Holds;
use crate::observed::code::{Point, Site};
use crate::uses::row::Uses;
use crate::uses::table::Table;
use crate::uses::users::Users;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Sharing {
    /// It is in a data race.
    Racing,
    /// The same, but it is only initialized or freed. The fault lies with the pointer to it, or the load orders this in a way that is not seen.
    Published,
    /// It is in a data race, but only as a number that is set by itself, such as a clock. Other data has a race too.
    Announced,
    /// Its conflicts hold a common lock, or are atomic.
    Synchronized,
    /// It is what the calls of input and output may share: the content or position of a stream. The recorder does not see that.
    Stream,
}

pub(crate) struct Datum {
    pub(crate) sharing: Sharing,
    /// Its conflicting accesses.
    pub(crate) seen: Users,
    /// All uses of the same global, field or state of the C library, except those that were seen to initialize it.
    pub(crate) named: Users,
    /// The uses of what that global or field points to.
    pub(crate) pointed: Users,
    pub(crate) is_freed: bool,
}

/// The conflicting accesses of each variable.
fn conflicting(Context { shared, .. }: &Context<'_>) -> impl Iterator<Item = Vec<Site>> {
    let variables = shared.variables.iter().filter(|variable| variable.conflicted);
    variables.map(|variable| variable.sites.iter().copied().filter(|&site| !shared.conflicts(site).rivals.is_empty()).collect())
}

/// Tells the accesses that the runs saw only initialize an object.
fn initialization(Context { code, totals, .. }: &Context<'_>) -> impl Fn(&Site) -> bool {
    let updates: BTreeSet<Site> = totals.pairs.keys().filter(|pair| !pair.first.effect.writes()).map(|pair| pair.second).gather();
    let is_private = |site: &Site| totals.sites.get(site).is_some_and(|seen| seen.shared == 0);
    let is_global = |site: &Site| code.node(site.point).accesses().iter().any(|own| own.rw.writes() && own.place.global().is_some());
    move |site| is_private(site) && !is_global(site) && !updates.contains(site)
}

/// The conflicting writes that do.
pub(crate) fn initializing(context: &Context<'_>) -> BTreeSet<Site> {
    conflicting(context)
        .flatten()
        .filter(|site| site.effect != Effect::Free && site.effect.writes())
        .filter(initialization(context))
        .gather()
}

pub(crate) fn data(holds: &Holds<'_>, table: &Table<'_>) -> Vec<Datum> {
    let context = holds.context;
    let (Context { code, shared, execution, .. }, initializes) = (context, initialization(context));
    let states = |point: Point| code.callee(point).into_iter().flat_map(kept);
    let points = code.functions().flat_map(|function| code.points(function));
    let stateful = Vec::from_iter(points.flat_map(|point| states(point).map(move |state| (point, state))));
    let datum = |sites: Vec<Site>| {
        let used = || sites.iter().filter(|site| site.effect != Effect::Free);
        let sharing = match () {
            () if !used().any(|&site| shared.conflicts(site).races()) => Sharing::Synchronized,
            () if used().filter(|site| site.effect.writes()).all(&initializes) => Sharing::Published,
            () if used().filter(|site| site.effect.writes()).all(|site| is_lone(holds, site)) => Sharing::Announced,
            () => Sharing::Racing,
        };
        let mut same = Vec::from_iter(table.at(used().map(|site| site.point)).filter(|uses| !uses.is_generic));
        // A mutex in the object would also guard the other fields that these functions change, on paths that the load did not take.
        let records = set_of(same.iter().filter_map(|uses| uses.record()).filter(|_| sharing == Sharing::Racing));
        let untaken =
            set_of(used().map(|site| site.point.0)).into_iter().flat_map(|own| code.points(own)).filter(|&at| !execution.at(at).ran);
        let is_beside =
            |uses: &&Uses<'_>| uses.record().is_some_and(|own| records.contains(own)) && !uses.points().any(|at| holds.is_locked(at));
        same.extend(table.at(untaken).filter(|uses| is_beside(uses) && uses.updates().any(|at| used().any(|site| site.point.0 == at.0))));
        let (named, pointed) = (same.iter().flat_map(|uses| uses.sites()), same.iter().flat_map(|uses| table.of_place(uses.place)));
        let named =
            named.filter(|site| sites.contains(site) || !(initializes(site) && site.effect.writes() && execution.at(site.point).threaded));
        let states = Vec::from_iter(used().flat_map(|site| states(site.point)).filter(|(_, rw)| rw.writes()).map(|(state, _)| state));
        let of_libc = stateful.iter().filter(|(_, (state, _))| states.contains(state)).map(|&(point, (_, rw))| (point, rw.writes()));
        let of = |site: Site| (site.point, site.effect.writes());
        Datum {
            sharing,
            seen: sites.iter().copied().map(of).collect(),
            named: named.map(of).chain(of_libc).collect(),
            pointed: pointed
                .flat_map(Uses::sites)
                .map(of)
                .chain(same.iter().flat_map(|uses| uses.dependents(holds)).map(|point| (point, false)))
                .collect(),
            is_freed: used().count() < sites.len(),
        }
    };
    let mut all = Vec::from_iter(conflicting(context).map(datum).chain([streams(context)]));
    if all.iter().all(|datum| datum.sharing != Sharing::Racing) {
        all.iter_mut().filter(|datum| datum.sharing == Sharing::Announced).for_each(|datum| datum.sharing = Sharing::Racing);
    }
    all
}

/// Whether a write stores a global that is no pointer, and is all that its function does to shared memory.
fn is_lone(holds: &Holds<'_>, Site { point, .. }: &Site) -> bool {
    let (Context { code, shared, .. }, paths) = (holds.context, &holds.paths[point.0.index()]);
    let is_number =
        |access: &Access| matches!(access.place, Place::Global { .. }) && access.rw == Rw::Write && !paths.stores_pointer(point.1);
    code.node(*point).accesses().first().is_some_and(is_number)
        && code.call(*point).is_none()
        && shared.conflicting().all(|(other, _)| other.point.0 != point.0 || other.point == *point)
}

/// All such calls of the functions that made one among threads.
fn streams(Context { code, execution, .. }: &Context<'_>) -> Datum {
    let calls = |function| code.points(function).filter(|&at| code.is_input_or_output(at));
    let functions = code.functions().filter(|&function| calls(function).map(|at| execution.at(at)).any(|at| at.ran && at.threaded));
    let named = functions.flat_map(calls).map(|point| (point, true)).collect();
    Datum { sharing: Sharing::Stream, seen: Users::default(), named, pointed: Users::default(), is_freed: false }
}
