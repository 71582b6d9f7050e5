//! Spends one time budget on the whole program: by risk first, and within a risk class on the cheapest pairs first.
//!
//! If locking everything by type, in a certified order, costs next to nothing, that is the plan. Otherwise split critical sections
//! reserve their own mutex, other pairs lock by type or by object, whichever is cheaper, and the order is repaired with what is left
//! after each risk class.

use std::collections::{BTreeMap, BTreeSet};

use model::external::Blocking;
use model::ids::{NodeId, VariableId};
use model::program::Callee;
use model::repair::Risk;

use super::group::{Group, Keys, Purse, Rivals, extra_cost};
use super::order::{Nesting, Paths};
use crate::calls::program_lock::ProgramLocks;
use crate::context::Context;
use crate::observed::code::{Point, Site};
use crate::options::{DEFAULT_OVERHEAD, UNNOTICED_NS};
use crate::pairs::candidate::{Candidate, Refusal, Region, Unit};

/// What pairs without a data race may always cost a run, in nanoseconds. It is less than for races, since any program has many of them.
const TRIFLE_NS: f64 = 700_000.0;

/// The share of a class's budget that is kept for the lock order.
const FOR_ORDER: f64 = 0.25;

/// The nanoseconds of a run that may be spent when a risk class is done. Weaker evidence leaves a margin for what the model does not see.
fn limit(context: &Context<'_>, risk: Risk) -> f64 {
    let (percent, baseline) = (context.options.max_overhead, context.execution.cpu_ns);
    // The processes of one run share its minimum, or a suite of many short tests would have no budget to keep.
    let share = |share: f64, least: f64| percent * (share * baseline / 100.0).max(least / DEFAULT_OVERHEAD / context.execution.processes);
    match risk {
        Risk::Required | Risk::Implicated => f64::MAX,
        Risk::Race => share(1.0, UNNOTICED_NS),
        Risk::Opportunity => share(0.5, TRIFLE_NS),
        Risk::UnrunWrite => share(0.1, TRIFLE_NS),
    }
}

/// The locks so far.
#[derive(Default)]
struct Locks {
    groups: Vec<Group>,
    /// The lock of each variable, apart for those that are keyed by mutex.
    of_variable: BTreeMap<(VariableId, bool), usize>,
}

/// Chooses the locks, in lock order, and refuses the candidates that are over budget. Also returns the calls that the order covers.
pub(crate) fn select<'a>(
    context: &'a Context<'a>,
    program_locks: &'a ProgramLocks,
    candidates: &mut [Candidate],
) -> (Vec<Group>, Nesting<'a>) {
    let budget = limit(context, Risk::Race);
    if let Some(certified) = everything(context, program_locks, candidates, limit(context, Risk::UnrunWrite)) {
        return certified;
    }
    let nesting = Nesting::of(context, program_locks, Paths::Executed);
    let other_locks = context.executed_calls(
        |call| matches!(&call.callee, Callee::Direct(name) if name.starts_with("pthread_rwlock") || name.starts_with("pthread_spin")),
    );
    let keys = |candidate: &Candidate| match crosses_mutex(context, candidate) {
        _ if candidate.unit == Unit::Constraint => Keys::Type,
        _ if splits_critical_section(context, candidate, &other_locks) => Keys::Mutex,
        true => Keys::Type,
        false => Keys::TypeOrObject,
    };
    let keys: Vec<Keys> = candidates.iter().map(keys).collect();
    let (mut groups, mut spent) = (Vec::new(), 0.0);
    for risk in Risk::ALL {
        // Pairs that cost next to nothing are not refused, even if riskier pairs have used up this class's share.
        let limit = limit(context, risk).max((spent + budget / 50.0).min(budget));
        loop {
            let (mut locks, mut purse) = (Locks::of(groups.clone()), Purse { limit: limit - FOR_ORDER * (limit - spent), spent });
            let unpaid = locks.buy(context, candidates, &keys, risk, &mut purse);
            purse.limit = limit;
            let ordered = nesting.resolve(locks.into_groups(), &mut purse);
            let futile: Vec<usize> = ordered.iter().flat_map(|group| futile(group, candidates, &keys, risk)).collect();
            futile.iter().for_each(|&n| candidates[n].region = Err(Refusal::HoistOverBudget));
            if futile.is_empty() {
                unpaid.into_iter().for_each(|(cost, n)| {
                    candidates[n].region = Err(Refusal::OverBudget(100.0 * cost / context.execution.cpu_ns.max(1.0)))
                });
                // Implicated pairs are enforced at any cost, so they leave some of the budget for the rest of their bug.
                (groups, spent) = (ordered, if risk.ignores_budget() { purse.spent.min(budget / 2.0) } else { purse.spent });
                break;
            }
        }
    }
    (groups, nesting)
}

/// Whether a region takes a mutex under which its own variables are accessed. Unless its lock is hoisted, any contention is a cycle.
fn crosses_mutex(context: &Context<'_>, candidate: &Candidate) -> bool {
    let takes_mutex = candidate.region.iter().flat_map(Region::points).any(|point| context.execution.at(point).sections > 0.0);
    takes_mutex && !candidate.counts.is_locked() && candidate.sites().any(|site| context.totals.is_locked(&site))
}

/// The candidates of one class to leave out because their lock could not be hoisted: those that need it, or all if a riskier one does.
fn futile(group: &Group, candidates: &[Candidate], keys: &[Keys], risk: Risk) -> Vec<usize> {
    let (own, riskier): (Vec<usize>, Vec<usize>) =
        group.candidates.iter().filter(|_| group.lacks_hoists).partition(|&&n| candidates[n].risk == risk);
    let harms_riskier = riskier.iter().any(|&n| keys[n] == Keys::Type);
    own.into_iter().filter(|&n| harms_riskier || keys[n] == Keys::Type).collect()
}

