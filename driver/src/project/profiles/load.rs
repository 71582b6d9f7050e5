//! The file `load`: what failing loads and race reports have shown, in the format of a profile. The repairs that came from them need it.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::path::PathBuf;

use model::ids::SiteKey;
use model::observation::{Observations, Observed, Outcome};
use model::pair::Meeting;
use profiler::stored;

use crate::base::error::Failure;
use crate::project::{Project, profiles};

pub(super) const NAME: &str = "load";

impl Project {
    fn load_path(&self) -> PathBuf {
        self.folder.join(NAME)
    }

    /// Empty if there is no such file.
    pub(crate) fn load(&self) -> Result<Observations, Failure> {
        if self.load_path().exists() { profiles::read(&self.load_path()) } else { Ok(Observations::default()) }
    }

    pub(crate) fn add_to_load(&self, more: Observations) -> Result<(), Failure> {
        self.subfolder("")?;
        let _locked = self.lock()?;
        let mut known = self.load()?;
        if add_new(&mut known, more) { self.store(&self.load_path(), &stored::encode(&known)) } else { Ok(()) }
    }
}

pub(crate) fn has_conflicts(seen: &Observations) -> bool {
    seen.runs.values().any(|process| !process.run.met.is_empty())
}

/// Whether some conflict had no common lock.
pub(crate) fn has_races(seen: &Observations) -> bool {
    seen.runs.values().any(|process| process.run.met.values().any(|&meeting| meeting == Meeting::Unordered))
}

/// The sites that ran in a process, and those that conflicted, with how.
fn facts(process: &Observed) -> impl Iterator<Item = (SiteKey, Option<Meeting>)> {
    let ran = process.run.sites.keys().chain(process.activity.keys()).map(|&site| (site, None));
    ran.chain(process.run.met.iter().flat_map(|(&(one, other), &meeting)| [one, other].map(|site| (site, Some(meeting)))))
}

/// Adds the processes that show something new, since a load may fork thousands. Returns whether there was one.
pub(crate) fn add_new(known: &mut Observations, more: Observations) -> bool {
    let (mut shown, before) = (BTreeSet::from_iter(known.runs.values().flat_map(facts)), known.runs.len());
    let mut more = Vec::from_iter(more.runs);
    more.sort_by_key(|(_, process)| Reverse(process.run.met.len()));
    known.runs.extend(more.into_iter().filter(|(_, process)| facts(process).filter(|&fact| shown.insert(fact)).count() > 0));
    known.runs.len() > before
}

/// Inference reads counts and waits from passing runs only, and would take their interleavings for harmless.
pub(crate) fn as_passing(mut seen: Observations) -> Observations {
    seen.runs.values_mut().for_each(|process| (process.outcome, process.interleavings) = (Outcome::Perturbed, Default::default()));
    seen
}
