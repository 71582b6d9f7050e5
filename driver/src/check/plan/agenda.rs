//! Which stage comes next in a turn of one test of a suite. A stage that is a search has stages of its own, which `recipes` chooses.
//!
//! An agenda is a stack of tasks. The first is replaced by those that it consists of, given what the test has shown by then, until it is
//! a stage. A stage that gives the test its verdict ends the turn.

use std::time::Duration;

use explorer::protocol::habits::{Feature, Habits};
use explorer::protocol::notes::Sign;
use model::memory::MemoryModel;

use super::observations::Goal;
use super::recipes::MANY;
use super::test_observations::{RACE_RUNS, TestObservations};
use crate::check::budget::Part;

/// The schedules under the race detector that follow the search.
const LATER_RACE_RUNS: u64 = 512;
/// A run under the detector takes up to so many times as long as a test's first run.
const DETECTOR_COST: u32 = 4;

/// What a suite gives a test some time for.
#[derive(Clone, Copy)]
pub(crate) enum Turn {
    /// Some schedules under the race detector, for their `share`. A short test gets enough for one, up to the `whole` of its time.
    /// The time of this turn is all that is left for the suite.
    Races { share: Duration, whole: Duration },
    /// The first of two searches.
    First,
    /// The last search, with the seeds of this round.
    Last { round: u64 },
}

/// What a stage runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Work {
    /// The default schedule, for its lock-order inversions.
    Trace,
    /// So many random schedules under the race detector.
    Detect(u64),
    /// The same with unfair schedules.
    DetectUnfairly,
    /// The same where timers end at any step. Only races come of it.
    DetectPastTimers,
    /// The same where threads run on after the exit.
    DetectPastExit,
    /// The schedules that are aimed at the races that are new.
    Aim,
    Search(Goal),
    /// A search on the stalling machine, after a failure that a timer excuses. Only a bug comes of it.
    Stalls,
    /// Nothing: the test gets its verdict.
    Finish,
}

/// One stage of a test.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TestStage {
    pub(crate) work: Work,
    /// It decides the seeds.
    pub(crate) round: u64,
    pub(crate) time: Duration,
    /// The time for each run that judges a failure.
    pub(crate) judging: Duration,
}

#[derive(Clone, Copy)]
enum Task {
    Run(TestStage),
    Turn(Turn),
    /// The detector's first schedules. The time that it has is that of the turn, from when they begin.
    Listing {
        share: Duration,
        whole: Duration,
    },
    /// What follows those, which began with these habits.
    AfterListing {
        share: Duration,
        whole: Duration,
        habits: Habits,
    },
    /// Unfair schedules, for at most this time.
    Unfair(Duration),
    /// Schedules with sampled steps.
    Sample,
    SampleAgainIfCrowded,
    /// More of them, if no others come to their end.
    MoreSamples,
    /// The search with all steps, and the detector's later runs.
    AllSteps,
    Aim,
    /// A search with all steps, on the machines that the test needs.
    Search,
    /// Its part in which timers end at any step. The search began with these habits.
    FreeTimers(Habits),
    AfterFreeTimers(Habits),
    /// Its part on the stalling machine.
    Stalls,
    /// Its part on a busy machine, if that is needed or a failure needs a long stall.
    BusyIf(bool),
    Busy,
    /// The search is over only if this holds too.
    OverOnlyIf(bool),
    /// The search starts over if the test has learned a habit besides these.
    SearchAgainUnless(Habits),
    LaterRacesIfOver,
    /// The detector's later runs, unless its first had more schedules than the test has. Then the verdict, if the search is over.
    LaterRaces,
    /// So many of those are left.
    Batch(u64),
}

/// A task with its round, and the time that it is a part of.
#[derive(Clone, Copy)]
struct Entry {
    task: Task,
    round: u64,
    time: Duration,
    /// When that time is over, from the start of the turn.
    end: Duration,
}

/// What is left of a turn.
pub(crate) struct Agenda(Vec<Entry>);

impl Agenda {
    pub(crate) fn new(turn: Turn, time: Duration) -> Self {
        let round = if let Turn::Last { round } = turn { round } else { 0 };
        Self(vec![Entry { task: Task::Turn(turn), round, time, end: time }])
    }

