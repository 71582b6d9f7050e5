//! The pairs that the profile holds for each correlated set.

use std::collections::BTreeMap;

use model::ids::SiteKey;
use model::pair::Atomicity;
use model::profile::{Evidence, PairEvidence, PairKey};

use super::correlate::Correlated;
use crate::base::sets::closure;
use crate::variables::variable::Variables;

/// A set, and the observed pairs of it that are to be admitted or not.
#[derive(Clone, Debug)]
pub(crate) struct Observed<'a> {
    /// The set.
    pub correlated: &'a Correlated,
    /// Each with how often and in how many runs it was seen.
    pub pairs: Vec<(&'a PairKey, &'a (PairEvidence, u32))>,
}

/// What was seen of each set.
pub(crate) fn observed<'a>(evidence: &'a Evidence, variables: &Variables, correlated: &'a [Correlated]) -> Vec<Observed<'a>> {
    correlated.iter().map(|correlated| Observed { correlated, pairs: pairs_of(evidence, variables, correlated) }).collect()
}

fn pairs_of<'a>(evidence: &'a Evidence, variables: &Variables, correlated: &Correlated) -> Vec<(&'a PairKey, &'a (PairEvidence, u32))> {
    let pairs: Vec<_> = evidence.sets.get(&correlated.set).into_iter().flat_map(|seen| &seen.pairs).collect();
    let writes = |site: SiteKey| evidence.sites.get(&site).is_none_or(|seen| seen.rw.writes());
    let whole = || pairs.iter().filter(|(_, (evidence, _))| evidence.atomicity != Atomicity::None).map(|(key, _)| key);
    let mut before: BTreeMap<SiteKey, Vec<SiteKey>> = BTreeMap::new();
    for key in whole() {
        before.entry(key.tail).or_default().push(key.head);
    }
    // Where some pair begins that leads to a write.
    let writing = whole().filter(|key| writes(key.second)).map(|key| key.head);
    let leading = closure(writing, |head| before.get(&head).into_iter().flatten().copied());
    let of_one = |key: &PairKey| match [key.first, key.second].map(|site| variables.only_of_site(site)) {
        [Some(first), Some(second)] => first == second,
        _ => false,
    };
    let goes_on = |key: &PairKey| writes(key.second) || leading.contains(&key.tail);
    pairs.into_iter().filter(|(key, _)| !of_one(key) || goes_on(key)).collect()
}
