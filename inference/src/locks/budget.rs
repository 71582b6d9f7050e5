//! Fits the *guesses* of a plan into its budgets of time and of code, with every lock on. A guess is a precaution without a known fault.
//!
//! The strongest evidence comes first, and then the cheapest lock. The pairs of a guess that does not fit are refused, and so named.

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

/// A break is a guess if threads ran its code side by side without a race. One by type taxes a whole program, so any threads will do.
fn is_guess(Context { totals, shared, execution, .. }: &Context<'_>, group @ Group { data, .. }: &Group) -> bool {
    let (sites, is_wide) = (|| group.usage.keys().flat_map(|&point| totals.recorded(point)), group.key == Key::Type);
    let is_own = |site| shared.of_site(site).iter().any(|id| data.variables.contains_key(id));
    let is_removed = |site, rival: &Site| !is_wide || (is_own(site) && (rival.effect.writes() || group.usage.contains_key(&rival.point)));
    let races =
        |site: Site| group.usage[&site.point].exclusive && shared.conflicts(site).racing.iter().any(|rival| is_removed(site, rival));
    let overlapped = || (is_wide && !execution.is_open() && !totals.conflicts.is_empty()) || sites().any(|at| totals.sites[&at].concurrent);
    let is_tested = |own| own == Evidence::Break && overlapped() && !sites().any(races);
    group.evidence.iter().all(|&own| matches!(own, Evidence::Publication | Evidence::Race | Evidence::Pair) || is_tested(own))
}
