//! Finds the pairs that passing schedules also interleave. Such a pair, like two reads of a polling loop, is not the cause of a failure.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use explorer::protocol::setup::Setup;
use explorer::runner::watch::{Ending, Explored};
use explorer::select::config::Name;
use model::ids::{SiteKey, ThreadId};
use model::trace::Operation;
use predictor::execution::Execution;

use crate::build::sources::Sources;
use crate::check::runner::Runner;

/// So many random schedules are run, until they have so many steps or accesses in all.
const SAMPLES: u64 = 12;
const MOST_STEPS: u64 = 200_000;

/// The accesses of some random executions that did not fail, at the user's calls. They are run when first needed.
pub(super) struct Passing<'p> {
    runner: &'p Runner<'p>,
    explored: &'p Explored,
    sources: &'p Sources<'p>,
    runs: OnceCell<Vec<Vec<Operation>>>,
}

impl<'p> Passing<'p> {
    pub(super) fn of(runner: &'p Runner<'p>, explored: &'p Explored, sources: &'p Sources<'p>) -> Self {
        Self { runner, explored, sources, runs: OnceCell::new() }
    }

    /// Whether most of the passing executions that have a pair, have the remote access between its two.
    pub(super) fn interleave(&self, sites: [SiteKey; 3]) -> bool {
        let seen: Vec<bool> = self.runs.get_or_init(|| self.run()).iter().filter_map(|run| is_interleaved(run, sites)).collect();
        2 * seen.iter().filter(|&&is| is).count() > seen.len()
    }

    /// Whether two sites run on separate memory, unless the `earlier` pair is interleaved. That is so if it hands out an index or an object.
    pub(super) fn meet_only_after(&self, earlier: [SiteKey; 3], sites: [SiteKey; 2]) -> bool {
        let intact = self.runs.get_or_init(|| self.run()).iter().filter(|run| is_interleaved(run, earlier) == Some(false));
        intact.filter_map(|run| meet(run, sites)).max() == Some(false)
    }

    fn run(&self) -> Vec<Vec<Operation>> {
        let (Explored { found, threads, .. }, mut runs, mut length) = (self.explored, Vec::new(), 0);
        // A server's first execution overlaps nothing.
        for seed in (0..SAMPLES).take_while(|_| !self.runner.is_stopped() && !self.runner.has_clients()) {
            let sampler = Setup::new(Name::Pos, seed, self.explored.habits()).times(1).cut_at(MOST_STEPS - length).unsimplified();
            let setup = Setup { shared: found.shared.clone(), threads: *threads, ..sampler };
            let Ok((sample, records)) = self.runner.trace(&setup) else { break };
            if sample.found.failures.is_empty() && !sample.timed_out {
                let execution = Execution::of(&records, &|site| self.sources.users_function(site));
                runs.push(execution.events().iter().map(|event| event.operation).filter(|own| own.kind.access().is_some()).collect());
            }
            length += records.len() as u64;
            if length >= MOST_STEPS || sample.timed_out || sample.ending != Ending::Ended {
                break;
            }
        }
        runs
    }
}

/// `None` if no thread makes the first and then the second access to one address.
fn is_interleaved(run: &[Operation], [first, remote, second]: [SiteKey; 3]) -> Option<bool> {
    // By address and thread: whether the remote access has come since the first.
    let (mut open, mut found) = (BTreeMap::new(), None);
    for (access, range) in run.iter().filter_map(|access| Some((access, access.range?))) {
        if access.site == Some(remote) {
            let within = open.range_mut(range.address..range.address.saturating_add(range.length.into()));
            let threads = within.flat_map(|(_, threads): (_, &mut BTreeMap<_, bool>)| threads);
            threads.filter(|(thread, _)| **thread != access.thread).for_each(|(_, is)| *is = true);
        }
        if access.site == Some(second) {
            found = found.max(open.get_mut(&range.address).and_then(|threads| threads.remove(&access.thread)));
        }
        if access.site == Some(first) {
            open.entry(range.address).or_default().insert(access.thread, false);
        }
    }
    found
}

/// Whether different threads access one address at two sites. `None` if different threads do not come to them at all.
fn meet(run: &[Operation], sites: [SiteKey; 2]) -> Option<bool> {
    let [one, other] = sites.map(|site| {
        BTreeSet::from_iter(run.iter().filter(|own| own.site == Some(site)).filter_map(|own| Some((own.range?.address, own.thread))))
    });
    let threads = BTreeSet::from_iter(other.iter().map(|&(_, thread)| thread));
    let rivals = |own: ThreadId| threads.iter().copied().filter(move |&thread| thread != own);
    one.iter().flat_map(|&(address, own)| rivals(own).map(move |rival| (address, rival))).map(|access| other.contains(&access)).max()
}
