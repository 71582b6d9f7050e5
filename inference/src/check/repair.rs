//! Checks a plan in which each lock lists the accesses that it protects, and classifies each pair as certified or guarded (its *tier*).
//!
//! Every pair must be covered, every listed access protected, and every exit must release. A possible wait, an upgrade or a cycle is
//! no violation here: it makes the pairs guarded, and only a plan that calls them certified is wrong.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use model::certificate::{Certificate, Finding, LockTitle, Part, Unordered};
use model::ids::{FunctionKey, LockId, NodeId};
use model::order::Role;
use model::pair::Mode;
use model::plan::{Action, At, Class, Key, Lock, Plan, Tier};
use model::program::Program;
use predictor::ordered::{Gather, set_of};

use super::calls::{AnyLock, Effects};
use super::coverage::{Frame, misplaced, pair_is_covered};
use super::early::Early;
use super::keyed::entangled;
use super::machine::{AllOperations, Operations, arriving, by_function, operations};
use super::order::{Order, nested, order};
use super::verdict::{certificate, rung, title};

/// What can end a hold of one lock early.
#[derive(Default)]
struct Hazards {
    /// Pairs, by their place in the lock, whose region may wait.
    waiting: BTreeSet<usize>,
    upgrades: bool,
    /// Whether it is held over a call of one of the program's functions, or of a mutex.
    nests: bool,
}

/// The certificate, and the tier that each pair of each lock deserves, in the plan's order.
///
/// A cycle through a precaution ends that precaution's hold, so repairs get their tiers among themselves.
#[must_use]
pub fn judge_plan(program: &Program, plan: &Plan) -> (Certificate, Vec<Tier>) {
    let effects = Effects::of(program, &AllOperations::new(), &[]);
    let judge = |plan: &Plan| judge_with(program, plan, &effects);
    if plan.of_class(Class::Repair).next().is_none() || plan.of_class(Class::Precaution).next().is_none() {
        return judge(plan);
    }
    let mut all = plan.clone();
    let repairs = all.locks.iter_mut().filter(|lock| lock.class == Class::Repair);
    repairs.flat_map(|lock| &mut lock.pairs).for_each(|pair| pair.tier = Tier::Guarded);
    let ((mut certificate, tiers), (alone, tiers_alone)) = rayon::join(|| judge(&all), || judge(&plan.repairs()));
    let more: Vec<Finding> = alone.wrong.into_iter().filter(|finding| !certificate.wrong.contains(finding)).collect();
    certificate.wrong.extend(more);
    certificate.checked = certificate.wrong.is_empty();
    let classes = plan.locks.iter().flat_map(|lock| lock.pairs.iter().map(|_| lock.class));
    let tiers =
        classes.zip(tiers.into_iter().zip(tiers_alone)).map(|(class, (tier, alone))| if class == Class::Repair { alone } else { tier });
    (certificate, tiers.collect())
}

fn judge_with(program: &Program, plan: &Plan, effects: &Effects) -> (Certificate, Vec<Tier>) {
    let all = operations(plan);
    let mut typed = all.clone();
    typed.retain(|(lock, _), _| plan.locks.get(lock.index()).is_some_and(|lock| lock.by == Key::Type));
    let effects = effects.with(program, &typed);
    // A lock lists its accesses here, so none is excused as early.
    let early = Early::default();
    let is_certified = |id: LockId| plan.lock(id).is_some_and(|lock| lock.pairs.iter().any(|pair| pair.tier == Tier::Certified));
    let order = order(program, &by_function(&typed), &effects, &is_certified);
    let keys: BTreeMap<FunctionKey, usize> = program.functions.iter().enumerate().map(|(f, function)| (function.key, f)).gather();
    let entangled = entangled(program, plan, &all, &effects);
    let (nothing, places) = (Operations::default(), BTreeSet::new());
    let (mut wrong, mut tiers) = (Vec::new(), Vec::new());
    for lock in &plan.locks {
        let (mut hazards, in_calls) = (Hazards::default(), OnceCell::new());
        wrong.extend(broken_order(lock));
        if lock.by == Key::Type && lock.address.is_some() {
            let text = format!("{}: only a lock with by = \"mutex\" or \"object\" can have an address", lock.id);
            wrong.push(Finding { text, lock: Some(lock.id), part: Part::Whole });
        }
        for key in functions_of(lock) {
            let Some(&index) = keys.get(&key).filter(|&&index| program.functions[index].refused.is_none()) else {
                let text = format!("{} names {key}, which is not a function of the program that can be instrumented", lock.id);
                wrong.push(Finding { text, lock: Some(lock.id), part: Part::Whole });
                continue;
            };
            let (function, operations) = (&program.functions[index], all.get(&(lock.id, key)).unwrap_or(&nothing));
            let frame = Frame { index, function, lock, places: &places, operations, effects: &effects, early: &early, in_calls: &in_calls };
            wrong.extend(violations(&frame, &mut hazards));
            find_hazards(&frame, &mut hazards);
        }
        // An injected order's wait ends holds like any other.
        let mut awaits = plan.locks.iter().flat_map(|order| &order.order).filter(|point| point.role.is_wait());
        if awaits.any(|point| hazards.nests || functions_of(lock).contains(&point.function)) {
            hazards.waiting.extend(0..lock.pairs.len());
        }
        let is_ordered = !hazards.upgrades && !is_on_cycle(&order, lock.id) && !entangled.contains(&lock.id);
        for (n, pair) in lock.pairs.iter().enumerate() {
            let tier = if is_ordered && !hazards.waiting.contains(&n) { Tier::Certified } else { Tier::Guarded };
            if lock.enabled && pair.tier < tier {
                let text = format!(
                    "{}: the pair {} .. {} can wait or be on a lock-order cycle, so its tier must be \"guarded\"",
                    lock.id, pair.from, pair.to
                );
                wrong.push(Finding { text, lock: Some(lock.id), part: Part::Pair(pair.function, pair.head, pair.tail) });
            }
            tiers.push(tier);
        }
    }
    let own_cycles = order.rungs.iter().filter(|(_, why)| *why == Some(Unordered::Program));
    let limits =
        own_cycles.map(|(locks, why)| format!("possible deadlock, unless a gate lock covers it: {}", rung(plan, &effects, locks, *why)));
    (certificate(plan, &effects, &order, wrong, limits.collect()), tiers)
}

