//! Explores the child processes of a runner that forks for each test, as Check does, one at a time.
//!
//! The parent does not continue after that fork, so only the child's own result counts: its exit status, a crash or a hang.

use std::sync::Arc;
use std::time::{Duration, Instant};

use explorer::expectations::ENV_CHILD;
use explorer::strategy::config::Name;
use explorer::target::machine::Machine;
use explorer::target::notes::Sign;
use explorer::target::setup::Setup;
use explorer::target::watch::Limits;

use super::discovery::Case;
use super::known::Known;
use super::neighborhood::{Neighborhood, Share};
use super::options::Options;
use super::outcome::{Outcome, Status};
use super::program::Program;
use super::trial::{Trial, Trials};
use crate::base::wording::counted;
use crate::check::isolation::first_run;
use crate::check::runner::Runner;

/// The result of a runner that has no threads itself: the worst of its children's. It takes three quarters of the `time` at most.
pub(super) fn follow(
    (options, known): (&Options, &Known),
    program: &Program,
    parent: Outcome,
    time: Duration,
    explore: impl FnOnce(&Options, Trials<'_>, &mut dyn FnMut(usize, Outcome)),
) -> Outcome {
    if parent.status != Status::Skipped {
        return parent;
    }
    let begin = Instant::now();
    let (cases, are_all) = threaded(options, program, &parent.case, time / 4);
    let (options, nobody) =
        (&Options { timeout: time / 2, overlap: false, ..options.clone() }, Neighborhood::of(Share::Whole, [].into_iter()));
    let trials = cases.iter().enumerate().map(|(index, case)| (index, Trial::new((options, known), case, program, (&nobody, index))));
    let mut outcomes = Vec::new();
    explore(options, trials.collect(), &mut |_, outcome| outcomes.push(outcome));
    let order = [Status::Failed, Status::Known, Status::Inconclusive, Status::Timing, Status::Passed];
    outcomes.retain(|outcome| order.contains(&outcome.status));
    outcomes.sort_by_key(|outcome| order.iter().position(|status| *status == outcome.status));
    let (time, mut rest) = (parent.time + begin.elapsed(), outcomes.into_iter());
    let Some(mut worst) = rest.next() else { return Outcome { time, ..parent } };
    let number = worst.case.variable(ENV_CHILD).unwrap_or_default().display().to_string();
    let more = if are_all { "" } else { ", and no time was left for later ones" };
    worst.summary += &format!("; in fork {}; threads ran in {}{more}", number.trim_start_matches('-'), counted(cases.len(), "fork"));
    worst.checked.iter_mut().for_each(|checked| checked.result.complete = false);
    for other in rest {
        worst.races.extend(other.races);
        worst.entries.extend(other.entries);
    }
    Outcome { time, lacks_whole_run: worst.status != Status::Failed, ..worst }
}

/// The children that start a thread, and whether all were tried.
fn threaded(options: &Options, program: &Program, parent: &Case, time: Duration) -> (Vec<Case>, bool) {
    let setup = first_run(&Setup::new(Name::Pairs, 0, Machine::from(options.max_stall)));
    let limits = Limits { whole: Some(time), step: options.step_timeout, stop: options.stop };
    let (subject, gated, end) = (Arc::clone(&program.subject), Arc::clone(&program.gated), Instant::now().checked_add(time));
    let runner = Runner { subject, gated, arguments: &parent.arguments, setup, limits, end, observer: &|_| () };
    let (mut cases, mut number) = (Vec::new(), 1_i32);
    while !runner.left().is_zero() && !runner.is_stopped() {
        let mut case = Case { has_run: true, ..parent.clone() };
        case.surroundings.variables.push((ENV_CHILD.into(), number.to_string().into()));
        let Ok(run) = case.surroundings.enter(|| runner.run()) else { break };
        number = match run.shows(Sign::Skips) {
            // The runner may need the reports of its earlier children.
            true if number > 1 => -number,
            true => return (cases, true),
            false => number + number.signum(),
        };
        cases.extend((run.threads > 1).then_some(case));
    }
    (cases, false)
}
