//! Revocations and pauses in the counters that `ATOMFIX_OPTIONS=stats=1` logs (`PID: lockN NAME: CAUSE COUNT`).

use std::collections::BTreeSet;

use model::cause::Cause;
use model::repair::{Repair, Tier};

/// How often holds of one lock were revoked for one cause in one process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Revoked {
    pub lock: usize,
    pub cause: Cause,
    pub count: u64,
}

const REVOKING: [Cause; 6] = [Cause::Cycle, Cause::ProgramLock, Cause::Blocked, Cause::Spinning, Cause::Timeout, Cause::DeadThread];

pub(super) fn parse(log: &str) -> Vec<Revoked> {
    let revoked = |line: &str| {
        // The lines `lockN at PLACE` repeat the same events by place.
        let (lock, rest) = line.split_once(": lock")?.1.split_once(' ').filter(|(_, rest)| !rest.starts_with("at "))?;
        let (cause, count) = rest.rsplit_once(": ")?.1.split_once(' ')?;
        let cause = REVOKING.into_iter().find(|known| known.name() == cause)?;
        Some(Revoked { lock: lock.parse().ok()?, cause, count: count.parse().ok()? })
    };
    log.lines().filter_map(revoked).collect()
}

/// The mean share of time for which precautions were on, and how many there are; a dash if there are none.
pub(super) fn precautions_on(log: &str) -> String {
    let share = |line: &str| {
        let (lock, rest) = line.split_once(": precaution ")?.1.split_once(" on=")?;
        Some((lock.to_owned(), rest.split_once('%')?.0.parse::<f64>().ok()?))
    };
    let (locks, shares): (BTreeSet<String>, Vec<f64>) = log.lines().filter_map(share).unzip();
    if shares.is_empty() { "-".to_owned() } else { format!("{:.0}% of {}", shares.iter().sum::<f64>() / shares.len() as f64, locks.len()) }
}

impl Revoked {
    /// Whether the plan promises that this cannot happen: a cycle through a lock whose pairs are all certified.
    pub(super) fn contradicts(&self, plan: &Repair) -> bool {
        matches!(self.cause, Cause::Cycle | Cause::ProgramLock)
            && plan.locks.get(self.lock).is_some_and(|lock| lock.pairs.iter().all(|pair| pair.tier == Tier::Certified))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn revocations_are_counted_once_and_voluntary_releases_not_at_all() {
        let log = "atomfix: 7: 2 locks, 8 events\natomfix: 7: lock1 a::b: cycle 3\natomfix: 7: lock0 c: sleep 5\natomfix: 7: lock1 at l4: cycle 3";
        assert_eq!(parse(log), [Revoked { lock: 1, cause: Cause::Cycle, count: 3 }]);
    }

    #[test]
    fn the_share_of_precautions_is_a_mean_over_locks_and_processes() {
        let log =
            "atomfix: 7: precaution lock0 on=100.0% pauses=0 cost_us=1 (a)\natomfix: 7: precaution lock1 on=20.0% pauses=4 cost_us=9 (b)\n";
        assert_eq!([precautions_on(&log.repeat(2)), precautions_on("")], ["60% of 2", "-"]);
    }

    #[test]
    fn only_a_cycle_through_a_certified_lock_contradicts_the_plan() {
        let mut plan: Repair = toml::from_str(
            "schema = 2\nbuild = ''\n[[lock]]\nid = 0\nvariable = 'x'\n[[lock.pair]]\nfunction = 'f0000000000000001'\nhead = 1\ntail = 2\n\
             atomicity = 'exclusive'\n\
             seen = 1\nthreads = 1\nruns = 1\nfrom = ''\nto = ''",
        )
        .expect("a plan");
        let cycle = Revoked { lock: 0, cause: Cause::Cycle, count: 1 };
        assert!(cycle.contradicts(&plan) && !Revoked { cause: Cause::Blocked, ..cycle }.contradicts(&plan));
        plan.locks[0].pairs[0].tier = Tier::Guarded;
        assert!(!cycle.contradicts(&plan));
    }
}
