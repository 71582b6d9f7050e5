//! One test on its way to a verdict: its stored schedules, one run to see whether it has threads, the race detector, and then searches.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use explorer::strategy::config::{Config, Name};
use explorer::strategy::iterative::Preemptions;
use explorer::target::detail::Exited;
use explorer::target::found::FoundFailure;
use explorer::target::page::{BUSY, LATE_WAKE_UPS, Note, REUSES_THREADS, TASKS, TIMELY, TIMERS};
use explorer::target::setup::{End, Setup};
use explorer::target::watch::{Ending, Explored, Limits};
use model::ids::fnv1a;
use model::report::{Estimate, FailureKind};

use super::aims::Aims;
use super::discovery::{Case, SKIP_STATUS};
use super::doubts::{self, First, Origin};
use super::inversions::{self, Inversion};
use super::options::Options;
use super::outcome::{Outcome, Status};
use super::portable::Portable;
use super::races::{self, Race};
use super::searches::{self, Length};
use super::suppressions::Suppressions;
use super::wording;
use crate::base::error::Failure;
use crate::base::wording::{readable, unknown_runtime};
use crate::build::gated::{Gated, Subject};
use crate::build::sources::{LastRead, Sources};
use crate::check::diagnosis::Depth;
use crate::check::exploration::{self, Task, fails, is_failure};
use crate::check::sequence::followed_by;
use crate::check::verdict::{Policy, Ruling, is_seen, rule};
use crate::check::{CheckedBuild, memory, stage};
use crate::replay;

/// The schedules that run under the race detector before a search, if races are only listed.
const RACE_RUNS: u64 = 16;
/// A run under the detector takes up to so many times as long as a test's first run.
const DETECTOR_COST: u32 = 4;
/// A run that confirms or explains a failure gets this time even when none is left.
const LEAST_RUN: Duration = Duration::from_secs(1);
/// The least claim to more time: an estimate that nothing new will appear is no proof.
const LEAST_WEIGHT: f64 = 0.05;

/// A test program, built with the gate.
pub(super) struct Program {
    pub(super) subject: Subject,
    pub(super) gated: Gated,
    /// The same for all programs of a suite.
    pub(super) last_read: Arc<LastRead>,
}

