//! The variables on which the threads of a load conflict, each with the code that uses it.

use std::collections::{BTreeMap, BTreeSet};

use model::external::kept::kept;
use model::operation::Effect;
use predictor::ordered::Gather;

use crate::context::Context;
use crate::observed::code::{Point, Site};
use crate::sources::discipline::uses::Uses;

/// Nodes, each with whether it writes.
pub(super) type Accesses = BTreeMap<Point, bool>;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Sharing {
    /// It is in a data race.
    Racing,
    /// The same, but it is only initialized or freed. The fault lies with the pointer to it, or the load orders this in a way that is not seen.
    Published,
    /// Its conflicts hold a common lock, or are atomic.
    Synchronized,
    /// It is what the calls of input and output may share: the content or position of a stream. The recorder does not see that.
    Stream,
}

pub(super) struct Datum {
    pub(super) sharing: Sharing,
    /// Its conflicting accesses.
    pub(super) seen: Accesses,
    /// All uses of the same global, field or state of the C library, except those that were seen to initialize it.
    pub(super) named: Accesses,
    /// The uses of what that global or field points to.
    pub(super) pointed: Accesses,
    pub(super) is_freed: bool,
    /// Those of its conflicting writes that only initialize an object.
    pub(super) initializing: Vec<Site>,
}

pub(super) fn accesses(sites: impl Iterator<Item = (Point, bool)>) -> Accesses {
    let mut found = Accesses::new();
    sites.for_each(|(point, writes)| *found.entry(point).or_default() |= writes);
    found
}

pub(super) fn data(context: &Context<'_>, uses: &[Uses<'_>]) -> Vec<Datum> {
    let Context { code, totals, shared, execution, .. } = context;
    let updates: BTreeSet<Site> = totals.pairs.keys().filter(|pair| !pair.first.effect.writes()).map(|pair| pair.second).gather();
    let is_private = |site: &Site| totals.sites.get(site).is_some_and(|seen| seen.shared == 0);
    let is_global = |site: &Site| code.node(site.point).accesses().iter().any(|own| own.rw.writes() && own.place.global().is_some());
    let initializes = |site: &Site| is_private(site) && !is_global(site) && !updates.contains(site);
    let mut by_point: BTreeMap<Point, Vec<usize>> = BTreeMap::new();
    for (n, uses) in uses.iter().enumerate().filter(|(_, uses)| !uses.is_generic) {
        uses.all.iter().for_each(|site| by_point.entry(site.point).or_default().push(n));
    }
    let states = |point: Point| code.callee(point).into_iter().flat_map(kept);
    let points = code.functions().flat_map(|function| code.points(function));
    let stateful = Vec::from_iter(points.flat_map(|point| states(point).map(move |state| (point, state))));
    let datum = |sites: Vec<Site>| {
        let used = || sites.iter().filter(|site| site.effect != Effect::Free);
        let sharing = match () {
            () if !used().any(|&site| shared.conflicts(site).races) => Sharing::Synchronized,
            () if used().filter(|site| site.effect.writes()).all(initializes) => Sharing::Published,
            () => Sharing::Racing,
        };
        let same: BTreeSet<usize> = used().filter_map(|site| by_point.get(&site.point)).flatten().copied().gather();
        let pointed = uses.iter().filter(|other| same.iter().any(|&n| uses[n].place == other.place)).flat_map(|other| &other.all);
        let named = same.iter().copied().flat_map(|n| &uses[n].all);
        let named =
            named.filter(|site| sites.contains(site) || !(initializes(site) && site.effect.writes() && execution.at(site.point).threaded));
        let states = Vec::from_iter(used().flat_map(|site| states(site.point)).filter(|(_, rw)| rw.writes()).map(|(state, _)| state));
        let of_libc = stateful.iter().filter(|(_, (state, _))| states.contains(state)).map(|&(point, (_, rw))| (point, rw.writes()));
        let of = |site: &Site| (site.point, site.effect.writes());
        Datum {
            sharing,
            seen: accesses(sites.iter().map(of)),
            named: accesses(named.map(of).chain(of_libc)),
            pointed: accesses(pointed.map(of)),
            is_freed: used().count() < sites.len(),
            initializing: used().filter(|site| site.effect.writes() && initializes(site)).copied().collect(),
        }
    };
    let conflicting = shared.variables.iter().filter(|variable| variable.conflicted);
    conflicting
        .map(|variable| variable.sites.iter().copied().filter(|&site| !shared.conflicts(site).rivals.is_empty()).collect())
        .map(datum)
        .chain([streams(context)])
        .collect()
}

/// All such calls of the functions that made one among threads.
fn streams(Context { code, execution, .. }: &Context<'_>) -> Datum {
    let calls = |function| code.points(function).filter(|&at| code.is_input_or_output(at));
    let functions = code.functions().filter(|&function| calls(function).map(|at| execution.at(at)).any(|at| at.ran && at.threaded));
    let named = accesses(functions.flat_map(calls).map(|point| (point, true)));
    Datum {
        sharing: Sharing::Stream,
        seen: Accesses::new(),
        named,
        pointed: Accesses::new(),
        is_freed: false,
        initializing: Default::default(),
    }
}
