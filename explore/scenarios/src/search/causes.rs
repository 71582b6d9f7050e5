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
    /// The suspects of them all: its own first, and then those that fail the same assertion.
    pub suspects: Vec<String>,
}

/// Takes the suspect that most findings involve, until none is left. Hangs are apart from crashes and wrong results, which one race often
/// gives both.
#[must_use]
pub fn causes(api: &Api, findings: &[Finding]) -> Vec<Cause> {
    let findings = with_shared_witnesses(api, findings);
    let (mut left, mut causes): (Vec<&Finding>, _) = (findings.iter().collect(), Vec::new());
    left.sort_by_key(|finding| {
        (matches!(finding.symptom, Symptom::Results(_)), finding.scenario.concurrent().count(), finding.scenario.prefix.len())
    });
    let explained = |by: &Finding, left: &[&Finding]| left.iter().filter(|other| explains(api, by, other)).count();
    while let Some(best) = left.iter().rev().copied().max_by_key(|finding| explained(finding, &left)) {
        let clearest = left.iter().copied().find(|other| other.suspect == best.suspect && explains(api, best, other)).unwrap_or(best);
        let same: Vec<&Finding> = left
            .extract_if(.., |other| {
                explains(api, best, other) && (*other == clearest || fails_alike(best, other) || !needs_more(api, other, clearest))
            })
            .collect();
        let shown = clearest.operations();
        let others = same.iter().flat_map(|other| other.operations()).filter(|id| shown.iter().all(|own| !api.involves(*id, *own)));
        let also_beside: BTreeSet<&str> = others.map(|id| api[id].short_name()).collect();
        let mut suspects = vec![api[clearest.suspect].name.clone()];
        for name in same.iter().filter(|other| fails_alike(best, other)).map(|other| &api[other.suspect].name) {
            suspects.extend((!suspects.contains(name)).then(|| name.clone()));
        }
        causes.push(Cause { finding: clearest.clone(), also_beside: also_beside.into_iter().map(str::to_owned).collect(), suspects });
    }
    causes
}

/// A call whose own result is wrong beside several others that synchronize is likelier at fault than each of them.
fn with_shared_witnesses(api: &Api, findings: &[Finding]) -> Vec<Finding> {
    let witness = |finding: &Finding| finding.witness(api).filter(|_| api[finding.suspect].reach.synchronizes);
    let blamed = |finding: &Finding| {
        let is_shared = |id: &OperationId| {
            findings.iter().any(|other| witness(other) == Some(*id) && api[other.suspect].name != api[finding.suspect].name)
        };
        Finding { suspect: witness(finding).filter(is_shared).unwrap_or(finding.suspect), ..finding.clone() }
    };
    findings.iter().map(blamed).collect()
}

/// Whether both fail the same assertion.
fn fails_alike(one: &Finding, other: &Finding) -> bool {
    let [one, other] = [one, other].map(|own| if let Symptom::Fault { assertion, .. } = &own.symptom { assertion.as_ref() } else { None });
    one.is_some() && one == other
}

fn explains(api: &Api, by: &Finding, other: &Finding) -> bool {
    let is_same_kind = by.symptom.is_hang() == other.symptom.is_hang() || !api[by.suspect].reach.synchronizes;
    fails_alike(by, other) || (is_same_kind && other.operations().into_iter().any(|id| api.involves(id, by.suspect)))
}

/// Whether a minimal scenario has all of another's functions, two or more, and still needs a further one. Then its cause is another.
fn needs_more(api: &Api, finding: &Finding, smaller: &Finding) -> bool {
    let [all, some]: [BTreeSet<OperationId>; 2] = [finding, smaller].map(Finding::operations);
    api[smaller.suspect].reach.synchronizes && some.len() > 1 && all.len() > some.len() && smaller.is_within(api, &all)
}
