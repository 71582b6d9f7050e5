//! The loop over profiling runs, and one run.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use explorer::runner::surroundings::Surroundings;
use inference::paper::correlate::Subject;
use model::abi::ENV_RECORD;
use model::delays::Delays;
use model::ids::SiteKey;
use model::observation::{Baseline, Observations, Outcome};
use model::profile::Evidence;
use model::program::Program;
use profiler::adapt::Adaptation;
use profiler::collect;
use profiler::observe::observe;
use profiler::perturb::{Seed, Watching, record_setting};
use profiler::run::{Ending, Execution, Output, Statuses, Stop, Timed, execute};
use profiler::symbols::Symbols;
use profiler::wanted::{Search, unseen};
use sandbox::{Findings, Network};

use super::correlation::{self, Steps};
use super::options::{LEAST_RUNS, LONGEST_ROUND, Options};
use super::patience::{Patience, SILENCE};
use super::starts::Starts;
use super::tally::Tally;
use super::target::{Shape, Target};
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::plain_run::PlainRun;
use crate::base::stdin;
use crate::project::load::add_new;
use crate::project::swapped::swapped;
use crate::workload::{preloading, statuses};

/// A command that has failed so often is given up.
const MOST_FAILING: u32 = 10;

/// Everything that a run needs.
#[derive(Clone, Copy)]
pub(super) struct Task<'a> {
    pub(super) options: &'a Options,
    /// What those of its runs are derived from.
    pub(super) given: &'a Surroundings,
    pub(super) target: &'a Target,
    /// The recording build of each of its files.
    pub(super) builds: &'a [PathBuf],
    /// The recorder as a library, if no program has it.
    pub(super) preload: Option<&'a Path>,
    pub(super) symbols: &'a Symbols,
    pub(super) recordings: &'a Path,
    /// For files of a run that are not recordings.
    pub(super) scratch: &'a Path,
    pub(super) observer: Observer<'a>,
    /// What is known before the first run.
    pub(super) known: (&'a Program, &'a Observations),
    /// The program's [`frees`](crate::workload::frees).
    pub(super) frees: &'a BTreeSet<SiteKey>,
    /// Whether a command's output is dropped, as a program's is.
    pub(super) is_quiet: bool,
    pub(super) purpose: Purpose,
}

/// Why a program is profiled.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    /// The user has asked for these runs.
    Asked,
    /// A repair needs a profile first, and has this time for it.
    Repair(Duration),
    /// Interleavings are forced after the runs that the user has asked for.
    Experiment,
}

