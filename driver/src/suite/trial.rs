//! One test on its way to a verdict: its stored schedules, one run to see whether it has threads, and then searches.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use explorer::strategy::config::{Config, Name};
use explorer::strategy::iterative::Preemptions;
use explorer::target::detail::Exited;
use explorer::target::found::FoundFailure;
use explorer::target::page::{Note, TIMELY};
use explorer::target::setup::{End, Setup};
use explorer::target::watch::{Ending, Explored, Limits};
use model::ids::fnv1a;
use model::report::{Estimate, FailureKind};

use super::discovery::{Case, SKIP_STATUS};
use super::doubts::{self, Doubt, First};
use super::options::Options;
use super::outcome::{Outcome, Status};
use super::portable::Portable;
use super::searches::{self, Length, MOST_STEPS};
use crate::base::error::Failure;
use crate::base::wording::{counted, readable};
use crate::build::gated::{Gated, Subject};
use crate::build::sources::Sources;
use crate::check::exploration::{self, Task, is_failure};
use crate::check::plain;
use crate::check::sequence::followed_by;
use crate::check::{CheckedBuild, memory, stage};
use crate::replay;

/// The executions of a search with timely timers, as of any sampler that would not end by itself.
const SAMPLES: u64 = 10_000;
/// The least claim to more time: an estimate that nothing new will appear is no proof.
const LEAST_WEIGHT: f64 = 0.05;

/// A test program, built with the gate.
pub(super) struct Program {
    pub(super) subject: Subject,
    pub(super) gated: Gated,
}

pub(super) struct Trial<'a> {
    options: &'a Options,
    pub(super) case: &'a Case,
    pub(super) program: &'a Program,
    spent: Duration,
    /// The part of it that confirmed a failure, until the suite takes it.
    pub(super) confirming: Duration,
    first: First,
    /// How many threads its first run had. Searches prepare as many, and need not start over for more.
    threads: u64,
    pub(super) length: Length,
    /// Its searches so far, none of which failed.
    searched: Option<Portable<Explored>>,
    /// The chance that a further schedule is of a new class.
    pub(super) weight: f64,
    /// A failure that needs a timer to fire early. Timers are timely in all searches after it.
    timing: Option<Portable<CheckedBuild>>,
}

/// Where a failure comes from.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Origin {
    /// A schedule that an earlier run believed.
    Stored,
    Search,
}

/// Tests by their place in the suite.
pub(super) type Trials<'a> = Vec<(usize, Trial<'a>)>;

/// A verdict, or `None` while more time could change it.
type Judged = Result<Option<Outcome>, Failure>;

impl<'a> Trial<'a> {
    pub(super) fn new(options: &'a Options, case: &'a Case, program: &'a Program) -> Self {
        Self {
            options,
            case,
            program,
            spent: Duration::ZERO,
            confirming: Duration::ZERO,
            first: First::DidNotPass,
            threads: 0,
            length: Length::Short,
            searched: None,
            weight: 1.0,
            timing: None,
        }
    }

    /// Does one stage in the test's folder and environment. An error is the verdict on this test alone.
    pub(super) fn advance(&mut self, stage: impl FnOnce(&mut Self) -> Judged) -> Option<Outcome> {
        let (begin, case) = (Instant::now(), self.case);
        let judged = case.surroundings.enter(|| stage(self));
        self.spent += begin.elapsed();
        let outcome = judged.unwrap_or_else(|failure| Some(self.outcome(Status::Inconclusive, failure.what, None)));
        outcome.map(|outcome| Outcome { time: self.spent, ..outcome })
    }

