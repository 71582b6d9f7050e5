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
use crate::repair::context::Context;
use crate::repair::observed::code::{Point, Site};
use crate::repair::options::{UNNOTICED_NS, one_percent};
use crate::repair::pairs::candidate::{Candidate, Refusal};

/// The share of the budget that may be spent when a risk class is done. The rest is a margin for what the model does not see.
fn share(risk: Risk) -> f64 {
    match risk {
        Risk::Implicated | Risk::Race => 1.0,
        Risk::Opportunity => 0.5,
        Risk::UnrunWrite => 0.1,
    }
}

/// The locks so far.
#[derive(Default)]
struct Locks {
    groups: Vec<Group>,
    /// The lock of each variable, apart for those that are keyed by mutex.
    of_variable: BTreeMap<(VariableId, bool), usize>,
}

/// Chooses the locks, in lock order, and refuses the candidates that are over budget. Also says which calls the order covers.
pub(crate) fn select(context: &Context<'_>, program_locks: &ProgramLocks, candidates: &mut [Candidate]) -> (Vec<Group>, Paths) {
    let budget = context.options.max_overhead * one_percent(context.execution.cpu_ns);
    if let Some(groups) = everything(context, program_locks, candidates, budget.min(UNNOTICED_NS)) {
        return (groups, Paths::Possible);
    }
    let nesting = Nesting::of(context, program_locks, Paths::Executed);
    let other_locks = context.executed_calls(
        |call| matches!(&call.callee, Callee::Direct(name) if name.starts_with("pthread_rwlock") || name.starts_with("pthread_spin")),
    );
    let keys =
        |candidate: &Candidate| if splits_critical_section(context, candidate, &other_locks) { Keys::Mutex } else { Keys::TypeOrObject };
    let (mut locks, mut purse) = (Locks::default(), Purse { limit: 0.0, spent: 0.0 });
    for risk in Risk::ALL {
        let class = (0..candidates.len()).filter(|&n| candidates[n].risk == risk && candidates[n].region.is_ok());
        let mut class: Vec<(f64, usize)> = class.map(|n| (locks.offer(context, candidates, n, keys(&candidates[n])).2, n)).collect();
        class.sort_by(|a, b| candidates[b.1].suspected.cmp(&candidates[a.1].suspected).then(a.0.total_cmp(&b.0)));
        // Pairs that cost next to nothing are not refused, even if riskier pairs have used up this class's share.
        purse.limit = (budget * share(risk)).max(purse.spent + budget / 100.0).min(budget);
        // A pair gets cheaper once its neighbors are locked, so those that were too dear have a second turn.
        for _ in 0..2 {
            class.retain_mut(|(cost, n)| {
                let (known, more, extra) = locks.offer(context, candidates, *n, keys(&candidates[*n]));
                *cost = extra;
                let is_paid = purse.pay(extra, risk);
                if is_paid {
                    locks.add(context, &known, more);
                }
                !is_paid
            });
        }
        for (cost, n) in class {
            candidates[n].region = Err(Refusal::OverBudget(100.0 * cost / context.execution.cpu_ns.max(1.0)));
        }
        locks = Locks::of(nesting.resolve(locks.into_groups(), &mut purse));
    }
    (locks.into_groups(), Paths::Executed)
}

/// Locks for all candidates, by type and without any cycle, if they cost no more than `limit`.
fn everything(context: &Context<'_>, program_locks: &ProgramLocks, candidates: &[Candidate], limit: f64) -> Option<Vec<Group>> {
    let (mut locks, mut purse) = (Locks::default(), Purse { limit: f64::INFINITY, spent: 0.0 });
    for n in (0..candidates.len()).filter(|&n| candidates[n].region.is_ok()) {
        let (known, more, cost) = locks.offer(context, candidates, n, Keys::Type);
        purse.spent += cost;
        if purse.spent > 4.0 * limit {
            return None;
        }
        locks.add(context, &known, more);
    }
    let groups = Nesting::of(context, program_locks, Paths::Possible).resolve(locks.into_groups(), &mut purse);
    (purse.spent <= limit).then_some(groups)
}

/// Whether keeping the program's own mutex from the first access to the second makes the pair atomic.
fn splits_critical_section(context: &Context<'_>, candidate: &Candidate, other_locks: &BTreeSet<Point>) -> bool {
    let function = candidate.frontier.function;
    let has_only_mutexes = other_locks.range((function, NodeId(0))..=(function, NodeId(u32::MAX))).next().is_none();
    let is_locked =
        |site: &Site| context.totals.sites.get(site).and_then(|seen| seen.locks.as_ref()).is_some_and(|locks| !locks.is_empty());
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
