//! The first lines of a plan's summary: what repairs always protect, what precautions cover while they are cheap, and what is
//! unprotected.
//!
//! It gives no percentage of protected pairs, because most atomic pairs inferred for a large program are speculative.

use std::collections::BTreeMap;

use driver::wording::{counted, data_name};
use model::evidence::Evidence;
use model::ids::LockId;
use model::plan::{Class, Lock, PLAN_SCHEMA, Plan, Risk};

use super::summary::Rank;

/// Where repairs may not hold (`driver::harden::limits`).
pub(crate) type Limits = [(LockId, String)];

/// `failures` are those that the plan's constraints were made against.
pub(super) fn gains(failures: &[String], plan: &Plan, limits: &Limits) -> Vec<(Rank, String)> {
    // Earlier schemas may name no risk for any pair.
    let known = |risk: Option<Risk>| risk.or((plan.schema < PLAN_SCHEMA).then_some(Risk::Opportunity));
    // A global that has no mutex at all is not locked inconsistently.
    let unfaulted = |lock: &Lock| {
        lock.evidence.first().copied().is_some_and(|strongest| strongest >= Evidence::StaticState).then_some(Risk::Opportunity)
    };
    // A precaution has such a risk if it excludes a result that may be right.
    let shown = |lock: &Lock, risk: Risk| if lock.class == Class::Precaution && risk.ignores_budget() { Risk::Opportunity } else { risk };
    let of_locks = |locks: Vec<&Lock>| {
        by_evidence(locks.into_iter().flat_map(|lock| {
            let regions = one_per_region(&lock.pairs, |pair| ([&pair.from, &pair.to], pair.risk));
            regions.into_iter().map(move |pair| known(pair.risk).or(unfaulted(lock)).map(|risk| shown(lock, risk)))
        }))
    };
    let (limited, firm): (Vec<&Lock>, _) = plan.of_class(Class::Repair).partition(|lock| limits.iter().any(|(id, _)| *id == lock.id));
    let is_limited = limited.iter().flat_map(|lock| &lock.pairs).any(|pair| pair.risk.is_none_or(Risk::ignores_budget));
    let (limited, caveat) = (of_locks(limited), if is_limited { ", within the limits below" } else { "" });
    let mut lines = Vec::from_iter(failures.iter().map(|failure| (Rank::Warning, format!("repaired: {failure}{caveat}"))));
    let orders = plan.of_class(Class::Repair).filter(|lock| !lock.order.is_empty()).count();
    let mut always = of_locks(firm);
    always.extend((orders > 0).then(|| counted(orders, "order")));
    let refused = one_per_region(&plan.refused, |pair| ([&pair.from, &pair.to], pair.risk));
    let (precautions, refused) =
        (of_locks(plan.of_class(Class::Precaution).collect()), by_evidence(refused.iter().map(|pair| known(pair.risk))));
    // A repair of memory orders alone needs no pair.
    if always.is_empty() && limited.is_empty() && precautions.is_empty() && plan.memory_orders.is_empty() {
        let why = if refused.is_empty() {
            ": the profile shows no pair of accesses in this file that another thread could interleave"
        } else {
            ""
        };
        lines.push((Rank::Result, format!("NOTHING IS PROTECTED{why}")));
    }
    let classes = [
        (Rank::Remark, "locked under any load", always),
        (Rank::Remark, "locked within the limits below", limited),
        (Rank::Remark, "covered only by precautions, which can pause", precautions),
        (Rank::Warning, "not protected", refused),
    ];
    let classes = classes.into_iter().filter(|(.., parts)| !parts.is_empty());
    lines.extend(classes.map(|(rank, title, parts)| (rank, format!("{title}: {}", parts.join(", ")))));
    lines.extend(limit_lines(plan, limits).into_iter().map(|line| (Rank::Warning, line)));
    lines
}

pub(super) fn limit_lines(plan: &Plan, limits: &Limits) -> Vec<String> {
    limits.iter().map(|(lock, words)| format!("limit: {lock} ({}) {words}", data_name(&plan.locks[lock.index()].variable))).collect()
}

/// For each range of source lines, the pair with the strongest evidence. `key` gives a pair's lines and its risk.
pub(super) fn one_per_region<P>(pairs: &[P], key: fn(&P) -> ([&String; 2], Option<Risk>)) -> Vec<&P> {
    // Inconsistent locking has no risk, and ranks just below a data race.
    let rank = |pair: &P| key(pair).1.map_or((Risk::Race, true), |risk| (risk, false));
    let (mut places, mut regions) = (BTreeMap::new(), Vec::new());
    for pair in pairs {
        let place = *places.entry(key(pair).0).or_insert(regions.len());
        match regions.get_mut(place) {
            Some(known) => *known = std::cmp::min_by_key(*known, pair, |own| rank(own)),
            None => regions.push(pair),
        }
    }
    regions
}

/// Counts regions by their evidence.
fn by_evidence(risks: impl Iterator<Item = Option<Risk>>) -> Vec<String> {
    let [mut failing, mut racing, mut unlike, mut others] = [0_usize; 4];
    for risk in risks {
        *match risk {
            Some(Risk::Required | Risk::Implicated) => &mut failing,
            Some(Risk::Race) => &mut racing,
            None => &mut unlike,
            _ => &mut others,
        } += 1;
    }
    let kinds = [
        (failing, " with a failure or a [[require]] entry"),
        (racing, " with a data race"),
        (unlike, " with inconsistent locking"),
        (others, " with no known fault"),
    ];
    kinds.into_iter().filter(|(count, _)| *count > 0).map(|(count, kind)| counted(count, "region") + kind).collect()
}

#[cfg(test)]
mod tests;