    /// Replays the schedules that failed before, and runs the default schedule.
    pub(super) fn probe(&mut self, time: Duration) -> Judged {
        for path in std::fs::read_dir(self.folder()).into_iter().flatten().flatten().map(|entry| entry.path()) {
            if let Some(replayed) = self.replay_stored(&path, time)?
                && let Some(outcome) = self.judge(replayed, Origin::Stored, time)?
            {
                return Ok(Some(outcome));
            }
        }
        let setup = doubts::first_run(self.options.seed);
        let task = self.task(&setup, time);
        // A long computation is ended in good order, so that its threads are counted.
        let run = exploration::run(&Task { limits: Limits { step: task.limits.step.min(time / 2), ..task.limits }, ..task })?;
        let first = run.found.failures.iter().find(|found| found.kind != FailureKind::DataRace);
        self.first = if first.is_none() && run.counts.schedules > 0 { First::Passed } else { First::DidNotPass };
        self.threads = run.threads;
        if run.counts.schedules == 0 || first.is_some_and(|found| !is_failure(found)) {
            // It sits out the first round.
            (self.length, self.weight) = (Length::Unknown, 2.0);
        }
        let has = |note: Note| run.notes & note.bit() != 0;
        let (status, why) = match first {
            Some(found) if self.skips_itself(found) => (Status::Skipped, "it skips itself".to_owned()),
            _ if run.threads > 1 => return Ok(None),
            Some(found) if is_failure(found) => {
                let what = Sources::of(&self.program.subject, &|_| ()).resolve(&told(found));
                (Status::Inconclusive, format!("it fails before it starts a thread: {what}"))
            }
            Some(found) => (Status::Inconclusive, format!("it started no thread: {}", found.message)),
            None if self.first != First::Passed => (Status::Inconclusive, self.unfinished("its first run ended")),
            None if has(Note::EarlyThread) => (Status::Inconclusive, "its threads start before main, out of control".to_owned()),
            None if has(Note::Forks) => (Status::Skipped, "no threads; its child processes are not explored".to_owned()),
            None => (Status::Skipped, "no threads".to_owned()),
        };
        Ok(Some(self.outcome(status, why, None)))
    }

    /// Searches for so long.
    pub(super) fn search(&mut self, time: Duration, round: u64) -> Judged {
        let (begin, is_timely) = (Instant::now(), self.timing.is_some());
        // The systematic searches do not know that one step can make another thread's timer due.
        let setup = if is_timely {
            Setup { habits: TIMELY, ..self.setup(Name::Pos, Some(SAMPLES), round) }
        } else {
            self.setup(Name::Portfolio, None, round)
        };
        let (model, mut length) = (self.options.memory_model, self.length);
        let setup = memory::in_model(setup, model);
        let task = self.task(&setup, time);
        let explored = if is_timely { exploration::run(&task)? } else { searches::search(&task, model, &mut length)? };
        self.length = length;
        if exploration::fails(&explored) {
            return match self.judge(explored, Origin::Search, time)? {
                None => self.search(time.saturating_sub(begin.elapsed()), round),
                verdict => Ok(verdict),
            };
        }
        let is_over = !explored.timed_out;
        if let Some(Estimate::Unseen(new)) = explored.estimate {
            self.weight = new.max(LEAST_WEIGHT);
        }
        self.searched = Some(match self.searched.take() {
            Some(earlier) => followed_by(&earlier.unpack(), explored).into(),
            None => explored.into(),
        });
        if is_over { self.finish() } else { Ok(None) }
    }

    /// The verdict on a test in which no search has found a bug.
    pub(super) fn finish(&mut self) -> Judged {
        let searched = self.searched.take().map(Portable::unpack);
        let has_hung = searched.as_ref().is_some_and(Explored::has_hung);
        if let Some(timing) = self.timing.take().map(Portable::unpack).filter(|_| !has_hung) {
            let cause = if keeps_step(&timing.explored) { "threads keep in step for ever" } else { "a sleep or a timeout ends early" };
            let summary = format!("only if {cause}: {}", headline(&timing));
            return Ok(Some(self.outcome(Status::Timing, summary, Some(timing))));
        }
        let Some(searched) = searched else {
            return Ok(Some(self.outcome(Status::Inconclusive, self.unfinished("its search began"), None)));
        };
        let limit = searched.found.failures.first().map(|found| found.message.clone());
        let checked = self.describe(searched, &self.folder().join("inconclusive"))?;
        let (ended, result) = (checked.result.schedules - checked.result.cut, &checked.result);
        let (status, summary) = match (ended, result.cut) {
            (0, begun) if let Length::Beyond(steps, _) = self.length => {
                let (begun, next) = (counted(begun, "schedule"), if steps < MOST_STEPS { "; raise --timeout" } else { "" });
                (Status::Inconclusive, format!("an execution has over {steps} steps; no failure in the beginnings of {begun}{next}"))
            }
            (0, _) => (Status::Inconclusive, limit.unwrap_or_else(|| self.unfinished("a schedule ended"))),
            _ if has_hung => {
                (Status::Inconclusive, format!("an execution took no step within --step-timeout; {} ended", counted(ended, "schedule")))
            }
            _ if result.complete => (Status::Passed, format!("{}, complete", counted(ended, "schedule"))),
            (_, 0) => (Status::Passed, counted(ended, "schedule")),
            (_, cut) => (Status::Passed, format!("{}; {cut} more hit a limit", counted(ended, "schedule"))),
        };
        Ok(Some(self.outcome(status, summary, Some(checked))))
    }