impl Task<'_> {
    pub(super) fn steps(&self) -> Steps {
        let runs = self.options.runs.unwrap_or(match self.target.shape {
            _ if self.options.duration.is_some() => 1,
            Shape::Direct => 20,
            Shape::Swapped => 1,
            Shape::Tree | Shape::Library => 3,
        });
        if self.options.paper { Steps::of(runs, self.known.1.paper.runs.len()) } else { Steps { counting: runs, watching: 0 } }
    }

    /// Whether a command gets one more run than its default. The recorder widens races, so a test with a bug often fails, and failing runs
    /// implicate pairs only beside a passing one. A whole suite gets only the serial run that is due.
    fn needs_a_pass(&self, tally: &Tally, next: &Adaptation, runs: u32, started: Instant) -> bool {
        let is_default = self.options.runs.is_none() && self.options.duration.is_none();
        let may_go_on =
            next.is_serial() || (self.target.shape == Shape::Swapped && !tally.conflicting.is_empty() && started.elapsed() < LONGEST_ROUND);
        is_default && may_go_on && tally.passed == 0 && runs < MOST_FAILING
    }

    /// Whether a long command has passed without a second thread. Another default run would only repeat it.
    fn is_repetition(&self, tally: &Tally, started: Instant) -> bool {
        let is_default = self.options.runs.is_none() && !self.options.paper && self.target.shape != Shape::Direct;
        is_default && tally.passed > 0 && started.elapsed() > LONGEST_ROUND && !tally.has_threads()
    }

    fn is_given_up(&self, tally: &Tally, started: Instant) -> bool {
        matches!(self.purpose, Purpose::Repair(time) if hangs(tally) || started.elapsed() > if tally.passed > 0 { time / 2 } else { time })
    }

    /// Whether these are the few runs that the user has asked for, and none makes generated calls.
    fn is_asked(&self) -> bool {
        let command = self.options.arguments.first().filter(|_| self.target.shape != Shape::Direct);
        let is_generated = capture::find::is_generated(command.map_or(&*self.options.program, Path::new));
        self.purpose == Purpose::Asked && self.options.fuzzing.is_none() && !is_generated
    }

    /// Delays can bring a bug about, and a limit can end a run halfway, so no run changes the user's files.
    fn surroundings(&self) -> Surroundings {
        let sandboxed = self.given.clone().keeping(self.recordings.parent().unwrap_or(self.recordings));
        if self.is_asked() { sandboxed.on(Network::Host) } else { sandboxed }
    }

    /// Calls `work` with a copy, and also returns what the runs of that have done in their sandboxes.
    pub(super) fn observe<T>(&self, work: impl FnOnce(&Task<'_>) -> T) -> (T, Findings) {
        self.given.observe(|given| work(&Task { given: &given, ..*self }))
    }

    /// Gives the user the files that the recorded runs have written in the sandbox, by one plain run outside of it.
    fn leave_files(&self, tally: &Tally, patience: Patience) {
        let Options { program, arguments, interrupt, .. } = self.options;
        let warning = match patience.limit_of_command() {
            _ if tally.shut_down > 0 => Some("its changes to files were dropped; --no-sandbox keeps them".to_owned()),
            Some(limit) if !interrupt.requested() => {
                let run = if self.target.shape == Shape::Direct {
                    PlainRun::new(program, arguments, self.given)
                } else {
                    PlainRun::of_command(arguments, self.given)
                };
                run.for_real(self.statuses() == Statuses::Judged, limit.max(Patience::default().limit()), &|| interrupt.requested())
                    .warning()
            }
            _ => None,
        };
        warning.into_iter().for_each(|warning| (self.observer)(Event::Warning(&warning)));
    }

    /// All that is known so far.
    fn evidence(&self, new: &Observations) -> Evidence {
        let mut all = self.known.1.profile();
        all.merge(new.profile());
        all.evidence()
    }

    pub(super) fn statuses(&self) -> Statuses {
        statuses(self.known.0, self.target.shape != Shape::Direct)
    }
}