/// The edges of the lock-order graph: the second lock may be taken while the first is held. Keyed locks count as one lock each.
#[must_use]
pub fn lock_order(program: &Program, plan: &Plan) -> Vec<[LockTitle; 2]> {
    let all = operations(plan);
    let effects = Effects::of(program, &all, &[]);
    nested(program, &by_function(&all), &effects)
        .iter()
        .map(|(held, taken)| [held, taken].map(|lock| title(plan, &effects, lock)))
        .collect()
}

fn functions_of(lock: &Lock) -> BTreeSet<FunctionKey> {
    lock.functions().filter(|_| lock.enabled).gather()
}

/// An injected order has all roles of one kind, and is no lock as well.
fn broken_order(lock: &Lock) -> Option<Finding> {
    let roles: BTreeSet<Role> = lock.order.iter().map(|point| point.role).gather();
    let is_whole = roles == set_of([Role::Happened, Role::AwaitFirst]) || roles == set_of([Role::Expect, Role::Finished, Role::AwaitAll]);
    let text =
        format!("{}: an order needs `happened` and `await-first`, or `expect`, `finished` and `await-all`, and no operations", lock.id);
    let is_sound = roles.is_empty() || (is_whole && lock.operations.is_empty());
    (lock.enabled && !is_sound).then_some(Finding { text, lock: Some(lock.id), part: Part::Whole })
}

fn is_on_cycle(order: &Order, lock: LockId) -> bool {
    order.unexamined.contains(&AnyLock::Injected(lock)) || order.circles.keys().any(|((held, _), _)| *held == AnyLock::Injected(lock))
}

fn violations(frame @ Frame { lock, .. }: &Frame<'_>, hazards: &mut Hazards) -> BTreeSet<Finding> {
    // The accesses of a lock that only keeps mutexes need no scope of their own.
    let only_keeps = lock.by == Key::Mutex && lock.address.is_none();
    let (function, arriving) = (frame.function, arriving(frame.function, frame.operations));
    let running = |at: NodeId| arriving.get(&at).into_iter().flatten().map(move |&hold| frame.operations.after(At::Before(at), hold));
    let mut found = Vec::new();
    for (at, actions) in frame.operations.iter() {
        found.extend(misplaced(frame, at, actions).map(|why| frame.says(&why, Part::Operations(function.key, at))));
    }
    for point in lock.order.iter().filter(|point| point.function == function.key) {
        found.extend(misplaced(frame, point.at, &[]).map(|why| frame.says(&why, Part::Whole)));
    }
    for &at in arriving.keys().filter(|&&at| function.node(at).successors.is_empty() && running(at).any(|hold| hold.is_some())) {
        found.push(frame.says(&format!("still held when the function exits at {at}"), frame.at(at)));
    }
    for access in lock.accesses.iter().filter(|access| access.function == function.key) {
        let (at, need) = (access.node, if access.rw.writes() { Mode::X } else { Mode::R });
        if function.nodes.get(at.index()).is_none_or(|node| node.site.is_none()) {
            found.push(frame.says(&format!("there is no access at {at}"), Part::Whole));
        } else if !only_keeps && running(at).any(|hold| hold.is_none_or(|(_, mode)| mode < need)) {
            found.push(frame.says(&format!("the access at {at} is not protected by {need}"), frame.at(at)));
        }
    }
    for (n, pair) in lock.pairs.iter().enumerate().filter(|(_, pair)| pair.function == function.key) {
        let region = pair_is_covered(frame, pair, &arriving, |node| pair.ends_at.contains(&node), &mut found);
        if region.into_iter().any(|at| frame.effects.may_wait(frame.index, at, function.node(at))) {
            hazards.waiting.insert(n);
        }
    }
    found.into_iter().gather()
}

fn find_hazards(frame: &Frame<'_>, hazards: &mut Hazards) {
    for (at, holds) in arriving(frame.function, frame.operations) {
        let targets = frame.effects.targets(frame.index, at);
        let strengthens = frame.operations.at(At::Before(at)).iter().any(|action| matches!(action, Action::Acquire(Mode::U | Mode::X, _)));
        for hold in holds {
            let Some((_, mode)) = frame.operations.after(At::Before(at), hold) else { continue };
            hazards.upgrades |= strengthens && matches!(hold, Some((_, Mode::R)));
            hazards.upgrades |= mode == Mode::R && frame.strongest(targets) > Some(Mode::R);
            let takes_mutex = frame.effects.takes(frame.function.node(at)).next().is_some();
            hazards.nests |= takes_mutex || !targets.is_empty();
        }
    }
}
