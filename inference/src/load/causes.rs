//! What a source patch needs to know of a load: its conflicts with their call stacks and mutexes, and the regions of each repair.
//!
//! A recording has no stacks. They are chains of calls that each ran, and the mutexes are those that the code holds along a chain.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use model::conflict::{Conflict, Hold, Side};
use model::constraint::Region;
use model::ids::{FunctionId, SiteKey, fnv1a};
use model::observation::Observations;
use model::operation::Effect;
use model::pair::Meeting;
use model::plan::{Class, Plan};
use model::program::Program;
use predictor::ordered::Gather;

use crate::context::Context;
use crate::held::holds::Holds;
use crate::held::locking::Operation;
use crate::observed::code::{Point, Site};
use crate::options::Options;
use crate::parties::calls::Scope;
use crate::parties::data::initializing;
use crate::pointers::analyzed::Analyzed;
use crate::witness::{StoredParty, StoredWitness};

/// With so many stacks of an access, further callers are left out. Each is paired with so many other accesses.
const MOST_STACKS: usize = 12;
const MOST_RIVALS: usize = 4;

#[derive(Default)]
pub struct Causes {
    /// Data races first. Those with an initialization or a free are left out: the load may order them in a way that is not seen.
    pub conflicts: Vec<Conflict>,
    pub ran: BTreeSet<SiteKey>,
    /// One for each repair.
    pub bugs: Vec<Cause>,
}

pub struct Cause {
    pub conflicts: Vec<Conflict>,
    /// What the repair makes atomic in the functions with conflicts, and in the other users of the data.
    pub regions: Vec<Region>,
    pub siblings: Vec<Region>,
    /// The variables that it copies for each call.
    pub copied: Vec<String>,
}

/// `seen` has the recordings as passing runs, and `plan` the locks of the `witnesses`.
pub fn causes(program: &Program, seen: &Observations, witnesses: &[StoredWitness], plan: &Plan) -> Causes {
    let (analyzed, options) = (Analyzed::of(program), Options::default());
    let context = &Context::of(&analyzed, seen, &options);
    let (code, holds) = (&context.code, Holds::of(context));
    let scope = Scope::new(context, &holds, code.functions().collect());
    let initializing = initializing(context);
    let (conflicts, builders) = (conflicts(&holds, &initializing), initializing.iter().map(|site| site.point.0).gather());
    let bugs = merged(witnesses).into_iter().map(|witness| cause(&scope, &conflicts, &builders, &witness, plan));
    let ran = code.functions().flat_map(|function| code.points(function)).filter(|&point| context.execution.at(point).ran);
    let bugs = bugs.filter(|bug| !bug.regions.is_empty()).collect();
    Causes { bugs, ran: ran.filter_map(|point| code.node(point).site).gather(), conflicts }
}

/// Those of loads, with one for all that share data.
fn merged(witnesses: &[StoredWitness]) -> Vec<StoredWitness> {
    let mut found = Vec::<StoredWitness>::new();
    for mut witness in witnesses.iter().filter(|witness| witness.is_of_load).cloned() {
        for other in Vec::from_iter(found.extract_if(.., |other| !other.data.is_disjoint(&witness.data))) {
            witness.data.extend(other.data);
            witness.parties.extend(other.parties);
        }
        found.push(witness);
    }
    found
}

fn conflicts(holds: &Holds<'_>, initializing: &BTreeSet<Site>) -> Vec<Conflict> {
    let (Context { shared, totals, .. }, mut found) = (holds.context, Vec::new());
    let sites = shared.conflicting().map(|(site, _)| site).filter(|site| site.effect != Effect::Free && !initializing.contains(site));
    let accesses = |site: Site| stacks(holds.context, site.point).iter().map(|stack| access(holds, stack, site.effect)).collect();
    let all: BTreeMap<Site, Vec<Side>> = sites.map(|site| (site, accesses(site))).gather();
    for (&site, own) in &all {
        let is_ordered = |rival| [(site, rival), (rival, site)].iter().all(|pair| totals.conflicts.get(pair) != Some(&Meeting::Unordered));
        let rivals = shared.conflicts(site).rivals.iter().filter(|rival| all.contains_key(rival));
        let rivals: BTreeSet<(bool, Site)> = rivals.map(|&rival| (is_ordered(rival), rival)).gather();
        for (is_ordered, rival) in rivals.into_iter().take(MOST_RIVALS) {
            let other = all[&rival].iter().min_by_key(|other| other.held.len()).expect("an access has a stack");
            let excludes = |hold: &Hold| other.held.iter().any(|its| its.mutex == hold.mutex && !(its.is_shared && hold.is_shared));
            let is_excluded = |one: &Side| one.held.iter().any(excludes);
            // If no stack explains a race, it is under two mutexes of one name.
            let is_locked = |one: &Side| is_ordered || (is_excluded(one) && !own.iter().all(is_excluded));
            found.extend(own.iter().map(|one| Conflict { accesses: [one.clone(), other.clone()], is_locked: is_locked(one) }));
        }
    }
    let (races, others): (Vec<Conflict>, _) = found.into_iter().partition(Conflict::is_race);
    [races, others].concat()
}

