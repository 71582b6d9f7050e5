//! Chooses how a test's share of the time is searched, by the length of its executions.
//!
//! A small test is often done after a few schedules of DPOR, which the portfolio would reach only after its samplers. A stress test is
//! sampled to its end, however many steps that takes: the portfolio would spend its few executions on measuring and predicting.

use std::time::{Duration, Instant};

use explorer::strategy::config::{Config, Name};
use explorer::target::page::{BUSY, HUNG, REUSES_THREADS, STOPS_AT_ONCE, WEAK_ORDERS};
use explorer::target::setup::{MostSteps, Setup};
use explorer::target::watch::Explored;
use model::memory::MemoryModel;
use model::prediction::direction::LONG_STEPS;

use crate::base::error::Failure;
use crate::check::budget::{Budget, Stage};
use crate::check::exploration::{self, MOST_STEPS, Task, fails};
use crate::check::memory;
use crate::check::parts::Joined;
use crate::check::sequence::followed_by;

/// The portfolio is worth its start if there is time for so many executions, and they have no more steps than it measures.
const MANY: u32 = 50;
/// The executions of each sampler on a busy machine.
const SAMPLES: u64 = 5_000;

/// What is known of a test's executions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Length {
    /// The first run came to its end, and nothing was searched yet.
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

impl Length {
    pub(super) fn is_short(self) -> bool {
        matches!(self, Self::Short | Self::Ordinary)
    }

    fn limit(self) -> u64 {
        match self {
            Self::Short | Self::Ordinary => MOST_STEPS,
            Self::Takes(steps, _) => exploration::endless_after(steps),
            Self::Unknown | Self::Beyond(_) => u64::MAX,
        }
    }
}

/// Searches within the limits of a task of the portfolio, and learns the length. Timers end at any step.
pub(super) fn search(task: &Task<'_>, model: MemoryModel, length: &mut Length) -> Result<Explored, Failure> {
    let (begin, time) = (Instant::now(), task.limits.whole.unwrap_or(Duration::MAX));
    let (whole, needs_sampler) = (Budget::of(task), task.setup.habits & REUSES_THREADS != 0);
    let first = match *length {
        Length::Short => {
            *length = Length::Ordinary;
            let first = whole.share(Stage::Opening).spend(task, |task| run(task, Name::Dpor, task.setup.steps))?;
            if first.found.coverage.is_some_and(|covered| covered.is_complete()) && !first.timed_out {
                return Ok(memory::followed_by_share(task, model, Joined { explored: first, saved: Ok(()) })?.explored);
            }
            Some(first)
        }
        Length::Unknown => Some(whole.after(time / 10).spend(task, |task| measure(task, Name::Random, length))?),
        _ => None,
    };
    let used = begin.elapsed();
    let (rest, left) = (whole.after(used), time.saturating_sub(used));
    let later = match (first.as_ref(), *length) {
        (Some(first), _) if fails(first) || (task.limits.stop)() => None,
        (Some(_), Length::Unknown) => None,
        (Some(_), Length::Takes(_, one)) if left < one => None,
        (_, Length::Beyond(_)) => Some(rest.spend(task, |task| run(task, Name::Pos, MostSteps::Number(LONG_STEPS as u64)))?),
        (_, Length::Takes(steps, one)) if left < one * MANY || steps > MOST_STEPS => {
            Some(rest.spend(task, |task| sample(task, Name::Pos, *length))?)
        }
        _ if needs_sampler => Some(rest.at_most(SAMPLES).spend(task, |task| sample(task, Name::Pos, *length))?),
        _ => {
            let joined = rest.spend(task, |task| memory::portfolio(task, model))?;
            Some(joined.saved.map(|()| joined.explored)?)
        }
    };
    Ok(both(first, later))
}

