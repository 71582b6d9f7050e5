//! Groups findings by their cause.

use std::collections::BTreeSet;

use super::finding::Finding;
use super::oracle::Symptom;
use crate::calls::{Api, OperationId};

/// The findings that one operation explains.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cause {
    /// The clearest of them.
    pub finding: Finding,
    /// The functions that only the others run beside it.
    pub also_beside: Vec<String>,
}

/// Takes the suspect that most findings involve, until none is left. Hangs are apart from crashes and wrong results, which one race often
/// gives both.
#[must_use]
pub fn causes(api: &Api, findings: &[Finding]) -> Vec<Cause> {
    let (mut left, mut causes): (Vec<&Finding>, _) = (findings.iter().collect(), Vec::new());
    left.sort_by_key(|finding| {
        (matches!(finding.symptom, Symptom::Results(_)), finding.scenario.concurrent().count(), finding.scenario.prefix.len())
    });
    let explained = |by: &Finding, left: &[&Finding]| left.iter().filter(|other| explains(api, by, other)).count();
    while let Some(best) = left.iter().rev().copied().max_by_key(|finding| explained(finding, &left)) {
        let clearest = left.iter().copied().find(|other| other.suspect == best.suspect && explains(api, best, other)).unwrap_or(best);
        let same: Vec<&Finding> =
            left.extract_if(.., |other| explains(api, best, other) && (*other == clearest || !needs_more(api, other, clearest))).collect();
        let shown = clearest.operations();
        let others = same.iter().flat_map(|other| other.operations()).filter(|id| shown.iter().all(|own| !api.involves(*id, *own)));
        let also_beside: BTreeSet<&str> = others.map(|id| api[id].short_name()).collect();
        causes.push(Cause { finding: clearest.clone(), also_beside: also_beside.into_iter().map(str::to_owned).collect() });
    }
    causes
}

fn explains(api: &Api, by: &Finding, other: &Finding) -> bool {
    let is_same_kind = by.symptom.is_hang() == other.symptom.is_hang() || !api[by.suspect].reach.synchronizes;
    is_same_kind && other.operations().into_iter().any(|id| api.involves(id, by.suspect))
}

/// Whether a minimal scenario has all of another's functions, two or more, and still needs a further one. Then its cause is another.
fn needs_more(api: &Api, finding: &Finding, smaller: &Finding) -> bool {
    let [all, some]: [BTreeSet<OperationId>; 2] = [finding, smaller].map(Finding::operations);
    api[smaller.suspect].reach.synchronizes && some.len() > 1 && all.len() > some.len() && smaller.is_within(api, &all)
}
