//! One test on its way to a verdict: its stored schedules, one run to see whether it has threads, the race detector, and then searches.

mod advance;
mod cost;
mod detector;
mod earlier;
mod known;
mod report;
mod sampled;

use std::path::PathBuf;
use std::time::{Duration, Instant};

use explorer::strategy::config::Name;
use explorer::target::found::FoundFailure;
use explorer::target::habits::{Feature, Habits, Learned};
use explorer::target::machine::Machine;
use explorer::target::notes::Sign;
use explorer::target::page::Note;
use explorer::target::setup::{End, Setup};
use explorer::target::surroundings::Surroundings;
use explorer::target::watch::Explored;
use model::report::{Estimate, FailureKind};

use super::detection::Detection;
use super::discovery::Case;
use super::doubts::{self, First, Origin};
use super::findings::races::RACE_RUNS;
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
use crate::check::plan::{Goal, Length, Observations};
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
    spent: Duration,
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
    /// The most threads of any of its runs. Searches prepare as many, and need not start over for more.
    threads: u64,
    pub(super) length: Length,
    /// Its searches so far, none of which failed.
    searched: Option<Explored>,
    detection: Detection,
    /// The chance that a further schedule is of a new class.
    pub(super) weight: f64,
    /// A failure that needs a long stall, with its line. All searches after it are on a busy machine.
    timing: Option<(CheckedBuild, String)>,
    /// Whether that failure may hide one at a timer of the code under test, and no search has looked for that yet.
    may_hide: bool,
    /// The habits that all its runs ask for.
    habits: Habits,
    /// Those that its runs have learned, and had to start over for.
    learned: Learned,
    /// Whether a run has slept, timed out or polled a clock beside another thread.
    is_timed: bool,
    /// Whether its executions are long only because threads poll while a timer runs.
    polls: bool,
    /// Whether a real server answers it. Its time limits are then for that server, and none is made to end early.
    has_real_peer: bool,
    /// Whether more time would add no schedules.
    is_over: bool,
    /// Whether time has ended a search that had a bound on schedules.
    misses_bound: bool,
    /// Whether all its schedules are fewer than the detector has run.
    is_small: bool,
    sampled: Option<Sampled>,
    /// Whether the search itself fails at a race. If some are suppressed, only the detector's own run does.
    seeks_races: bool,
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
            spent: Duration::ZERO,
            end: None,
            reserved: Duration::ZERO,
            first: First::DidNotPass,
            has_started: false,
            first_fails: false,
            never_passes: false,
            first_run: Duration::ZERO,
            threads: 0,
            length: Length::Short,
            searched: None,
            detection: Detection::default(),
            weight: 1.0,
            timing: None,
            may_hide: false,
            habits: Machine::from(options.max_stall).into(),
            learned: Learned::default(),
            is_timed: false,
            polls: false,
            has_real_peer: false,
            is_over: false,
            misses_bound: false,
            is_small: false,
            sampled: None,
            seeks_races: false,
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
        self.first_fails = first.is_some_and(is_failure);
        (self.length, self.weight) = (Length::Short, 1.0);
        if run.counts.schedules == 0 || first.is_some_and(|found| !is_failure(found)) {
            // It sits out the first round.
            (self.length, self.weight) = (Length::Unknown, 2.0);
        }
        self.first_run = run.time;
        self.learn(&run);

        if let Some((status, why)) = grounds::of_first_run(self.case, &run) {
            return Ok(Some(self.outcome(status, why, None)));
        }
        let why = match first {
            _ if run.threads > 1 || run.has(Feature::Tasks) => {
                if !self.case.has_clients() && polling::makes_it_long(&runner, &run)? {
                    (self.polls, self.is_timed, self.length, self.weight) = (true, true, Length::Ordinary, 1.0);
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

    /// Takes over what a run shows about later ones. Whether it has to be repeated for that.
    fn learn(&mut self, run: &Explored) -> bool {
        self.is_timed |= exploration::has_timers(run) && !self.case.has_clients();
        self.has_real_peer |= run.shows(Sign::RealPeer);
        self.threads = self.threads.max(run.threads);
        self.learned.add(run.habits());
        let needs_reuse = run.shows(Note::TooManyThreads) && !self.habits.has(Feature::ReusesThreads) && !fails(run);
        if needs_reuse {
            (self.habits, self.length, self.threads) = (self.habits.with(Feature::ReusesThreads), Length::Unknown, 0);
        }
        needs_reuse
    }

    /// The first of two searches. A test with timers gets it on a busy machine, where each failure is a bug. Those that need a long stall
    /// take much time to judge, and so wait until every test has been searched.
    pub(super) fn search_first(&mut self, time: Duration) -> Judged {
        if !self.is_timed || self.polls {
            return match self.search(time, 0)? {
                None if self.is_over => self.detect_and_finish(Part::Detector { leads: false }.of(time), 1),
                judged => Ok(judged),
            };
        }
        let begin = Instant::now();
        if let Some(outcome) = self.aim_at_races(time)? {
            return Ok(Some(outcome));
        }
        let outcome = self.search_busy(time.saturating_sub(begin.elapsed()), time, 0)?;
        self.is_over = false;
        Ok(outcome)
    }

    /// The last search, after those with sampled steps.
    pub(super) fn search_last(&mut self, time: Duration, round: u64) -> Judged {
        let begin = Instant::now();
        match self.search_sampled(time, round)? {
            None if self.sampled.is_some() && self.detection.execution.is_none() => self.finish(),
            None => self.search_all_steps(time.saturating_sub(begin.elapsed()), round),
            judged => Ok(judged),
        }
    }

    /// Some races show only in rare schedules, so the detector gets the end of this time if some of its runs fit.
    /// In a long test they are the better schedules too. So they get half, or all if there is time for only a few.
    fn search_all_steps(&mut self, time: Duration, round: u64) -> Judged {
        let (begin, part) = (Instant::now(), Part::Detector { leads: !self.length.is_short() }.of(time));
        let searched = match self.detection.fits(Part::ExtraRun.of(part)) {
            true => self.search(time.saturating_sub(part), round)?,
            false if !self.length.is_short() && self.detection.fits(part) => self.aim_at_races(time)?,
            false => self.search(time, round)?,
        };
        if let Some(outcome) = searched {
            return Ok(Some(outcome));
        }
        self.detect_and_finish(time.saturating_sub(begin.elapsed()), round + 1)
    }

    /// Searches for so long.
    fn search(&mut self, time: Duration, round: u64) -> Judged {
        let (begin, habits) = (Instant::now(), self.habits);
        match self.search_once(time, round)? {
            None if self.habits != habits => self.search(time.saturating_sub(begin.elapsed()), round),
            judged => Ok(judged),
        }
    }

    /// The same, but it ends when it has learnt a habit that its runs need.
    fn search_once(&mut self, time: Duration, round: u64) -> Judged {
        let (begin, habits) = (Instant::now(), self.habits);
        let left = || time.saturating_sub(begin.elapsed());
        if let Some(outcome) = self.aim_at_races(time)? {
            return Ok(Some(outcome));
        }
        // Where timers end at any step, a polling loop is not left early, and an endless execution may only be an unfair one.
        let mut needs_busy = self.timing.is_some() || (self.has_real_peer && self.is_timed);
        if !needs_busy {
            let goal = if self.polls { Goal::PollingTest } else { Goal::Test };
            let explored = self.explore(goal, self.setup(round), if self.is_timed { Part::FreeTimers.of(left()) } else { left() })?;
            if self.learn(&explored) {
                return Ok(None);
            }
            if self.has_real_peer && self.is_timed {
                // This search is the first to meet its timers, which must not give the peer up.
                return self.search_busy(left(), time, round);
            }
            needs_busy = self.is_timed && (self.polls || explored.timed_out || explored.counts.cut > 0 || explored.shows(Note::LateTime));
            let outcome = self.take(explored, time)?;
            if outcome.is_some() || self.habits != habits {
                return Ok(outcome);
            }
        }
        if let Some(outcome) = self.search_stalls(Part::PastFailures.of(left()).max(Part::Least.of(time)), round)? {
            return Ok(Some(outcome));
        }
        if (needs_busy || self.timing.is_some()) && !(self.options.stop)() {
            let was_over = self.is_over || self.timing.is_some();
            if let Some(outcome) = self.search_busy(left(), time, round)? {
                return Ok(Some(outcome));
            }
            self.is_over &= was_over;
        }
        Ok(None)
    }

    /// Searches on a busy machine for what is `left` of its `time`. A search before may have taken all, if it was the first to meet a timer.
    fn search_busy(&mut self, left: Duration, time: Duration, round: u64) -> Judged {
        let explored = self.explore(Goal::BusyTest, self.setup(round), left.max(Part::Least.of(time)))?;
        if self.learn(&explored) { Ok(None) } else { self.take(explored, time) }
    }

    /// Searches for a goal for so long. Only the length on the machine of [`Goal::Test`] holds for later searches.
    fn explore(&mut self, goal: Goal, setup: Setup, time: Duration) -> Result<Explored, Failure> {
        if self.case.has_clients() && !self.options.races {
            return self.search_and_list(setup, time);
        }
        let mut seen = Observations::new(goal, setup.clone(), self.options.memory_model);
        seen.length = if self.polls && goal != Goal::PollingTest { Length::Unknown } else { self.length };
        let explored = search::resume(&self.runner(setup, time), &mut seen)?.into_result()?;
        if goal == Goal::Test {
            self.length = seen.length;
        }
        Ok(explored)
    }

    /// Once, after a failure that a timer excuses. Only a bug comes of it.
    fn search_stalls(&mut self, time: Duration, round: u64) -> Judged {
        if !std::mem::take(&mut self.may_hide) || (self.options.stop)() {
            return Ok(None);
        }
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
    fn take(&mut self, mut explored: Explored, time: Duration) -> Judged {
        if fails(&explored) {
            if self.seeks_races {
                self.list_races(self.setup(0), time, &mut explored, &Suppressions::default())?;
            }
            self.is_over = false;
            return self.judge(explored, Origin::Search(self.first), time);
        }
        self.is_over = !explored.timed_out;
        self.misses_bound |= explored.timed_out && self.options.max_schedules.is_some();
        self.is_small |= explored.is_exhaustive() && explored.counts.schedules < RACE_RUNS;
        if let Some(Estimate::Unseen(new)) = explored.estimate {
            self.weight = new.max(LEAST_WEIGHT);
        }
        self.searched = Some(match self.searched.take() {
            Some(earlier) => joined(earlier, explored),
            None => explored,
        });
        Ok(None)
    }

    /// The verdict on a test in which no search has found a bug.
    pub(super) fn finish(&mut self) -> Judged {
        let searched = self.searched.take();
        let has_hung = searched.as_ref().is_some_and(Explored::has_hung);
        if let Some((timing, summary)) = self.timing.take().filter(|_| !has_hung) {
            return Ok(Some(self.outcome(Status::Timing, summary, Some(timing))));
        }
        let searched = match (searched, self.detection.ended.take()) {
            (Some(searched), detected) if has_hung || has_ended(&searched) => {
                // They may be most of a long test's schedules. One that hit a limit would not replay with their habits.
                let counts = !self.length.is_short() && searched.found.failures.is_empty() && !self.is_over;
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
        let summary =
            wording::search(&checked, (self.length, self.is_over), limit, self.unfinished("a schedule ended"), self.options.time_option);
        let summary =
            if exploration::has_unexplored_tasks(&checked.explored) { format!("{summary}; {}", unknown_runtime()) } else { summary };
        Ok(Some(self.outcome(grounds::of_search(&checked), summary, Some(checked))))
    }

    /// The verdict that a job of a cluster came to.
    pub(super) fn adopt(&mut self, sent: &Outcome, search: Option<&Saved>) -> Judged {
        self.spent = sent.time;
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
            self.habits = self.habits.with(Feature::VirtualFileTimes);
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
            self.may_hide = matches!(evidence.needs, Needs::Stall(Some(_))) && !checked.explored.has(Feature::Tasks);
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
        let portfolio = Setup::new(Name::Portfolio, seed, self.habits).times(self.options.max_schedules).until(End::FirstFailure);
        Setup { races: self.seeks_races, threads: self.threads, ..portfolio }
    }

    fn sources(&self) -> Sources<'a> {
        Sources::sharing(&self.program.subject, &self.program.last_read)
    }
}
