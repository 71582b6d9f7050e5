//! What the planner knows of a search, and how the results of its stages become one.

use std::time::Duration;

use explorer::protocol::found::FoundFailure;
use explorer::protocol::habits::Request;
use explorer::protocol::message::Message;
use explorer::protocol::notes::Sign;
use explorer::protocol::page::Note;
use explorer::protocol::setup::Setup;
use explorer::runner::watch::Explored;
use model::memory::MemoryModel;

use crate::base::wording::counted;
use crate::check::budget::Budget;
use crate::check::exploration::{cut, fails, is_failure};
use crate::check::sequence::followed_by;

/// What a command wants of a search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Goal {
    /// The setup's strategy. The portfolio gives the C11 model a share if the program uses weaker orders.
    Strategy,
    /// Only that share and the samples with a running clock, after a search that ran by other means.
    Supplements,
    /// `check` and `fix`: the strategy, and samples if the program has too many threads for the portfolio or depends on clocks.
    Portfolio,
    /// `test`, by the length of the executions. Timers end at any step.
    Test,
    /// The same where timers end on time but for short stalls.
    BusyTest,
    /// `test`, if threads poll while a timer runs. Timers end at any step, and no search could try each number of polls.
    PollingTest,
    /// `test`, if the executions are too long to have all their steps.
    SampledTest,
    /// One search of a test that no failure ends.
    PastFailures { is_timed: bool },
    /// A concurrent scenario of `api`.
    Scenario { is_sampled: bool },
    /// The plain test that `api` has written for a finding.
    PlainTest,
    /// Another test of a patched project.
    Neighbor,
}

/// One run of the engine, or a whole search within another.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Stage {
    pub(crate) step: Step,
    pub(crate) setup: Setup,
    pub(crate) time: Option<Duration>,
}

/// How a stage is run, and what its result is good for. Unless said otherwise, it adds to the earlier ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    /// The setup's strategy.
    Named,
    /// The same, with prediction if executions are long.
    Sequential,
    /// A search for [`Goal::Strategy`].
    Portfolio,
    /// A few schedules of DPOR.
    Opening,
    /// One schedule, which shows the [`Length`].
    Measure,
    /// The share of the C11 model. Unless it fails it only adds a note, so the verdict under sequential consistency stays what it was.
    WeakMemory,
    /// It takes the place of the earlier ones.
    Instead,
    /// The same, with samples in which only live threads count.
    Reusing,
    /// The same, but only if it fails.
    Alternative,
}

/// What is known of a test's executions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Length {
    /// The first run came to its end, and nothing was searched yet.
    #[default]
    Short,
    /// It is left to the portfolio: a few schedules do not cover it, or it hits another limit than that of steps.
    Ordinary,
    /// The first run did not.
    Unknown,
    /// A random one came to its end after these steps and this time.
    Takes(u64, Duration),
    /// A random one had not ended after these steps, when the time was over. Only the beginnings of executions are explored.
    Beyond(u64),
}

/// A search so far.
pub(crate) struct Observations {
    pub(super) goal: Goal,
    pub(super) setup: Setup,
    pub(crate) model: MemoryModel,
    pub(crate) length: Length,
    pub(crate) steps: Vec<Step>,
    /// That of all stages.
    pub(crate) result: Option<Explored>,
    pub(super) used: Duration,
    /// Whether the sequential search has ended early, to let the C11 model go first.
    pub(super) is_postponed: bool,
    has_timed_out: bool,
}

impl Length {
    pub(crate) fn is_short(self) -> bool {
        matches!(self, Self::Short | Self::Ordinary)
    }

    fn of(measured: &Explored) -> Self {
        match (measured.counts.schedules, cut(measured)) {
            _ if fails(measured) || measured.steps == 0 => Self::Unknown,
            (0, _) => Self::Beyond(measured.steps),
            (_, 0) => Self::Takes(measured.steps, measured.time),
            _ => Self::Ordinary,
        }
    }
}

