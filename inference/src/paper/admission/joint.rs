//! Gives a set of correlated variables one lock, in place of a lock for each variable.
//!
//! A set is one abstract variable (Weeratunge et al., section 5), and one call's accesses to it, from the first to the last write, are one
//! region. So a member's pair belongs to the set if it leads to a write: once `x = 1; y = y + 1` has read y, the set is half updated,
//! whatever guards y alone. For pairs that lead only to reads, the variable's own lock is enough.
//!
//! A set is *in force* if one of its pairs was admitted (chosen to get a lock). Its members' admitted pairs then move to the set's lock, so
//! that one region spans them all. A pair keeps its own lock in two cases: a run interleaved the set at one of the pair's accesses, which
//! the set's lock would forbid; or the set's lock cannot cover all the pair's paths.

use std::collections::BTreeSet;

use model::ids::{FunctionId, NodeId};
use model::pair::Atomicity;
use predictor::ordered::{Arrange, Gather};

use super::pair::{Admission, AdmittedPair};
use crate::paper::evidence::correlate::Correlated;
use crate::paper::evidence::observed::Observed;
use crate::paper::facts::{Facts, region};

/// Gives the pairs of variables in a set that is in force to the set.
pub(crate) fn gather(facts: &Facts<'_>, admission: &mut Admission) {
    for observed in facts.joint {
        let correlated = observed.correlated;
        if !admission.pairs.iter().any(|pair| pair.variable == correlated.variable) {
            continue;
        }
        let loose = interleaved(facts, observed);
        for pair in &mut admission.pairs {
            let is_loose = loose.contains(&(pair.function, pair.head)) || loose.contains(&(pair.function, pair.tail));
            if !correlated.members.contains(&pair.variable) || is_loose {
                continue;
            }
            // No access certainly is one to the whole set, so none cuts off a way between the ends that it would cut off for its variable
            // alone. Where the pair cannot be kept on all these ways, it stays its variable's.
            if let Ok((interior, except)) = region(facts, (correlated.variable, pair.function, pair.head, pair.tail)) {
                (pair.variable, pair.interior, pair.except) = (correlated.variable, interior, except);
            }
        }
    }
    merge(&mut admission.pairs);
}

/// The nodes at which some pair of the set was seen with a remote write in between.
fn interleaved(facts: &Facts<'_>, observed: &Observed<'_>) -> BTreeSet<(FunctionId, NodeId)> {
    let weak = observed.pairs.iter().filter(|(_, (evidence, _))| evidence.atomicity == Atomicity::None);
    weak.flat_map(|(key, _)| [key.head, key.tail]).filter_map(|site| facts.sites.get(&site).copied()).gather()
}

/// Sorts pairs, and makes one of those that came to name the same ends.
fn merge(pairs: &mut Vec<AdmittedPair>) {
    pairs.arrange_by_key(AdmittedPair::key);
    pairs.dedup_by(|next, kept| {
        let same = next.key() == kept.key();
        if same {
            // The stronger of the two, so that both are kept.
            kept.atomicity = kept.atomicity.max(next.atomicity);
            kept.seen = kept.seen.max(next.seen);
            kept.near = kept.near.max(next.near);
            kept.threads = kept.threads.max(next.threads);
            kept.runs = kept.runs.max(next.runs);
            kept.interior.unite(&next.interior);
            kept.except = kept.except.take().or_else(|| next.except.take());
        }
        same
    });
}

/// What a user must know about a set.
pub(crate) fn finding(facts: &Facts<'_>, admission: &Admission, correlated: &Correlated) -> String {
    let name = facts.variables.get(correlated.variable);
    let kept = admission.pairs.iter().filter(|pair| pair.variable == correlated.variable).count();
    let outcome = match kept {
        0 => "no pair of it needs a lock".to_owned(),
        1 => "one lock enforces its pair".to_owned(),
        _ => format!("one lock enforces {kept} pairs"),
    };
    let runs = if correlated.runs == 1 { "1 run" } else { &format!("{} runs", correlated.runs) };
    format!("correlated: {name}: {}, tracked in {runs}; {outcome}", correlated.strength)
}
