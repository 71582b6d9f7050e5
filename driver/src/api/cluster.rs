//! `api --slurm`: each job searches all types with a seed of its own, and the submitting process reports what they found.
//!
//! A job runs the user's own command line, builds in a folder of its own, and writes `I.result` last.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::path::Path;

use explorer::parts::campaign::Shard;

use super::compiler::folder;
use super::search::Searched;
use crate::base::error::Failure;
use crate::base::event::Observer;
use crate::base::input;
use crate::check::array::Array;
use crate::check::slurm::Queue;
use crate::check::{Cluster, Job, job};
use crate::suite;

/// The search of each type, by its spelling.
pub(super) type Results = BTreeMap<String, Searched>;

pub(super) fn store(job: &Job, results: &Results) -> Result<(), Failure> {
    input::write(&job.file("result"), &serde_json::to_vec(results).expect("results have a JSON form"))
}

/// The results of all jobs as one, and whether every job gave its own.
pub(super) fn submit(
    options: &suite::Options,
    cluster: &Cluster,
    root: &Path,
    observer: Observer<'_>,
) -> Result<(Results, Result<(), Failure>), Failure> {
    let queue = Queue::open()?;
    let folder = folder(&root.join("slurm").join(&queue.name))?;
    let unwritable = |error| Failure::usage(format!("{}: cannot write: {error}", folder.display()), "--slurm needs a writable folder");
    let script = job::script(&folder, "/dev/null".as_ref(), cluster).map_err(unwritable)?;
    let jobs: Vec<Job> =
        (1..=cluster.shards).map(|index| Job { folder: folder.clone(), shard: Shard { index, of: cluster.shards } }).collect();
    let (cpus, is_done) = (u32::try_from(options.jobs).unwrap_or(u32::MAX), |job: &Job| job.file("result").exists());
    let ran =
        Array { queue, cpus, script, is_done, observer, stop: options.stop }.run(&Vec::from_iter(&jobs), || ControlFlow::Continue(()));
    let mut all = Results::new();
    for (name, searched) in
        jobs.iter().filter_map(|job| serde_json::from_slice::<Results>(&input::read(&job.file("result")).ok()?).ok()).flatten()
    {
        match all.get_mut(&name) {
            Some(known) => add(known, searched),
            None => _ = all.insert(name, searched),
        }
    }
    if ran.is_ok() {
        // A folder that stays costs only space. After an error it has the logs.
        let _ = std::fs::remove_dir_all(&folder);
    }
    if all.is_empty() { ran.map(|()| (all, Ok(()))) } else { Ok((all, ran)) }
}

fn add(known: &mut Searched, more: Searched) {
    known.scenarios += more.scenarios;
    known.illegal += more.illegal;
    known.schedules += more.schedules;
    known.time = known.time.max(more.time);
    known.left_out.retain(|one| more.left_out.iter().any(|other| other.name == one.name));
    known.findings.extend(more.findings);
}
