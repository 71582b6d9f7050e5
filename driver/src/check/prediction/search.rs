//! Starts a predictive search: the one that the user named, or the portfolio's when executions are long.

use explorer::parts::campaign::WHOLE;
use explorer::parts::total::total;
use explorer::strategy::config::{Config, Name};
use explorer::strategy::iterative::Preemptions;
use explorer::target::page::ENDED_AT_LONG;
use explorer::target::setup::{End, MostSteps};
use explorer::target::watch::{Explored, Requested};
use model::pair::Atomicity;
use model::prediction::direction::{Direction, LONG_STEPS, Request};
use model::report::FailureKind;
use predictor::candidates::{self, Code};

use super::options::{Division, Method, Prediction, Units};
use super::runs::Runs;
use super::{causal, patterns};
use crate::base::error::Failure;
use crate::base::event::Event;
use crate::check::budget::{Budget, Stage};
use crate::check::exploration::{self, Task};
use crate::check::parts::Joined;
use crate::check::sequence::followed_by;

/// Searches by one method. An error after the first execution does not cost what was found.
pub(crate) fn predict(task: &Task<'_>, options: &Prediction, division: Division) -> Result<Joined, Failure> {
    let program = task.subject.extracted(task.observer)?;
    let (code, mut runs) = (Code::of(&program, units(task, options.units)?), Runs::new(task, &program));
    let ended = match options.method {
        Method::Causal => causal::search(&mut runs, options, &code),
        method if method.has_candidates() => patterns::search(&mut runs, options, &code, division),
        method => patterns::sample(&mut runs, method, &code, division),
    };
    if division.workers > 1 && !options.method.has_candidates() {
        runs.remark(format!("{} cannot run in parallel: one process explores", options.method.name()));
    }
    match ended {
        Err(failure) if runs.sum.executions == 0 => Err(failure),
        saved => Ok(Joined { explored: runs.finish(), saved }),
    }
}

fn units(task: &Task<'_>, units: Units) -> Result<candidates::Units, Failure> {
    if units == Units::Functions {
        return Ok(candidates::Units::Functions);
    }
    let pairs = task.subject.project.profile()?.evidence().pairs.into_iter().filter(|(_, (pair, _))| pair.atomicity != Atomicity::None);
    Ok(candidates::Units::Pairs(pairs.map(|(key, _)| [key.head, key.tail]).collect()))
}

/// Explores as the setup says. An unbounded portfolio whose executions prove to be long predicts first, and searches with what is left.
pub(crate) fn portfolio(task: &Task<'_>) -> Result<Joined, Failure> {
    let Config { name, preemptions, .. } = task.setup.strategy;
    if name != Name::Portfolio || preemptions != Preemptions::Unlimited || task.setup.reads_from {
        return Ok(Joined { explored: exploration::run(task)?, saved: Ok(()) });
    }
    let mut first = until_long(task)?;
    if first.notes & ENDED_AT_LONG == 0 {
        return Ok(Joined { explored: first, saved: Ok(()) });
    }
    first.found.failures.retain(|failure| failure.kind != FailureKind::StepLimit);
    let whole = Budget::of(task);
    let ran_out = |stage: &Explored| (task.limits.stop)() || (whole.has_safety_limit() && stage.timed_out);
    if ran_out(&first) {
        return Ok(Joined { explored: Explored { timed_out: true, ..first }, saved: Ok(()) });
    }
    let (predicted, longest) = match whole.less(&first).share(Stage::Prediction).spend(task, predict_if_finite)? {
        Predicted::Tried { joined, longest } => (*joined, longest),
        Predicted::Nothing { timed_out } => {
            let explored = exploration::run(task)?;
            let timed_out = explored.timed_out || (timed_out && whole.has_safety_limit());
            return Ok(Joined { explored: Explored { timed_out, ..explored }, saved: Ok(()) });
        }
    };
    let done = Explored { timed_out: ran_out(&predicted.explored), ..total([&first, &predicted.explored].into_iter()) };
    if done.timed_out || (task.setup.end == End::FirstFailure && done.has_failed()) {
        return Ok(Joined { explored: done, ..predicted });
    }
    let mut setup = task.setup.clone();
    if setup.steps == MostSteps::AsMeasured {
        setup.steps = MostSteps::Number(4 * longest.max(LONG_STEPS as u64));
    }
    let rest = whole.less(&done).spend(&Task { setup: &setup, ..*task }, exploration::run)?;
    Ok(Joined { explored: followed_by(&done, rest), ..predicted })
}

fn until_long(task: &Task<'_>) -> Result<Explored, Failure> {
    let name = task.subject.name(task.gated.build).display().to_string();
    let mut show = |progress| (task.observer)(Event::Exploring { program: &name, progress });
    let started = Requested::start(&task.subject.process(task.gated, task.arguments), task.setup, &Request::UntilLong, task.limits);
    let ran = started.and_then(|started| started.wait(&mut show));
    exploration::judge(&name, ran.map_err(|error| exploration::cannot_run(&name, &error))?.0)
}

/// What came of the portfolio's prediction.
enum Predicted {
    /// Its result, and the steps of the longest execution.
    Tried { joined: Box<Joined>, longest: u64 },
    /// Its limits allow no execution, or the first does not end. The ordinary search reports that.
    Nothing { timed_out: bool },
}

fn predict_if_finite(task: &Task<'_>) -> Result<Predicted, Failure> {
    let program = task.subject.extracted(task.observer)?;
    let mut runs = Runs::new(task, &program);
    if runs.is_over() || runs.observe(Direction::default())?.explored.counts.cut > 0 {
        return Ok(Predicted::Nothing { timed_out: runs.is_out_of_time() });
    }
    let code = Code::of(&program, candidates::Units::Functions);
    let saved = patterns::search(&mut runs, &Method::Mixed.into(), &code, Division { shard: WHOLE, workers: 1 });
    let longest = runs.longest;
    Ok(Predicted::Tried { joined: Box::new(Joined { explored: runs.finish(), saved }), longest })
}
