//! Reads what hardened processes print under `stats=1`.

use std::collections::{BTreeMap, BTreeSet};

use model::budget::Pending;
use model::cause::Cause;
use model::ids::LockId;
use model::plan::Plan;

/// Of all processes of one run.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Counts {
    /// Those that reported, which takes an `exit`.
    pub(super) processes: usize,
    /// The locks that were revoked because their holder kept others waiting, each with how often.
    pub(super) stalls: BTreeMap<LockId, u64>,
    /// Each cause for which a hold of a lock ended early.
    pub(super) causes: BTreeSet<(LockId, Cause)>,
    /// The repairs that no process has engaged, each with how far the best one got.
    pub(super) idle: BTreeMap<LockId, Pending>,
}

impl Counts {
    /// Other hardened files may write to the same log. A line counts if its number and its name are those of a lock of the plan.
    pub(super) fn read(log: &str, plan: &Plan) -> Self {
        let (mut counts, mut pending) = (Self::default(), BTreeMap::<LockId, Vec<Pending>>::new());
        for line in log.lines().filter_map(|line| Some(line.strip_prefix("atomfix: ")?.split_once(": ")?.1)) {
            counts.processes += usize::from(line.split_once(" lock").is_some_and(|(locks, _)| locks.parse() == Ok(plan.locks.len())));
            for lock in &plan.locks {
                let (id, name) = (lock.id, &lock.variable);
                let event = line.strip_prefix(&format!("{id} {name}: ")).and_then(|event| event.split_once(' '));
                counts
                    .causes
                    .extend(event.and_then(|(word, _)| Cause::ALL.into_iter().find(|cause| cause.name() == word)).map(|cause| (id, cause)));
                if let Some((_, count)) = event.filter(|(cause, _)| Cause::STALLS.iter().any(|stall| stall.name() == *cause)) {
                    *counts.stalls.entry(id).or_default() += count.parse().unwrap_or(1);
                }
                let what = Pending::ALL.into_iter().find(|what| line == format!("repair {id} {} ({name})", what.name()));
                what.into_iter().for_each(|what| pending.entry(id).or_default().push(what));
            }
        }
        let in_all = pending.into_iter().filter(|(_, each)| each.len() >= counts.processes);
        counts.idle = in_all.filter_map(|(id, each)| Some((id, each.into_iter().max()?))).collect();
        counts
    }
}

#[cfg(test)]
mod tests;
