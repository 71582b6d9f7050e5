//! Chooses how a test's share of the time is searched, by the length of its executions.
//!
//! A small test is often done after a few schedules of DPOR, which the portfolio would reach only after its samplers. A stress test may not
//! get through one execution, and the portfolio spends several on measuring and predicting before it counts one.

use std::time::{Duration, Instant};

use explorer::strategy::config::{Config, Name};
use explorer::target::setup::{MostSteps, Setup};
use explorer::target::watch::Explored;
use model::memory::MemoryModel;
use model::prediction::direction::LONG_STEPS;

use crate::base::error::Failure;
use crate::check::budget::{Budget, Stage};
use crate::check::exploration::{self, Task, fails};
use crate::check::memory;
use crate::check::parts::Joined;
use crate::check::sequence::followed_by;

/// A longer schedule could not be replayed.
pub(super) const MOST_STEPS: u64 = 2_000_000;
/// Each try to reach the end of an execution has at most so many times the steps of the one before.
const GROWTH: f64 = 8.0;
/// The portfolio is worth its start if there is time for so many executions.
const MANY: u32 = 50;

/// What is known of a test's executions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Length {
    /// The first run came to its end, and nothing was searched yet.
    Short,
    /// It is left to the portfolio: a few schedules do not cover it, or it hits another limit than that of steps.
    Ordinary,
    /// The first run did not.
    Unknown,
    /// A random one came to its end in this time.
    Takes(Duration),
    /// A random one had not ended after these steps and this time. Only the beginnings of executions are explored.
    Beyond(u64, Duration),
}

impl Length {
    pub(super) fn is_short(self) -> bool {
        matches!(self, Self::Short | Self::Ordinary)
    }
}

/// Searches within the limits of a task of the portfolio, and learns the length.
pub(super) fn search(task: &Task<'_>, model: MemoryModel, length: &mut Length) -> Result<Explored, Failure> {
    let (begin, time) = (Instant::now(), task.limits.whole.unwrap_or(Duration::MAX));
    let whole = Budget::of(task);
    let first = match *length {
        Length::Short => {
            *length = Length::Ordinary;
            let first = whole.share(Stage::Opening).spend(task, |task| run(task, Name::Dpor, task.setup.steps))?;
            if first.found.coverage.is_some_and(|covered| covered.is_complete()) && !first.timed_out {
                return Ok(memory::followed_by_share(task, model, Joined { explored: first, saved: Ok(()) })?.explored);
            }
            Some(first)
        }
        Length::Unknown => measure(task, time, length)?,
        _ => None,
    };
    let used = begin.elapsed();
    let (rest, left) = (whole.after(used), time.saturating_sub(used));
    let later = match (first.as_ref(), *length) {
        (Some(first), _) if fails(first) => None,
        (Some(_), Length::Unknown) => None,
        (Some(_), Length::Takes(one)) if left < one => None,
        (_, Length::Beyond(_, one)) if left < one * MANY => {
            let steps = MostSteps::Number(LONG_STEPS as u64);
            Some(rest.at_least(one / MANY).spend(task, |task| run(task, Name::Pos, steps))?)
        }
        (_, Length::Takes(one)) if left < one * MANY => Some(rest.spend(task, |task| run(task, Name::Pos, MostSteps::Number(MOST_STEPS)))?),
        _ => {
            let joined = rest.spend(task, |task| memory::portfolio(task, model))?;
            Some(joined.saved.map(|()| joined.explored)?)
        }
    };
    Ok(match (first, later) {
        // A failure's schedule belongs to the memory model and the counts of its own search.
        (Some(first), Some(later)) if !fails(&later) => followed_by(&first, later),
        (first, later) => later.or(first).expect("a search has run"),
    })
}

/// Runs a random schedule with rising limits, since an execution that is under way does not stop when the time is over.
/// Returns the last, unless it was cut.
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "a positive number of steps")]
fn measure(task: &Task<'_>, time: Duration, length: &mut Length) -> Result<Option<Explored>, Failure> {
    let (begin, mut steps, mut growth) = (Instant::now(), LONG_STEPS as u64, GROWTH);
    loop {
        steps = MOST_STEPS.min((steps as f64 * growth) as u64);
        let tried =
            Budget::of(task).after(begin.elapsed()).at_most(1).spend(task, |task| run(task, Name::Random, MostSteps::Number(steps)))?;
        if fails(&tried) || tried.counts.schedules == 0 {
            return Ok(Some(tried));
        }
        if exploration::cut(&tried) == 0 {
            *length = Length::Takes(tried.time);
            return Ok(Some(tried));
        }
        if tried.steps < steps {
            *length = Length::Ordinary;
            return Ok(None);
        }
        growth = time.saturating_sub(begin.elapsed()).div_duration_f64(tried.time).min(GROWTH);
        if steps == MOST_STEPS || growth < 2.0 {
            *length = Length::Beyond(steps, tried.time);
            return Ok(None);
        }
    }
}

fn run(task: &Task<'_>, name: Name, steps: MostSteps) -> Result<Explored, Failure> {
    let setup = Setup { strategy: Config { name, ..task.setup.strategy }, steps, ..task.setup.clone() };
    exploration::run(&Task { setup: &setup, ..*task })
}
