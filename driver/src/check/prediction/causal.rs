//! `--strategy mcr`: runs the schedules that maximal causality reduction generates, until there are no more.

use explorer::protocol::setup::End;
use model::prediction::direction::Direction;
use model::report::Coverage;
use predictor::candidates::Code;
use predictor::causal::{Gaps, MOST_EVENTS, Properties, Search, Step};

use super::options::Prediction;
use super::runs::Runs;
use super::solver::Z3;
use crate::base::error::Failure;
use crate::base::wording::counted;

pub(super) fn search(runs: &mut Runs<'_>, options: &Prediction, code: &Code) -> Result<(), Failure> {
    let missing = |error| Failure::toolchain(format!("--strategy mcr: cannot start z3: {error}"), "sudo apt-get install -y z3");
    let mut solver = Z3::start(options.solver_timeout).map_err(missing)?;
    let mut search = Search::new(code, if runs.runner.setup.races { Properties::DeadlocksAndRaces } else { Properties::Deadlocks });
    // The gate repeats an execution until its trace has all its shared accesses.
    runs.launcher.setup.end = End::Strategy;
    let mut step = Step::Run(Direction::default());
    while !matches!(step, Step::Done) && !runs.is_over() {
        if let Step::Run(direction) = step {
            let known = (runs.launcher.setup.shared.clone(), runs.launcher.setup.habits);
            let run = runs.observe(Direction { traced: true, ..direction })?;
            let Some(execution) = run.execution else { return Ok(()) };
            if known != (runs.launcher.setup.shared.clone(), runs.launcher.setup.habits) {
                search.restart();
            }
            search.record(execution, run.adherence, run.explored.found.failures.len());
        }
        solver.timeout = runs.launcher.limits().whole.map_or(options.solver_timeout, |left| left.min(options.solver_timeout));
        step = match search.step(&mut solver) {
            Ok(step) => step,
            // Ctrl-C also ends the solver.
            Err(_) if runs.is_out_of_time() => return Ok(()),
            Err(error) => {
                return Err(Failure::toolchain(format!("z3 stopped answering: {error}"), "check its memory use, and `atomfix doctor`"));
            }
        };
    }
    if matches!(step, Step::Done) && search.gaps == Gaps::default() {
        runs.sum.found.coverage = Some(Coverage::All);
    } else if !runs.is_out_of_time() {
        explain(search.gaps).for_each(|remark| runs.remark(remark));
    }
    Ok(())
}

fn explain(Gaps { undecided, strayed, too_long, approximated }: Gaps) -> impl Iterator<Item = String> {
    let reasons = [
        (undecided, "made z3 time out; raise `--solver-timeout`".to_owned()),
        (strayed, "did not go as predicted, as happens with spin loops, clocks and uninstrumented code".to_owned()),
        (too_long, format!("had more than the {MOST_EVENTS} events that mcr analyzes; use `--strategy predict`")),
        (approximated, "had signals, cancellation or injected locks, which mcr models only in part".to_owned()),
    ];
    reasons.into_iter().filter(|(count, _)| *count > 0).map(|(count, why)| format!("{} {why}", counted(count, "execution")))
}