    /// The verdict that a job of a cluster came to.
    pub(super) fn adopt(&mut self, status: Status, summary: &str, time: Duration, explored: Option<Explored>) -> Judged {
        self.spent = time;
        let folder = match status {
            Status::Failed => self.folder(),
            Status::Timing => self.folder().join("timing"),
            _ => self.folder().join("inconclusive"),
        };
        let checked = explored.map(|explored| self.describe(Explored { time, ..explored }, &folder)).transpose()?;
        Ok(Some(self.outcome(status, summary, checked)))
    }

    /// The verdict on a failure; `None` if it needs a timer to fire early.
    fn judge(&mut self, mut explored: Explored, origin: Origin, time: Duration) -> Judged {
        let setup = self.setup(Name::Portfolio, None, 0);
        let task = self.task(&setup, time.max(self.options.step_timeout));
        doubts::probe_livelock(&task, &mut explored)?;
        if !self.options.timing_fails && keeps_step(&explored) {
            // Any further search would end at the same round.
            self.timing = Some(self.describe(explored, &self.folder().join("timing"))?.into());
            return self.finish();
        }
        if !self.options.timing_fails && explored.habits & TIMELY == 0 && needs_early_timer(&task, &explored)? {
            (self.timing, self.searched) = (Some(self.describe(explored, &self.folder().join("timing"))?.into()), None);
            return Ok(None);
        }
        let begin = Instant::now();
        let doubt = match origin {
            Origin::Stored => Doubt::None,
            _ if !self.options.timing_fails && doubts::last_failure(&explored).is_some_and(doubts::is_unprobed) => Doubt::MayBeLeft,
            Origin::Search => doubts::doubt(&task, &explored, self.first)?,
        };
        self.confirming += begin.elapsed();
        let is_believed = matches!(doubt, Doubt::None | Doubt::FailsPlainly);
        let checked = self.describe(explored, &if is_believed { self.folder() } else { self.folder().join("inconclusive") })?;
        let failure = headline(&checked);
        let summary = match doubt {
            Doubt::None => failure,
            Doubt::FailsPlainly => format!("{failure}; plain runs fail too"),
            Doubt::Model => format!("{}: {failure}", plain::SUSPECT),
            Doubt::Unconfirmed => format!("every explored schedule fails, and a plain run did not end within --step-timeout: {failure}"),
            Doubt::Leftovers => format!("a schedule that passed fails now, so a run has changed files, ports or the like: {failure}"),
            Doubt::MayBeLeft => format!("it is not known whether this livelock needs threads to keep in step: {failure}"),
            Doubt::NotRepeated => format!("a failure does not come again with its schedule, so it has a cause outside: {failure}"),
        };
        Ok(Some(self.outcome(if is_believed { Status::Failed } else { Status::Inconclusive }, summary, Some(checked))))
    }

    /// The failure that a stored schedule still leads to. One that is damaged or no longer fits is passed over: the search follows anyway.
    fn replay_stored(&self, path: &Path, time: Duration) -> Result<Option<Explored>, Failure> {
        let Ok(schedule) = replay::read(path) else { return Ok(None) };
        let failure = schedule.failure.as_ref().filter(|failure| failure.kind != FailureKind::StepLimit);
        let failure = failure.filter(|failure| failure.kind != FailureKind::DataRace || self.options.races);
        let (Some(failure), Ok(setup)) = (failure, replay::setup(&schedule, path)) else { return Ok(None) };
        if setup.habits & explorer::target::page::C11 != 0 && self.options.memory_model == model::memory::MemoryModel::Sequential {
            return Ok(None);
        }
        let mut replayed = exploration::run(&self.task(&setup, time))?;
        replayed.found.failures.retain(is_failure);
        for found in &mut replayed.found.failures {
            (found.minimized, found.critical) = (setup.replay.clone(), failure.critical);
        }
        Ok((replayed.found.divergence.is_none() && !replayed.found.failures.is_empty()).then_some(replayed))
    }

