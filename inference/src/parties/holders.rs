//! Makes the witnesses of one step: chooses the functions that hold a lock, and groups them by their data.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::{FunctionId, NodeId, SiteKey};
use petgraph::unionfind::UnionFind;
use predictor::ordered::Gather;

use super::calls::{Callers, Scope};
use super::data::{Datum, Sharing};
use crate::base::sets::Set;
use crate::context::Context;
use crate::observed::code::Point;
use crate::observed::spans::Does;
use crate::uses::users::{Accesses, Users};
use crate::witness::{Iterations, StoredParty, StoredWitness};

/// So many calls above a function may name the mutex for it.
const MOST_CALLERS: usize = 3;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Data {
    Racing,
    Conflicting,
    /// Racing data, and all input and output.
    Streams,
}

/// A function holds the lock from its first use of the data to its last, in callees too.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Extent {
    /// The functions with the accesses, and so many levels of callers that use the data more than once.
    Levels(usize),
    /// For a race report, which names few accesses: also the uses of what the data points to. A function that only reads the data, or only
    /// writes it, is part of an operation, which its nearest such caller on the reported stack covers.
    Reported,
    /// All such callers.
    Operations,
    /// Also each call from the load, as a whole. That covers state which the recorder does not see.
    Calls,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Guard {
    /// The program's mutex, an atomic instruction or copies, where one of these fits.
    Cheapest,
    /// A new lock, which the program's critical sections take too.
    New,
}

pub(crate) type Step = (Data, Extent, Guard);

struct Builder<'a> {
    scope: &'a Scope<'a>,
    step: Step,
    /// The accesses, and the calls that lead to them.
    leading: Users,
    /// The uses of memory that is only initialized or freed. They lengthen a hold, but are no reason for one.
    published: Users,
    /// The functions that share a lock.
    joined: UnionFind<usize>,
}

/// Each with whether its data is in a race.
pub(crate) fn witnesses(scope: &Scope<'_>, all: &[Datum], step: Step) -> Vec<(StoredWitness, bool)> {
    let chosen = Vec::from_iter(all.iter().filter(|datum| match datum.sharing {
        Sharing::Racing => true,
        Sharing::Published | Sharing::Announced | Sharing::Synchronized => step.0 == Data::Conflicting,
        Sharing::Stream => step.0 == Data::Streams,
    }));
    let mut builder = Builder::new(scope, &chosen, all, step);
    let mut holders = builder.users(&chosen);
    builder.add_callers(&mut holders);
    let parties = builder.parties(holders);

    let mut found: BTreeMap<usize, (StoredWitness, Vec<&Datum>)> = BTreeMap::new();
    let group = |function: FunctionId| if step.1 == Extent::Calls { 0 } else { builder.joined.find(function.index()) };
    parties.into_iter().for_each(|(function, party)| _ = found.entry(group(function)).or_default().0.parties.insert(party));
    for datum in chosen {
        let own = builder.points(datum).next().and_then(|point| found.get_mut(&group(point.0)));
        own.into_iter().for_each(|(_, data)| data.push(datum));
    }
    found.into_values().filter_map(|(witness, data)| builder.finish(witness, &data)).collect()
}

impl<'a> Builder<'a> {
    fn new(scope: &'a Scope<'a>, chosen: &[&Datum], all: &[Datum], step: Step) -> Self {
        let (mut leading, mut published) = (Users::default(), Users::default());
        scope.add(&mut leading, chosen.iter().flat_map(|datum| datum.seen.iter()), Callers::Ran);
        scope.add(&mut leading, chosen.iter().flat_map(|datum| datum.named.iter()), Callers::All);
        let others = all.iter().filter(|datum| datum.sharing == Sharing::Published);
        let others = others.flat_map(|datum| datum.seen.iter().filter(|&(_, writes)| writes || datum.is_freed));
        scope.add(&mut published, others, Callers::Ran);
        if step.1 == Extent::Reported {
            scope.add(&mut published, chosen.iter().flat_map(|datum| datum.pointed.iter()), Callers::All);
        }
        Self { scope, step, leading, published, joined: UnionFind::new(scope.context.code.flows.len()) }
    }

    fn points(&self, datum: &Datum) -> impl Iterator<Item = Point> {
        datum.seen.iter().chain(datum.named.iter()).map(|(point, _)| point).filter(|&point| self.leading.contains(point))
    }

    fn sites(&self, points: impl Iterator<Item = Point>) -> impl Iterator<Item = SiteKey> {
        points.filter_map(|point| self.scope.context.code.node(point).site)
    }