    /// The next stage, `now` after the start of the turn; `None` when that is over.
    pub(crate) fn next(&mut self, test: &mut TestObservations, now: Duration, is_stopped: bool) -> Option<TestStage> {
        loop {
            match self.0.pop()? {
                Entry { task: Task::Run(stage), .. } => return Some(stage),
                entry => self.0.extend(entry.parts(test, now, is_stopped).into_iter().rev()),
            }
        }
    }
}

impl Entry {
    /// What its task consists of, in order. A stage comes only first, since its time is fixed here.
    fn parts(self, test: &mut TestObservations, now: Duration, is_stopped: bool) -> Vec<Self> {
        let Self { round, time, .. } = self;
        let (left, is_short) = (self.end.saturating_sub(now), test.length.is_short());
        // A further part of the same time; a task with a time of its own; a part of what is left.
        let then = |task| Self { task, ..self };
        let lasting = |task, time| Self { task, round, time, end: now + time };
        let rest = |task| lasting(task, left);
        let run = |work, time, judging| then(Task::Run(TestStage { work, round, time, judging }));
        let within = |work, time: Duration| run(work, time.min(left), time.min(left));
        match self.task {
            Task::Turn(Turn::Races { share, whole }) => {
                let is_traced = is_short && test.first_passes && test.spent <= whole;
                let trace = is_traced.then(|| run(Work::Trace, whole.min(left), whole));
                trace.into_iter().chain([rest(Task::Listing { share, whole })]).collect()
            }
            Task::Listing { share, whole } => {
                test.seeks_races = test.races_fail && !test.has_suppressions;
                let (runs, least) = if is_short { (RACE_RUNS, whole.min(test.spent * DETECTOR_COST)) } else { (1, Duration::ZERO) };
                let runs = if test.races_fail && !test.seeks_races { RACE_RUNS.pow(3) } else { runs };
                let (own, after) = (share.max(least).min(time), Task::AfterListing { share, whole, habits: test.habits });
                vec![run(Work::Detect(runs), own, own), lasting(after, time)]
            }
            Task::AfterListing { share, whole, habits } => {
                // With `--races` these are left to the search, since a failure needs a schedule that replays.
                let extra =
                    |work, part: Part, is_due: bool| (is_due && !test.races_fail && !is_stopped).then(|| within(work, part.of(share)));
                if habits != test.habits {
                    vec![rest(Task::Turn(Turn::Races { share, whole }))]
                } else if test.execution.is_none() && !habits.has(Feature::ReusesThreads) {
                    // A stress test may run for a fixed time.
                    let early = extra(Work::DetectPastTimers, Part::Fallback, test.detected.has(Sign::AwaitsTimer));
                    early.into_iter().chain([then(Task::Unfair(Part::Fallback.of(share)))]).collect()
                } else {
                    let is_due = test.detected.has(Sign::LeavesThreads) && test.fits(Part::ExtraRun.of(share));
                    Vec::from_iter(extra(Work::DetectPastExit, Part::ExtraRun, is_due))
                }
            }
            Task::Unfair(most) => vec![within(Work::DetectUnfairly, most)],

            Task::Turn(Turn::First) if !test.is_timed || test.polls => vec![then(Task::Search), then(Task::LaterRacesIfOver)],
            // On a busy machine each failure is a bug. Those that need a long stall take much time to judge, and so wait until every
            // test has been searched.
            Task::Turn(Turn::First) => vec![then(Task::Aim), then(Task::Busy), then(Task::OverOnlyIf(false))],
            Task::Turn(Turn::Last { .. }) if is_short || test.model == MemoryModel::C11 || test.fits(time / MANY) => {
                vec![then(Task::AllSteps)]
            }
            Task::Turn(Turn::Last { .. }) => {
                let part = Part::Sampled { is_only: test.execution.is_none() }.of(time);
                vec![lasting(Task::Sample, part), then(Task::MoreSamples), then(Task::AllSteps)]
            }

            Task::Sample => vec![run(Work::Search(Goal::SampledTest), left, left), then(Task::SampleAgainIfCrowded)],
            Task::SampleAgainIfCrowded if test.is_crowded => vec![then(Task::Sample)],
            Task::MoreSamples if test.ends_only_sampled() && !test.is_over => vec![Self { round: round + 1, ..then(Task::Sample) }],
            Task::AllSteps if test.ends_only_sampled() => vec![run(Work::Finish, left, left)],
            // Some races show only in rare schedules, so the detector gets the end of this time if some of its runs fit.
            // In a long test they are the better schedules too. So they get half, or all if there is time for only a few.
            Task::AllSteps => {
                let part = Part::Detector { leads: !is_short }.of(left);
                let search = match test.fits(Part::ExtraRun.of(part)) {
                    true => lasting(Task::Search, left.saturating_sub(part)),
                    false if !is_short && test.fits(part) => then(Task::Aim),
                    false => then(Task::Search),
                };
                vec![search, Self { round: round + 1, ..then(Task::LaterRaces) }]
            }

            Task::Aim => vec![then(Task::Run(TestStage { work: Work::Aim, round: 0, time: Part::Aims.of(left), judging: left }))],
            Task::Search => [Task::Aim, Task::FreeTimers(test.habits), Task::SearchAgainUnless(test.habits)].map(rest).into(),
            Task::FreeTimers(_) if test.is_timing || test.waits_for_peer() => vec![then(Task::Stalls), then(Task::BusyIf(true))],
            Task::FreeTimers(habits) => {
                let goal = if test.polls { Goal::PollingTest } else { Goal::Test };
                let own = if test.is_timed { Part::FreeTimers.of(left) } else { left };
                vec![run(Work::Search(goal), own, time), then(Task::AfterFreeTimers(habits))]
            }
            // That search was the first to meet its timers.
            Task::AfterFreeTimers(_) if test.waits_for_peer() && !test.is_crowded => vec![then(Task::Busy)],
            // Where timers end at any step, a polling loop is not left early, and an endless execution may only be an unfair one.
            Task::AfterFreeTimers(habits) if habits == test.habits => {
                vec![then(Task::Stalls), then(Task::BusyIf(test.is_timed && (test.polls || test.is_cut_short)))]
            }
            Task::Stalls => {
                let own = Part::PastFailures.of(left).max(Part::Least.of(time));
                Vec::from_iter((std::mem::take(&mut test.may_hide) && !is_stopped).then(|| run(Work::Stalls, own, own)))
            }
            Task::BusyIf(is_needed) if (is_needed || test.is_timing) && !is_stopped => {
                vec![then(Task::Busy), then(Task::OverOnlyIf(test.is_over || test.is_timing))]
            }
            // A search before may have taken all the time, if it was the first to meet a timer.
            Task::Busy => vec![run(Work::Search(Goal::BusyTest), left.max(Part::Least.of(time)), time)],
            Task::OverOnlyIf(holds) => {
                test.is_over &= holds;
                Vec::new()
            }
            Task::SearchAgainUnless(habits) if habits != test.habits => vec![then(Task::Search)],

            Task::LaterRacesIfOver if test.is_over => {
                vec![Self { round: 1, ..lasting(Task::LaterRaces, Part::Detector { leads: false }.of(time)) }]
            }
            Task::LaterRaces => vec![rest(Task::Batch(LATER_RACE_RUNS.min(test.max_schedules.unwrap_or(u64::MAX))))],
            // A race gets its stacks by a repetition of all runs before it, so long ones go in batches.
            Task::Batch(runs) if runs > 0 && test.fits(left) && !test.is_small && !is_stopped => {
                let part = Part::Batch { is_only: is_short }.of(time);
                let (batch, time) = if is_short { (runs, part) } else { (test.runs_in(part).clamp(1, runs), left) };
                let stage = TestStage { work: Work::Detect(batch), round: round + LATER_RACE_RUNS - runs, time, judging: time };
                [Task::Run(stage), Task::Aim, Task::Batch(runs - batch)].map(then).into()
            }
            Task::Batch(_) if test.is_over => vec![run(Work::Finish, left, left)],
            _ => Vec::new(),
        }
    }
}
