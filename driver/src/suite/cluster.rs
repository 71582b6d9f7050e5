//! `test --slurm`: deals the tests out to the jobs of an array, and gathers their verdicts from a folder that the nodes share.
//!
//! A job runs the user's own command line. It writes `test-N.json` when test N has its verdict, and `I.result` when its share is done.

use std::ops::ControlFlow;
use std::path::{Path, PathBuf};

use super::options::Options;
use super::outcome::{Outcome, Status};
use super::trial::{Trial, Trials};
use crate::base::error::Failure;
use crate::base::event::Observer;
use crate::check::array::Array;
use crate::check::job::{JobResult, Saved};
use crate::check::{Cluster, Job};

/// Takes the verdict on the test with this place in the suite.
pub(super) type Record<'r> = &'r mut dyn FnMut(usize, Outcome);

/// The verdict on one test with its search, which the submitting process describes anew.
type Verdict = JobResult<(Outcome, Option<Saved>)>;

fn path(folder: &Path, test: usize) -> PathBuf {
    folder.join(format!("test-{test}.json"))
}

fn verdict(folder: &Path, (test, trial): &(usize, Trial<'_>)) -> Option<Verdict> {
    Verdict::read(&path(folder, *test)).filter(|verdict| verdict.value.0.name == trial.case.name)
}

/// Does a job's share with `explore`. Tests that must not run beside each other all go to the first job.
pub(super) fn work<'a>(
    options: &Options,
    job: &Job,
    mut trials: Trials<'a>,
    record: Record<'_>,
    explore: impl FnOnce(Trials<'a>, Record<'_>),
) -> Result<(), Failure> {
    let (mut shards, mut stored) = ((1..=job.shard.of).cycle(), Ok(()));
    trials.retain(|(_, trial)| if trial.case.is_serial { Some(1) } else { shards.next() } == Some(job.shard.index));
    trials.retain(|trial| !verdict(&job.folder, trial).is_some_and(|earlier| earlier.is_final));
    explore(trials, &mut |test, outcome| {
        let value = (&outcome, outcome.checked.as_ref().map(|checked| Saved::of(&checked.explored)));
        stored = stored.clone().and(JobResult { is_final: !(options.stop)(), value }.write(&path(&job.folder, test)));
        record(test, outcome);
    });
    stored?;
    JobResult { is_final: !(options.stop)(), value: () }.write(&job.file("result"))
}

/// Has jobs explore the tests. The outer error says that none started; after the inner one every test still has a verdict.
pub(super) fn submit(
    options: &Options,
    cluster: &Cluster,
    mut trials: Trials<'_>,
    observer: Observer<'_>,
    record: Record<'_>,
) -> Result<Result<(), Failure>, Failure> {
    let Some((_, first)) = trials.first() else { return Ok(Ok(())) };
    let array = Array::open(cluster, |own| first.program.subject.project.folder.join(own), options.jobs, observer, options.stop)?;
    let ran = array.run(array.jobs.iter().take(trials.len()), || {
        let finished = |trial: &_| verdict(&array.folder, trial).filter(|verdict| verdict.is_final);
        trials.retain_mut(|trial| finished(trial).map(|verdict| adopt(trial, verdict.value, record)).is_none());
        ControlFlow::Continue(())
    });
    let has_begun = array.started() > 0;
    for trial in trials.iter_mut().filter(|_| has_begun || ran.is_ok()) {
        let lost = (Outcome::new(trial.1.case, Status::Inconclusive, "its Slurm job ended without a result for it"), None);
        adopt(trial, verdict(&array.folder, trial).map_or(lost, |verdict| verdict.value), record);
    }
    array.close(&ran);
    if has_begun { Ok(ran) } else { ran.map(Ok) }
}

fn adopt((test, trial): &mut (usize, Trial<'_>), (sent, search): (Outcome, Option<Saved>), record: Record<'_>) {
    if let Some(outcome) = trial.advance(|trial| trial.adopt(&sent, search.as_ref())) {
        let Outcome { races, inversions, warnings, entries, .. } = sent;
        record(*test, Outcome { races, inversions, warnings, entries, ..outcome });
    }
}