    fn calls_of(&self, function: FunctionId) -> Vec<Point> {
        self.scope.callers(function).filter(|&call| self.leading.contains(call)).collect()
    }

    /// All that a function's hold covers.
    fn covered(&self, function: FunctionId) -> Accesses {
        let is_whole = self.step.1 == Extent::Calls && self.scope.is_entry(function);
        let ends = is_whole.then(|| self.scope.ends(function)).into_iter().flatten().map(|point| (point, true));
        let own = [&self.leading, &self.published].into_iter().filter_map(|all| all.by_function.get(&function)).flatten();
        let mut all = Users::from_iter(own.map(|(&point, &writes)| (point, writes)).chain(ends));
        all.by_function.remove(&function).unwrap_or_default()
    }

    /// The functions that access the data themselves.
    fn users(&mut self, data: &[&Datum]) -> Set<FunctionId> {
        let mut found = Set::default();
        for datum in data {
            let own = Vec::from_iter(self.points(datum).map(|point| point.0));
            own.iter().for_each(|function| _ = self.joined.union(own[0].index(), function.index()));
            found.extend(own);
        }
        found
    }

    fn add_callers(&mut self, holders: &mut Set<FunctionId>) {
        let (scope, mut level) = (self.scope, Vec::from_iter(holders.iter()));
        let mut paired: Set<FunctionId> =
            self.leading.by_function.keys().copied().filter(|&own| scope.has_pair(own, &self.covered(own))).collect();
        let levels = match self.step.1 {
            Extent::Levels(levels) => levels,
            Extent::Reported => {
                let writes = |function| self.leading.by_function[&function].values();
                level.retain(|&function| writes(function).min() == writes(function).max());
                paired = paired.iter().filter(|&function| scope.context.execution.at((function, NodeId(0))).ran).collect();
                1
            }
            Extent::Operations | Extent::Calls => paired.len(),
        };
        for _ in 0..levels {
            let above = std::mem::take(&mut level).into_iter().flat_map(|function| self.nearest(function, &paired));
            level = above.filter(|&caller| holders.insert(caller)).collect();
        }
        // A critical section that fails to exclude still shows what the program means to be atomic.
        if self.step.2 == Guard::New {
            let is_section = |&point: &Point| scope.holds.is_locked(point) && scope.context.execution.at(point).ran;
            let locking = Set::from_iter(self.leading.iter().map(|(point, _)| point).filter(is_section).map(|(function, _)| function));
            let inner = holders.iter().filter(|&function| !locking.contains(function));
            holders.extend(Vec::from_iter(inner.flat_map(|function| self.nearest(function, &locking))));
        }
        // A hold that spans a call also protects the data of the callee.
        for function in holders.iter() {
            self.nearest(function, holders).into_iter().for_each(|caller| _ = self.joined.union(function.index(), caller.index()));
        }
        let is_threaded = |function| scope.context.execution.at((function, NodeId(0))).threaded;
        holders.extend(
            scope.open.iter().filter(|&function| self.step.1 == Extent::Calls && scope.is_entry(function) && is_threaded(function)),
        );
    }

    /// On each chain of calls that leads to a function, the innermost of some others.
    fn nearest(&self, function: FunctionId, wanted: &Set<FunctionId>) -> Vec<FunctionId> {
        let (mut pending, mut seen, mut found) = (self.calls_of(function), Set::<FunctionId>::default(), Vec::new());
        while let Some((caller, _)) = pending.pop() {
            match (seen.insert(caller), wanted.contains(caller)) {
                (true, true) => found.push(caller),
                (true, false) => pending.extend(self.calls_of(caller)),
                (false, _) => {}
            }
        }
        found
    }

    fn is_called_locked(&self, function: FunctionId, seen: &mut Set<FunctionId>) -> bool {
        seen.insert(function)
            && self.calls_of(function).into_iter().any(|call| self.scope.holds.is_locked(call) || self.is_called_locked(call.0, seen))
    }

    /// Whether a function of a report only reads, and only within the holds of its callers. It would lock again in each turn of their loops.
    fn is_read_under_hold(&self, function: FunctionId, points: &Accesses, holders: &Set<FunctionId>) -> bool {
        let Context { code, spans, .. } = self.scope.context;
        let is_held =
            |&call: &Point| call.0 != function && holders.contains(call.0) && self.leading.contains(call) && !spans.has(call, Does::WAIT);
        let is_inner =
            code.program.function(function).local && !code.callers(function).is_empty() && code.callers(function).iter().all(is_held);
        self.step.1 == Extent::Reported && is_inner && !points.values().any(|&writes| writes)
    }

