//! Makes one claim of all witnesses on the same data. A *party* is one function's use of that data, and is *at fault* unless one critical
//! section contains it.
//!
//! A test exercises only one path. So a party's locked region covers all nodes of its function that lead to the same globals and fields,
//! and other functions that use the data without its lock (`siblings`) become parties too. A region ends at a callback that the
//! program makes without a mutex, unless a witness with a party in that function needs more.

use std::collections::{BTreeMap, BTreeSet};

use model::evidence::Evidence;
use model::ids::{FunctionId, NodeId, SiteKey};
use model::operation::Effect;
use model::plan::Using;
use model::program::Place;
use predictor::ordered::{Gather, set_of};

use super::object;
use super::parameters::passers;
use super::siblings::{behind, like_callers, siblings};
use crate::base::sets::Set;
use crate::claim::{Claim, Data, Entry, Guard, Object, Part, Taking};
use crate::context::Context;
use crate::held::callbacks::is_open_call;
use crate::held::classes::MutexId;
use crate::held::guard::Held;
use crate::held::holds::{Holds, callees};
use crate::observed::code::{Point, Site};
use crate::observed::operands::source_name;
use crate::observed::spans::Does;
use crate::observed::totals::Frontier;
use crate::regions::region::{Region, bounded, single};
use crate::sources::discipline::extent::shared_by;
use crate::sources::pairs::candidate::Candidate;
use crate::sources::pairs::ruled;
use crate::uses::row::Uses;
use crate::uses::table::Table;
use crate::uses::users::{Accesses, Users};
use crate::witness::{Iterations, Witness};

/// The parties of one kind in one function.
#[derive(Default)]
struct Member {
    points: BTreeSet<Point>,
    /// The stacks on which it was called.
    callers: BTreeSet<Vec<Point>>,
    writes: bool,
    may_begin_unlocked: bool,
    /// Whether no witness has it. Then it does not decide the mechanism.
    is_sibling: bool,
    iterations: Iterations,
    /// Whether its witnesses have named all its nodes.
    is_whole: bool,
}

impl Member {
    /// One that has no mutex at these nodes.
    fn unlocked(accesses: &Accesses) -> Self {
        let (points, writes) = (accesses.keys().copied().gather(), accesses.values().any(|&writes| writes));
        Self { points, writes, may_begin_unlocked: true, ..Self::default() }
    }
}

/// The witnesses on the same data.
struct Cluster<'a> {
    holds: &'a Holds<'a>,
    witnesses: Vec<&'a Witness>,
    /// That of the objects which have all their data, if these have no mutex for it.
    record: Option<&'a str>,
    /// Their own nodes, and all other uses of the globals and fields that those use.
    data: BTreeSet<Point>,
    /// By function, and whether they are at fault.
    members: BTreeMap<(FunctionId, bool), Member>,
    /// The functions whose regions span callbacks.
    wide: Set<FunctionId>,
}

/// Guards are kept apart from repairs, so that no guess becomes permanent by sharing data with one.
pub(crate) fn claims<'a>(holds: &'a Holds<'a>, uses: &Table<'a>) -> Vec<Claim<'a>> {
    let context = holds.context;
    let (mut guessed, shown): (Vec<&Witness>, Vec<&Witness>) = context.target.witnesses.iter().partition(|witness| witness.is_precaution);
    let mut found = Vec::from_iter(clusters(holds, uses, shown).into_iter().map(|cluster| cluster.claim(uses)));
    guessed.retain(|witness| !found.iter().any(|repair| covers(context, repair, witness)));
    let claimed = |cluster: Cluster<'a>| (cluster.witnesses.clone(), cluster.data.clone(), cluster.claim(uses));
    let (mut guards, mut kept) = (Vec::from_iter(clusters(holds, uses, guessed).into_iter().map(claimed)), Vec::new());
    // Where the lock of each object has failed, one for the whole process serves all witnesses on that data in the same code.
    while let Some((witnesses, data, guard)) = guards.pop() {
        let is_wider = |(its, others, other): &(Vec<&Witness>, BTreeSet<Point>, Claim<'_>)| {
            let is_by_type = its.iter().any(|witness| witness.needs_lock) && other.data.object.is_none() && other.guard.is_none();
            is_by_type && !others.is_disjoint(&data) && witnesses.iter().all(|witness| covers(context, other, witness))
        };
        if guard.evidence == Evidence::Witness || !guards.iter().chain(&kept).any(is_wider) {
            kept.push((witnesses, data, guard));
        }
    }
    found.extend(kept.into_iter().rev().map(|(_, _, guard)| guard));
    found
}