/// Locks for all candidates, by type and without any cycle, if they cost no more than `limit`.
fn everything<'a>(
    context: &'a Context<'a>,
    program_locks: &'a ProgramLocks,
    candidates: &[Candidate],
    limit: f64,
) -> Option<(Vec<Group>, Nesting<'a>)> {
    let (mut locks, mut purse) = (Locks::default(), Purse { limit: f64::INFINITY, spent: 0.0 });
    for n in (0..candidates.len()).filter(|&n| candidates[n].region.is_ok()) {
        let (known, more, cost) = locks.offer(context, candidates, n, Keys::Type);
        purse.spent += cost;
        if purse.spent > 4.0 * limit {
            return None;
        }
        locks.add(context, &known, more);
    }
    let nesting = Nesting::of(context, program_locks, Paths::Possible);
    let groups = nesting.resolve(locks.into_groups(), &mut purse);
    (purse.spent <= limit).then_some((groups, nesting))
}

/// Whether keeping the program's own mutex from the first access to the second makes the pair atomic.
fn splits_critical_section(context: &Context<'_>, candidate: &Candidate, other_locks: &BTreeSet<Point>) -> bool {
    let function = candidate.frontier.function;
    let has_only_mutexes = other_locks.range((function, NodeId(0))..=(function, NodeId(u32::MAX))).next().is_none();
    let is_locked = |site: &Site| context.totals.is_locked(site);
    has_only_mutexes && candidate.risk != Risk::UnrunWrite && candidate.firsts.iter().all(is_locked) && candidate.has_locked_rivals(context)
}

impl Locks {
    fn of(groups: Vec<Group>) -> Self {
        let mut locks = Self::default();
        groups.into_iter().for_each(|group| locks.push(group));
        locks
    }

    fn push(&mut self, group: Group) {
        self.of_variable.extend(group.variables.keys().map(|&id| ((id, group.keys == Keys::Mutex), self.groups.len())));
        self.groups.push(group);
    }

    fn into_groups(self) -> Vec<Group> {
        self.groups.into_iter().filter(|group| !group.candidates.is_empty()).collect()
    }

    /// Adds the candidates of one class while the purse pays. Returns the others with their costs.
    fn buy(&mut self, context: &Context<'_>, candidates: &[Candidate], keys: &[Keys], risk: Risk, purse: &mut Purse) -> Vec<(f64, usize)> {
        let class = (0..candidates.len()).filter(|&n| candidates[n].risk == risk && candidates[n].region.is_ok());
        let mut class: Vec<(f64, usize)> = class.map(|n| (self.offer(context, candidates, n, keys[n]).2, n)).collect();
        class.sort_by(|a, b| candidates[b.1].suspected.cmp(&candidates[a.1].suspected).then(a.0.total_cmp(&b.0)));
        // A pair gets cheaper once its neighbors are locked, so those that were too dear have a second turn.
        for _ in 0..2 {
            class.retain_mut(|(cost, n)| {
                let (known, more, extra) = self.offer(context, candidates, *n, keys[*n]);
                *cost = extra;
                let is_paid = purse.pay(extra);
                if is_paid {
                    self.add(context, &known, more);
                }
                !is_paid
            });
        }
        class
    }

    /// What enforcing a candidate takes: the locks that become one, what is added to them, and the extra cost.
    fn offer(&self, context: &Context<'_>, candidates: &[Candidate], n: usize, keys: Keys) -> (BTreeSet<usize>, Group, f64) {
        let (candidate, by_mutex) = (&candidates[n], keys == Keys::Mutex);
        let mut more = Group { keys, candidates: vec![n], risks: BTreeSet::from([candidate.risk]), ..Group::default() };
        let rivals = if candidate.excludes_readers(context) { Rivals::All } else { Rivals::Writers };
        let mut known = BTreeSet::new();
        for &id in &candidate.variables {
            let lock = self.of_variable.get(&(id, by_mutex)).copied();
            known.extend(lock);
            more.variables.insert(id, rivals);
            if !by_mutex && lock.is_none_or(|lock| self.groups[lock].variables[&id] < rivals) {
                let sites = context.shared.get(id).sites.iter().filter(|site| rivals == Rivals::All || site.effect.writes());
                sites.filter(|site| !blocks(context, site.point)).for_each(|&site| more.add_access(context, site));
            }
        }
        candidate.sites().filter(|site| !by_mutex || candidate.firsts.contains(site)).for_each(|site| more.add_access(context, site));
        if let Ok(region) = &candidate.region {
            more.regions.push(region.clone());
            more.add_region(context, region, |point| by_mutex || candidate.is_written_at(context, point));
        }
        let cost = extra_cost(context, &known.iter().map(|&lock| &self.groups[lock]).collect::<Vec<_>>(), &more);
        (known, more, cost)
    }

    fn add(&mut self, context: &Context<'_>, known: &BTreeSet<usize>, mut group: Group) {
        known.iter().for_each(|&lock| group.absorb(context, std::mem::take(&mut self.groups[lock])));
        self.push(group);
    }
}

/// Whether a rival access is a call that waits, or input or output of unknown duration: a lock around it would stall the others.
fn blocks(context: &Context<'_>, point: Point) -> bool {
    let node = context.execution.at(point);
    node.waits >= 0.5
        || (!node.ran && context.code.call(point).is_some_and(|call| matches!(call.blocking, Some(Blocking::Peer | Blocking::Descriptor))))
}
