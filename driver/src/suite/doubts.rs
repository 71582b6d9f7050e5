//! Reruns a failing test to check that the failure is real.
//!
//! It may not be: without a sandbox all executions share the machine's files, and the gate's model of the system may be wrong. The reruns
//! show whether the schedule fails again in a fresh process, whether another schedule passes there, and how plain runs end.

use explorer::protocol::found::FoundFailure;
use explorer::protocol::habits::{Habits, Request};
use explorer::protocol::setup::{End, Sequel, Setup};
use explorer::runner::watch::Explored;
use explorer::select::config::Name;
use model::report::FailureKind;

use crate::base::error::Failure;
use crate::build::sources::Sources;
use crate::check::budget::Part;
use crate::check::explanation::Explanation;
use crate::check::exploration::{self, is_failure};
use crate::check::isolation::{self, sampling};
use crate::check::plain::{self, Plain};
use crate::check::runner::Runner;
use crate::check::verdict::{Baseline, Escape, Evidence, Policy, Ruling, gaps, is_seen, rule, timing};

/// How many random schedules must fail before all are taken to.
const SAMPLES: u64 = 10;

/// How a test's first run ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum First {
    Passed,
    /// It had not failed when it reached its limit of steps.
    Cut,
    DidNotPass,
}

/// Where a failure comes from.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Origin {
    /// A schedule that an earlier run believed.
    Stored,
    Search(First),
}

/// The setup of a test's first run, from that of its searches.
pub(super) fn first_run(search: &Setup) -> Setup {
    isolation::first_run(search).with(Request::Warns)
}

/// Tries random continuations of a livelock, if the search had no time left for them.
pub(super) fn probe_livelock(runner: &Runner<'_>, explored: &mut Explored) -> Result<(), Failure> {
    let habits = explored.habits();
    let Some(found) = explored.found.failures.iter_mut().find(|found| escape(found) == Escape::Unknown) else { return Ok(()) };
    simplify(runner, found, habits, |again| escape(again) != Escape::Unknown)
}

/// Makes a failure's schedule simple, as a search does when it ends. Nothing changes unless a failure of its kind comes again that `fits`.
pub(super) fn simplify(
    runner: &Runner<'_>,
    found: &mut FoundFailure,
    habits: Habits,
    fits: impl Fn(&FoundFailure) -> bool,
) -> Result<(), Failure> {
    let again = runner.search(&Setup { sequel: Sequel::Simplify, ..exploration::replay_of(found, habits) })?;
    if let Some(again) = again.found.failures.into_iter().find(|again| again.kind == found.kind && fits(again)) {
        (found.minimized, found.critical, found.comes_out) = (again.minimized, again.critical, again.comes_out);
    }
    Ok(())
}

fn escape(found: &FoundFailure) -> Escape {
    match (found.kind, found.critical) {
        (FailureKind::Livelock, _) if found.comes_out => Escape::Yes,
        (FailureKind::Livelock, None) => Escape::Unknown,
        _ => Escape::No,
    }
}

/// Runs the test a few more times, each within the limits of `runner`. Runs that could not change the ruling are left out.
pub(super) fn gather<'t>(
    runner: &Runner<'t>,
    explored: &Explored,
    origin: Origin,
    policy: Policy,
    sources: &Sources<'_>,
) -> Result<(Evidence, Option<Explanation<'t>>), Failure> {
    // The failure that ended the search.
    let ending = explored.found.failures.iter().find(|found| is_failure(found) && found.kind != FailureKind::DataRace);
    let Some(found) = ending else { return Ok((Evidence::of(FailureKind::DataRace), None)) };
    let explanation = Explanation::of(runner, explored, found);
    let mut evidence = Evidence { escape: escape(found), ..Evidence::of(found.kind) };
    if policy == Policy::ExcusesTiming {
        evidence.needs = explanation.needs(explored, sources)?;
    }
    let Origin::Search(first) = origin else { return Ok((evidence, Some(explanation))) };
    let is_timing = rule(&evidence, policy) == Ruling::Timing;
    let mut early = Plain::Unknown;
    if rule(&evidence, policy) == Ruling::Bug && !is_seen(found.kind) && !runner.is_stopped() {
        // The schedules of a long test may use up the time, and its plain runs are far cheaper. One that is cut must leave no files.
        if first == First::Cut && sandbox::is_on() {
            early = plain::runs(runner, runner.limits.step.min(Part::Least.of(runner.left())));
        }
        evidence.baseline = baseline(runner, found, first)?;
    }
    if evidence.baseline == Baseline::AllFail {
        evidence.plain = if early == Plain::Fail { early } else { plain::runs(runner, runner.limits.step) };
    } else if evidence.baseline == Baseline::Passes {
        evidence.replay = timing::replay(runner, explored, found, explored.habits())?;
    }
    if is_timing && plain::would_show(found) && plain::fail_twice(runner, runner.limits.step) {
        evidence.plain = Plain::Fail;
    }
    Ok((gaps::added_to(evidence, explored, found), Some(explanation)))
}

fn baseline(runner: &Runner<'_>, found: &FoundFailure, first: First) -> Result<Baseline, Failure> {
    let sample = |name, executions| runner.search(&sampling(&runner.setup, name, executions));
    let only_fails = |run: &Explored| run.counts.failed > 0 && run.counts.failed == run.counts.schedules;
    let default = || sample(Name::Pairs, 1);
    Ok(match first {
        // A failing run may clear away what made it fail.
        First::Passed if only_fails(&default()?) && only_fails(&default()?) => Baseline::Spoiled,
        // Without a sandbox, the run that was cut has left its files as a kill would.
        First::Cut if !sandbox::is_on() && exploration::fails(&runner.search(&isolation::first_run(&runner.setup))?) => Baseline::Spoiled,
        // The first run may only have been cut short. Every random schedule of a stress test can fail for a real bug.
        First::Cut | First::DidNotPass if plain::would_show(found) => {
            // A long test may find more shared memory in each run. One that ends at a failure does not start over for that.
            let whole = runner.search(&sampling(&runner.setup, Name::Pairs, 1).until(End::FirstFailure))?;
            // That time ran out does not show that some schedule passes.
            let none_passes = |run: &Explored| run.counts.failed == run.counts.schedules;
            let all_fail =
                only_fails(&whole) && !plain::passes_without_preemption(runner, &whole)? && none_passes(&sample(Name::Pos, SAMPLES)?);
            if all_fail { Baseline::AllFail } else { Baseline::Passes }
        }
        _ => Baseline::Passes,
    })
}