    fn skips_itself(&self, found: &FoundFailure) -> bool {
        let skips = |Exited(status)| [self.case.skip_status, SKIP_STATUS].contains(&status);
        found.kind == FailureKind::ExitStatus && Exited::read(&found.message).is_some_and(skips)
    }

    /// Stores the schedules in a folder, and finds their source positions.
    fn describe(&self, mut explored: Explored, folder: &Path) -> Result<CheckedBuild, Failure> {
        if !explored.found.failures.is_empty() {
            // Storing the schedules reports what went wrong here.
            let _ = std::fs::create_dir_all(folder);
            self.program.subject.project.store_surroundings(&self.folder(), &self.case.surroundings)?;
        }
        // To be stopped at the end of its share of the time is a test's ordinary end.
        if std::mem::take(&mut explored.timed_out) {
            explored.ending = Ending::Ended;
        }
        let setup = self.setup(if explored.habits & TIMELY == 0 { Name::Portfolio } else { Name::Pos }, None, 0);
        let (task, sources) = (self.task(&setup, self.options.step_timeout), Sources::of(&self.program.subject, &|_| ()));
        let concluded = exploration::conclude_in(folder, &task, task.setup.strategy.name.to_string(), &explored, &sources);
        concluded.stored.map(|()| stage::diagnosed(&task, concluded.result, explored, &sources))
    }

    /// Where its failing schedules are kept. Tests of one program differ in their names or their arguments.
    fn folder(&self) -> PathBuf {
        const LONGEST: usize = 60;
        let Case { name, arguments, .. } = self.case;
        let plain: String = name.chars().take(LONGEST).map(|letter| if letter.is_ascii_alphanumeric() { letter } else { '_' }).collect();
        let words = arguments.iter().map(|argument| argument.as_encoded_bytes()).chain([name.as_bytes()]);
        let hash = fnv1a(&words.collect::<Vec<_>>().join(&0)) >> 32;
        self.case.cargo_folder.as_ref().unwrap_or(&self.program.subject.project.folder).join(format!("tests/{plain}-{hash:08x}"))
    }

    fn setup(&self, name: Name, executions: Option<u64>, round: u64) -> Setup {
        // The portfolio's members take the seeds that follow its own.
        let seed = self.options.seed.wrapping_add(round << 32);
        let strategy = Config { name, preemptions: Preemptions::Unlimited, executions, seed };
        Setup { end: End::FirstFailure, races: self.options.races, threads: self.threads, ..Setup::exploring(strategy) }
    }

    fn task<'t>(&'t self, setup: &'t Setup, time: Duration) -> Task<'t> {
        let Program { subject, gated } = self.program;
        let limits = Limits { whole: Some(time), step: self.options.step_timeout, stop: self.options.stop };
        Task { subject, gated, arguments: &self.case.arguments, setup, limits, observer: &|_| () }
    }

    fn outcome(&self, status: Status, summary: impl AsRef<str>, checked: Option<CheckedBuild>) -> Outcome {
        Outcome {
            name: self.case.name.clone(),
            status,
            summary: readable(summary.as_ref()),
            time: self.spent,
            checked,
            case: self.case.clone(),
        }
    }

    fn unfinished(&self, what: &str) -> String {
        if (self.options.stop)() {
            format!("interrupted before {what}")
        } else {
            format!("its time ran out before {what}; raise --timeout")
        }
    }
}

/// Whether the failure that ended the search needs a timer to fire early.
fn needs_early_timer(task: &Task<'_>, explored: &Explored) -> Result<bool, Failure> {
    doubts::last_failure(explored).map_or(Ok(false), |found| doubts::needs_early_timer(task, explored, found))
}

/// Whether the search ended in a livelock that random schedules leave, as a real scheduler soon would.
fn keeps_step(explored: &Explored) -> bool {
    doubts::last_failure(explored).is_some_and(|found| found.kind == FailureKind::Livelock && found.comes_out)
}

fn headline(checked: &CheckedBuild) -> String {
    let failures = checked.result.failures.iter().zip(&checked.diagnoses);
    failures.take(1).map(|(failure, diagnosis)| format!("{} at {}", failure.kind, diagnosis.location)).collect()
}

/// A failure's message with the last line of its details, which is the program's last output.
fn told(found: &FoundFailure) -> String {
    found.details.last().map_or_else(|| found.message.clone(), |last| format!("{}; {}", found.message, last.trim()))
}
