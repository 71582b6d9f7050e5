//! Fits the *guesses* of a plan into its budgets of time and of code, with every lock on. A guess is a precaution without a known fault.
//!
//! The strongest evidence comes first, and then the cheapest lock. The pairs of a guess that does not fit are refused, and so named.

use model::evidence::Evidence;
use predictor::ordered::Arrange;

use crate::context::Context;
use crate::mechanism::group::{Allowance, Group};
use crate::policy::{DEFAULT_OVERHEAD, MOST_PLACES, SHARE_OF_GUESSES, SHARE_OF_PAIRS, SHORT_RUN, UNNOTICED_NS};
use crate::regions::refusal::Refusal;
use crate::sources::pairs::candidate::Candidate;

/// What a precaution with this evidence may cost. For guesses it is also the limit of their sum.
pub(super) fn allowance(Context { options, execution, .. }: &Context<'_>, evidence: Evidence) -> Allowance {
    let unnoticed = if evidence > Evidence::HarmfulRace { SHARE_OF_GUESSES * UNNOTICED_NS } else { UNNOTICED_NS };
    // The processes of one run share its minimum, or a suite of many short tests would have no budget to keep.
    Allowance(options.max_overhead * (execution.cpu_ns / 100.0).max(unnoticed / DEFAULT_OVERHEAD / execution.processes))
}

/// Removes from some lists of locks the guesses that do not fit. The others keep their order.
pub(super) fn fit(context: &Context<'_>, lists: &mut [&mut Vec<Group>], candidates: &mut [Candidate]) {
    let mut guesses = Vec::from_iter(lists.iter_mut().flat_map(|list| list.iter_mut()).filter(|group| is_guess(context, group)));
    guesses.arrange_by(|a, b| a.evidence.first().cmp(&b.evidence.first()).then(a.cost(context).total_cmp(&b.cost(context))));
    let (Allowance(mut time), mut places) = (allowance(context, Evidence::Pair), MOST_PLACES);
    let of_pairs = time * (SHORT_RUN / context.execution.events).clamp(SHARE_OF_PAIRS, 1.0);
    for guess in guesses {
        time = if guess.evidence.first() == Some(&Evidence::Pair) { time.min(of_pairs) } else { time };
        let refusal = match guess.cost(context) {
            cost if cost > time => Refusal::OverBudget(100.0 * cost / context.execution.cpu_ns.max(1.0)),
            _ if guess.places > places => Refusal::TooLarge,
            cost => {
                (time, places) = (time - cost, places - guess.places);
                continue;
            }
        };
        guess.candidates.drain(..).for_each(|n| candidates[n].region = Err(refusal.clone()));
    }
    lists.iter_mut().for_each(|list| list.retain(|group| !group.candidates.is_empty()));
}

/// A break of the discipline is a guess if threads have run code under its lock side by side, and the code at fault did not race.
fn is_guess(context: &Context<'_>, group: &Group) -> bool {
    let is_tested = || {
        let sites = || group.usage.iter().flat_map(|(&point, usage)| context.totals.recorded(point).map(|site| (site, usage.exclusive)));
        sites().any(|(site, _)| context.totals.sites[&site].concurrent)
            && !sites().any(|(site, is_at_fault)| is_at_fault && context.shared.conflicts(site).races)
    };
    let is_weak =
        |evidence: &Evidence| matches!(evidence, Evidence::Race | Evidence::Pair) || (*evidence == Evidence::Break && is_tested());
    group.evidence.iter().all(is_weak)
}