pub(super) struct Trial<'a> {
    options: &'a Options,
    pub(super) case: &'a Case,
    pub(super) program: &'a Program,
    spent: Duration,
    /// When all runs have to end, those that confirm or explain a failure included.
    pub(super) end: Option<Instant>,
    first: First,
    /// How many threads its first run had. Searches prepare as many, and need not start over for more.
    threads: u64,
    pub(super) length: Length,
    /// Its searches so far, none of which failed.
    searched: Option<Portable<Explored>>,
    /// Its runs under the race detector, if one came to its end. They count if no search has time for that.
    detected: Option<Portable<Explored>>,
    /// The chance that a further schedule is of a new class.
    pub(super) weight: f64,
    /// A failure that needs a long stall, with its line. All searches after it are on a busy machine.
    timing: Option<(Portable<CheckedBuild>, String)>,
    /// The habits that all its runs ask for.
    habits: u64,
    /// Whether a run has slept, timed out or polled a clock beside another thread.
    is_timed: bool,
    /// Whether more time would add no schedules.
    is_over: bool,
    races: Vec<Race>,
    inversions: Vec<Inversion>,
    /// Those that no search was aimed at yet.
    aims: Aims,
    /// Whether the search itself fails at a race. If some are suppressed, only the detector's own run does.
    seeks_races: bool,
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
            end: None,
            first: First::DidNotPass,
            threads: 0,
            length: Length::Short,
            searched: None,
            detected: None,
            weight: 1.0,
            timing: None,
            habits: LATE_WAKE_UPS,
            is_timed: false,
            is_over: false,
            races: Vec::new(),
            inversions: Vec::new(),
            aims: Aims::default(),
            seeks_races: false,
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
        let setup = doubts::first_run(&self.setup(0));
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
        self.learn(&run);
        let has = |note: Note| run.notes & note.bit() != 0;
        let (status, why) = match first {
            Some(found) if self.skips_itself(found) => (Status::Skipped, "it skips itself".to_owned()),
            _ if run.threads > 1 || run.habits & TASKS != 0 => return Ok(None),
            Some(found) if is_seen(found.kind) => return self.judge(run, Origin::Search(self.first), time),
            Some(found) if is_failure(found) => {
                let what = self.sources().resolve(&told(found));
                (Status::Inconclusive, format!("it fails before it starts a thread: {what}"))
            }
            Some(found) => (Status::Inconclusive, format!("it started no thread: {}", found.message)),
            None if self.first != First::Passed => (Status::Inconclusive, self.unfinished("its first run ended")),
            None if has(Note::EarlyThread) => (Status::Inconclusive, "its threads start before main, out of control".to_owned()),
            None if exploration::has_unexplored_tasks(&run) => (Status::Skipped, unknown_runtime()),
            None if has(Note::Forks) => (Status::Skipped, "no threads; its child processes are not explored".to_owned()),
            None => (Status::Skipped, "no threads".to_owned()),
        };
        Ok(Some(self.outcome(status, why, None)))
    }

    /// Takes over what a run shows about later ones. Whether it has to be repeated for that.
    fn learn(&mut self, run: &Explored) -> bool {
        self.is_timed |= run.notes & (TIMERS | Note::LateTime.bit()) != 0;
        let needs_reuse = run.notes & Note::TooManyThreads.bit() != 0 && self.habits & REUSES_THREADS == 0 && !fails(run);
        if needs_reuse {
            (self.habits, self.length, self.threads) = (self.habits | REUSES_THREADS, Length::Unknown, 0);
        }
        needs_reuse
    }

    /// The first of two searches. A test with timers gets it on a busy machine, where each failure is a bug. Those that need a long stall
    /// take much time to judge, and so wait until every test has been searched.
    pub(super) fn search_first(&mut self, time: Duration) -> Judged {
        if !self.is_timed {
            return self.search(time, 0);
        }
        let begin = Instant::now();
        if let Some(outcome) = self.aim_at_races(time)? {
            return Ok(Some(outcome));
        }
        let setup = memory::in_model(self.setup(0), self.options.memory_model);
        let explored = searches::search_busy(&self.task(&setup, time.saturating_sub(begin.elapsed()).max(time / 10)), self.length)?;
        if self.learn(&explored) {
            return Ok(None);
        }
        let outcome = self.take(explored, time)?;
        self.is_over = false;
        Ok(outcome)
    }

    /// Searches for so long.
    pub(super) fn search(&mut self, time: Duration, round: u64) -> Judged {
        let begin = Instant::now();
        let left = || time.saturating_sub(begin.elapsed());
        if let Some(outcome) = self.aim_at_races(time)? {
            return Ok(Some(outcome));
        }
        // Where timers end at any step, a polling loop is not left early, and an endless execution may only be an unfair one.
        let mut needs_busy = self.timing.is_some();
        if !needs_busy {
            let (setup, mut length) = (memory::in_model(self.setup(round), self.options.memory_model), self.length);
            let share = if self.is_timed { left() / 4 * 3 } else { left() };
            let explored = searches::search(&self.task(&setup, share), self.options.memory_model, &mut length)?;
            self.length = length;
            if self.learn(&explored) {
                return self.search(left(), round);
            }
            needs_busy = self.is_timed && (explored.timed_out || explored.counts.cut > 0 || explored.notes & Note::LateTime.bit() != 0);
            if let Some(outcome) = self.take(explored, time)? {
                return Ok(Some(outcome));
            }
        }
        if (needs_busy || self.timing.is_some()) && !(self.options.stop)() {
            let (setup, was_over) = (memory::in_model(self.setup(round), self.options.memory_model), self.is_over || self.timing.is_some());
            // The search before may have taken all the time, if it was the first to meet a timer.
            let explored = searches::search_busy(&self.task(&setup, left().max(time / 10)), self.length)?;
            if self.learn(&explored) {
                return self.search(left(), round);
            }
            if let Some(outcome) = self.take(explored, time)? {
                return Ok(Some(outcome));
            }
            self.is_over &= was_over;
        }
        if self.is_over { self.finish() } else { Ok(None) }
    }

    /// Runs some schedules under the race detector, for its `share` of the time that is `left`. A short test gets enough for one, up to
    /// the `whole` of its time, and its default schedule is searched for lock-order inversions.
    pub(super) fn detect_races(&mut self, [share, whole]: [Duration; 2], left: Duration) -> Judged {
        let suppressions = Suppressions::of(self.case)?;
        if self.length.is_short() && self.first == First::Passed && self.spent <= whole {
            let (traced, records) = exploration::trace(&self.task(&doubts::first_run(&self.setup(0)), whole.min(left)))?;
            self.inversions = inversions::of(&records, &suppressions, &self.sources());
            if fails(&traced)
                && let Some(outcome) = self.judge(traced, Origin::Search(self.first), whole)?
            {
                return Ok(Some(outcome));
            }
        }
        self.seeks_races = self.options.races && suppressions.is_empty();
        if self.seeks_races {
            return Ok(None);
        }
        let (listing, least) =
            if self.length.is_short() { (RACE_RUNS, whole.min(self.spent * DETECTOR_COST)) } else { (1, Duration::ZERO) };
        let setup = races::detecting(&self.setup(0), Some(if self.options.races { RACE_RUNS.pow(3) } else { listing }));
        let time = share.max(least).min(left);
        let task = self.task(&setup, time);
        let mut explored =
            exploration::run(&Task { limits: Limits { step: task.limits.step.min(time.max(LEAST_RUN)), ..task.limits }, ..task })?;
        if self.learn(&explored) {
            return self.detect_races([share, whole], left.saturating_sub(explored.time));
        }
        self.races = races::of(&self.confirming(&setup, time), &mut explored, &suppressions, &self.sources())?;
        self.aims = Aims::of(&explored);
        explored.found.failures.retain(|found| is_failure(found) && (found.kind != FailureKind::DataRace || self.options.races));
        if fails(&explored) {
            return self.judge(explored, Origin::Search(self.first), time);
        }
        self.detected = has_ended(&explored).then(|| explored.into());
        Ok(None)
    }

    /// Once, within a part of this time.
    fn aim_at_races(&mut self, time: Duration) -> Judged {
        let (aims, setup) = (std::mem::take(&mut self.aims), self.setup(0));
        let failed = aims.search(&self.task(&setup, time / 3))?;
        failed.map_or(Ok(None), |failed| self.judge(failed, Origin::Search(self.first), time))
    }

    /// Judges a search that has failed, and keeps one that has not.
    fn take(&mut self, mut explored: Explored, time: Duration) -> Judged {
        if fails(&explored) {
            if self.seeks_races {
                let (setup, sources) = (self.setup(0), self.sources());
                self.races = races::of(&self.confirming(&setup, time), &mut explored, &Suppressions::default(), &sources)?;
            }
            self.is_over = false;
            return self.judge(explored, Origin::Search(self.first), time);
        }
        self.is_over = !explored.timed_out;
        if let Some(Estimate::Unseen(new)) = explored.estimate {
            self.weight = new.max(LEAST_WEIGHT);
        }
        self.searched = Some(match self.searched.take() {
            Some(earlier) => joined(earlier.unpack(), explored).into(),
            None => explored.into(),
        });
        Ok(None)
    }

    /// The verdict on a test in which no search has found a bug.
    pub(super) fn finish(&mut self) -> Judged {
        let searched = self.searched.take().map(Portable::unpack);
        let has_hung = searched.as_ref().is_some_and(Explored::has_hung);
        if let Some((timing, summary)) = self.timing.take().filter(|_| !has_hung) {
            return Ok(Some(self.outcome(Status::Timing, summary, Some(timing.unpack()))));
        }
        let searched = match searched {
            Some(searched) if has_hung || has_ended(&searched) => Some(searched),
            searched => self.detected.take().map(Portable::unpack).or(searched),
        };
        let Some(searched) = searched else {
            return Ok(Some(self.outcome(Status::Inconclusive, self.unfinished("its search began"), None)));
        };
        let limit = searched.found.failures.first().map(|found| found.message.clone());
        let checked = self.describe(searched, Status::Inconclusive)?;
        let (status, summary) = wording::search(&checked, (self.length, self.is_over), limit, self.unfinished("a schedule ended"));
        let summary =
            if exploration::has_unexplored_tasks(&checked.explored) { format!("{summary}; {}", unknown_runtime()) } else { summary };
        Ok(Some(self.outcome(status, summary, Some(checked))))
    }

    /// The verdict that a job of a cluster came to.
    pub(super) fn adopt(&mut self, status: Status, summary: &str, time: Duration, explored: Option<Explored>) -> Judged {
        self.spent = time;
        let checked = explored.map(|explored| self.describe(Explored { time, ..explored }, status)).transpose()?;
        Ok(Some(self.outcome(status, summary, checked)))
    }

    /// The verdict on a failure; `None` if it needs a long stall, so that the search goes on.
    fn judge(&mut self, mut explored: Explored, origin: Origin, time: Duration) -> Judged {
        let policy = if self.options.timing_fails { Policy::CountsTiming } else { Policy::ExcusesTiming };
        let setup = self.setup(0);
        let task = self.confirming(&setup, time);
        doubts::probe_livelock(&task, &mut explored)?;
        let evidence = doubts::gather(&task, &explored, origin, policy, &self.sources())?;
        let ruling = rule(&evidence, policy);
        let checked = self.describe(explored, Status::of(ruling))?;
        let summary = wording::failure(ruling, &evidence, &checked);
        if ruling == Ruling::Timing {
            (self.timing, self.searched) =
                (Some((checked.into(), summary)), self.searched.take().map(Portable::unpack).filter(Explored::has_hung).map(Into::into));
            return Ok(None);
        }
        Ok(Some(self.outcome(Status::of(ruling), summary, Some(checked))))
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

    /// Stores the schedules in the folder for this status, and finds their source positions.
    fn describe(&self, mut explored: Explored, status: Status) -> Result<CheckedBuild, Failure> {
        let folder = &match status {
            Status::Failed => self.folder(),
            Status::Timing => self.folder().join("timing"),
            _ => self.folder().join("inconclusive"),
        };
        if !explored.found.failures.is_empty() {
            // Storing the schedules reports what went wrong here.
            let _ = std::fs::create_dir_all(folder);
            self.program.subject.project.store_surroundings(&self.folder(), &self.case.surroundings)?;
        }
        // To be stopped at the end of its share of the time is a test's ordinary end.
        if std::mem::take(&mut explored.timed_out) {
            explored.ending = Ending::Ended;
        }
        let (setup, name) = (self.setup(0), if explored.habits & TIMELY == 0 { Name::Portfolio } else { Name::Pos });
        let (task, sources) = (self.confirming(&setup, self.options.step_timeout), self.sources());
        let concluded = exploration::conclude_in(folder, &task, name.to_string(), &explored, &sources);
        // The time for explaining what is no bug would be missing from the search of other tests.
        let depth = if status == Status::Failed { Depth::Cause } else { Depth::Steps };
        concluded.stored.map(|()| stage::diagnosed(&task, concluded.result, explored, &sources, depth))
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

    fn setup(&self, round: u64) -> Setup {
        // The portfolio's members take the seeds that follow its own.
        let seed = self.options.seed.wrapping_add(round << 32);
        let strategy = Config { name: Name::Portfolio, preemptions: Preemptions::Unlimited, executions: None, seed };
        Setup { end: End::FirstFailure, races: self.seeks_races, threads: self.threads, habits: self.habits, ..Setup::exploring(strategy) }
    }

    fn task<'t>(&'t self, setup: &'t Setup, time: Duration) -> Task<'t> {
        let Program { subject, gated, .. } = self.program;
        let limits = Limits { whole: Some(time), step: self.options.step_timeout, stop: self.options.stop };
        Task { subject, gated, arguments: &self.case.arguments, setup, limits, observer: &|_| () }
    }

    /// A task for the runs that confirm or explain a failure. Each gets about as long as the search had, within what is left of all time.
    fn confirming<'t>(&'t self, setup: &'t Setup, search: Duration) -> Task<'t> {
        let left = self.end.map_or(Duration::MAX, |end| end.saturating_duration_since(Instant::now()));
        let task = self.task(setup, search.max(self.options.step_timeout).min(left / 2).max(LEAST_RUN));
        Task { limits: Limits { step: task.limits.step.min(search.min(left / 2).max(LEAST_RUN)), ..task.limits }, ..task }
    }

    fn sources(&self) -> Sources<'a> {
        Sources::sharing(&self.program.subject, &self.program.last_read)
    }

    fn outcome(&self, status: Status, summary: impl AsRef<str>, checked: Option<CheckedBuild>) -> Outcome {
        Outcome {
            name: self.case.name.clone(),
            status,
            summary: readable(summary.as_ref()),
            time: self.spent,
            checked,
            races: self.races.clone(),
            inversions: self.inversions.clone(),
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

/// Whether some execution came to its end.
fn has_ended(explored: &Explored) -> bool {
    explored.counts.schedules > exploration::cut(explored)
}

/// Two searches without a failure as one. The schedules that hit a limit replay only with the habits of their own search.
fn joined(mut earlier: Explored, mut later: Explored) -> Explored {
    if (earlier.habits ^ later.habits) & BUSY == 0 {
        return followed_by(&earlier, later);
    }
    let (kept, other) = if earlier.has_hung() && !later.has_hung() { (&earlier, &mut later) } else { (&later, &mut earlier) };
    other.found.failures.clear();
    other.habits = kept.habits;
    followed_by(&earlier, later)
}

/// A failure's message with the last line of its details, which is the program's last output.
fn told(found: &FoundFailure) -> String {
    found.details.last().map_or_else(|| found.message.clone(), |last| format!("{}; {}", found.message, last.trim()))
}
