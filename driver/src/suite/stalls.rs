//! Looks for crashes and hangs that need a long stall, but no stall that outlasts a sleep or a timeout of the test.
//!
//! The first search stalls threads anywhere, so it may stop at a failure that only breaks a timing assumption of the test. This search
//! keeps the timers of the test's main thread on time, and continues after a failure.

use explorer::protocol::habits::Request;
use explorer::protocol::machine::Pace;
use explorer::protocol::setup::End;
use explorer::runner::watch::Explored;
use explorer::select::config::Name;

use super::doubts::{self, First, Origin};
use crate::base::error::Failure;
use crate::build::sources::Sources;
use crate::check::budget::Share;
use crate::check::explanation::Explanation;
use crate::check::exploration::{self, MOST_STEPS};
use crate::check::runner::Runner;
use crate::check::verdict::{Evidence, Policy, Ruling, is_fatal, is_seen, rule};

/// The schedules of each sampler.
const RUNS: u64 = 1_000;
/// Judging one takes several replays.
const MOST_JUDGED: usize = 4;

/// The samplers, with how many quarters of the time each gets. A low priority keeps a thread back over many steps of the others, as a
/// stall does. Random ones hit a narrow window in a short test more often.
const SAMPLERS: [(Name, u32); 2] = [(Name::Pct { depth: 2 }, 3), (Name::Pos, 1)];

/// Each search once for each of its crashes and hangs, with only that failure.
pub(super) fn search(runner: &Runner<'_>) -> Result<Vec<Explored>, Failure> {
    let mut all = Vec::new();
    let setup = runner.setup().cut_at(MOST_STEPS).at(Pace::Stalling).with(Request::StopsAtOnce).until(End::Strategy).unsimplified();
    for (name, parts) in SAMPLERS {
        let share = runner.budget().share(Share::Sampler { parts, of: 4 }).at_most(RUNS);
        let mut explored = runner.asking(setup.clone().by(name)).within(share).run()?;
        explored.found.failures.retain(|found| is_fatal(found.kind));
        explored.found.failures.sort_by_key(|found| !is_seen(found.kind));
        all.extend(exploration::each_failure(explored));
    }
    all.truncate(MOST_JUDGED);
    Ok(all)
}

/// One of those with its evidence, if it is a bug. Its schedule is made simple, unless a timer of the test would then excuse it.
pub(super) fn confirmed<'t>(
    runner: &Runner<'t>,
    found: Explored,
    first: First,
    sources: &Sources<'_>,
) -> Result<Option<(Explored, Evidence, Option<Explanation<'t>>)>, Failure> {
    let as_bug = |explored: Explored| -> Result<_, Failure> {
        let (evidence, ruled) = doubts::gather(runner, &explored, Origin::Search(first), Policy::ExcusesTiming, sources)?;
        Ok((rule(&evidence, Policy::ExcusesTiming) == Ruling::Bug).then_some((explored, evidence, ruled)))
    };
    let (mut simple, habits) = (found.clone(), found.habits());
    let Some(bug) = as_bug(found)? else { return Ok(None) };
    for found in &mut simple.found.failures {
        let site = found.site;
        doubts::simplify(runner, found, habits, |again| again.site == site)?;
    }
    Ok(as_bug(simple)?.or(Some(bug)))
}
