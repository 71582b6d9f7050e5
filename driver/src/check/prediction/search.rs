//! Starts a predictive search: the one that the user named, or the portfolio's when executions are long.

use explorer::parts::campaign::WHOLE;
use explorer::parts::total::total;
use explorer::protocol::notes::Sign;
use explorer::protocol::setup::{End, MostSteps};
use explorer::runner::watch::{Explored, Requested};
use explorer::select::config::{Config, Name};
use explorer::systematic::iterative::Preemptions;
use model::pair::Atomicity;
use model::prediction::direction::{Direction, LONG_STEPS, Request};
use model::report::FailureKind;
use predictor::candidates::{self, Code};

use super::options::{Division, Method, Prediction, Units};
use super::runs::Runs;
use super::{causal, patterns};
use crate::base::error::Failure;
use crate::check::budget::Share;
use crate::check::exploration;
use crate::check::parts::Joined;
use crate::check::runner::Runner;
use crate::check::sequence::followed_by;

/// Searches by one method. An error after the first execution does not cost what was found.
pub(crate) fn predict(runner: &Runner<'_>, options: &Prediction, division: Division) -> Result<Joined, Failure> {
    let program = runner.subject.extracted(runner.observer)?;
    let (code, mut runs) = (Code::of(&program, units(runner, options.units)?), Runs::new(runner, &program));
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

fn units(runner: &Runner<'_>, units: Units) -> Result<candidates::Units, Failure> {
    if units == Units::Functions {
        return Ok(candidates::Units::Functions);
    }
    let pairs = runner.subject.project.profile()?.evidence().pairs.into_iter().filter(|(_, (pair, _))| pair.atomicity != Atomicity::None);
    Ok(candidates::Units::Pairs(pairs.map(|(key, _)| [key.head, key.tail]).collect()))
}

/// Explores as the setup says. An unbounded portfolio whose executions prove to be long predicts first, and searches with what is left.
pub(crate) fn portfolio(runner: &Runner<'_>) -> Result<Joined, Failure> {
    let Config { name, preemptions, .. } = runner.setup.strategy;
    if name != Name::Portfolio || preemptions != Preemptions::Unlimited || runner.setup.reads_from {
        return Ok(runner.run()?.into());
    }
    let first = runner.request(|process, setup, limits| Requested::start(process, setup, &Request::UntilLong, limits))?;
    let mut first = exploration::judge(&runner.name(), first)?;
    if !first.shows(Sign::EndedAtLong) {
        return Ok(first.into());
    }
    first.found.failures.retain(|failure| failure.kind != FailureKind::StepLimit);
    let whole = runner.budget();
    let ran_out = |stage: &Explored| runner.is_stopped() || (whole.has_safety_limit() && stage.timed_out);
    if ran_out(&first) {
        return Ok(Explored { timed_out: true, ..first }.into());
    }
    let (predicted, longest) = match predict_if_finite(&runner.within(whole.less(&first).share(Share::Prediction)))? {
        Predicted::Tried { joined, longest } => (*joined, longest),
        Predicted::Nothing { timed_out } => {
            let explored = runner.run()?;
            let timed_out = explored.timed_out || (timed_out && whole.has_safety_limit());
            return Ok(Explored { timed_out, ..explored }.into());
        }
    };
    let done = Explored { timed_out: ran_out(&predicted.explored), ..total([&first, &predicted.explored].into_iter()) };
    if done.timed_out || (runner.setup.end == End::FirstFailure && done.has_failed()) {
        return Ok(Joined { explored: done, ..predicted });
    }
    let mut setup = runner.setup();
    if setup.steps == MostSteps::AsMeasured {
        setup.steps = MostSteps::Number(4 * longest.max(LONG_STEPS as u64));
    }
    let rest = runner.asking(setup).within(whole.less(&done)).run()?;
    Ok(Joined { explored: followed_by(&done, rest), ..predicted })
}

/// What came of the portfolio's prediction.
enum Predicted {
    /// Its result, and the steps of the longest execution.
    Tried { joined: Box<Joined>, longest: u64 },
    /// Its limits allow no execution, or the first does not end. The ordinary search reports that.
    Nothing { timed_out: bool },
}

fn predict_if_finite(runner: &Runner<'_>) -> Result<Predicted, Failure> {
    let program = runner.subject.extracted(runner.observer)?;
    let mut runs = Runs::new(runner, &program);
    if runs.is_over() || runs.observe(Direction::default())?.explored.counts.cut > 0 {
        return Ok(Predicted::Nothing { timed_out: runs.is_out_of_time() });
    }
    let code = Code::of(&program, candidates::Units::Functions);
    let saved = patterns::search(&mut runs, &Method::Mixed.into(), &code, Division { shard: WHOLE, workers: 1 });
    let longest = runs.longest;
    Ok(Predicted::Tried { joined: Box::new(Joined { explored: runs.finish(), saved }), longest })
}
