//! Every bug that any command has found in a program, with the lock of the plan that stands against it.

use std::collections::{BTreeMap, BTreeSet};

use model::evidence::Evidence;
use model::ids::{FunctionKey, NodeId, SiteKey};
use model::plan::{Class, Lock, Plan};
use model::program::{Function, Program};
use report::bugs::{Entry, Standing};
use report::{Finding, Search};

use crate::base::error::Failure;
use crate::base::wording::readable;
use crate::build::witnessed::located;
use crate::project::unrepaired::unrepaired_failures;
use crate::project::{Project, profiles};

/// The open ones come first. `tested` are the failures of `test`; `before` and `after` are what `check` found in the two builds.
pub(super) fn entries(
    project: &Project,
    (program, plan): (&Program, &Plan),
    tested: &[Finding],
    [before, after]: [Option<&Search>; 2],
) -> Result<Vec<Entry>, Failure> {
    let sites = program.sites();
    let nodes =
        |keys: &[SiteKey]| BTreeSet::from_iter(keys.iter().filter_map(|key| sites.get(key)).map(|&(f, n)| (program.function(f).key, n)));
    let mut all = BTreeMap::<String, Entry>::new();
    let mut add = |failure: &str, evidence: &'static str, nodes: BTreeSet<(FunctionKey, NodeId)>| {
        let lock = plan.locks.iter().filter(|lock| lock.enabled && covers(lock, &nodes)).min_by_key(|lock| lock.class);
        let standing = match lock.map(|lock| lock.class == Class::Repair) {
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
    for collision in project.collisions()?.collisions.keys() {
        let is_there = |function: &&Function| function.key == collision.function && collision.node.index() < function.nodes.len();
        let Some(function) = program.functions.iter().find(is_there) else { continue };
        let is_made_for_it = |lock: &&Lock| {
            lock.evidence.iter().copied().any(|own| own == Evidence::Collision)
                && lock.operations.iter().any(|one| one.function == collision.region)
        };
        let own = BTreeSet::from([(collision.function, collision.node)]);
        let repairs = || plan.of_class(Class::Repair);
        let lock = repairs().find(is_made_for_it).or_else(|| repairs().find(|lock| covers(lock, &own))).map(|lock| lock.id.to_string());
        let (failure, standing) = (
            readable(&format!("data race at {}", function.place_of(collision.node))),
            if lock.is_some() { Standing::Repaired } else { Standing::Open },
        );
        all.insert(failure.clone(), Entry { standing, failure, evidence: "A hardened build logged it", lock });
    }
    let title = |one: &Finding| readable(&format!("{} at {}", one.kind, one.location));
    let [before, left] = [before, after].map(|search| BTreeSet::from_iter(search.iter().flat_map(|search| &search.failures).map(title)));
    for failure in &left {
        let (failure, evidence) = (failure.clone(), "A search finds it in the hardened build");
        all.insert(failure.clone(), Entry { standing: Standing::Open, failure, evidence, lock: None });
    }
    let absent = match plan.of_class(Class::Precaution).next() {
        Some(_) => "A search finds it only in the original. The precautions were on, and can pause",
        None => "A search finds it only in the original",
    };
    let is_searched = after.is_some_and(|search| search.schedules > 0);
    let absent = before.iter().filter(|_| is_searched).map(|failure| (failure.clone(), Standing::Absent, absent));
    let unrepaired = unrepaired_failures(&project.program).into_iter();
    let unrepaired = unrepaired.map(|failure| (readable(&failure), Standing::Open, "`profile` found it, and no repair for it"));
    let found = before.iter().cloned().chain(tested.iter().map(title)).map(|failure| (failure, Standing::Open, "A search found it"));
    for (failure, standing, evidence) in absent.chain(unrepaired).chain(found) {
        all.entry(failure.clone()).or_insert(Entry { standing, failure, evidence, lock: None });
    }
    Ok(Vec::from_iter(BTreeSet::from_iter(all.into_values())))
}

fn covers(lock: &Lock, nodes: &BTreeSet<(FunctionKey, NodeId)>) -> bool {
    let ends = lock.pairs.iter().flat_map(|pair| [(pair.function, pair.head), (pair.function, pair.tail)]);
    let is_ordered = lock.order.iter().any(|point| nodes.iter().any(|(function, _)| *function == point.function));
    is_ordered || ends.chain(lock.accesses.iter().map(|access| (access.function, access.node))).any(|node| nodes.contains(&node))
}