    /// A helper that the program also calls under its mutex leaves that mutex to its callers.
    fn parties(&mut self, mut holders: Set<FunctionId>) -> Vec<(FunctionId, StoredParty)> {
        let (mut pending, mut found) = (Vec::from_iter(holders.iter()), Vec::new());
        while let Some(function) = pending.pop() {
            let points = self.covered(function);
            let is_bare = points.keys().all(|&point| self.scope.acquired(point).is_empty());
            let is_helper = self.step.2 == Guard::Cheapest && is_bare && self.is_called_locked(function, &mut Set::default());
            for (caller, _) in self.calls_of(function).into_iter().filter(|_| is_helper) {
                self.joined.union(function.index(), caller.index());
                pending.extend(holders.insert(caller).then_some(caller));
            }
            if !points.is_empty() && !self.is_read_under_hold(function, &points, &holders) && (!is_helper || self.scope.is_entry(function))
            {
                found.extend(self.party(function, &points).into_iter().map(|party| (function, party)));
            }
        }
        found
    }

    /// One for each of its callers, since those may have to name the mutex.
    fn party(&self, function: FunctionId, points: &Accesses) -> Vec<StoredParty> {
        let Scope { context, workers, .. } = self.scope;
        let first = points.keys().copied().min_by_key(|point| context.code.flow(function).rank(point.1)).expect("a party has an access");
        let held = if self.step.2 == Guard::Cheapest { self.scope.acquired(first) } else { Vec::new() };
        let section = held.iter().rfind(|since| points.keys().all(|&point| self.scope.acquired(point).contains(since)));
        let party = StoredParty {
            sites: self.sites(points.keys().copied()).gather(),
            callers: Vec::new(),
            lock: self.sites(section.or(held.last()).copied().into_iter()).collect(),
            writes: points.values().any(|&writes| writes),
            at_fault: section.is_none(),
            is_sibling: !points.keys().map(|&point| context.execution.at(point)).any(|at| at.ran && at.threaded),
            iterations: match self.step {
                (_, Extent::Operations | Extent::Calls, Guard::New) if workers.contains(function) => Iterations::Inner,
                _ if workers.contains(function) => Iterations::Apart,
                (_, Extent::Operations | Extent::Calls, Guard::New) => Iterations::Together,
                _ => Iterations::ByCode,
            },
        };
        if self.step.2 == Guard::Cheapest && held.is_empty() && self.scope.holds.sets_up(function) && party.is_sibling {
            return Vec::new();
        }
        let calls = self.calls_of(function);
        if self.step.2 == Guard::New || !held.is_empty() || calls.is_empty() || self.scope.is_entry(function) {
            return vec![party];
        }
        let only =
            |call: &Point| <[Point; 1]>::try_from(self.calls_of(call.0)).ok().filter(|_| !self.scope.is_entry(call.0)).map(|[own]| own);
        let stack = |call| self.sites(std::iter::successors(Some(call), only).take(MOST_CALLERS)).collect();
        calls.into_iter().map(|call| StoredParty { callers: stack(call), ..party.clone() }).collect()
    }

    /// `None` if the load ran no code that this would change.
    fn finish(&self, mut witness: StoredWitness, data: &[&Datum]) -> Option<(StoredWitness, bool)> {
        let code = &self.scope.context.code;
        let races = data.iter().any(|datum| matches!(datum.sharing, Sharing::Racing | Sharing::Announced | Sharing::Published));
        let is_open = |party: &StoredParty| races || party.sites.len() > 1 || party.iterations == Iterations::Together;
        witness.parties.iter().find(|party| party.at_fault && !party.is_sibling && is_open(party))?;
        witness.data = self.sites(data.iter().flat_map(|datum| self.points(datum))).gather();
        (witness.is_of_load, witness.needs_lock) = (true, witness.parties.iter().all(|party| party.lock.is_empty()));
        if witness.needs_lock {
            witness.parties = witness.parties.into_iter().map(|party| StoredParty { callers: Vec::new(), ..party }).gather();
        }
        if witness.needs_lock && self.step == (Data::Racing, Extent::Levels(0), Guard::Cheapest) {
            // Two proofs decide whether these really carry nothing from one call to the next.
            let written = |datum: &&Datum| -> BTreeSet<String> {
                let writes = self.points(datum).flat_map(|point| code.node(point).accesses()).filter(|access| access.rw.writes());
                writes.filter_map(|access| access.place.global().cloned()).gather()
            };
            if data.iter().map(written).all(|globals| !globals.is_empty()) {
                witness.scratch = data.iter().flat_map(written).gather::<BTreeSet<_>>().into_iter().collect();
            }
        }
        Some((witness, races))
    }
}
