//! A case as runs that were recorded by operation, for the default inference.

use std::collections::BTreeSet;

use inference::Options;
use inference::decide::{MutexCalls, NOWHERE, Target, infer};
use model::ids::RunId;
use model::observation::{Activity, Baseline, Observations, Observed, Outcome, Victim};
use model::operation::entry_of;
use model::pair::Meeting;
use model::plan::Plan;
use model::profile::{PairKey, Run};
use model::program::{Callee, NodeKind};

use super::{Case, key_of, site};

/// A run of 100 ms in which all functions ran among threads, and all accesses to one place conflicted: under a lock if they hold one in
/// common, else in a race.
pub(crate) fn run(case: &Case) -> Observed {
    let sites = &case.evidence.sites;
    let pairs = case.evidence.pairs.iter().map(|(key, (pair, _))| (*key, pair.clone())).collect();
    let baseline = Some(Baseline { cpu_ns: 100_000_000, wall_ns: 50_000_000 });
    let mut observed = Observed { run: Run { sites: sites.clone(), pairs, ..Run::default() }, baseline, ..Observed::default() };
    let ran = Activity { ran: 10, threaded: true, ..Activity::default() };
    observed.activity.extend(case.program.functions.iter().map(|function| (entry_of(function.key), ran)));
    let nodes = || case.program.functions.iter().flat_map(|function| &function.nodes).filter_map(|node| Some((node.site?, node)));
    for (key, node) in nodes() {
        if let NodeKind::Call(call) = &node.kind
            && let Callee::Direct(name) = &call.callee
        {
            observed.activity.insert(key, ran);
            observed.calls.insert((key, entry_of(key_of(name))), 10);
        }
    }
    let accesses =
        || nodes().filter_map(|(key, node)| Some((key, node.accesses().first()?, sites.get(&key).filter(|seen| seen.concurrent)?)));
    for ((a, x, of_a), (b, y, of_b)) in accesses().flat_map(|a| accesses().map(move |b| (a, b))) {
        if a <= b && x.place == y.place && (x.rw.writes() || y.rw.writes()) {
            let is_locked = of_a.locks.as_ref().zip(of_b.locks.as_ref()).is_some_and(|(a, b)| !BTreeSet::is_disjoint(a, b));
            observed.run.met.insert((a, b), if is_locked { Meeting::UnderOneLock } else { Meeting::Unordered });
        }
    }
    observed
}

pub(crate) fn key(function: &str, head: u32, tail: u32) -> PairKey {
    let (head, tail) = (site(function, head), site(function, tail));
    PairKey { head, tail, first: head, second: tail }
}

/// A run in which a remote access came between the ends of a pair so many times.
pub(crate) fn interleaved(case: &Case, outcome: Outcome, pair: PairKey, (function, node): (&str, u32), times: u64) -> Observed {
    Observed { outcome, interleavings: [((Victim::Pair(pair), site(function, node)), times)].into(), ..run(case) }
}

/// The plan, which the checker must accept with the tiers that it states.
pub(crate) fn repair(case: &Case, runs: &[Observed], options: &Options) -> Plan {
    let observations = Observations { runs: (0..).map(RunId).zip(runs.iter().cloned()).collect(), ..Observations::default() };
    let plan = infer(&case.program, &observations, "test", options, Target::new(NOWHERE, MutexCalls::Seen), &|_| ()).plan;
    assert_eq!(inference::decide::check(&case.program, &plan).wrong, []);
    plan
}
