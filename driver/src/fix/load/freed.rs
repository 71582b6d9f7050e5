//! Repairs the uses after free that only the recorder sees. Freed memory still looks right to the workload, so each run fails for us alone.

use std::collections::BTreeMap;
use std::path::PathBuf;

use inference::load::Subject;
use inference::load::reported::{Shown, Sign, shown};
use model::ids::{FunctionId, NodeId, SiteKey};
use model::observation::Observations;
use model::operation::{Effect, entry_of};
use model::program::Program;

use super::candidate::test_functions;
use super::reports::{Reported, store_repairs};
use crate::base::error::Failure;
use crate::base::event::Observer;
use crate::build::extracted::extracted;
use crate::build::names::plain_name;
use crate::profile::{Options, Profiled};
use crate::project::Project;
use crate::project::linked::{self, Linked};

/// If no run of `profile` has passed: stores a repair for each use whose pointer came from a race. Returns the files that got one.
pub fn repair_freed(options: &Options, profiled: &Profiled, observer: Observer<'_>) -> Result<Vec<(PathBuf, Reported)>, Failure> {
    let (tally, mut repaired) = (&profiled.tally, Vec::new());
    if profiled.stored.is_ok() || tally.used_after_free.is_empty() {
        return Ok(repaired);
    }
    let mut files = if options.tree { linked::paths_in_tree(&options.program) } else { profiled.libraries.clone() };
    files.extend((!options.tree && !capture::find::is_library(&options.program)).then(|| options.program.clone()));
    for file in files {
        let project = Project::open(&file, observer)?;
        let linked = [Linked::open(&project.program)?];
        let program = extracted(&project, &linked, observer)?;
        let sites = program.sites();
        let used =
            tally.used_after_free.keys().flat_map(|&key| Effect::ALL.map(|effect| effect.of(key))).filter(|site| sites.contains_key(site));
        let signs = Vec::from_iter(used.map(|site| Sign::Threads(Some(stack(&program, &sites, &tally.observations, site)), Vec::new())));
        if signs.is_empty() {
            continue;
        }
        let (tests, mut done) = (&test_functions(&project, &linked, observer)?, Reported::default());
        let subject = Subject { program: &program, seen: &Observations::default(), tests, plain_name };
        // A use that is always too late has no race, and no lock repairs it.
        let has_raced = |own: &Shown| {
            own.observed.run.met.keys().any(|(one, other)| tally.conflicting.contains(one) && tally.conflicting.contains(other))
        };
        let found = shown(subject, &signs).into_iter().flatten().filter(has_raced);
        store_repairs(&project, subject, found.map(|own| ("a use after free".to_owned(), own)).collect(), &mut done)?;
        repaired.extend((done.repaired > 0).then_some((file, done)));
    }
    Ok(repaired)
}

type Sites = BTreeMap<SiteKey, (FunctionId, NodeId)>;

/// A recording has no stacks. This is the chain of the most frequent calls that leads to a site.
fn stack(program: &Program, sites: &Sites, seen: &Observations, site: SiteKey) -> Vec<Vec<SiteKey>> {
    let mut frames = vec![vec![site]];
    loop {
        let entry = entry_of(program.function(sites[&frames[frames.len() - 1][0]].0).key);
        let calls = seen
            .runs
            .values()
            .flat_map(|process| &process.calls)
            .filter(|((call, callee), _)| *callee == entry && sites.contains_key(call) && !frames.contains(&vec![*call]));
        let Some((&(call, _), _)) = calls.max_by_key(|(_, count)| **count) else { return frames };
        frames.push(vec![call]);
    }
}
