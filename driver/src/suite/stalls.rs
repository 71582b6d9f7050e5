//! Looks for crashes and hangs that need a long stall, but none across a timer of the test.
//!
//! The first search stalls threads anywhere, and ends at a failure that a sleep of the test excuses. This one keeps the timers of the
//! test's main thread on time, and goes on after a failure.

use explorer::strategy::config::{Config, Name};
use explorer::target::page::{STALLING, STOPS_AT_ONCE};
use explorer::target::setup::{End, MostSteps, Sequel, Setup};
use explorer::target::watch::{Explored, Limits};

use super::doubts::{self, First, Origin};
use crate::base::error::Failure;
use crate::build::sources::Sources;
use crate::check::explanation::Explanation;
use crate::check::exploration::{self, MOST_STEPS, Task};
use crate::check::verdict::{Evidence, Policy, Ruling, is_fatal, is_seen, rule};

/// The schedules of each sampler.
const RUNS: u64 = 1_000;
/// Judging one takes several replays.
const MOST_JUDGED: usize = 4;

/// The samplers, with how many quarters of the time each gets. A low priority keeps a thread back over many steps of the others, as a
/// stall does. Random ones hit a narrow window in a short test more often.
const SAMPLERS: [(Name, u32); 2] = [(Name::Pct { depth: 2 }, 3), (Name::Pos, 1)];

/// Each search once for each of its crashes and hangs, with only that failure.
pub(super) fn search(task: &Task<'_>) -> Result<Vec<Explored>, Failure> {
    let mut all = Vec::new();
    for (name, quarters) in SAMPLERS {
        let limits = Limits { whole: task.limits.whole.map(|whole| whole / 4 * quarters), ..task.limits };
        all.extend(sample(&Task { limits, ..*task }, name)?);
    }
    all.truncate(MOST_JUDGED);
    Ok(all)
}

fn sample(task: &Task<'_>, name: Name) -> Result<Vec<Explored>, Failure> {
    let setup = Setup {
        strategy: Config { name, executions: Some(RUNS.min(task.setup.strategy.executions.unwrap_or(RUNS))), ..task.setup.strategy },
        steps: MostSteps::Number(MOST_STEPS),
        habits: task.setup.habits | STALLING | STOPS_AT_ONCE,
        end: End::Strategy,
        sequel: Sequel::Nothing,
        ..task.setup.clone()
    };
    let mut explored = exploration::run(&Task { setup: &setup, ..*task })?;
    explored.found.failures.retain(|found| is_fatal(found.kind));
    explored.found.failures.sort_by_key(|found| !is_seen(found.kind));
    Ok(exploration::each_failure(explored).collect())
}

/// One of those with its evidence, if it is a bug. Its schedule is made simple, unless a timer of the test would then excuse it.
pub(super) fn confirmed<'t>(
    task: &Task<'t>,
    found: Explored,
    first: First,
    sources: &Sources<'_>,
) -> Result<Option<(Explored, Evidence, Option<Explanation<'t>>)>, Failure> {
    let as_bug = |explored: Explored| -> Result<_, Failure> {
        let (evidence, ruled) = doubts::gather(task, &explored, Origin::Search(first), Policy::ExcusesTiming, sources)?;
        Ok((rule(&evidence, Policy::ExcusesTiming) == Ruling::Bug).then_some((explored, evidence, ruled)))
    };
    let mut simple = found.clone();
    let Some(bug) = as_bug(found)? else { return Ok(None) };
    for found in &mut simple.found.failures {
        let site = found.site;
        doubts::simplify(task, found, simple.habits, |again| again.site == site)?;
    }
    Ok(as_bug(simple)?.or(Some(bug)))
}
