//! Revocations and pauses in the counters that `ATOMFIX_OPTIONS=stats=1` logs (`PID: lockN NAME: CAUSE COUNT`), and what the
//! plan promises about them.

use std::collections::BTreeSet;

use model::cause::Cause;
use model::plan::{Class, Lock, Plan, Tier};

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

/// The share of precautions that never paused in a process, with their number, and their mean share of time on. Dashes if there are none.
pub(super) fn precautions_on(log: &str) -> [String; 2] {
    let parse = |line| {
        let (lock, rest) = str::split_once(line, ": precaution ")?.1.split_once(" on=")?;
        let (share, rest) = rest.split_once('%')?;
        Some((lock, share.parse::<f64>().ok()?, rest.starts_with(" pauses=0 ")))
    };
    let lines: Vec<_> = log.lines().filter_map(parse).collect();
    if lines.is_empty() {
        return ["-".to_owned(), "-".to_owned()];
    }
    let locks: BTreeSet<&str> = lines.iter().map(|&(lock, ..)| lock).collect();
    let stayed = lines.iter().filter(|&&(.., stayed)| stayed).count();
    let time: f64 = lines.iter().map(|&(_, share, _)| share).sum();
    [format!("{}% of {}", 100 * stayed / lines.len(), locks.len()), format!("{:.0}%", time / lines.len() as f64)]
}

/// How many repairs have only certified pairs, of how many; a dash if there are none.
pub(super) fn certified_repairs(plan: &Plan) -> String {
    match plan.of_class(Class::Repair).count() {
        0 => "-".to_owned(),
        all => format!("{} of {all}", plan.of_class(Class::Repair).filter(|lock| is_certified(lock)).count()),
    }
}

fn is_certified(lock: &Lock) -> bool {
    lock.pairs.iter().all(|pair| pair.tier == Tier::Certified)
}

impl Revoked {
    /// Whether the plan promises that this cannot happen: a cycle through a lock whose pairs are all certified.
    pub(super) fn contradicts(&self, plan: &Plan) -> bool {
        matches!(self.cause, Cause::Cycle | Cause::ProgramLock) && plan.locks.get(self.lock).is_some_and(is_certified)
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
        assert_eq!([precautions_on(&log.repeat(2)), precautions_on("")], [["50% of 2", "60%"], ["-", "-"]]);
    }

    #[test]
    fn only_a_cycle_through_a_certified_lock_contradicts_the_plan() {
        let mut plan: Plan = toml::from_str(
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
