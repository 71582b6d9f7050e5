//! From the chosen locks to the plan, with every candidate either enforced or refused.

use std::collections::{BTreeMap, BTreeSet};

use model::evidence::Evidence;
use model::ids::{LockId, VariableId};
use model::pair::{Atomicity, Rw};
use model::plan::{Class, Key, Lock, LockedAccess, Mechanism, PLAN_SCHEMA, Pair, Plan, Refused, Risk, Share, Tier, Use};
use predictor::ordered::{Arrange, Gather};

use super::orders::order;
use crate::context::Context;
use crate::locks::select::{Chosen, Selection};
use crate::mechanism::cost::INTERPOSED_NS;
use crate::mechanism::group::Group;
use crate::place::actions::{Labels, operations_of};
use crate::policy::MOST_USES;
use crate::regions::refusal::Refusal;
use crate::regions::region::Region;
use crate::sources::pairs::candidate::{Candidate, Unit};
use crate::sources::pairs::verdict::unexplained_failures;

/// A lock's name lists so many of its variables.
const NAMED: usize = 4;

/// The plan. All pairs are guarded until the checker has certified them.
pub(crate) fn plan(context: &Context<'_>, locks: &[Chosen], candidates: &[Candidate], build: &str) -> Plan {
    let program = context.code.program;
    let mut labels = Labels::default();
    let lock = |(n, Chosen { group, placements, mechanism, .. }): (usize, &Chosen)| {
        let mut operations: Vec<_> =
            placements.iter().flat_map(|(&f, placement)| operations_of(program.function(f), placement, &mut labels)).collect();
        operations.arrange_by(Ord::cmp);
        let mut own: Vec<(&Candidate, bool)> = group.candidates.iter().map(|n| (&candidates[*n], group.enclosed.contains(n))).collect();
        own.arrange_by_key(|(candidate, _)| (candidate.risk, candidate.frontier));
        // The program's mutex keeps these atomic, once the others take it.
        let pair = |(candidate, is_enclosed)| {
            pair(context, candidate).map(|pair| if is_enclosed { Pair { atomicity: Atomicity::None, ..pair } } else { pair })
        };
        let accesses = group.usage.iter().filter(|(_, usage)| usage.accesses).map(|(&(function, node), usage)| LockedAccess {
            function: program.function(function).key,
            node,
            rw: if usage.writes { Rw::Write } else { Rw::Read },
        });
        Lock {
            id: LockId::new(n),
            enabled: true,
            class: group.class(),
            evidence: group.evidence.clone(),
            mechanism: *mechanism,
            address: group.address.clone(),
            copied: group.data.scratch.iter().flatten().filter(|_| *mechanism == Mechanism::Copies).cloned().collect(),
            restarts: group.data.is_seldom_written && group.key == Key::Type,
            followed: BTreeSet::new(),
            variable: group.data.title.clone().unwrap_or_else(|| name(context, own.iter().flat_map(|(candidate, _)| &candidate.variables))),
            by: group.key,
            resumes: !group.hoists.is_empty(),
            cost: whole(group.load.acquisitions()),
            predicted_ns: whole(if *mechanism == Mechanism::Atomic { group.load.cost_as_atomic() } else { group.cost(context) }),
            pairs: own.into_iter().filter_map(pair).collect(),
            accesses: accesses.collect(),
            uses: uses(context, group).unwrap_or_default(),
            operations,
            order: Vec::new(),
        }
    };
    let orders = context.options.constraints.iter().filter_map(|constraint| order(&context.code, constraint));
    let orders = (locks.len()..).zip(orders).map(|(n, order)| Lock { id: LockId::new(n), evidence: [Evidence::Failure].into(), ..order });
    let mut plan = Plan {
        schema: PLAN_SCHEMA,
        build: build.to_owned(),
        baseline_ns: whole(context.execution.cpu_ns),
        fixed_ns: whole(context.execution.sections * INTERPOSED_NS),
        shares: shares(candidates),
        locks: locks.iter().enumerate().map(lock).chain(orders).collect(),
        refused: refused(context, candidates),
        ..Plan::default()
    };
    let repaired = repairs(locks).flat_map(|lock| &lock.group.candidates).map(|&n| &candidates[n]);
    plan.unexplained_failures = u32::try_from(unexplained_failures(context, repaired)).unwrap_or(u32::MAX);
    plan.max_overhead = Some(context.options.max_overhead);
    plan
}

fn repairs(locks: &[Chosen]) -> impl Iterator<Item = &Chosen> {
    locks.iter().filter(|lock| lock.group.class() == Class::Repair)
}

/// What a user should know about a plan.
pub(crate) fn findings(context: &Context<'_>, Selection { locks, inversions, .. }: &Selection) -> Vec<String> {
    let is_sequential = context.totals.sites.values().all(|seen| seen.shared == 0);
    let untested = "no test runs this concurrently: no two threads used the same memory, so the profile cannot show that the code is safe";
    let deadlocks = inversions.iter().map(|points| {
        let [one, other] = points.map(|point| context.code.text(point));
        format!("possible deadlock that hardening leaves as it is: {one} and {other} take two mutexes in opposite orders")
    });
    is_sequential.then(|| untested.to_owned()).into_iter().chain(deadlocks).chain(covered_callbacks(context, locks)).collect()
}

