//! Pairs across variables. Two accesses that follow each other closely are one unit if:
//!
//! - another thread co-accesses the same two variables and conflicts on both, so that an interleaving is not serializable (Vaziri, Tip
//!   and Dolby, "Associating Synchronization Constraints with Data in an Object-Oriented Language");
//! - the first frees an object and the second replaces a shared pointer; or
//! - the first loads a pointer that is replaced in this way, and the second goes through it.
//!
//! Variables may be globals, fields of any type, atomics or containers.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::{NodeId, VariableId};
use model::operation::Effect;
use model::plan::Risk;
use predictor::ordered::Arrange;

use super::candidate::{Candidate, Unit};
use super::jobs::is_straight;
use super::ruled::are_correlated;
use crate::context::Context;
use crate::observed::code::Site;
use crate::observed::totals::{Counts, Frontier, Pair};
use crate::regions::refusal::Refusal;
use crate::regions::region::{Region, Span};

/// How some code uses two variables.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Use {
    writes: [bool; 2],
    /// Whether it relies on a consistent view: it has both in one critical section, or only reads them.
    observes: bool,
}

type Uses = BTreeMap<[VariableId; 2], BTreeSet<Use>>;

/// The candidates across variables. `known` are those on one address.
pub(super) fn links(context: &Context<'_>, known: &[Candidate]) -> Vec<Candidate> {
    let is_forward = |Frontier { function, head, tail }| context.code.flow(function).rank(head) < context.code.flow(function).rank(tail);
    let observed = context.totals.links.iter().filter(|(pair, (counts, _))| is_frequent(context, pair, counts));
    let observed = observed.filter(|(pair, _)| context.execution.at((pair.frontier.function, pair.frontier.head)).threaded);
    let mut regions: BTreeMap<Frontier, Option<Region>> = BTreeMap::new();
    let (mut uses, mut owners) = (Uses::new(), BTreeSet::new());
    for (pair, (counts, _)) in observed.clone().filter(|(pair, _)| is_forward(pair.frontier)) {
        for [x, y] in variables(context, pair) {
            let used = use_of(context, pair, [x, y], counts);
            uses.entry([x, y]).or_default().insert(used);
            uses.entry([y, x]).or_default().insert(Use { writes: [used.writes[1], used.writes[0]], ..used });
        }
        owners.extend(
            [(pair.first, pair.second), (pair.second, pair.first)].into_iter().flat_map(|(free, store)| replaced(context, free, store)),
        );
    }
    // A smart pointer or container frees and replaces in one call.
    for free in context.totals.sites.keys().filter(|site| site.effect == Effect::Free) {
        owners.extend(replaced(context, *free, Site { effect: Effect::Write, ..*free }));
    }
    let mut found: BTreeMap<Frontier, Candidate> = BTreeMap::new();
    for (pair, (counts, dereferences)) in observed {
        let head = (pair.frontier.function, pair.frontier.head);
        let borrowed: Vec<VariableId> = conflicted(context, pair.first).filter(|id| *dereferences && owners.contains(id)).collect();
        let mut meant: Vec<VariableId> =
            replaced(context, pair.first, pair.second).filter(|_| context.code.frees(pair.first.point)).collect();
        if borrowed.is_empty() && meant.is_empty() && variables(context, pair).next().is_none() {
            continue;
        }
        let Some(region) = regions.entry(pair.frontier).or_insert_with(|| Region::of(context, pair.frontier, Span::OneUnit).ok()) else {
            continue;
        };
        // A thread that takes the object out owns it.
        let is_taken = |id: &VariableId| region.points().any(|point| context.shared.get(*id).writers.contains(&point));
        meant.extend(borrowed.into_iter().filter(|id| !is_taken(id)));
        for both in variables(context, pair) {
            let own = use_of(context, pair, both, counts);
            let mut rivals =
                uses.get(&both).into_iter().flatten().filter(|rival| (0..2).all(|n| own.writes[n] || rival.writes[n])).peekable();
            let races = [pair.first, pair.second].into_iter().any(|site| context.shared.conflicts(site).races());
            let only_checks = !context.shared.get(both[0]).writers.contains(&head);
            // Without a race, a mutex in common is the sign that two variables belong together.
            let is_related = shares_mutex(context, pair) && (only_checks || is_straight(context, region));
            let is_unit = races || own.observes || is_related;
            if are_correlated(context, both)
                || (races && both[0] == both[1])
                || (is_unit && rivals.peek().is_some())
                || rivals.any(|rival| rival.observes)
            {
                meant.extend(both);
            }
        }
        let mut alone = Candidate::new(Unit::Link, pair.frontier);
        alone.add(context, [pair.first, pair.second], &meant, counts);
        let is_guaranteed = counts.is_locked() && alone.has_locked_rivals(context);
        if !meant.is_empty() && !is_guaranteed {
            let new = || Candidate { region: Ok(region.clone()), ..Candidate::new(Unit::Link, pair.frontier) };
            found.entry(pair.frontier).or_insert_with(new).add(context, [pair.first, pair.second], &meant, counts);
        }
    }
    without_redundant(context, found, known)
}

