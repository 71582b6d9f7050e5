//! What a comparison of strategies shows, in tables, beside what others published.

use super::catalog::{PUBLISHED, Program, Verdict};
use super::search::{Row, STRATEGIES, Trial};
use crate::table::{Table, or_dash};

/// The executions to the first failure, of the trials that found one.
fn executions(trials: &[Trial]) -> Vec<f64> {
    trials.iter().filter_map(|trial| trial.found).map(|(first, _)| first as f64).collect()
}

fn mean(values: &[f64]) -> f64 {
    values.iter().sum::<f64>() / values.len() as f64
}

/// `mean±deviation (found/trials)` of the executions to the first failure, or how many were run in vain.
fn cell(trials: &[Trial]) -> String {
    let found = executions(trials);
    if found.is_empty() {
        let run = trials.iter().map(|trial| trial.schedules).sum::<u64>() / trials.len().max(1) as u64;
        let all = if trials.iter().any(|trial| trial.complete) { ", complete" } else { "" };
        return format!("0/{} ({run} tried{all})", trials.len());
    }
    let middle = mean(&found);
    let deviation = mean(&Vec::from_iter(found.iter().map(|value| (value - middle).powi(2)))).sqrt();
    let cell = if found.len() == 1 { format!("{middle:.0}") } else { format!("{middle:.0}±{deviation:.0}") };
    if found.len() < trials.len() { format!("{cell} ({}/{})", found.len(), trials.len()) } else { cell }
}

/// The same with the mean time to the first failure, in milliseconds of exploring.
fn cell_with_time(trials: &[Trial]) -> String {
    let times: Vec<f64> = trials.iter().filter_map(|trial| trial.found).map(|(_, seconds)| seconds * 1e3).collect();
    if times.is_empty() { cell(trials) } else { format!("{}, {:.1} ms", cell(trials), mean(&times)) }
}

/// Whether the mean is within the larger of 20 executions and twice the best published mean.
fn is_soon(program: &Program, trials: &[Trial]) -> Option<bool> {
    let (best, found) = (program.best?, executions(trials));
    Some(found.len() == trials.len() && mean(&found) <= f64::from((2 * best).max(20)))
}

/// The programs with a bug: our strategies, then the published columns. A last cell says why one is not run.
pub(super) fn bugs(rows: &[Row]) -> Table {
    let mut table = Table::new([&["program"][..], &STRATEGIES, &["soon"], &PUBLISHED].concat());
    for (program, trials) in rows.iter().filter(|(program, _)| program.verdict == Verdict::Fails) {
        let ours = (0..STRATEGIES.len()).map(|column| or_dash(trials.get(column).map(|trials| cell_with_time(trials))));
        let soon = or_dash(trials.first().and_then(|first| is_soon(program, first)).map(|soon| if soon { "yes" } else { "no" }));
        let published = (0..PUBLISHED.len()).map(|column| or_dash(program.published.get(column)));
        table.row([program.name.clone()].into_iter().chain(ours).chain([soon]).chain(published).chain(not_run(program)));
    }
    table
}

/// The programs without a bug.
pub(super) fn correct(rows: &[Row]) -> Table {
    let mut table = Table::new(["program", "outcome", "schedules", "covering"]);
    for (program, trials) in rows.iter().filter(|(program, _)| program.verdict == Verdict::Passes) {
        match trials.first().and_then(|trials| trials.first()) {
            Some(trial) => {
                table.cells(&[&program.name, &if trial.found.is_some() { "FAILS" } else { "passes" }, &trial.schedules, &trial.coverage])
            }
            None => table.cells(&[&program.name, &or_dash(not_run(program))]),
        }
    }
    table
}

fn not_run(program: &Program) -> Option<String> {
    program.obstacle.as_ref().map(|obstacle| format!("not run: {obstacle}"))
}

/// One line: how many programs the first strategy finds, and how many soon enough.
pub(super) fn summary(rows: &[Row]) -> String {
    let compared = || rows.iter().filter(|(program, _)| !program.published.is_empty());
    let published = compared().filter(|(program, _)| program.best.is_some()).count();
    let judged = || compared().filter_map(|(program, trials)| Some((program, trials.first()?)));
    let found = judged().filter(|(_, trials)| trials.iter().all(|trial| trial.found.is_some())).count();
    let soon = judged().filter(|(program, trials)| is_soon(program, trials) == Some(true)).count();
    format!(
        "{}: finds {found} of the {} programs with published figures, in every trial; others find {published}; {soon} within the larger of 20 \
         executions and twice the best published mean",
        STRATEGIES[0],
        compared().count(),
    )
}

/// What is not as it should be with a program that was run.
pub(super) fn problem((program, trials): &Row) -> Option<String> {
    let finds = |trials: &Vec<Trial>| trials.iter().any(|trial| trial.found.is_some());
    match program.verdict {
        Verdict::Passes if trials.iter().any(finds) => Some(format!("{}: fails, and is correct", program.name)),
        Verdict::Fails if program.best.is_some() && !finds(trials.first()?) => Some(format!("{}: its bug was not found", program.name)),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::report::Coverage;

    fn trial(first: Option<u64>) -> Trial {
        Trial { found: first.map(|first| (first, 0.5)), schedules: 30, coverage: Coverage::Sampled(30), complete: false }
    }

    #[test]
    fn cells_say_mean_deviation_and_how_many_trials_found_it() {
        assert_eq!(cell(&[trial(Some(3))]), "3");
        assert_eq!(cell(&[trial(Some(2)), trial(Some(4))]), "3±1");
        assert_eq!(cell(&[trial(Some(2)), trial(Some(4)), trial(None)]), "3±1 (2/3)");
        assert_eq!(cell(&[trial(None), trial(None)]), "0/2 (30 tried)");
    }

    #[test]
    fn soon_is_within_20_or_twice_the_best() {
        let mut program = super::super::catalog::named("qsort_mt");
        assert_eq!(program.best, Some(27));
        assert_eq!(is_soon(&program, &[trial(Some(54))]), Some(true));
        assert_eq!(is_soon(&program, &[trial(Some(55))]), Some(false));
        assert_eq!(is_soon(&program, &[trial(Some(1)), trial(None)]), Some(false));
        program.best = Some(1);
        assert_eq!(is_soon(&program, &[trial(Some(20))]), Some(true));
    }
}