/// Each outermost first.
fn stacks(context: &Context<'_>, point: Point) -> Vec<Vec<Point>> {
    let (mut found, mut pending) = (Vec::new(), VecDeque::from([vec![point]]));
    while let Some(stack) = pending.pop_front() {
        let calls = context.execution.callers(stack[0].0).iter().filter(|call| stack.iter().all(|frame| frame.0 != call.0));
        let room = if stack.len() == 1 { usize::MAX } else { MOST_STACKS.saturating_sub(found.len() + pending.len()).max(1) };
        let longer = Vec::from_iter(calls.take(room).map(|&call| [&[call], &stack[..]].concat()));
        found.extend((longer.is_empty() || context.execution.is_called_from_outside(stack[0].0)).then_some(stack));
        pending.extend(longer);
    }
    found
}

fn access(holds: &Holds<'_>, stack: &[Point], effect: Effect) -> Side {
    let (code, mut held) = (&holds.context.code, Vec::new());
    let sites = |points: &[Point]| Vec::from_iter(points.iter().filter_map(|&point| code.node(point).site));
    for (depth, &frame) in stack.iter().enumerate() {
        for (since, mutex) in holds.at(frame).filter(|(since, _)| code.node((frame.0, *since)).site.is_some()) {
            let does = |point: Point, operation: Operation| holds.steps(point).iter().any(|step| step.0 == operation);
            let releases = |&point: &Point| {
                holds.at(point).any(|hold| hold.0 == *since)
                    && holds.steps(point).iter().any(|(operation, own)| *operation == Operation::Unlock && own.name == mutex.name)
            };
            held.push(Hold {
                mutex: fnv1a(format!("{:?}", mutex.name).as_bytes()),
                is_shared: does((frame.0, *since), Operation::Share),
                stack: sites(&[&stack[..depth], &[(frame.0, *since)]].concat()),
                releases: sites(&Vec::from_iter(code.points(frame.0).filter(releases))),
            });
        }
    }
    Side { stack: sites(stack), effect, held }
}

/// `builders` are the functions that were seen to initialize an object.
fn cause(scope: &Scope<'_>, all: &[Conflict], builders: &BTreeSet<FunctionId>, witness: &StoredWitness, plan: &Plan) -> Cause {
    let conflicts = Vec::from_iter(all.iter().filter(|conflict| conflict.sites().all(|site| witness.data.contains(&site))).cloned());
    let frames: BTreeSet<SiteKey> = conflicts.iter().flat_map(|own| &own.accesses).flat_map(|access| &access.stack).copied().gather();
    let (code, mut regions, mut siblings) = (&scope.context.code, BTreeSet::new(), BTreeSet::new());
    for party in &witness.parties {
        let Some(first @ (function, _)) = party.sites.first().and_then(|&site| code.point(site)) else { continue };
        let pairs = pairs(scope, function, party, plan);
        if !party.sites.is_disjoint(&frames) || (frames.is_empty() && !party.is_sibling) {
            let is_lone = |site: &&SiteKey| pairs.iter().all(|pair| pair.from != **site && pair.to != **site);
            let lone = party.sites.iter().filter(is_lone).filter(|site| frames.is_empty() || frames.contains(site));
            regions.extend(lone.map(|&site| Region { from: site, to: site, iterates: false }).chain(pairs.iter().copied()));
        } else if scope.holds.is_likely_concurrent(first) && !builders.contains(&function) {
            siblings.extend(pairs);
        }
    }
    let copied = plan.locks.iter().flat_map(|lock| lock.copies()).filter(|name| witness.scratch.contains(name));
    Cause { conflicts, regions: Vec::from_iter(regions), siblings: Vec::from_iter(siblings), copied: copied.cloned().collect() }
}

/// Those of a party that the plan enforces.
fn pairs(scope: &Scope<'_>, function: FunctionId, party: &StoredParty, plan: &Plan) -> Vec<Region> {
    let (code, own) = (&scope.context.code, scope.context.code.program.function(function));
    let pairs = plan.of_class(Class::Repair).flat_map(|lock| &lock.pairs).filter(|pair| party.at_fault && pair.function == own.key);
    let regions = pairs.filter_map(|pair| {
        let [from, to] = [pair.head, pair.tail].map(|node| own.nodes.get(node.index())?.site.filter(|site| party.sites.contains(site)));
        let goes_back = pair.tail <= pair.head && !scope.workers.contains(function);
        Some(Region { from: from?, to: to?, iterates: goes_back && code.loop_around(function, pair.head, pair.tail).is_some() })
    });
    regions.collect()
}