impl Observations {
    pub(crate) fn new(goal: Goal, setup: Setup, model: MemoryModel) -> Self {
        let (length, steps, used) = (Length::Short, Vec::new(), Duration::ZERO);
        Self { goal, setup, model, length, steps, result: None, used, is_postponed: false, has_timed_out: false }
    }

    /// Those for [`Goal::Supplements`].
    pub(crate) fn after(done: Explored, setup: Setup, model: MemoryModel) -> Self {
        Self { used: done.time, has_timed_out: done.timed_out, result: Some(done), ..Self::new(Goal::Supplements, setup, model) }
    }

    /// Takes in a stage that has taken this long.
    pub(crate) fn add(&mut self, stage: &Stage, mut later: Explored, time: Duration) {
        self.steps.push(stage.step);
        self.used += time;
        self.has_timed_out |= later.timed_out;
        if later.shows(Sign::EndedAtWeak) {
            self.is_postponed = true;
            return;
        }
        // Samplers are fair in the long run, so an execution that goes on and on has hung.
        if stage.setup.has(Request::StopsAtOnce) && later.counts.cut > 0 && !later.shows(Note::TooManyThreads) {
            later.note(Sign::Hung);
        }
        match stage.step {
            Step::Opening => self.length = Length::Ordinary,
            Step::Measure => self.length = Length::of(&later),
            Step::Reusing => later.found.remarks.push(TOO_MANY_THREADS.into()),
            _ => {}
        }
        self.result = Some(match (self.result.take(), stage.step) {
            (None, _) | (_, Step::Instead | Step::Reusing) => later,
            (Some(sequential), Step::WeakMemory) => together(sequential, later),
            (Some(weak), Step::Sequential) => together(later, weak),
            // A failure's schedule belongs to the memory model and the counts of its own search.
            _ if fails(&later) => later,
            (Some(earlier), Step::Alternative) => earlier,
            (Some(earlier), _) => Explored { timed_out: earlier.timed_out || later.timed_out, ..followed_by(&earlier, later) },
        });
    }

    /// Whether the result depends on the machine's speed, through a stage whose counts it does not show.
    pub(crate) fn has_run_out(&self, whole: &Budget) -> bool {
        self.has_timed_out && whole.has_safety_limit() && self.steps.iter().any(|step| matches!(step, Step::WeakMemory | Step::Alternative))
    }

    /// Whether there is a result, and this holds of it.
    pub(super) fn is(&self, holds: impl FnOnce(&Explored) -> bool) -> bool {
        self.result.as_ref().is_some_and(holds)
    }
}

const TOO_MANY_THREADS: &str = "the program has too many threads for a systematic search, so schedules were sampled";

/// One result. The schedules of a result are of one model, so failures that need no weak memory come first.
fn together(mut sequential: Explored, mut weak: Explored) -> Explored {
    const SHARE: &str = "the program uses weaker memory orders, so the portfolio also ran";
    let schedules = counted(weak.counts.schedules, "schedule");
    if fails(&weak) && !fails(&sequential) {
        let others = counted(sequential.counts.schedules, "schedule");
        weak.found.remarks.push(format!("no failure was found in {others} with `--memory-model sc`").into());
        weak.timed_out &= sequential.timed_out;
        return weak;
    }
    if weak.shows(Sign::Hung) {
        sequential.note(Sign::Hung);
    }
    let is_known =
        |found: &FoundFailure| sequential.found.failures.iter().any(|known| (known.kind, known.site) == (found.kind, found.site));
    let further = weak.found.failures.iter().filter(|found| is_failure(found) && !is_known(found)).count();
    let found = match further {
        0 if fails(&weak) => "no further failure".to_owned(),
        0 if weak.is_exhaustive() => "no failure".to_owned(),
        0 => "no failure (incomplete search)".to_owned(),
        count => counted(count, "further failure"),
    };
    sequential.found.remarks.push(format!("{SHARE} {schedules} with `--memory-model c11`, and found {found}").into());
    let unfollowed = weak.found.remarks.iter().filter(|message| matches!(message, Message::Unfollowed(_)));
    sequential.found.remarks.extend(unfollowed.cloned());
    sequential
}