/// A guess from the code alone, which locks these nodes as if they were parties at fault. Those that do not write share the lock.
/// `workers` are the functions in whose loops a thread spends its life.
pub(crate) fn guess(holds: &Holds<'_>, mut data: Data, users: &Users, workers: &Set<FunctionId>) -> Claim<'static> {
    let iterations = |function| if workers.contains(function) { Iterations::Apart } else { Iterations::ByCode };
    let member = |(&function, own)| ((function, true), Member { iterations: iterations(function), ..Member::unlocked(own) });
    let members = users.by_function.iter().map(member).gather();
    let mut cluster = Cluster { holds, witnesses: Vec::new(), record: None, data: BTreeSet::new(), members, wide: Set::default() };
    cluster.leave_out_callbacks(&BTreeSet::new());
    let using = |(at, _)| (at, if holds.context.code.call(at).is_some() { Using::Any } else { stores(holds.context, at).into() });
    data.uses.get_or_insert_with(|| users.iter().map(using).collect());
    Claim { parts: cluster.parts(false, data.object.is_none()), data, guard: None, evidence: Evidence::StaticState }
}

fn clusters<'a>(holds: &'a Holds<'a>, uses: &Table<'a>, witnesses: Vec<&'a Witness>) -> Vec<Cluster<'a>> {
    let (context, mut found) = (holds.context, Vec::<Cluster<'_>>::new());
    for witness in witnesses {
        let own = set_of(points(context, &witness.data));
        let used = witnessed(context, uses, &own);
        let parties = Vec::from_iter(witness.parties.iter().map(|party| points(context, &party.sites)));
        let has_no_mutex = witness.parties.iter().all(|party| party.is_at_fault && party.lock.is_empty());
        let record = (has_no_mutex && !witness.needs_lock).then(|| object::record(holds, &used, &own, &parties));
        // A witness has run all users of its scratch variables. Its other nodes are in helpers that are handed their addresses.
        let others = used.into_iter().filter(|uses| witness.scratch.is_empty() && !uses.is_generic);
        let (mut data, record): (BTreeSet<Point>, _) =
            (others.flat_map(Uses::points).chain(own.iter().copied()).gather(), record.flatten());
        if witness.is_precaution && has_no_mutex && !witness.is_first_use && witness.scratch.is_empty() {
            data.extend(parties.iter().flat_map(|party| behind(holds, party)));
        }
        let mut joined = Cluster { holds, witnesses: vec![witness], record, data, members: BTreeMap::new(), wide: Set::default() };
        for other in Vec::from_iter(found.extract_if(.., |other| other.record == record && other.belongs_with(&joined))) {
            joined.witnesses.extend(other.witnesses);
            joined.data.extend(other.data);
        }
        found.push(joined);
    }
    found
}

/// Whether a claim already holds its lock at every fault of a witness, in a mode that is strong enough.
fn covers(context: &Context<'_>, repair: &Claim<'_>, witness: &Witness) -> bool {
    witness.parties.iter().filter(|party| party.is_at_fault).all(|party| {
        let parts = repair.parts.iter().filter(|part| !part.listed.is_empty() && (part.is_exclusive || !party.writes));
        let held: BTreeSet<Point> = parts.flat_map(|part| &part.accesses).map(|site| site.point).gather();
        points(context, &party.sites).iter().all(|point| held.contains(point))
    })
}

/// Drops the pairs on data that has the repair of a load, unless a failure or a rule asks for them. They would lock it a second time.
pub(crate) fn leave_to_loads(context: &Context<'_>, candidates: &mut Vec<Candidate>) {
    let of_loads = context.target.witnesses.iter().filter(|witness| witness.is_of_load);
    let data: BTreeSet<Point> = of_loads.flat_map(|witness| points(context, &witness.data)).gather();
    candidates.retain(|pair| pair.risk.ignores_budget() || !pair.sites().any(|site| data.contains(&site.point)));
}

fn points(context: &Context<'_>, sites: &[SiteKey]) -> Vec<Point> {
    sites.iter().filter_map(|&site| context.code.open_point(site)).collect()
}

/// The data on which a witness with these nodes may conflict. The nodes include the calls that lead to its accesses, and a global that
/// such a call is only given to read takes no part.
fn witnessed<'t, 'a>(context: &Context<'_>, table: &'t Table<'a>, nodes: &BTreeSet<Point>) -> Vec<&'t Uses<'a>> {
    let takes_part = |site: Site| nodes.contains(&site.point) && (site.effect.writes() || context.code.call(site.point).is_none());
    table.at(nodes.iter().copied()).filter(|uses| uses.record().is_some() || uses.sites().any(takes_part)).collect()
}

fn stores(context: &Context<'_>, point: Point) -> bool {
    context.code.node(point).accesses().iter().any(|access| access.rw.writes())
}

impl<'a> Cluster<'a> {
    /// Whether it has data in common with another of its record. Two guards that lock the same object in one function are one lock anyway,
    /// unless one may become an atomic instruction.
    fn belongs_with(&self, other: &Self) -> bool {
        let context = self.holds.context;
        let nodes =
            |own: &Self| set_of(own.witnesses.iter().flat_map(|witness| &witness.parties).flat_map(|party| points(context, &party.sites)));
        let functions = |own: &Self| {
            let (nodes, is_guard) = (nodes(own), own.record.is_some() && own.witnesses.iter().all(|witness| witness.is_precaution));
            let places = set_of(nodes.iter().flat_map(|&point| context.code.node(point).accesses()).map(|access| &access.place));
            let is_scalar = places.len() == 1 && nodes.iter().all(|&point| context.code.call(point).is_none());
            set_of(nodes.iter().map(|point| point.0).filter(|_| is_guard && !is_scalar))
        };
        !self.data.is_disjoint(&other.data) || !functions(self).is_disjoint(&functions(other))
    }

    fn claim(mut self, uses: &Table<'_>) -> Claim<'a> {
        let (holds, context, witnesses) = (self.holds, self.holds.context, self.witnesses.clone());
        let locks = witnesses.iter().flat_map(|witness| &witness.parties).map(|party| points(context, &party.lock));
        let locks: BTreeSet<Vec<Point>> = locks.filter(|stack| !stack.is_empty()).gather();
        let named =
            |stack: &Vec<Point>| stack.iter().flat_map(|&point| holds.steps(point)).find_map(|(_, mutex)| holds.classes.of_path(mutex));
        let names: BTreeSet<Option<MutexId>> = locks.iter().map(named).gather();
        let (guards, has_unnamed) = (Vec::from_iter(names.iter().flatten().map(|&id| Held::of(holds, id))), names.contains(&None));
        let own: BTreeSet<Point> = witnesses.iter().flat_map(|witness| points(context, &witness.data)).gather();
        let used = witnessed(context, uses, &own);

        let mut leading = holds.context.with_known_callers(self.data.clone(), |_| true);
        leading.retain(|&point| context.code.may_return(point));
        self.add_parties(&leading);
        // With several mutexes, or one without a name, nothing tells which of them a function lacks.
        if guards.len() < 2 && !has_unnamed && witnesses.iter().any(|it| !it.is_first_use && !it.is_of_load) {
            self.add_siblings(guards.first(), &used);
        }
        self.leave_out_callbacks(&leading);

        let has_guard = !locks.is_empty() || self.members.keys().any(|(_, is_at_fault)| !is_at_fault);
        let is_reservable = locks.iter().filter_map(|stack| stack.last()).all(|&lock| holds.is_reservable(lock));
        let needs_lock = guards.len() > 1 || !is_reservable || witnesses.iter().any(|witness| witness.needs_lock);
        let parts = self.parts(has_guard, needs_lock);
        let data = Data {
            is_seldom_written: !has_guard && witnesses.iter().any(|witness| witness.is_first_use),
            object: (!has_guard).then(|| self.object(&own, &used)).flatten(),
            ..self.describe(&own, &used, &locks)
        };
        let is_required = || parts.iter().flat_map(|part| &part.listed).any(|region| ruled::required(context, region, &data).is_some());
        let evidence = match () {
            () if witnesses.iter().any(|witness| !witness.is_precaution) || is_required() => Evidence::Witness,
            () if witnesses.iter().all(|witness| witness.is_first_use) => Evidence::FirstUse,
            () => Evidence::Overlap,
        };
        let records: BTreeSet<Option<&str>> = used.iter().map(|uses| uses.record()).chain([None]).gather();
        let routes = Vec::from_iter(set_of(guards.iter().flat_map(|held| records.iter().flat_map(|&record| held.routes(record)))));
        let sections = Box::new(move || {
            let named = guards.iter().flat_map(|held| held.contexts(self.data.iter().copied()).holding.clone());
            let inner = holds.context.with_known_callers(self.data.clone(), |point| !holds.is_locked(point));
            let all = named.chain(inner.into_iter().filter(|&point| has_unnamed && holds.is_locked(point)));
            Ok(shared_by(holds, &all.filter(|point| context.code.is_open(point.0)).gather()))
        });
        Claim {
            parts,
            data,
            guard: has_guard.then_some(Guard { class: names.first().copied().flatten(), routes, is_doubtful: false, sections }),
            evidence,
        }
    }

    fn parts(&self, has_guard: bool, needs_lock: bool) -> Vec<Part> {
        let context = self.holds.context;
        Vec::from_iter(self.members.iter().map(|(&(function, is_at_fault), member)| {
            // Critical sections share an injected lock, so a reader that lacks their mutex needs it exclusively.
            let (regions, is_exclusive) = (self.regions(&member.points), is_at_fault && (member.writes || has_guard));
            let site = |point| Site { point, effect: if is_exclusive && stores(context, point) { Effect::Write } else { Effect::Read } };
            let accesses = member.points.iter().copied().filter(|&point| !context.spans.has(point, Does::WAIT)).map(site).collect();
            let (listed, entry) = if is_at_fault { (regions.clone(), self.entry(function, member)) } else { (Vec::new(), Entry::Holds) };
            Part { regions, listed, hoists: Vec::new(), is_exclusive, accesses, entry: if needs_lock { Entry::Impossible } else { entry } }
        }))
    }

    /// The object or slot that has the data. A guard is a guess, which is not worth a lock that makes all objects wait.
    fn object(&self, own: &BTreeSet<Point>, used: &[&Uses<'_>]) -> Option<Object> {
        let Self { holds, witnesses, members, .. } = self;
        if let Some(record) = self.record {
            let functions: BTreeSet<FunctionId> = members.keys().map(|&(function, _)| function).gather();
            let inner = own.iter().copied().filter(|point| !functions.contains(&point.0) && !holds.context.code.is_library(point.0));
            let inner = witnesses.iter().all(|witness| witness.is_precaution).then(|| inner.gather());
            return Some(object::of_record(holds, record, functions, inner));
        }
        let points = members.values().filter(|member| !member.is_sibling).flat_map(|member| &member.points).copied().gather();
        object::slot(holds, used, &points).filter(|_| witnesses.iter().all(|witness| witness.scratch.is_empty() && !witness.is_of_load))
    }

    /// Names the data after what the parties at fault use at the witnesses' `own` nodes, or after a global if no party held a lock.
    fn describe(&self, own: &BTreeSet<Point>, used: &[&Uses<'_>], locks: &BTreeSet<Vec<Point>>) -> Data {
        let code = &self.holds.context.code;
        let written = own.iter().flat_map(|&point| code.node(point).accesses()).filter(|access| access.rw.writes());
        let global = written.map(|access| &access.place).find(|place| matches!(place, Place::Global { .. } | Place::GlobalElement { .. }));
        let is_faulty = |point: Point| self.members.get(&(point.0, true)).is_some_and(|member| !member.is_sibling);
        let faulty = used.iter().find(|uses| uses.points().any(|point| own.contains(&point) && is_faulty(point)));
        let place = global.filter(|_| locks.is_empty()).or(faulty.or(used.first()).map(|uses| uses.place));
        let is_of_load = self.witnesses.iter().any(|witness| witness.is_of_load);
        let unnamed = || own.first().map_or_else(|| "shared data".to_owned(), |&at| format!("what {} uses", code.node(at).source));
        let subject = place.map_or_else(unnamed, |place| source_name(code, place));
        let is_scratch = self.witnesses.iter().all(|witness| !witness.scratch.is_empty());
        let scratch = is_scratch.then(|| self.witnesses.iter().flat_map(|witness| witness.scratch.clone()).gather());
        Data {
            title: Some(if is_of_load { subject } else { format!("{subject}, which overlapped calls damage") }),
            scratch,
            uses: Some(self.uses(used)),
            ..Data::default()
        }
    }

    /// All uses of its data. A call that is in no row of the table is left to the accesses of its callee, if that has bitcode.
    fn uses(&self, rows: &[&Uses<'_>]) -> BTreeSet<(Point, Using)> {
        let (context, code) = (self.holds.context, &self.holds.context.code);
        let sites = rows.iter().flat_map(|uses| uses.sites()).filter(|site| self.data.contains(&site.point));
        let known: BTreeMap<Point, Using> = set_of(sites.map(Site::using)).into_iter().collect();
        let using = |&point: &Point| match code.call(point) {
            None => Some((point, stores(context, point).into())),
            Some(_) if known.contains_key(&point) => Some((point, known[&point])),
            Some(call) => {
                let has_bitcode = code.callee(point).is_some() && !code.calls.callees_at(point.0, point.1).is_empty();
                (call.sync.is_none() && !has_bitcode).then_some((point, Using::Any))
            }
        };
        self.data.iter().filter_map(using).gather()
    }

    /// How a member at fault gets the mutex.
    fn entry(&self, function: FunctionId, member: &Member) -> Entry {
        if !member.may_begin_unlocked {
            // Such a party began in a critical section of its own function. Each listed node costs all its callers a call of the runtime.
            let own = || member.points.iter().copied().filter(|&point| self.holds.is_locked(point)).gather();
            return Entry::Keeps(if member.is_whole { own() } else { self.data.clone() });
        }
        // A caller that keeps the mutex covers it, at less cost than an injected lock.
        let leads_here = self.holds.context.leads_to(member.points.clone());
        let mut keeping = self.members.iter().filter(|(key, own)| key.1 && !own.may_begin_unlocked);
        // A load's repair has had one lock for all objects, and must cover no less with one for each.
        let is_spare = member.is_sibling && !(member.is_whole && self.record.is_some());
        let is_optional = is_spare || keeping.any(|(key, own)| own.points.iter().any(|&at| at.0 == key.0 && leads_here(at)));
        let stacks = member.callers.iter().map(|stack| stack.iter().map(|&call| (call, !self.avoids(function, call))).collect()).collect();
        Entry::Takes(Taking { nodes: self.firsts(&member.points).map(|first| vec![first]).collect(), stacks, is_optional })
    }

    /// Each party also gets those of the nodes `leading` to the data that lie in its function.
    fn add_parties(&mut self, leading: &BTreeSet<Point>) {
        let (context, new) = (self.holds.context, || Member { is_sibling: true, is_whole: true, ..Member::default() });
        for (witness, party) in self.witnesses.iter().flat_map(|witness| witness.parties.iter().map(move |party| (witness, party))) {
            for point in points(context, &party.sites) {
                self.wide.extend((!witness.ends_at_callbacks && !party.is_sibling).then_some(point.0));
                let member = self.members.entry((point.0, party.is_at_fault)).or_insert_with(new);
                (member.is_sibling, member.is_whole) = (member.is_sibling && party.is_sibling, member.is_whole && witness.is_of_load);
                member.iterations = member.iterations.max(party.iterations);
                member.points.insert(point);
                member.callers.insert(points(context, &party.callers));
                member.writes |= party.writes;
                member.may_begin_unlocked |= party.lock.is_empty();
            }
        }
        for (&(function, is_at_fault), member) in self.members.iter_mut().filter(|(_, member)| !member.is_whole) {
            for point in context.code.points(function).filter(|&at| leading.contains(&at) && (is_at_fault || self.holds.is_locked(at))) {
                member.points.insert(point);
                member.writes |= stores(context, point);
            }
        }
    }

    fn add_siblings(&mut self, guard: Option<&Held<'_>>, used: &[&Uses<'_>]) {
        let at_fault = self.members.iter().filter(|((_, is_at_fault), _)| *is_at_fault);
        let covered = at_fault.flat_map(|(_, member)| &member.points).copied().gather();
        // A witness has run all functions that name its scratch variables, but not all their callers.
        let is_scratch = self.witnesses.iter().all(|it| !it.scratch.is_empty() || it.is_first_use || it.is_of_load);
        let mut found = siblings(self.holds, (guard, self.record), if is_scratch { &[] } else { used }, &covered);
        if guard.is_none() && self.record.is_none() {
            found.absorb(like_callers(self.holds, &covered));
            used.iter().for_each(|uses| found.absorb(passers(self.holds, uses)));
        }
        for (function, accesses) in found.by_function {
            if self.witnesses.iter().all(|witness| witness.excluded.contains(&function)) {
                continue;
            }
            let new = Member { callers: set_of([Vec::new()]), is_sibling: true, ..Member::unlocked(&accesses) };
            self.members.entry((function, true)).or_insert(new);
        }
    }

    /// Whether the regions of a function end before this node.
    fn avoids(&self, function: FunctionId, point: Point) -> bool {
        !self.wide.contains(function) && is_open_call(self.holds, point)
    }

    /// Takes the calls that lead to callbacks out of the parties. What their callees do to the data without a mutex becomes a party.
    fn leave_out_callbacks(&mut self, leading: &BTreeSet<Point>) {
        let (context, code) = (self.holds.context, &self.holds.context.code);
        let (mut pending, mut entered) = (Vec::from_iter(self.members.keys().copied()), BTreeSet::new());
        while let Some(key @ (function, is_at_fault)) = pending.pop() {
            let Some(mut member) = self.members.remove(&key) else { continue };
            let calls = Vec::from_iter(member.points.extract_if(.., |&point| self.avoids(function, point)));
            let (writes, is_sibling) = (member.writes, member.is_sibling);
            self.members.extend((!member.points.is_empty()).then_some((key, member)));
            for callee in calls.into_iter().flat_map(|call| callees(context, call)).filter(|&callee| entered.insert((callee, is_at_fault)))
            {
                let own = Vec::from_iter(code.points(callee).filter(|point| leading.contains(point)));
                if !code.is_library(callee) && code.is_open(callee) && !own.iter().all(|&point| self.holds.is_locked(point)) {
                    let inner = self.members.entry((callee, is_at_fault)).or_insert_with(|| Member { is_sibling, ..Member::default() });
                    inner.points.extend(own);
                    inner.callers.insert(Vec::new());
                    (inner.writes, inner.may_begin_unlocked, inner.is_sibling) =
                        (inner.writes || writes, true, inner.is_sibling && is_sibling);
                    pending.push((callee, is_at_fault));
                }
            }
        }
    }

    /// Those of a function's nodes that it can reach without passing another, or again after a hold has ended.
    fn firsts(&self, points: &BTreeSet<Point>) -> impl Iterator<Item = Point> {
        let others: Set<NodeId> = points.iter().map(|point| point.1).collect();
        points.iter().copied().filter(move |&(function, node)| {
            let mut starts = [NodeId(0)].into_iter().chain(Vec::from_iter(self.ends((function, node)).iter()));
            starts.any(|start| self.holds.context.code.flow(function).between(start, node, &others).is_some())
        })
    }

    /// Where a hold ends that covers this node: at a wait or a callback, and with each turn of a loop around it that may be polling.
    fn ends(&self, (function, node): Point) -> Set<NodeId> {
        let (context, code) = (self.holds.context, &self.holds.context.code);
        let synchronizes = |at: Point| !self.holds.steps(at).is_empty() || context.spans.has(at, Does::SECTION | Does::ATOMIC);
        let around = || code.loops(function).iter().filter(|(_, body)| body.contains(node));
        let ends_hold = |&(&header, body): &(&NodeId, &Set<NodeId>)| match self.members.get(&(function, true)) {
            Some(Member { iterations: Iterations::Apart | Iterations::Inner, points, .. })
                if points.iter().all(|own| body.contains(own.1)) || around().all(|(inner, _)| body.contains(*inner)) =>
            {
                true
            }
            Some(Member { iterations: Iterations::Together | Iterations::Inner, .. }) => false,
            _ => !context.code.is_counted((function, header)) && body.iter().any(|at| synchronizes((function, at))),
        };
        let polling = around().filter(ends_hold).map(|(header, _)| *header);
        code.points(function)
            .filter(|&at| context.spans.has(at, Does::WAIT) || self.avoids(function, at))
            .map(|at| at.1)
            .chain(polling)
            .collect()
    }

    /// Regions that lie end to end over all paths between some nodes of one function.
    fn regions(&self, points: &BTreeSet<Point>) -> Vec<Region> {
        let context = self.holds.context;
        let points = Vec::from_iter(points.iter().copied().filter(|&point| !context.spans.has(point, Does::UNSEEN_WAIT)));
        let mut found: Vec<Region> = Vec::new();
        for &(function, head) in &points {
            let (flow, mut barred) = (context.code.flow(function), self.ends((function, head)));
            barred.extend(points.iter().map(|point| point.1));
            for (tail, interior) in points.iter().filter_map(|&(_, tail)| Some((tail, flow.between(head, tail, &barred)?))) {
                found.push(bounded(context, Frontier { function, head, tail }, interior));
            }
        }
        // A path may begin at a node that otherwise only ends a region.
        let begins = |point: &Point| found.iter().any(|region| region.frontier.head == point.1);
        let lone = Vec::from_iter(self.firsts(&points.iter().copied().gather()).filter(|point| !begins(point)));
        found.extend(lone.into_iter().map(|point| single(context, point)));
        found
    }
}
