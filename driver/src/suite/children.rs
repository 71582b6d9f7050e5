//! Explores the child processes of a runner that forks for each test, as Check does, one at a time.
//!
//! A crash, a hang or an exit status other than 0 fails the child, unless the runner requires that death. After any other end the runner
//! goes on, and its exit status decides.

use std::sync::Arc;
use std::time::{Duration, Instant};

use explorer::expectations::{Death, ENV_CHILD, Followed};
use explorer::protocol::machine::Machine;
use explorer::protocol::notes::Sign;
use explorer::protocol::setup::Setup;
use explorer::runner::watch::{Explored, Limits};
use explorer::select::config::Name;

use super::discovery::Case;
use super::known::Known;
use super::neighborhood::{Neighborhood, Share};
use super::options::Options;
use super::outcome::{Outcome, Status};
use super::program::Program;
use super::trial::{Trial, Trials};
use crate::base::wording::counted;
use crate::check::exploration::{fails, has_ended};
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
    if !parent.awaits_children {
        return parent;
    }
    let begin = Instant::now();
    let (cases, listed) = threaded(options, program, &parent.case, time / 4);
    let (options, nobody) =
        (&Options { timeout: time / 2, overlap: false, ..options.clone() }, Neighborhood::of(Share::Whole, [].into_iter()));
    let trials = cases.iter().enumerate().map(|(index, case)| (index, Trial::new((options, known), case, program, (&nobody, index))));
    let mut outcomes = Vec::new();
    explore(options, trials.collect(), &mut |_, outcome| outcomes.push(outcome));
    outcomes.retain(|outcome| outcome.status != Status::Skipped);
    outcomes.sort_by_key(rank);
    let (time, mut rest) = (parent.time + begin.elapsed(), outcomes.into_iter());
    let Some(mut worst) = rest.next() else { return Outcome { time, ..parent } };
    let child = worst.case.variable(ENV_CHILD).and_then(|text| Followed::parse(text.to_str()?));
    let number = child.map_or(0, |child| child.number);
    worst.summary += &format!("; in fork {number}; threads ran in {}", counted(cases.len(), "fork"));
    if let Err(why) = listed {
        worst.summary += &format!("; later forks were not tried: {why}");
        if worst.status == Status::Passed {
            worst.status = Status::Inconclusive;
        }
    }
    worst.checked.iter_mut().for_each(|checked| checked.result.complete = false);
    for other in rest {
        worst.races.extend(other.races);
        worst.entries.extend(other.entries);
    }
    Outcome { time, lacks_whole_run: worst.status != Status::Failed, ..worst }
}

/// The worst comes first.
fn rank(outcome: &Outcome) -> u8 {
    match outcome.status {
        Status::Failed => 0,
        Status::Known => 1,
        Status::Inconclusive => 2,
        Status::Timing => 3,
        _ => 4 + u8::from(outcome.checked.as_ref().is_some_and(|checked| checked.result.complete)),
    }
}

/// The children that start a thread, and why the later ones were not tried, if so.
fn threaded(options: &Options, program: &Program, parent: &Case, time: Duration) -> (Vec<Case>, Result<(), String>) {
    let setup = first_run(&Setup::new(Name::Pairs, 0, Machine::from(options.max_stall)));
    let limits = Limits { whole: Some(time), step: options.step_timeout, stop: options.stop };
    let (subject, gated, end) = (Arc::clone(&program.subject), Arc::clone(&program.gated), Instant::now().checked_add(time));
    let runner = Runner {
        subject,
        gated,
        arguments: &parent.arguments,
        surroundings: parent.surroundings.clone(),
        setup,
        limits,
        end,
        observer: &|_| (),
    };
    let mut cases = Vec::new();
    let listed = list(&runner, parent, &mut cases);
    (cases, listed)
}

fn list(runner: &Runner<'_>, parent: &Case, cases: &mut Vec<Case>) -> Result<(), String> {
    let run = |child: Followed| match runner.left().is_zero() || runner.is_stopped() {
        true => Err("no time was left".to_owned()),
        false => runner.inside(following(parent, child).surroundings).run().map_err(|failure| failure.what),
    };
    let passes = |run: &Explored| has_ended(run) && !fails(run);
    // The other children cost no time if the runner does not need their reports.
    let others_run = !run(Followed { number: u32::MAX, others_run: false, death: Death::Fails }).is_ok_and(|silent| passes(&silent));
    for number in 1.. {
        let child = |death| Followed { number, others_run, death };
        let first = run(child(Death::Fails))?;
        if first.shows(Sign::Skips) {
            return if passes(&first) { Ok(()) } else { Err("the runner did not pass".to_owned()) };
        }
        if first.threads > 1 {
            // A runner that passes either way ignores the death, which is then a failure like any other.
            let is_expected = fails(&first) && passes(&run(child(Death::Shown))?) && fails(&run(child(Death::Hidden))?);
            cases.push(following(parent, child(if is_expected { Death::Shown } else { Death::Fails })));
        }
    }
    Ok(())
}

fn following(parent: &Case, child: Followed) -> Case {
    let mut case = Case { has_run: true, ..parent.clone() };
    case.surroundings.variables.push((ENV_CHILD.into(), child.to_string().into()));
    case
}
