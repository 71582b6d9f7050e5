//! How soon each strategy finds the bug of each program.
//!
//! A sampler gets several trials with different seeds, and a strategy without a seed gets one. The score is the number of executions
//! started up to the failure, including abandoned ones and those before a restart. Hitting the step limit is not a failure.

use std::time::Duration;

use anyhow::Result;
use model::report::{Coverage, FailureKind};

use super::catalog::{Built, Program, Verdict, programs};
use super::report;
use crate::child::Child;
use crate::session::{Environment, Problems, noted};

/// The arguments of `sct`.
#[derive(clap::Args)]
pub struct Options {
    #[command(flatten)]
    built: Built,
    /// Try strategies that have a seed this often
    #[arg(long, default_value_t = 20)]
    trials: usize,
    /// Give up a trial after this many seconds
    #[arg(long, default_value_t = 10)]
    seconds: u64,
}

/// The first is judged.
pub(super) const STRATEGIES: [&str; 9] = ["portfolio", "dfs", "dpor", "pairs", "pos", "pct:3", "random", "weighted", "surw"];
/// Strategies whose trials are all alike.
const WITHOUT_SEED: [&str; 3] = ["dfs", "dpor", "pairs"];
/// A strategy is given up on a program after so many trials in a row that found nothing.
const MISSES: usize = 5;
/// What a trial may take besides its search.
const GRACE: u64 = 90;

/// One exploration, up to its first failure.
#[derive(Clone, Debug)]
pub(super) struct Trial {
    /// The execution in which the failure came, and after how many seconds of exploring.
    pub found: Option<(u64, f64)>,
    /// Schedules that were run.
    pub schedules: u64,
    /// What they cover.
    pub coverage: Coverage,
    /// Whether that is all.
    pub complete: bool,
}

/// A program, with the trials of each of [`STRATEGIES`]. It has none if it could not be run.
pub(super) type Row = (Program, Vec<Vec<Trial>>);

/// Searches program by program, and prints the tables.
pub fn run(environment: &Environment, options: &Options) -> Result<Problems> {
    let (mut rows, mut problems) = (Vec::new(), Vec::new());
    for program in programs()? {
        eprintln!("{}", program.name);
        let trials = program.obstacle.is_none().then(|| noted(&mut problems, &program.name, search(environment, options, &program)));
        rows.push((program, trials.flatten().unwrap_or_default()));
    }
    println!("{}\n{}\n{}", report::bugs(&rows), report::correct(&rows), report::summary(&rows));
    problems.extend(rows.iter().filter_map(report::problem));
    Ok(problems)
}

fn search(environment: &Environment, options: &Options, program: &Program) -> Result<Vec<Vec<Trial>>> {
    let folder = options.built.stage(program)?;
    let trials = |strategy: &str| {
        let mut made = Vec::new();
        while wants_more(program, strategy, options.trials, &made) {
            let check = Child::new(&environment.atomfix, Duration::from_secs(options.seconds + GRACE)).within(folder.path());
            let check = check.args(["check", "./app", "--until-failure", "--strategy", strategy, "--seed", &made.len().to_string()]);
            let (result, _) = check.args(["--timeout", &options.seconds.to_string()]).search(&program.arguments)?;
            let failure = result.failures.iter().find(|failure| failure.kind != FailureKind::StepLimit);
            let found = failure.and_then(|failure| failure.first).map(|first| (first, result.seconds));
            made.push(Trial { found, schedules: result.schedules, coverage: result.coverage, complete: result.complete });
        }
        Ok(made)
    };
    STRATEGIES.into_iter().map(trials).collect()
}

/// Whether a strategy has trials left on a program.
fn wants_more(program: &Program, strategy: &str, trials: usize, made: &[Trial]) -> bool {
    let has_seed = !WITHOUT_SEED.contains(&strategy) && program.verdict == Verdict::Fails;
    let missed = made.iter().rev().take_while(|trial| trial.found.is_none()).count();
    made.len() < if has_seed { trials } else { 1 } && missed < MISSES
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_strategy_is_given_up_after_some_misses_in_a_row() {
        let program = super::super::catalog::named("qsort_mt");
        let check = |strategy: &str, made: &[bool], expected: bool| {
            let trial = |found: &bool| {
                let found = found.then_some((1, 0.5));
                Trial { found, schedules: 1, coverage: Coverage::Sampled(1), complete: false }
            };
            let made: Vec<Trial> = made.iter().map(trial).collect();
            assert_eq!(wants_more(&program, strategy, 7, &made), expected, "{strategy} {}", made.len());
        };
        check("pos", &[], true);
        check("pos", &[false, true, false, false, false, false], true);
        check("pos", &[true, false, false, false, false, false], false);
        check("pos", &[true; 7], false);
        check("dpor", &[], true);
        check("dpor", &[true], false);
    }
}