fn conflicted<'c>(context: &'c Context<'_>, site: Site) -> impl Iterator<Item = VariableId> + 'c {
    context.shared.of_site(site).iter().copied().filter(|&id| context.shared.get(id).conflicted)
}

fn variables<'c>(context: &'c Context<'_>, pair: &'c Pair) -> impl Iterator<Item = [VariableId; 2]> + 'c {
    conflicted(context, pair.first).flat_map(move |x| conflicted(context, pair.second).map(move |y| [x, y]))
}

fn is_frequent(context: &Context<'_>, pair: &Pair, counts: &Counts) -> bool {
    let [a, b] = [pair.first, pair.second].map(|site| context.execution.at(site.point).count);
    counts.seen >= context.options.set_support && a.min(b) * 100.0 >= a.max(b) * context.options.set_confidence as f64
}

fn use_of(context: &Context<'_>, pair: &Pair, both: [VariableId; 2], counts: &Counts) -> Use {
    let function = pair.frontier.function;
    let is_written =
        |id: VariableId| context.shared.get(id).writers.range((function, NodeId(0))..=(function, NodeId(u32::MAX))).next().is_some();
    Use {
        // The recorder links the first access of an update, which is its load.
        writes: [(pair.first, both[0], pair.frontier.head), (pair.second, both[1], pair.frontier.tail)]
            .map(|(site, id, end)| site.effect.writes() || context.shared.get(id).writers.contains(&(function, end))),
        observes: counts.is_locked() || !both.into_iter().any(is_written),
    }
}

/// The variables whose pointers a store replaces, if the other site frees.
fn replaced<'c>(context: &'c Context<'_>, free: Site, store: Site) -> impl Iterator<Item = VariableId> + 'c {
    let holds_pointer = context.code.node(store.point).accesses().iter().all(|access| access.bytes.is_none_or(|bytes| bytes >= 8));
    let replaces = free.effect == Effect::Free && matches!(store.effect, Effect::Write | Effect::AtomicWrite) && holds_pointer;
    conflicted(context, store).filter(move |_| replaces)
}

fn shares_mutex(context: &Context<'_>, pair: &Pair) -> bool {
    let locks = |site: Site| context.totals.sites.get(&site).and_then(|seen| seen.locks.as_ref());
    locks(pair.first).zip(locks(pair.second)).is_some_and(|(a, b)| !a.is_disjoint(b))
}

/// Leaves out the links that shorter pairs imply, and those that would undo an excuse.
fn without_redundant(context: &Context<'_>, found: BTreeMap<Frontier, Candidate>, known: &[Candidate]) -> Vec<Candidate> {
    let mut covered: BTreeMap<Frontier, BTreeSet<VariableId>> = BTreeMap::new();
    for candidate in known.iter().filter(|candidate| candidate.unit == Unit::Address && candidate.region.is_ok()) {
        // Two pairs on two variables do not make one lock of them.
        covered.entry(candidate.frontier).or_insert_with(|| candidate.variables.clone());
    }
    let excused: Vec<Frontier> = known
        .iter()
        .filter(|known| matches!(known.region, Err(Refusal::Excused(_) | Refusal::SpansJob)))
        .map(|known| known.frontier)
        .collect();
    let mut found: Vec<Candidate> = found.into_values().collect();
    found.arrange_by_key(|candidate| candidate.region.as_ref().map_or(0, |region| region.interior.len()));
    found.retain(|candidate| {
        let (frontier @ Frontier { function, head, tail }, Ok(region)) = (candidate.frontier, &candidate.region) else { return false };
        let flow = context.code.flow(function);
        let overlaps = |other: &Frontier| {
            other.function == function && flow.rank(other.head) < flow.rank(tail) && flow.rank(head) < flow.rank(other.tail)
        };
        if covered.get(&frontier).is_some_and(|same| candidate.variables.is_subset(same)) {
            return false;
        }
        if candidate.ends(context).is_some_and(|ends| context.options.implicated.contains(&ends)) {
            return true;
        }
        if candidate.risk != Risk::Race && excused.iter().any(overlaps) {
            return false;
        }
        let is_implied_by = |middle: NodeId| {
            let halves = covered.get(&Frontier { tail: middle, ..frontier }).zip(covered.get(&Frontier { head: middle, ..frontier }));
            let is_one_lock =
                halves.is_some_and(|(a, b)| !a.is_disjoint(b) && candidate.variables.iter().all(|id| a.contains(id) || b.contains(id)));
            is_one_lock && flow.between(head, tail, &region.ends_at.iter().copied().chain([middle]).collect()).is_none()
        };
        let is_new = !region.interior.iter().any(is_implied_by);
        covered.insert(frontier, candidate.variables.clone());
        is_new
    });
    found
}
