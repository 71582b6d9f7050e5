//! Runs a load on real threads, in the sandbox, with other builds in the places of its files.

use std::cell::Cell;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use explorer::runner::surroundings::Surroundings;
use model::abi::{ENV_OPTIONS, ENV_RECORD};
use profiler::run::{Ending, Execution, Output, Statuses, Stop, Timed, execute};
use profiler::signals::Interrupt;

use super::tally::Runs;
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::stdin;
use crate::project::Project;
use crate::project::swapped::swapped;
use crate::workload::preloading;

/// The original runs so often at first, and the most often while it has not failed.
const FIRST_RUNS: usize = 5;
const MOST_FIRST_RUNS: usize = 20;
/// A repair gets so many runs, unless they take longer than a share of the time, and the most while its success may be chance.
const USUAL_RUNS: usize = 20;
const MOST_RUNS: usize = 200;

/// Files, each with the build that takes its place.
pub(crate) type Replaced = [(Project, PathBuf)];

pub(crate) struct Runner {
    /// The program and its arguments.
    pub(super) command: Vec<OsString>,
    pub(super) surroundings: Surroundings,
    pub(super) statuses: Statuses,
    pub(super) interrupt: Interrupt,
    /// For builds, recordings and the output of runs.
    pub(crate) scratch: tempfile::TempDir,
    /// The time that one step of the command may take.
    pub(crate) share: Duration,
    /// No run lasts beyond it.
    pub(crate) deadline: Cell<Instant>,
}

/// How a run is recorded.
pub(super) struct Recorded<'a> {
    pub(super) setting: &'a OsStr,
    /// The recorder as a library, if no program has it.
    pub(super) preload: Option<&'a Path>,
}

/// A build of the load's files, with the way in which it is run.
pub(crate) trait Build {
    /// Its run of this `number`. `None` if the command's time ended first.
    fn run(&self, runner: &Runner, number: usize, limit: Duration, observer: Observer<'_>) -> Result<Option<Timed>, Failure>;
}

impl Build for Vec<(Project, PathBuf)> {
    fn run(&self, runner: &Runner, _: usize, limit: Duration, observer: Observer<'_>) -> Result<Option<Timed>, Failure> {
        runner.once(self, None, limit, observer)
    }
}

/// The time after which a run hangs, if one that passes takes this long.
pub(super) fn patience(passing: Duration) -> Duration {
    passing * 4 + Duration::from_secs(2)
}

/// Whether a limit of time has ended a run: ours, or the load's own alarm.
pub(super) fn is_late(ending: Ending) -> bool {
    matches!(ending, Ending::TimedOut | Ending::Signal(libc::SIGALRM))
}

impl Runner {
    pub(crate) fn time_left(&self) -> Duration {
        if self.interrupt.requested() { Duration::ZERO } else { self.deadline.get().saturating_duration_since(Instant::now()) }
    }

    pub(crate) fn is_over(&self) -> bool {
        self.time_left().is_zero()
    }

    /// `None` if the command's time ended first, so that the run shows nothing.
    pub(super) fn once(
        &self,
        replaced: &Replaced,
        recorded: Option<Recorded<'_>>,
        limit: Duration,
        observer: Observer<'_>,
    ) -> Result<Option<Timed>, Failure> {
        if self.is_over() {
            return Ok(None);
        }
        // Only what is always on may count, and that as it ships.
        let mut environment = vec![(ENV_OPTIONS, OsString::from("max_overhead=0"))];
        environment.extend(recorded.as_ref().map(|recorded| (ENV_RECORD, recorded.setting.to_owned())));
        environment.extend(recorded.as_ref().and_then(|recorded| recorded.preload).map(preloading));
        let execution = Execution {
            program: self.command[0].as_ref(),
            arguments: &self.command[1..],
            environment: &environment,
            limit: Some(limit.min(self.time_left())),
            statuses: self.statuses,
            output: Output::Keep { folder: self.scratch.path(), expected: None },
            interrupt: &self.interrupt,
        };
        let (input, surroundings) = (stdin::for_run(&self.surroundings)?, self.surroundings.clone().keeping(self.scratch.path()));
        let setting = recorded.map(|recorded| recorded.setting).unwrap_or_default();
        let run = |surroundings: &Surroundings| execute(&execution, input, Stop::Kill, None, |command| surroundings.prepare(command));
        let run = swapped(replaced, (surroundings, setting), observer, run)??;
        // The watchdog takes any wait beyond the limit for a deadlock.
        let was_cut = run.finished.ending == Ending::TimedOut && execution.limit < Some(limit);
        Ok((!was_cut && !self.interrupt.requested()).then_some(run))
    }

