//! Fits precautions into the budgets of time and of code, with every lock on. *Guesses*, which have no known fault, must fit both.
//! The other precautions of a program must fit that of code.
//!
//! The strongest evidence comes first, then code that ran, then data that the runs shared, and then the cheapest lock. The pairs of a
//! lock that does not fit are refused, and so named.

use std::collections::BTreeMap;

use model::evidence::Evidence;
use model::plan::Key;
use predictor::ordered::Arrange;

use crate::context::Context;
use crate::mechanism::group::{Allowance, Group};
use crate::observed::code::Site;
use crate::policy::{DEFAULT_OVERHEAD, MOST_PLACES, SHARE_OF_GUESSES, SHARE_OF_PAIRS, SHORT_RUN, UNNOTICED_NS};
use crate::regions::refusal::Refusal;
use crate::sources::pairs::candidate::Candidate;

/// What a precaution with this evidence may cost. For guesses it is also the limit of their sum.
pub(super) fn allowance(Context { options, execution, .. }: &Context<'_>, evidence: Evidence) -> Allowance {
    // The longer a program has run, the better its counts show what is hot. A library's callers may use it in any way.
    let doubt = if execution.is_closed() { (SHORT_RUN / execution.events).min(1.0) } else { 1.0 };
    let unnoticed = if evidence > Evidence::HarmfulRace { doubt * SHARE_OF_GUESSES * UNNOTICED_NS } else { UNNOTICED_NS };
    // The processes of one run share its minimum, or a suite of many short tests would have no budget to keep.
    let ns = options.max_overhead * (execution.cpu_ns / 100.0).max(unnoticed / DEFAULT_OVERHEAD / execution.processes);
    Allowance { ns, limits_size: true }
}

/// Removes from some lists of locks the precautions that do not fit. The others keep their order.
pub(super) fn fit(context: &Context<'_>, lists: &mut [&mut Vec<Group>], candidates: &mut [Candidate]) {
    let all = lists.iter_mut().flat_map(|list| list.iter_mut()).map(|group| (is_guess(context, group), group));
    let mut all = Vec::from_iter(all.filter(|&(is_guess, _)| is_guess || context.execution.is_closed()));
    // Code that never ran costs no time, and would otherwise take all places.
    let has_run = |group: &Group| group.candidates.iter().any(|&n| context.execution.at(candidates[n].head()).ran);
    let is_idle = |group: &Group| group.evidence.first() == Some(&Evidence::StaticState) && !has_run(group);
    let rank = |group: &Group| (is_idle(group), group.evidence.first().copied(), !has_run(group), group.data.variables.is_empty());
    all.arrange_by(|(_, a), (_, b)| rank(a).cmp(&rank(b)).then(a.cost(context).total_cmp(&b.cost(context))));
    let (mut time, mut places) = (allowance(context, Evidence::Pair).ns, BTreeMap::new());
    let of_pairs = time * (SHORT_RUN / context.execution.events).clamp(SHARE_OF_PAIRS, 1.0);
    for (is_guess, group) in all {
        let strongest = group.evidence.first().copied();
        time = if strongest == Some(Evidence::Pair) { time.min(of_pairs) } else { time };
        // All guesses share one budget of code, and the others have one for each kind of evidence.
        let places = places.entry(strongest.filter(|_| !is_guess)).or_insert(MOST_PLACES);
        let cost = if is_guess { group.cost(context) } else { 0.0 };
        let refusal = match () {
            () if cost > time => Refusal::OverBudget(100.0 * cost / context.execution.cpu_ns.max(1.0)),
            () if group.places > *places => Refusal::TooLarge,
            () => {
                (time, *places) = (time - cost, *places - group.places);
                continue;
            }
        };
        group.candidates.drain(..).for_each(|n| candidates[n].region = Err(refusal.clone()));
    }
    lists.iter_mut().for_each(|list| list.retain(|group| !group.candidates.is_empty()));
}

/// A break is a guess if threads ran its code side by side, without a race on its data that the lock would remove. A lock by type taxes a
/// whole program, so there it is one as soon as any threads have met. Nothing shows that threads share a field without a mutex,
/// or such a global of a profiled program.
fn is_guess(Context { totals, shared, execution, .. }: &Context<'_>, group @ Group { data, .. }: &Group) -> bool {
    let (sites, is_wide) = (|| group.usage.keys().flat_map(|&point| totals.recorded(point)), group.key == Key::Type);
    let is_own = |site| shared.of_site(site).iter().any(|id| data.variables.contains_key(id));
    let is_removed = |site| shared.conflicts(site).is_removed_by(|point| !is_wide || group.usage.contains_key(&point));
    let races = |site: Site| group.usage[&site.point].exclusive && is_own(site) && is_removed(site);
    let taxes_all = is_wide && !execution.is_open() && !totals.conflicts.is_empty();
    let is_tested = || taxes_all || (sites().any(|at| totals.sites[&at].concurrent) && !sites().any(races));
    let is_weak = |own| matches!(own, Evidence::Publication | Evidence::Race | Evidence::Pair) || (own == Evidence::Break && is_tested());
    let is_unproven = group.key == Key::Object || !execution.is_open();
    group.evidence.iter().all(|&own| is_weak(own) || (own == Evidence::StaticState && is_unproven))
}