/// Also returns what the failing runs have recorded, as far as none had passed by then.
pub(super) fn run_all(task: &Task<'_>, seed: Seed, steps: Steps) -> Result<(Tally, Observations), Failure> {
    let runs = steps.counting + steps.watching;
    let (mut tally, mut load) = (Tally::default(), Observations::default());
    let mut adaptation = Adaptation::default();
    let mut patience = Patience::default();
    let mut watching = Watching::Nothing;
    let mut search = Search::default();
    let subject = (steps.watching > 0).then(|| Subject::of(task.known.0));
    let is_by_command = task.target.shape != Shape::Direct && !task.options.paper;
    let mut starts = is_by_command.then(|| Starts::ask(&task.target.project, task.recordings));
    let (started, mut writes_files) = (Instant::now(), false);
    for number in 0.. {
        if task.options.interrupt.requested()
            || task.is_given_up(&tally, started)
            || task.is_repetition(&tally, started)
            || (number >= runs && !task.needs_a_pass(&tally, &adaptation, number, started))
        {
            break;
        }
        let runs = runs.max(number + 1);
        (task.observer)(Event::Profiling { runs, passed: tally.passed, failed: number - tally.passed });
        // More is known after each run, so the sets are chosen anew, and the orders that were not seen. Every other run is left alone.
        let subject = subject.as_ref().filter(|_| number >= steps.counting);
        let directed = task.options.directed && number % 2 == 1;
        let evidence = (directed || subject.is_some()).then(|| task.evidence(&tally.observations));
        if let Some((subject, evidence)) = subject.zip(evidence.as_ref()) {
            let thresholds = task.options.correlation;
            (tally.watched, watching) = correlation::choose(subject, evidence, &thresholds, task.recordings)?;
        }
        let seed = seed.of_run(number);
        let orders = evidence.filter(|_| directed).map_or_else(Vec::new, |evidence| search.choose(&unseen(&evidence), seed));
        let mut setting = record_setting(task.recordings, seed, watching, &orders);
        let delays = adaptation.delays();
        if !task.options.paper {
            setting.push(format!(":operations=1:delay={}:serial={}", delays as u64, u8::from(adaptation.is_serial())));
        }
        let (timed, found) = task.observe(|task| run_once(task, setting, patience));
        let Timed { finished, time, deadlocked, shut_down } = timed?;
        writes_files |= found.leaves_files;
        let passing = if delays == Delays::None && orders.is_empty() { Outcome::Undisturbed } else { Outcome::Perturbed };
        let has_passed = finished.ending == Ending::Passed;
        let has_no_pass = tally.passed == 0;
        let mut observed = |outcome| {
            let processes = observe(task.recordings, task.symbols, task.frees, outcome)?;
            // If all have exited with 0, a script or the recorder has found the failure.
            let is_unnamed =
                processes.iter().all(|own| own.succeeded) && (!has_passed || processes.iter().any(|own| own.used_after_free.is_some()));
            let failed = processes.iter().filter(|process| has_no_pass && (is_unnamed || (!has_passed && !process.succeeded)));
            add_new(&mut load, Observations { runs: failed.map(|own| (own.id, own.observed.clone())).collect(), ..Default::default() });
            starts.iter_mut().for_each(|starts| starts.add(&processes));
            Ok::<_, Failure>(processes)
        };
        let ending = match (task.options.paper, has_passed) {
            (true, false) => finished.ending,
            (true, true) => tally.learn(collect::collect(task.recordings, task.symbols, &tally.watched.sets)?),
            (false, true) => tally.observe(observed(passing)?, finished.ending),
            (false, false) if task.target.is_in_place() => tally.observe_suite(observed(passing)?, finished.ending),
            (false, false) => tally.observe(observed(Outcome::Failed)?, finished.ending),
        };
        if has_passed {
            patience.passed_in(Duration::from_nanos(time.wall_ns));
        } else {
            tally.complaint = finished.complaint;
        }
        tally.shut_down += u32::from(shut_down);
        tally.deadlocked += u32::from(deadlocked);
        adaptation.record(ending);
        search.tried(&orders, ending);
        tally.count(ending, orders);
        collect::discard(task.recordings)?;
    }
    if tally.shut_down == 0 && !task.is_given_up(&tally, started) && !task.options.interrupt.requested() {
        tally.set_baseline(baseline(task, runs, patience)?);
    }
    if writes_files && task.is_asked() {
        task.leave_files(&tally, patience);
    }
    starts.map(Starts::store).transpose()?;
    stdin::unread().into_iter().for_each(|warning| (task.observer)(Event::Warning(warning)));
    Ok((tally, load))
}

/// Whether further runs would mostly cost their whole time limit. A deadlock is seen at once, and so does not count.
fn hangs(tally: &Tally) -> bool {
    tally.failed.get(&Ending::TimedOut).is_some_and(|runs| *runs > tally.deadlocked) && (tally.passed > 0 || tally.runs() >= LEAST_RUNS)
}

/// Times one uninstrumented run, unless that would add much to a few runs, or a command's time would count for the program's.
fn baseline(task: &Task<'_>, runs: u32, patience: Patience) -> Result<Option<Baseline>, Failure> {
    if task.options.paper || task.target.shape != Shape::Direct || runs < 3 {
        return Ok(None);
    }
    let timed = run_plain_within(task.options, task.statuses(), task.scratch, (patience, &task.surroundings()))?;
    Ok((timed.finished.ending == Ending::Passed).then_some(timed.time))
}