/// A sentence for each callback that runs under a repair.
fn covered_callbacks(context: &Context<'_>, locks: &[Chosen]) -> Vec<String> {
    let points = repairs(locks).flat_map(|lock| &lock.group.regions).flat_map(Region::points);
    let places: BTreeSet<String> = points.filter(|&point| context.code.is_callback(point)).map(|point| context.code.text(point)).gather();
    places
        .into_iter()
        .map(|place| format!("a repair covers the callback at {place}, so other threads wait for whatever runs there"))
        .collect()
}

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "an estimate, clamped to what TOML can hold")]
fn whole(estimate: f64) -> u64 {
    estimate.round().clamp(0.0, 1e18) as u64
}

/// The names of the first few variables.
pub(crate) fn name<'v>(context: &Context<'_>, variables: impl IntoIterator<Item = &'v VariableId>) -> String {
    let mut seen = BTreeSet::new();
    let names: Vec<&str> =
        variables.into_iter().map(|&id| context.shared.get(id).name.as_str()).filter(|name| seen.insert(*name)).collect();
    match names.split_at_checked(NAMED) {
        Some((first, rest @ [_, ..])) => format!("{} and {} more", first.join(", "), rest.len()),
        _ => names.join(", "),
    }
}

/// The uses that can pin a precaution, the strongest of each node. A wait is evidence enough at an object, or in a split critical section.
fn uses(context: &Context<'_>, group: &Group) -> Option<Vec<Use>> {
    // A guard becomes a precaution if the passes refuse its atomic instruction or its copies.
    let can_be_pinned = group.is_guard() || group.class() == Class::Precaution && group.evidence.iter().any(|own| own.is_known_fault());
    // Threads that wait at one object have met, unless the code alone suggests that they write it.
    let is_wait_enough = group.key == Key::Object && !group.evidence.contains(&Evidence::StaticState);
    let uses = group.data.uses.as_ref().filter(|_| can_be_pinned && !is_wait_enough && !group.only_keeps())?;
    let all: BTreeMap<_, _> = uses.iter().copied().collect();
    let listed = |((function, node), does)| Use { function: context.code.program.function(function).key, node, does };
    (all.len() <= MOST_USES && all.keys().all(|point| context.code.is_open(point.0))).then(|| all.into_iter().map(listed).collect())
}

/// What a candidate accesses. The data of the discipline is no variable unless the runs shared it.
pub(crate) fn subject(context: &Context<'_>, candidate: &Candidate) -> String {
    if candidate.variables.is_empty() { "shared data".to_owned() } else { name(context, &candidate.variables) }
}

fn pair(context: &Context<'_>, candidate: &Candidate) -> Option<Pair> {
    let (region, counts) = (candidate.region.as_ref().ok()?, &candidate.counts);
    let function = candidate.frontier.function;
    Some(Pair {
        function: context.code.program.function(function).key,
        head: candidate.frontier.head,
        tail: candidate.frontier.tail,
        atomicity: if candidate.excludes_readers(context) { Atomicity::Exclusive } else { Atomicity::Read },
        tier: Tier::Guarded,
        risk: Some(candidate.risk).filter(|&risk| candidate.unit != Unit::Discipline || risk <= Risk::Race),
        seen: counts.seen,
        near: counts.near,
        threads: counts.threads,
        runs: counts.runs,
        from: context.code.text(candidate.head()),
        to: context.code.text(candidate.tail()),
        except: region.except.map(|node| format!("the wait at {}", context.code.text((function, node)))),
        ends_at: region.ends_at.clone(),
    })
}

/// The refused pairs: those over budget first, by risk.
fn refused(context: &Context<'_>, candidates: &[Candidate]) -> Vec<Refused> {
    let mut all: Vec<(&Candidate, &Refusal)> =
        candidates.iter().filter_map(|candidate| Some((candidate, candidate.region.as_ref().err()?))).collect();
    all.arrange_by_key(|(candidate, why)| (is_not_atomic(why), **why == Refusal::Waits, candidate.risk, candidate.frontier));
    let refused = |(candidate, why): (&Candidate, &Refusal)| Refused {
        risk: Some(if candidate.is_tentative { Risk::Opportunity } else { candidate.risk })
            .filter(|risk| *why != Refusal::MutexOutOfReach || risk.ignores_budget()),
        why: why.to_string(),
        variable: subject(context, candidate),
        from: context.code.text(candidate.head()),
        to: context.code.text(candidate.tail()),
        seen: candidate.counts.seen,
    };
    all.into_iter().map(refused).collect()
}

fn is_not_atomic(refusal: &Refusal) -> bool {
    matches!(refusal, Refusal::SpansIterations | Refusal::SpansJob | Refusal::Synchronizes | Refusal::Excused(_))
}

fn shares(candidates: &[Candidate]) -> Vec<Share> {
    let mut shares: BTreeMap<Risk, Share> = BTreeMap::new();
    for &Candidate { risk, ref region, .. } in candidates.iter().filter(|candidate| candidate.unit != Unit::Discipline) {
        let share = shares.entry(risk).or_insert(Share { risk, enforced: 0, over_budget: 0, waiting: 0, not_atomic: 0, other: 0 });
        *match region {
            Ok(_) => &mut share.enforced,
            Err(
                Refusal::NoBudget | Refusal::OverBudget(_) | Refusal::TooLarge | Refusal::HoistOverBudget | Refusal::OverVariableBudget(_),
            ) => &mut share.over_budget,
            Err(Refusal::Waits) => &mut share.waiting,
            Err(refusal) if is_not_atomic(refusal) => &mut share.not_atomic,
            Err(_) => &mut share.other,
        } += 1;
    }
    shares.into_values().collect()
}