/// Searches on a busy machine, where timers end on time but for short stalls. The systematic searches do not know that one step can
/// make another thread's timer due, so this one samples.
pub(super) fn search_busy(task: &Task<'_>, model: MemoryModel, known: Length) -> Result<Explored, Failure> {
    let (begin, time) = (Instant::now(), task.limits.whole.unwrap_or(Duration::MAX));
    let task = &Task { setup: &Setup { habits: task.setup.habits | BUSY, ..task.setup.clone() }, ..*task };
    // A test that waits for its timers is longer here.
    let mut length = if known.is_short() { known } else { Length::Unknown };
    let mut done = if length.is_short() { None } else { Some(measure(task, Name::Pos, &mut length)?) };
    let samplers: &[Name] = match length {
        Length::Unknown | Length::Beyond(_) => &[],
        Length::Takes(_, one) if time < one * MANY => &[Name::Random],
        _ if task.setup.habits & REUSES_THREADS != 0 => &[Name::Random],
        _ => &[Name::Pairs, Name::Pos, Name::Pct { depth: 3 }],
    };
    for (&name, after) in samplers.iter().zip((0..u32::try_from(samplers.len()).unwrap_or(1)).rev()) {
        if done.as_ref().is_some_and(|done| fails(done) || (task.limits.stop)()) {
            break;
        }
        let left = time.saturating_sub(begin.elapsed());
        let share = Budget::of(task).after(time - left / (after + 1)).at_most(SAMPLES);
        done = Some(both(done, Some(share.spend(task, |task| sample(task, name, length))?)));
        // The first sampler shows whether the C11 model is due its share. Only a failure comes of that.
        if name == samplers[0]
            && model == MemoryModel::Auto
            && done.as_ref().is_some_and(|done| done.notes & WEAK_ORDERS != 0 && !fails(done))
        {
            let task = &Task { setup: &memory::in_model(task.setup.clone(), MemoryModel::C11), ..*task };
            let share = Budget::of(task).share(Stage::WeakMemory { used: begin.elapsed() }).at_most(SAMPLES);
            done = Some(share.spend(task, |task| sample(task, Name::Pos, length))?).filter(fails).or(done);
        }
    }
    Ok(both(done, None))
}

/// One search that no failure ends.
pub(super) fn search_on(task: &Task<'_>, model: MemoryModel, length: Length, is_timed: bool) -> Result<Explored, Failure> {
    if length.is_short() && !is_timed && task.setup.habits & REUSES_THREADS == 0 {
        return Ok(memory::portfolio(task, model)?.explored);
    }
    let task = &Task { setup: &Setup { habits: task.setup.habits | BUSY, ..task.setup.clone() }, ..*task };
    Budget::of(task).at_most(SAMPLES).spend(task, |task| sample(task, Name::Pos, length))
}

fn both(first: Option<Explored>, later: Option<Explored>) -> Explored {
    match (first, later) {
        // A failure's schedule belongs to the memory model and the counts of its own search.
        (Some(first), Some(later)) if !fails(&later) => {
            Explored { timed_out: first.timed_out || later.timed_out, ..followed_by(&first, later) }
        }
        (first, later) => later.or(first).expect("a search has run"),
    }
}

/// Runs one schedule to its end, or until the time is over.
fn measure(task: &Task<'_>, name: Name, length: &mut Length) -> Result<Explored, Failure> {
    let tried = Budget::of(task).at_most(1).spend(task, |task| sample(task, name, Length::Unknown))?;
    if !fails(&tried) && tried.steps > 0 {
        *length = match (tried.counts.schedules, exploration::cut(&tried)) {
            (0, _) => Length::Beyond(tried.steps),
            (_, 0) => Length::Takes(tried.steps, tried.time),
            _ => Length::Ordinary,
        };
    }
    Ok(tried)
}

/// Samples schedules to their end. These strategies are fair in the long run, so one that goes on and on has hung.
fn sample(task: &Task<'_>, name: Name, length: Length) -> Result<Explored, Failure> {
    let setup = Setup { habits: task.setup.habits | STOPS_AT_ONCE, ..task.setup.clone() };
    let sampled = run(&Task { setup: &setup, ..*task }, name, MostSteps::Number(length.limit()))?;
    Ok(Explored { notes: sampled.notes | if sampled.counts.cut > 0 { HUNG } else { 0 }, ..sampled })
}

fn run(task: &Task<'_>, name: Name, steps: MostSteps) -> Result<Explored, Failure> {
    let setup = Setup { strategy: Config { name, ..task.setup.strategy }, steps, ..task.setup.clone() };
    exploration::run(&Task { setup: &setup, ..*task })
}

/// Two searches without a failure as one. The schedules that hit a limit replay only with the habits of their own search.
pub(super) fn joined(mut earlier: Explored, mut later: Explored) -> Explored {
    if (earlier.habits ^ later.habits) & BUSY == 0 {
        return followed_by(&earlier, later);
    }
    let (kept, other) = if earlier.has_hung() && !later.has_hung() { (&earlier, &mut later) } else { (&later, &mut earlier) };
    other.found.failures.clear();
    other.habits = kept.habits;
    followed_by(&earlier, later)
}
