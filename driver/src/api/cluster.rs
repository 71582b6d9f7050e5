//! `api --slurm`: each job searches all types with a seed of its own, and the submitting process reports what they found.
//!
//! A job runs the user's own command line, builds in a folder of its own, and writes `I.result` last.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::path::Path;

use super::search::Searched;
use crate::base::error::Failure;
use crate::base::event::Observer;
use crate::check::array::Array;
use crate::check::job::JobResult;
use crate::check::{Cluster, Job};
use crate::suite;

/// The search of each type, by its title.
pub(super) type Results = BTreeMap<String, Searched>;

pub(super) fn store(job: &Job, results: &Results) -> Result<(), Failure> {
    JobResult { is_final: true, value: results }.write(&job.file("result"))
}

/// The results of all jobs as one, and whether every job gave its own.
pub(super) fn submit(
    options: &suite::Options,
    cluster: &Cluster,
    root: &Path,
    observer: Observer<'_>,
) -> Result<(Results, Result<(), Failure>), Failure> {
    let array = Array::open(cluster, |own| root.join(own), options.jobs, observer, options.stop)?;
    let (ran, mut all) = (array.run(&array.jobs, || ControlFlow::Continue(())), Results::new());
    for (name, searched) in array.jobs.iter().filter_map(Job::result::<Results>).flat_map(|result| result.value) {
        match all.get_mut(&name) {
            Some(known) => add(known, searched),
            None => _ = all.insert(name, searched),
        }
    }
    array.close(&ran);
    if all.is_empty() { ran.map(|()| (all, Ok(()))) } else { Ok((all, ran)) }
}

fn add(known: &mut Searched, more: Searched) {
    known.scenarios += more.scenarios;
    known.illegal += more.illegal;
    known.schedules += more.schedules;
    known.time = known.time.max(more.time);
    known.left_out.retain(|one| more.left_out.iter().any(|other| other.name == one.name));
    known.idle.retain(|name| more.idle.contains(name));
    known.is_vacuous &= more.is_vacuous;
    known.reached.extend(more.reached);
    known.findings.extend(more.findings);
}