    /// How a slower form of a build ends, which has passed its `runs`. `None` for a limit of time, which says nothing against it,
    /// unless the run was idle and has ended as the `original` does.
    pub(super) fn slowed(
        &self,
        replaced: &Replaced,
        [original, runs]: [&Runs; 2],
        observer: Observer<'_>,
    ) -> Result<Option<Ending>, Failure> {
        let is_telling = |Timed { finished, time, deadlocked, .. }: &Timed| {
            let hangs = *deadlocked || (original.failures.contains_key(&finished.ending) && time.cpu_ns < time.wall_ns / 2);
            hangs || !is_late(finished.ending)
        };
        Ok(self.once(replaced, None, patience(runs.longest()), observer)?.filter(is_telling).map(|run| run.finished.ending))
    }

    /// The first runs of the original. One that passes runs more often within this `time`.
    ///
    /// A run that is cut short has not failed, as long as nothing shows how long one should take. The next one gets twice its time.
    pub(super) fn first_runs(&self, original: &dyn Build, time: Duration, observer: Observer<'_>) -> Result<Runs, Failure> {
        let (started, mut limit, mut runs) = (Instant::now(), self.share / 4, Runs::default());
        let wanted = |runs: &Runs| if runs.failed() == 0 && started.elapsed() < time { MOST_FIRST_RUNS } else { FIRST_RUNS };
        while runs.count() < wanted(&runs) && started.elapsed() < self.share {
            observer(Event::RunningLoad { build: "the original", run: runs.count() + 1 });
            let Some(run) = original.run(self, runs.count(), limit, observer)? else { break };
            match run.finished.ending {
                Ending::TimedOut if run.deadlocked || (runs.passed() > 0 && limit > patience(runs.longest())) => runs.add(&run),
                Ending::TimedOut if runs.failed() > 0 => break,
                Ending::TimedOut => limit *= 2,
                _ => runs.add(&run),
            }
        }
        Ok(runs)
    }

    /// Adds one run to the `runs` of a build. Returns whether it passed. The `limit` holds until one has.
    pub(crate) fn passes(&self, build: &dyn Build, runs: &mut Runs, limit: Duration, observer: Observer<'_>) -> Result<bool, Failure> {
        observer(Event::RunningLoad { build: "a repair or the original", run: runs.count() + 1 });
        let limit = if runs.passed() > 0 { limit.max(patience(runs.longest())) } else { limit };
        let run = build.run(self, runs.count(), limit, observer)?.inspect(|run| runs.add(run));
        Ok(run.is_some_and(|run| run.finished.ending == Ending::Passed))
    }

    /// Runs a repaired build until it fails or has passed often enough. While that may be chance, the original runs in turn with it.
    pub(crate) fn confirm(&self, builds: [&dyn Build; 2], [original, runs]: [&mut Runs; 2], observer: Observer<'_>) -> Result<(), Failure> {
        let started = Instant::now();
        while runs.count() < MOST_RUNS && self.passes(builds[1], runs, self.share, observer)? {
            if !runs.show_repair_of(original) {
                self.passes(builds[0], original, patience(runs.longest()), observer)?;
            } else if runs.count() >= USUAL_RUNS || started.elapsed() > self.share {
                break;
            }
        }
        Ok(())
    }
}
