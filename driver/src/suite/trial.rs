//! One test on its way to a verdict: its stored schedules, one run to see whether it has threads, the race detector, and then searches.
//!
//! After the first run, `check::plan` chooses the stages. They are only run here, and their failures judged.

mod advance;
mod cost;
mod detector;
mod earlier;
mod known;
mod report;

use std::path::PathBuf;
use std::time::{Duration, Instant};

use explorer::protocol::found::FoundFailure;
use explorer::protocol::habits::{Feature, Habits, Request};
use explorer::protocol::machine::{Machine, Pace};
use explorer::protocol::page::Note;
use explorer::protocol::setup::{End, Setup};
use explorer::runner::surroundings::Surroundings;
use explorer::runner::watch::Explored;
use explorer::select::config::Name;
use model::report::{Estimate, FailureKind};

use super::detection::Detection;
use super::discovery::Case;
use super::doubts::{self, First, Origin};
use super::findings::races;
use super::findings::suppressions::Suppressions;
use super::known::Known;
use super::neighborhood::{Neighborhood, Ports, Resident};
use super::options::Options;
use super::outcome::{Outcome, Sampled, Status};
use super::program::Program;
use super::{grounds, polling, stalls, stored, wording};
use crate::base::error::Failure;
use crate::base::wording::unknown_runtime;
use crate::build::sources::Sources;
use crate::check::budget::Part;
use crate::check::exploration::{self, MOST_STEPS, fails, has_ended, is_failure};
use crate::check::job::Saved;
use crate::check::plain::Plain;
use crate::check::plan::{Agenda, Goal, Length, Observations, TestObservations, TestStage, Turn, Work};
use crate::check::sequence::joined;
use crate::check::verdict::{Baseline, Needs, Policy, Ruling, gaps, is_seen, rule};
use crate::check::{CheckedBuild, search};

/// A run that confirms or explains a failure gets this time even when little is left.
const LEAST_RUN: Duration = Duration::from_secs(1);
/// The least claim to more time: an estimate that nothing new will appear is no proof.
const LEAST_WEIGHT: f64 = 0.05;

pub(super) struct Trial<'a> {
    options: &'a Options,
    known: &'a Known,
    /// Its verdict, unless a new failure is found.
    known_failure: Option<Outcome>,
    /// What has become of a stored failure, for the end of its line.
    remark: String,
    pub(super) case: &'a Case,
    pub(super) program: &'a Program,
    home: (&'a Neighborhood, Resident),
    ports: Ports,
    /// Those of the current stage.
    surroundings: Surroundings,
    /// What the sandbox has refused it.
    withheld: Option<sandbox::Withheld>,
    pub(super) seen: TestObservations,
    /// When all runs have to end, those that confirm or explain a failure included.
    pub(super) end: Option<Instant>,
    /// The time before that which those runs leave for other tests.
    pub(super) reserved: Duration,
    first: First,
    /// Whether that run has had enough time.
    pub(super) has_started: bool,
    /// Whether that run has failed, or skipped itself.
    first_fails: bool,
    /// Whether all its runs have failed in the sandbox, so that the sandbox may be the cause.
    never_passes: bool,
    /// How long that run took, with the start of its process.
    pub(super) first_run: Duration,
    /// Its searches so far, none of which failed.
    searched: Option<Explored>,
    detection: Detection,
    /// The chance that a further schedule is of a new class.
    pub(super) weight: f64,
    /// A failure that needs a long stall, with its line.
    timing: Option<(CheckedBuild, String)>,
    /// Whether time has ended a search that had a bound on schedules.
    misses_bound: bool,
    sampled: Option<Sampled>,
}

/// Whether a first run that is too long for its time gets another try.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Try {
    First,
    Last,
}

/// Tests by their place in the suite.
pub(super) type Trials<'a> = Vec<(usize, Trial<'a>)>;

/// A verdict, or `None` while more time could change it.
type Judged = Result<Option<Outcome>, Failure>;

