//! Every bug that any command has found in a program, with the lock of the plan that stands against it.

use std::collections::{BTreeMap, BTreeSet};

use model::hardening::{Class, Hardening};
use model::ids::{FunctionKey, NodeId, SiteKey};
use model::program::Program;
use model::repair::Lock;
use report::Finding;
use report::bugs::{Entry, Standing};

use crate::base::error::Failure;
use crate::base::wording::readable;
use crate::build::witnessed::located;
use crate::project::unrepaired::unrepaired_failures;
use crate::project::{Project, profiles};

/// The open ones come first. `searched` are the failures of `test` and `check`.
pub(super) fn entries<'f>(
    project: &Project,
    (program, plan): (&Program, &Hardening),
    searched: impl Iterator<Item = &'f Finding>,
) -> Result<Vec<Entry>, Failure> {
    let sites = program.sites();
    let nodes =
        |keys: &[SiteKey]| BTreeSet::from_iter(keys.iter().filter_map(|key| sites.get(key)).map(|&(f, n)| (program.function(f).key, n)));
    let mut all = BTreeMap::<String, Entry>::new();
    let mut add = |failure: &str, evidence: &'static str, nodes: BTreeSet<(FunctionKey, NodeId)>| {
        let lock = plan.locks.iter().filter(|lock| lock.enabled && covers(lock, &nodes)).min_by_key(|lock| plan.class(lock.id));
        let standing = match lock.map(|lock| plan.class(lock.id) == Class::Repair) {
            None => Standing::Open,
            Some(true) => Standing::Repaired,
            Some(false) => Standing::Precaution,
        };
        let entry = Entry { standing, failure: readable(failure), evidence, lock: lock.map(|lock| lock.id.to_string()) };
        // A failure that needs several locks stands as its weakest does.
        all.entry(entry.failure.clone()).and_modify(|known| *known = entry.clone().min(known.clone())).or_insert(entry);
    };
    for (number, owner) in [project.clone()].into_iter().chain(profiles::owners(project, &[])).enumerate() {
        for known in owner.constraints()? {
            let own = nodes(&known.enforce.sites());
            let evidence =
                if known.precaution { "A schedule changes a result, but no test fails" } else { "A test fails under a stored schedule" };
            (number == 0 || !own.is_empty()).then(|| add(&known.failure, evidence, own));
        }
        for stored in owner.witnesses()? {
            let evidence = match (stored.is_of_load, stored.is_precaution) {
                (true, _) => "A load fails, or a race was reported",
                (false, true) => "Two calls go wrong when atomfix overlaps them. Your threads may never do so",
                (false, false) => "Two calls that are meant to overlap go wrong when they do",
            };
            for witness in located(program, [&stored]) {
                let faults = witness.parties.iter().filter(|party| party.is_at_fault);
                faults.for_each(|party| add(&stored.failure, evidence, nodes(&party.sites)));
            }
        }
    }
    let left = unrepaired_failures(&project.program).into_iter().map(|failure| (failure, "`profile` found it, and no repair for it"));
    for (failure, evidence) in left.chain(searched.map(|one| (format!("{} at {}", one.kind, one.location), "A search found it"))) {
        let failure = readable(&failure);
        all.entry(failure.clone()).or_insert(Entry { standing: Standing::Open, failure, evidence, lock: None });
    }
    Ok(Vec::from_iter(BTreeSet::from_iter(all.into_values())))
}

fn covers(lock: &Lock, nodes: &BTreeSet<(FunctionKey, NodeId)>) -> bool {
    let ends = lock.pairs.iter().flat_map(|pair| [(pair.function, pair.head), (pair.function, pair.tail)]);
    let is_ordered = lock.order.iter().any(|point| nodes.iter().any(|(function, _)| *function == point.function));
    is_ordered || ends.chain(lock.accesses.iter().map(|access| (access.function, access.node))).any(|node| nodes.contains(&node))
}
