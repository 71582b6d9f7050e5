//! The loop over profiling runs, and one run.

use std::path::Path;
use std::time::Duration;

use inference::correlate::Subject;
use model::abi::ENV_RECORD;
use model::profile::{Evidence, Profile};
use model::program::Program;
use model::wanted::Wanted;
use profiler::perturb::{Seed, Watching, record_setting};
use profiler::run::{Ending, Execution, Finished, Output, Statuses, execute};
use profiler::symbols::Symbols;
use profiler::wanted::{Search, unseen};
use profiler::{ProfileError, collect, swap};

use super::correlation::{self, Steps};
use super::options::Options;
use super::tally::Tally;
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::project::Project;

/// Everything that a run needs.
pub(super) struct Task<'a> {
    pub(super) options: &'a Options,
    pub(super) project: &'a Project,
    /// The recording build.
    pub(super) program: &'a Path,
    pub(super) symbols: &'a Symbols,
    pub(super) recordings: &'a Path,
    /// For files of a run that are not recordings.
    pub(super) scratch: &'a Path,
    pub(super) observer: Observer<'a>,
    /// What is known before the first run.
    pub(super) known: (&'a Program, &'a Profile),
}

impl Task<'_> {
    pub(super) fn steps(&self) -> Steps {
        let runs = self.options.runs.unwrap_or(if self.options.swap { 1 } else { 20 });
        Steps::of(runs, self.known.1.runs.len())
    }

    /// All that is known so far.
    fn evidence(&self, new: &Profile) -> Evidence {
        let mut all = self.known.1.clone();
        all.merge(new.clone());
        all.evidence()
    }

    pub(super) fn statuses(&self) -> Statuses {
        let mut mains = self.known.0.functions.iter().filter(|function| function.name == "main" && !function.local);
        if mains.any(|main| main.signature.starts_with("void")) { Statuses::Undefined } else { Statuses::Judged }
    }
}

pub(super) fn run_all(task: &Task<'_>, seed: Seed, steps: Steps) -> Result<Tally, Failure> {
    let runs = steps.counting + steps.watching;
    let mut tally = Tally::default();
    let mut watching = Watching::Nothing;
    let mut search = Search::default();
    let subject = (steps.watching > 0).then(|| Subject::of(task.known.0));
    for number in 0..runs {
        if task.options.interrupt.requested() {
            break;
        }
        (task.observer)(Event::Profiling { runs, passed: tally.passed, failed: number - tally.passed });
        // More is known after each run, so the sets are chosen anew, and the orders that were not seen. Every other run is left alone.
        let subject = subject.as_ref().filter(|_| number >= steps.counting);
        let directed = task.options.directed && number % 2 == 1;
        let evidence = (directed || subject.is_some()).then(|| task.evidence(&tally.profile));
        if let Some((subject, evidence)) = subject.zip(evidence.as_ref()) {
            let thresholds = task.options.correlation;
            (tally.watched, watching) = correlation::choose(subject, evidence, &thresholds, task.recordings).map_err(failure)?;
        }
        let seed = seed.of_run(number);
        let orders = evidence.filter(|_| directed).map_or_else(Vec::new, |evidence| search.choose(&unseen(&evidence), seed));
        let finished = run_once(task, seed, watching, &orders)?;
        let ending = match finished.ending {
            Ending::Passed => tally.learn(collect::collect(task.recordings, task.symbols, &tally.watched.sets).map_err(failure)?),
            failed => {
                tally.complaint = finished.complaint;
                failed
            }
        };
        search.tried(&orders, ending);
        tally.count(ending, orders);
        collect::discard(task.recordings).map_err(failure)?;
    }
    Ok(tally)
}

fn run_once(task: &Task<'_>, seed: Seed, watching: Watching, orders: &[Wanted]) -> Result<Finished, Failure> {
    let environment = [(ENV_RECORD, record_setting(task.recordings, seed, watching, orders))];
    let mut execution = Execution {
        program: task.program,
        arguments: &task.options.arguments,
        environment: &environment,
        limit: task.options.timeout.or((!task.options.swap).then_some(Duration::from_secs(60))),
        statuses: task.statuses(),
        output: Output::Keep { folder: task.scratch, expected: task.options.expected.as_deref() },
        interrupt: &task.options.interrupt,
    };
    let Some((command, arguments)) = task.options.arguments.split_first().filter(|_| task.options.swap) else {
        return execute(&execution).map_err(failure);
    };
    (execution.program, execution.arguments, execution.output) = (Path::new(command), arguments, Output::Pass);
    execution.statuses = Statuses::Judged;
    let [(_, setting)] = &environment;
    let swapped = swap::swap(&task.project.program, task.program, &task.project.folder, setting).map_err(failure)?;
    let finished = execute(&execution);
    if swapped.undo().map_err(failure)? == swap::Recovery::Replaced {
        (task.observer)(Event::Warning(&format!("{} was built anew while the command ran; the new one stays", task.project.name())));
    }
    finished.map_err(failure)
}

pub(super) fn failure(error: ProfileError) -> Failure {
    let next = match &error {
        ProfileError::Start { .. } => "check that the program is there and may be executed",
        ProfileError::Read { .. } | ProfileError::Write { .. } => "make it accessible, or free some space, and run this again",
        ProfileError::NoRoom { .. } => "free some space on the disk, or raise the limit on the size of files, and run this again",
        ProfileError::Recording { .. } => "run this again; if it happens again, please report it",
        ProfileError::Symbols { .. } => "`atomfix doctor` checks the toolchain",
        ProfileError::Journal { .. } => "look whether the program is the original, then delete the journal",
        ProfileError::Swapped { .. } => "wait until it has ended",
        ProfileError::Control { .. } => "Linux 5.3 or later is needed",
    };
    Failure::usage(error.to_string(), next)
}
