//! Limits the overhead of locks. A variable whose lock operations would run in the profile's innermost loops is left unprotected and
//! reported, rather than making the program several times slower.
//!
//! The number of lock operations is compared with the number of recorded accesses in the same runs. No clock is needed, since an access
//! takes about a nanosecond and a lock operation a few. Not modeled: contention, and savings from moving an acquisition out of a loop.

use std::collections::BTreeMap;

use model::ids::VariableId;
use model::pair::Atomicity;
use predictor::ordered::Gather;

use super::pair::Admission;
use crate::config::Budget;
use crate::paper::facts::Facts;

/// Refuses the pairs of variables that are over budget. Returns a line about each.
pub(crate) fn enforce(facts: &Facts<'_>, budget: Budget, admission: &mut Admission) -> Vec<String> {
    let all: u64 = facts.evidence.sites.values().map(|site| site.seen).sum();
    let runs = u64::from(facts.evidence.runs.max(1));
    let costs = costs(facts, admission);
    let hot: BTreeMap<VariableId, u64> =
        costs.into_iter().filter(|&(_, cost)| cost > budget.free * runs && cost * 1000 > all * budget.per_mille).gather();
    let share = |cost: u64| (cost * 100).checked_div(all).unwrap_or_default();
    let why = |cost: u64| format!("its lock would be over budget: {} operations a run, {} % of all accesses", cost / runs, share(cost));
    let refused = Vec::from_iter(admission.pairs.iter().filter_map(|pair| Some((pair.clone(), why(*hot.get(&pair.variable)?)))));
    admission.give_up(facts, &refused);
    let finding = |(&variable, &cost): (&VariableId, &u64)| {
        let (name, times, share) = (facts.variables.get(variable), cost / runs, share(cost));
        format!("{name} stays unprotected: its lock would be taken {times} times a run, at {share} % of all accesses (--budget)")
    };
    hot.iter().map(finding).collect()
}

/// Operations that the lock of each variable with admitted pairs would need, as often as its sites ran.
fn costs(facts: &Facts<'_>, admission: &Admission) -> BTreeMap<VariableId, u64> {
    let mut costs: BTreeMap<VariableId, u64> = BTreeMap::new();
    let mut exclusive: BTreeMap<VariableId, bool> = BTreeMap::new();
    for pair in &admission.pairs {
        *costs.entry(pair.variable).or_default() += pair.seen;
        *exclusive.entry(pair.variable).or_default() |= pair.atomicity == Atomicity::Exclusive;
    }
    // Single accesses: writes always, reads where something excludes them (Weeratunge et al., section 7).
    for (&site, evidence) in &facts.evidence.sites {
        for &variable in facts.variables.of_site(site).iter() {
            if exclusive.get(&variable).is_some_and(|&excludes_reads| excludes_reads || evidence.rw.writes()) {
                *costs.entry(variable).or_default() += evidence.seen;
            }
        }
    }
    costs
}