/// Runs the uninstrumented program once.
pub(crate) fn run_plain(options: &Options, statuses: Statuses, scratch: &Path) -> Result<Timed, Failure> {
    run_plain_within(options, statuses, scratch, (Patience::default(), &Surroundings::default()))
}

fn run_plain_within(
    options: &Options,
    statuses: Statuses,
    scratch: &Path,
    (patience, surroundings): (Patience, &Surroundings),
) -> Result<Timed, Failure> {
    let program = Path::new(".").join(&options.program);
    let execution = execution(options, (Shape::Direct, patience), statuses, scratch, &program);
    Ok(execute(&execution, stdin::for_run(surroundings)?, Stop::Kill, None, |command| surroundings.prepare(command))?)
}

fn execution<'a>(
    options: &'a Options,
    (shape, patience): (Shape, Patience),
    statuses: Statuses,
    scratch: &'a Path,
    program: &'a Path,
) -> Execution<'a> {
    let usual = if shape == Shape::Direct { Some(patience.limit()) } else { patience.limit_of_command() };
    Execution {
        program,
        arguments: &options.arguments,
        environment: &[],
        limit: options.timeout.or(usual.filter(|_| options.duration.is_none())),
        statuses,
        output: Output::Keep { folder: scratch, expected: options.expected.as_deref() },
        interrupt: &options.interrupt,
    }
}

/// A run without delays, which the options in `steering` direct. Returns how it counts, and what it recorded, as a failing run's.
pub(super) fn run_steered(task: &Task<'_>, seed: Seed, steering: &str) -> Result<(Ending, Observations), Failure> {
    let mut setting = record_setting(task.recordings, seed, Watching::Nothing, &[]);
    setting.push(format!(":operations=1:delay=0{steering}"));
    let (ending, mut own) = (run_once(task, setting, Patience::default())?.finished.ending, Tally::default());
    let ending = own.observe(observe(task.recordings, task.symbols, task.frees, Outcome::Failed)?, ending);
    collect::discard(task.recordings)?;
    Ok((ending, own.observations))
}

fn run_once(task: &Task<'_>, setting: OsString, patience: Patience) -> Result<Timed, Failure> {
    let mut environment = vec![(ENV_RECORD, setting.clone())];
    environment.extend(task.preload.map(preloading));
    let (input, stop) = (stdin::for_run(task.given)?, Stop::ShutDown(task.options.duration));
    let program = task.builds.last().expect("a target has a file");
    let mut execution = Execution {
        environment: &environment,
        ..execution(task.options, (task.target.shape, patience), task.statuses(), task.scratch, program)
    };
    if let Purpose::Repair(time) = task.purpose {
        execution.limit = Some(execution.limit.unwrap_or(time).min(time));
    }
    let silence = (execution.limit.is_none() && task.options.duration.is_none()).then_some(SILENCE);
    let run = |execution: &Execution<'_>, surroundings: &Surroundings| {
        let timed = execute(execution, input, stop, silence, |command| surroundings.prepare(command))?;
        if silence.is_some() && timed.finished.ending == Ending::TimedOut && !timed.deadlocked {
            let minutes = SILENCE.as_secs() / 60;
            (task.observer)(Event::Warning(&format!(
                "the command wrote nothing and started no process for {minutes} minutes, so it was ended as hung; \
                 if it needs longer, give --timeout"
            )));
        }
        Ok::<_, Failure>(timed)
    };
    let Some((command, arguments)) = task.options.arguments.split_first().filter(|_| task.target.shape != Shape::Direct) else {
        return run(&execution, &task.surroundings());
    };
    (execution.program, execution.arguments) = (Path::new(command), arguments);
    execution.output = if task.is_quiet { Output::Keep { folder: task.scratch, expected: None } } else { Output::Pass };
    swapped(&task.target.places(task.builds), (task.surroundings(), &setting), task.observer, |surroundings| run(&execution, surroundings))?
}

#[cfg(test)]
mod tests;