impl<'a> Trial<'a> {
    pub(super) fn new(
        (options, known): (&'a Options, &'a Known),
        case: &'a Case,
        program: &'a Program,
        home: (&'a Neighborhood, Resident),
    ) -> Self {
        let mut seen = TestObservations::default();
        (seen.model, seen.max_schedules, seen.races_fail) = (options.memory_model, options.max_schedules, options.races);
        (seen.habits, seen.has_clients) = (Machine::from(options.max_stall).into(), case.has_clients());
        Self {
            options,
            known,
            known_failure: None,
            remark: String::new(),
            case,
            program,
            home,
            ports: Ports::first(options.jobs),
            surroundings: case.surroundings.clone(),
            withheld: None,
            seen,
            end: None,
            reserved: Duration::ZERO,
            first: First::DidNotPass,
            has_started: false,
            first_fails: false,
            never_passes: false,
            first_run: Duration::ZERO,
            searched: None,
            detection: Detection::default(),
            weight: 1.0,
            timing: None,
            misses_bound: false,
            sampled: None,
        }
    }

    /// Replays the schedules that failed before, and runs the default schedule.
    pub(super) fn probe(&mut self, time: Duration, attempt: Try) -> Judged {
        if self.case.script.is_some() {
            return Ok(Some(self.outcome(Status::Inconclusive, "its program does not pass without its script", None)));
        }
        if let Some(outcome) = self.recall(time)? {
            return Ok(Some(outcome));
        }
        // A long computation is ended in good order, so that its threads are counted.
        let runner = self.runner(doubts::first_run(&self.setup(0)), time).impatient(Part::Computation.of(time));
        let mut run = runner.run()?;
        if run.threads == 1 && !run.has(Feature::Tasks) && run.counts.cut > 0 && !run.has_hung() {
            // It may end, or start a thread, after many sleeps.
            run = runner.search(&runner.setup().cut_at(MOST_STEPS))?;
        }
        self.has_started = attempt == Try::Last || run.threads > 1 || run.has(Feature::Tasks) || has_ended(&run) || fails(&run);
        self.keep_cost(if self.has_started { run.time } else { time });
        if !self.has_started {
            return Ok(None);
        }
        if run.threads == 1 && !run.has(Feature::Tasks) {
            self.list_without_threads(&runner, &mut run)?;
        }
        let first = run.found.failures.iter().find(|found| found.kind != FailureKind::DataRace);
        self.first = match first {
            None if run.counts.schedules > 0 => First::Passed,
            Some(_) if run.counts.cut > 0 && !fails(&run) => First::Cut,
            _ => First::DidNotPass,
        };
        (self.seen.first_passes, self.first_fails) = (self.first == First::Passed, first.is_some_and(is_failure));
        (self.seen.length, self.weight) = (Length::Short, 1.0);
        if run.counts.schedules == 0 || first.is_some_and(|found| !is_failure(found)) {
            // It sits out the first round.
            (self.seen.length, self.weight) = (Length::Unknown, 2.0);
        }
        self.first_run = run.time;
        self.seen.learn(&run);

        if let Some((status, why)) = grounds::of_first_run(self.case, &run) {
            return Ok(Some(self.outcome(status, why, None)));
        }
        let why = match first {
            _ if run.threads > 1 || run.has(Feature::Tasks) => {
                if !self.case.has_clients() && polling::makes_it_long(&runner, &run)? {
                    (self.seen.polls, self.seen.is_timed, self.seen.length, self.weight) = (true, true, Length::Ordinary, 1.0);
                }
                return Ok(None);
            }
            Some(found) if is_seen(found.kind) => return self.judge(run, Origin::Search(self.first), time),
            _ if run.shows(Note::EarlyThread) => "its threads start before main, so atomfix cannot control them".to_owned(),
            Some(found) if is_failure(found) => {
                self.never_passes = true;
                format!("it fails before it starts a thread: {}", self.sources().resolve(&wording::told(found)))
            }
            Some(found) => format!("it started no thread: {}", found.message),
            None if !has_ended(&run) => return Ok(Some(self.too_slow("its first run ended"))),
            None => {
                let open = self.outcome(Status::Inconclusive, "it starts no thread itself, but its child processes may", None);
                return Ok(Some(Outcome { lacks_whole_run: true, awaits_children: true, ..open }));
            }
        };
        Ok(Some(self.outcome(Status::Inconclusive, why, None)))
    }

    /// Runs the stages of a turn.
    pub(super) fn take_turn(&mut self, turn: Turn, time: Duration) -> Judged {
        if matches!(turn, Turn::Races { .. }) {
            self.detection.suppressions = Suppressions::of(self.case)?;
            self.seen.has_suppressions = !self.detection.suppressions.is_empty();
        }
        let (begin, mut agenda) = (Instant::now(), Agenda::new(turn, time));
        while let Some(stage) = agenda.next(&mut self.seen, begin.elapsed(), (self.options.stop)()) {
            if let Some(outcome) = self.run(stage)? {
                return Ok(Some(outcome));
            }
        }
        Ok(None)
    }

    fn run(&mut self, TestStage { work, round, time, judging }: TestStage) -> Judged {
        match work {
            Work::Trace => self.trace(time, judging),
            Work::Detect(runs) => self.detect(races::detecting(self.racing(round), runs), time),
            Work::DetectUnfairly => self.detect(races::detecting_unfairly(self.racing(round)), time),
            Work::DetectPastTimers => self.detect_after_stalls(races::detecting_at(self.racing(round), Pace::Free), time),
            Work::DetectPastExit => {
                self.detect_after_stalls(races::detecting_at(self.racing(round), Pace::Idle).with(Request::Lingers), time)
            }
            Work::Aim => {
                let failed = std::mem::take(&mut self.detection.aims).search(&self.runner(self.racing(round), time))?;
                failed.map_or(Ok(None), |failed| self.judge(failed, Origin::Search(self.first), judging))
            }
            Work::Search(goal) => {
                let setup = self.setup(round).with((goal == Goal::SampledTest).then_some(self.seen.learned));
                let explored = self.explore(goal, setup, time)?;
                if self.seen.add(goal, &explored) { self.take(goal, explored, judging) } else { Ok(None) }
            }
            Work::Stalls => self.search_stalls(time, round),
            Work::Finish => self.finish(),
        }
    }

    /// Searches for a goal for so long. Only the length on the machine of [`Goal::Test`] holds for later searches.
    fn explore(&mut self, goal: Goal, setup: Setup, time: Duration) -> Result<Explored, Failure> {
        if self.case.has_clients() && !self.options.races && goal != Goal::SampledTest {
            return self.search_and_list(setup, time);
        }
        let mut seen = Observations::new(goal, setup.clone(), self.options.memory_model);
        seen.length = self.seen.length_for(goal);
        let explored = search::resume(&self.runner(setup, time), &mut seen)?.into_result()?;
        if goal == Goal::Test {
            self.seen.length = seen.length;
        }
        Ok(explored)
    }

    fn search_stalls(&mut self, time: Duration, round: u64) -> Judged {
        for explored in stalls::search(&self.runner(self.setup(round), time))? {
            if self.end.is_some_and(|end| end < Instant::now()) || (self.options.stop)() {
                break;
            }
            if let Some((explored, evidence, ruled)) =
                stalls::confirmed(&self.confirming(self.setup(round), time), explored, self.first, &self.sources())?
            {
                let (checked, stacks) = self.describe(explored, Status::Failed, ruled)?;
                let summary = wording::failure(Ruling::Bug, &evidence, &checked);
                return Ok(Some(Outcome { stacks, ..self.outcome(Status::Failed, summary, Some(checked)) }));
            }
        }
        Ok(None)
    }

    /// Judges a search that has failed, and keeps one that has not.
    fn take(&mut self, goal: Goal, mut explored: Explored, time: Duration) -> Judged {
        if goal == Goal::SampledTest && has_ended(&explored) {
            let sampled = self.sampled.get_or_insert_default();
            sampled.schedules += explored.counts.schedules - exploration::cut(&explored);
            sampled.seconds += explored.time.as_secs_f64();
        }
        if fails(&explored) {
            if self.seen.seeks_races {
                self.list_races(self.setup(0), time, &mut explored, &Suppressions::default())?;
            }
            return self.judge(explored, Origin::Search(self.first), time);
        }
        self.misses_bound |= explored.timed_out && self.options.max_schedules.is_some();
        if let Some(Estimate::Unseen(new)) = explored.estimate {
            self.weight = new.max(LEAST_WEIGHT);
        }
        self.searched = self.searched.take().into_iter().chain([explored]).reduce(joined);
        Ok(None)
    }

    /// The verdict on a test in which no search has found a bug.
    pub(super) fn finish(&mut self) -> Judged {
        let searched = self.searched.take();
        self.seen.is_timing = false;
        let has_hung = searched.as_ref().is_some_and(Explored::has_hung);
        if let Some((timing, summary)) = self.timing.take().filter(|_| !has_hung) {
            return Ok(Some(self.outcome(Status::Timing, summary, Some(timing))));
        }
        let searched = match (searched, self.detection.ended.take()) {
            (Some(searched), detected) if has_hung || has_ended(&searched) => {
                // They may be most of a long test's schedules. One that hit a limit would not replay with their habits.
                let counts = !self.seen.length.is_short() && searched.found.failures.is_empty() && !self.seen.is_over;
                Some(match detected.filter(|_| counts) {
                    Some(detected) => joined(detected, searched),
                    None => searched,
                })
            }
            (searched, detected) => detected.or(searched),
        };
        let Some(searched) = searched else {
            return Ok(Some(self.too_slow("its search began")));
        };
        let limit = searched.found.failures.first().map(|found| found.message.clone());
        let (checked, _) = self.describe(searched, Status::Inconclusive, None)?;
        let summary = wording::search(
            &checked,
            (self.seen.length, self.seen.is_over),
            limit,
            self.unfinished("a schedule ended"),
            self.options.time_option,
        );
        let summary =
            if exploration::has_unexplored_tasks(&checked.explored) { format!("{summary}; {}", unknown_runtime()) } else { summary };
        Ok(Some(self.outcome(grounds::of_search(&checked), summary, Some(checked))))
    }

    /// The verdict that a job of a cluster came to.
    pub(super) fn adopt(&mut self, sent: &Outcome, search: Option<&Saved>) -> Judged {
        self.seen.spent = sent.time;
        let explored = search.map(|search| Explored { time: sent.time, ..search.explored() });
        let (checked, stacks) = explored.map(|explored| self.describe(explored, sent.status, None)).transpose()?.unzip();
        Ok(Some(Outcome { stacks: stacks.unwrap_or_default(), sampled: sent.sampled, ..self.outcome(sent.status, &sent.summary, checked) }))
    }

    /// The verdict on a failure; `None` if it needs a long stall, or may depend on real time, so that the search goes on.
    fn judge(&mut self, mut explored: Explored, origin: Origin, time: Duration) -> Judged {
        let policy = if self.options.timing_fails || self.case.has_clients() { Policy::CountsTiming } else { Policy::ExcusesTiming };
        let sampled = explored.has(Habits::SAMPLED_STEPS).then_some(Habits::SAMPLED_STEPS);
        let runner = self.confirming(self.setup(0).with(sampled), time);
        if gaps::needs_real_file_times(&runner, &explored)? {
            self.seen.habits = self.seen.habits.with(Feature::VirtualFileTimes);
            return Ok(None);
        }
        self.prefer_new(&runner, &mut explored);
        doubts::probe_livelock(&runner, &mut explored)?;
        let (evidence, ruled) = doubts::gather(&runner, &explored, origin, policy, &self.sources())?;
        let ruling = rule(&evidence, policy);
        let is_race = |found: &FoundFailure| found.kind == FailureKind::DataRace;
        // With `--races`, the excuse of another failure is none for a race.
        if self.options.races && ruled.is_some() && Status::of(ruling) != Status::Failed && explored.found.failures.iter().any(is_race) {
            explored.found.failures.retain(is_race);
            return self.judge(explored, origin, time);
        }
        self.never_passes = evidence.baseline == Baseline::AllFail && evidence.plain == Plain::Fail;
        let (checked, stacks) = self.describe(explored, Status::of(ruling), ruled)?;
        let summary = wording::failure(ruling, &evidence, &checked);
        if ruling == Ruling::Timing {
            self.seen.is_timing = true;
            self.seen.may_hide = matches!(evidence.needs, Needs::Stall(Some(_))) && !checked.explored.has(Feature::Tasks);
            (self.timing, self.searched) = (Some((checked, summary)), self.searched.take().filter(Explored::has_hung));
            return Ok(None);
        }
        Ok(Some(Outcome { stacks, ..self.outcome(Status::of(ruling), summary, Some(checked)) }))
    }

    fn folder(&self) -> PathBuf {
        stored::folder(self.case, &self.program.subject.project.folder)
    }

    fn setup(&self, round: u64) -> Setup {
        // The portfolio's members take the seeds that follow its own.
        let seed = self.options.seed.wrapping_add(round << 32);
        let portfolio = Setup::new(Name::Portfolio, seed, self.seen.habits).times(self.options.max_schedules).until(End::FirstFailure);
        Setup { races: self.seen.seeks_races, threads: self.seen.threads, ..portfolio }
    }

    fn sources(&self) -> Sources<'a> {
        Sources::sharing(&self.program.subject, &self.program.last_read)
    }
}
