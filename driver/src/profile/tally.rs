//! The results of the runs so far.

use std::collections::BTreeMap;

use inference::correlate::Candidates;
use model::ids::SiteKey;
use model::profile::Profile;
use model::wanted::Wanted;
use profiler::collect::Collected;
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
    /// What the passing runs recorded.
    pub profile: Profile,
    /// The correlated sets that the later runs tracked.
    pub watched: Candidates,
}

impl Tally {
    /// How many runs passed and failed, by how they failed.
    pub fn outcome(&self) -> String {
        let failed: u32 = self.failed.values().sum();
        let kinds: Vec<String> = self.failed.iter().map(|(ending, count)| format!("{count} {ending}")).collect();
        let kinds = if kinds.is_empty() { String::new() } else { format!(" ({})", kinds.join(", ")) };
        format!("{} passed, {failed} failed{kinds}", counted(self.passed, "run"))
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

    /// A run ended as it should. It has not passed if all that it taught is what must not be learnt.
    pub(super) fn learn(&mut self, collected: Collected) -> Ending {
        let is_stale = collected.runs.is_empty() && !collected.used_after_free.is_empty();
        for site in collected.used_after_free {
            *self.used_after_free.entry(site).or_default() += 1;
        }
        self.profile.merge(Profile { runs: collected.runs });
        if is_stale { Ending::UsedAfterFree } else { Ending::Passed }
    }
}
