//! The loop over profiling runs, and one run.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::Path;
use std::time::Duration;

use inference::correlate::Subject;
use model::abi::ENV_RECORD;
use model::delays::Delays;
use model::ids::SiteKey;
use model::observation::{Baseline, Observations, Outcome};
use model::operation::Effect;
use model::profile::Evidence;
use model::program::{NodeKind, Program};
use profiler::adapt::Adaptation;
use profiler::observe::observe;
use profiler::perturb::{Seed, Watching, record_setting};
use profiler::run::{Ending, Execution, Output, Statuses, Timed, execute_timed};
use profiler::symbols::Symbols;
use profiler::wanted::{Search, unseen};
use profiler::{ProfileError, collect, swap};

use super::correlation::{self, Steps};
use super::options::Options;
use super::tally::Tally;
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::stdin;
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
    pub(super) known: (&'a Program, &'a Observations),
}

impl Task<'_> {
    pub(super) fn steps(&self) -> Steps {
        let runs = self.options.runs.unwrap_or(if self.options.swap { 1 } else { 20 });
        if self.options.paper { Steps::of(runs, self.known.1.paper.runs.len()) } else { Steps { counting: runs, watching: 0 } }
    }

    /// All that is known so far.
    fn evidence(&self, new: &Observations) -> Evidence {
        let mut all = self.known.1.profile();
        all.merge(new.profile());
        all.evidence()
    }

    pub(super) fn statuses(&self) -> Statuses {
        statuses(self.known.0)
    }
}

/// Whether a program's exit status means anything.
pub(crate) fn statuses(program: &Program) -> Statuses {
    let mut mains = program.functions.iter().filter(|function| function.name == "main" && !function.local);
    if mains.any(|main| main.signature.starts_with("void")) { Statuses::Undefined } else { Statuses::Judged }
}

pub(super) fn run_all(task: &Task<'_>, seed: Seed, steps: Steps) -> Result<Tally, Failure> {
    let runs = steps.counting + steps.watching;
    let mut tally = Tally { baseline: baseline(task, runs)?, ..Tally::default() };
    let (mut adaptation, frees) = (Adaptation::default(), frees(task.known.0));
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
        let evidence = (directed || subject.is_some()).then(|| task.evidence(&tally.observations));
        if let Some((subject, evidence)) = subject.zip(evidence.as_ref()) {
            let thresholds = task.options.correlation;
            (tally.watched, watching) = correlation::choose(subject, evidence, &thresholds, task.recordings).map_err(failure)?;
        }
        let seed = seed.of_run(number);
        let orders = evidence.filter(|_| directed).map_or_else(Vec::new, |evidence| search.choose(&unseen(&evidence), seed));
        let mut setting = record_setting(task.recordings, seed, watching, &orders);
        let delays = adaptation.delays();
        if !task.options.paper {
            setting.push(format!(":operations=1:delay={}", delays as u64));
        }
        let Timed { finished, deadlocked, .. } = run_once(task, setting)?;
        let outcome = match finished.ending {
            Ending::Passed if delays == Delays::None && orders.is_empty() => Outcome::Undisturbed,
            Ending::Passed => Outcome::Perturbed,
            _ => {
                tally.complaint = finished.complaint;
                Outcome::Failed
            }
        };
        let ending = match (task.options.paper, outcome) {
            (false, _) => tally.observe(observe(task.recordings, task.symbols, &frees, outcome).map_err(failure)?, finished.ending),
            (true, Outcome::Failed) => finished.ending,
            (true, _) => tally.learn(collect::collect(task.recordings, task.symbols, &tally.watched.sets).map_err(failure)?),
        };
        tally.deadlocked += u32::from(deadlocked);
        adaptation.record(ending);
        search.tried(&orders, ending);
        tally.count(ending, orders);
        collect::discard(task.recordings).map_err(failure)?;
    }
    stdin::unread().into_iter().for_each(|warning| (task.observer)(Event::Warning(warning)));
    Ok(tally)
}

/// The sites at which the program's own code deallocates.
fn frees(program: &Program) -> BTreeSet<SiteKey> {
    let nodes = program.functions.iter().flat_map(|function| &function.nodes);
    let frees = nodes.filter(|node| matches!(&node.kind, NodeKind::Call(call) if call.gives_back()));
    frees.filter_map(|node| Some(Effect::Free.of(node.site?))).collect()
}

/// Times one uninstrumented run, unless that would add much to a few runs, or a command's time would count for the program's.
fn baseline(task: &Task<'_>, runs: u32) -> Result<Option<Baseline>, Failure> {
    if task.options.paper || task.options.swap || runs < 3 {
        return Ok(None);
    }
    let timed = execute_timed(&execution(task, &Path::new(".").join(&task.project.program), &[]), stdin::for_run()?).map_err(failure)?;
    Ok((timed.finished.ending == Ending::Passed).then_some(timed.time))
}

fn execution<'a>(task: &Task<'a>, program: &'a Path, environment: &'a [(&'a str, OsString)]) -> Execution<'a> {
    Execution {
        program,
        arguments: &task.options.arguments,
        environment,
        limit: task.options.timeout.or((!task.options.swap).then_some(Duration::from_secs(60))),
        statuses: task.statuses(),
        output: Output::Keep { folder: task.scratch, expected: task.options.expected.as_deref() },
        interrupt: &task.options.interrupt,
    }
}

fn run_once(task: &Task<'_>, setting: OsString) -> Result<Timed, Failure> {
    let environment = [(ENV_RECORD, setting)];
    let input = stdin::for_run()?;
    let mut execution = execution(task, task.program, &environment);
    let Some((command, arguments)) = task.options.arguments.split_first().filter(|_| task.options.swap) else {
        return execute_timed(&execution, input).map_err(failure);
    };
    (execution.program, execution.arguments, execution.output) = (Path::new(command), arguments, Output::Pass);
    execution.statuses = Statuses::Judged;
    let [(_, setting)] = &environment;
    let swapped = swap::swap(&task.project.program, task.program, &task.project.folder, setting).map_err(failure)?;
    let finished = execute_timed(&execution, input);
    if swapped.undo().map_err(failure)? == swap::Recovery::Replaced {
        (task.observer)(Event::Warning(&format!("{} was built anew while the command ran; the new one stays", task.project.name())));
    }
    finished.map_err(failure)
}

pub(crate) fn failure(error: ProfileError) -> Failure {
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
