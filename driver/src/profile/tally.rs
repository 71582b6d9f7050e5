//! The results of the runs so far.

use std::collections::{BTreeMap, BTreeSet};

use inference::paper::correlate::Candidates;
use model::ids::SiteKey;
use model::observation::{Baseline, Observations};
use model::profile::Profile;
use model::wanted::Wanted;
use profiler::collect::Collected;
use profiler::observe::Process;
use profiler::run::Ending;

use crate::base::wording::counted;

/// The results of the runs of one command.
#[derive(Debug, Default)]
pub struct Tally {
    /// Runs that passed.
    pub passed: u32,
    /// Runs that failed, by how they ended.
    pub failed: BTreeMap<Ending, u32>,
    /// The error output of the last failing run.
    pub complaint: String,
    /// Where processes used memory that another thread had freed, and how many did.
    pub used_after_free: BTreeMap<SiteKey, u32>,
    /// Failed runs that had target interleavings.
    pub failed_directed: u32,
    /// The target interleavings of the last of those.
    pub failed_orders: Vec<Wanted>,
    /// What the runs recorded.
    pub observations: Observations,
    /// Of the runs that timed out, those that were found deadlocked.
    pub deadlocked: u32,
    /// Runs that were shut down by an interrupt or at their duration.
    pub shut_down: u32,
    /// Processes of failed test suites that were left out, because they did not exit with 0.
    pub left_out: usize,
    /// The time of the uninstrumented program, if it was run and passed.
    pub baseline: Option<Baseline>,
    /// Sites that conflicted in any run.
    pub conflicting: BTreeSet<SiteKey>,
    /// How many of them were known after each run.
    pub growth: Vec<usize>,
    /// The correlated sets that the later runs tracked.
    pub watched: Candidates,
}

impl Tally {
    /// Whether any recorded code ran beside another thread.
    pub(crate) fn has_threads(&self) -> bool {
        self.observations.runs.values().any(|run| run.activity.values().any(|activity| activity.threaded))
    }

    /// How many runs passed and failed, by how they failed.
    pub fn outcome(&self) -> String {
        let failed: u32 = self.failed.values().sum();
        let named =
            |(&ending, &count): (&Ending, &u32)| (count - if ending == Ending::TimedOut { self.deadlocked } else { 0 }, ending.to_string());
        let kinds = self.failed.iter().map(named).chain([(self.deadlocked, "deadlocked".to_owned())]).filter(|(count, _)| *count > 0);
        let kinds: Vec<String> = kinds.map(|(count, ending)| format!("{count} {ending}")).collect();
        let kinds = if kinds.is_empty() { String::new() } else { format!(" ({})", kinds.join(", ")) };
        format!("{} passed, {failed} failed{kinds}", counted(self.passed, "run"))
    }

    /// All runs, however they ended.
    pub(crate) fn runs(&self) -> u32 {
        self.passed + self.failed.values().sum::<u32>()
    }

    /// Counts a run that was to bring these orders about.
    pub(super) fn count(&mut self, ending: Ending, orders: Vec<Wanted>) {
        if ending == Ending::Passed {
            self.passed += 1;
            return;
        }
        *self.failed.entry(ending).or_default() += 1;
        if !orders.is_empty() {
            self.failed_directed += 1;
            self.failed_orders = orders;
        }
    }

    /// Whether the last third of the runs added less than 2% to the conflicting sites; `None` after too few runs to tell.
    #[must_use]
    pub fn has_converged(&self) -> Option<bool> {
        let before = self.growth.get(self.growth.len() * 2 / 3).filter(|_| self.growth.len() >= 6)?;
        Some((self.conflicting.len() - before) * 50 <= *before)
    }

    /// Adds the processes of a run that was recorded by operation. Returns how the run counts.
    pub(super) fn observe(&mut self, processes: Vec<Process>, ending: Ending) -> Ending {
        let is_stale = !processes.is_empty() && processes.iter().all(|process| process.used_after_free.is_some());
        for Process { id, observed, used_after_free, .. } in processes {
            used_after_free.into_iter().for_each(|site| *self.used_after_free.entry(site).or_default() += 1);
            self.conflicting.extend(observed.run.met.keys().flat_map(|&(a, b)| [a, b]));
            self.observations.runs.insert(id, observed);
        }
        self.growth.push(self.conflicting.len());
        if is_stale && ending == Ending::Passed { Ending::UsedAfterFree } else { ending }
    }

    /// The same for a test suite that failed. A test that fails says nothing against the others, nor about a cause.
    pub(super) fn observe_suite(&mut self, processes: Vec<Process>, ending: Ending) -> Ending {
        let (passed, others): (Vec<_>, Vec<_>) = processes.into_iter().partition(|process| process.succeeded);
        self.left_out += others.len();
        self.observe(passed, ending)
    }

    /// After the last run: divides the time of an uninstrumented run among the processes of a run.
    pub(super) fn set_baseline(&mut self, baseline: Option<Baseline>) {
        let count = self.observations.runs.len().div_ceil(self.growth.len().max(1)) as u64;
        self.baseline = baseline;
        for observed in self.observations.runs.values_mut() {
            observed.baseline = baseline.map(|all| Baseline { cpu_ns: all.cpu_ns / count, wall_ns: all.wall_ns / count });
        }
    }

    /// A run ended as it should. It has not passed if all that it taught is what must not be learnt.
    pub(super) fn learn(&mut self, collected: Collected) -> Ending {
        let is_stale = collected.runs.is_empty() && !collected.used_after_free.is_empty();
        for site in collected.used_after_free {
            *self.used_after_free.entry(site).or_default() += 1;
        }
        self.observations.paper.merge(Profile { runs: collected.runs });
        if is_stale { Ending::UsedAfterFree } else { Ending::Passed }
    }
}
