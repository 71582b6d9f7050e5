//! Compares a kernel's results with what is expected, and prints the rates.
//!
//! Every seed must give the expected verdict and be safe: no new failure or outcome, no enforced pair interleaved, no lock switched off.
//! Nor may its repairs lose an outcome: a correct result of the FIXED variant that the hardened build cannot produce. Precautions forbid
//! harmless interleavings by design, so what they lose is only reported.

use std::collections::BTreeSet;

use model::report::{Coverage, Failure};

use super::run::{Scored, Trial, without};
use crate::expect::{self, Kernel, Search};
use crate::table::Table;
use crate::verdict::{LEAST_SAMPLE, Verdict, words};

impl Scored {
    /// Where the results differ from what was expected, lost outcomes included; empty if nowhere.
    #[must_use]
    pub fn problems(&self, kernel: &Kernel) -> Vec<String> {
        let mut problems = Vec::new();
        if !self.fixed.failures.is_empty() {
            problems.push(format!("the FIXED variant fails: {}", words(&self.fixed)));
        }
        for trial in &self.trials {
            match trial {
                Ok(trial) => problems.extend(violations(kernel, trial)),
                Err(error) => problems.push(error.clone()),
            }
        }
        if as_expected(kernel, self) < trials(self).count() {
            let each: Vec<_> = trials(self).map(|trial| format!("{} ({})", verdict(trial), words(&trial.hardened))).collect();
            problems.push(format!("expected '{}' for every seed, found: {}", wanted(kernel), each.join("; ")));
        }
        for repaired in self.repaired.iter().filter(|repaired| repaired.coverage == Coverage::All) {
            let lost = without(&self.fixed, repaired);
            problems.extend(lost.iter().map(|text| format!("the FIXED variant can end with '{text}', and the repaired build cannot")));
        }
        problems
    }
}

/// What must not happen whatever was profiled.
fn violations(kernel: &Kernel, Trial { original, hardened, disabled, .. }: &Trial) -> Vec<String> {
    let mut problems = Vec::new();
    if *disabled > 0 {
        problems.push(format!("the checker switched {disabled} locks off"));
    }
    if kernel.expectation.failure.is_some() && !original.failures.iter().any(|failure| expected(kernel, failure)) {
        problems.push(format!("the original does not fail as expected: {}", words(original)));
    }
    problems.extend(hardened.interleaved.iter().map(|pair| format!("the hardened build interleaves an enforced pair: {pair}")));
    for failure in &hardened.failures {
        if !original.failures.iter().any(|other| (other.kind, &other.location) == (failure.kind, &failure.location)) {
            problems.push(format!("only the hardened build was seen to fail with {} at {}", failure.kind, failure.location));
        }
    }
    if kernel.expectation.search == Search::Sampled {
        return problems;
    }
    if !hardened.complete {
        problems.push(format!("the hardened build was not explored completely: {}", hardened.coverage));
    }
    problems.extend(without(hardened, original).iter().map(|text| format!("only the hardened build ends with '{text}'")));
    if hardened.failures.iter().map(|failure| failure.count).sum::<u64>() >= hardened.schedules {
        problems.push("no schedule of the hardened build passes".to_owned());
    }
    problems
}

fn trials(scored: &Scored) -> impl Iterator<Item = &Trial> {
    scored.trials.iter().flatten()
}

fn verdict(trial: &Trial) -> Verdict {
    Verdict::of(&trial.original, &trial.hardened, LEAST_SAMPLE)
}

fn wanted(kernel: &Kernel) -> Verdict {
    match kernel.expectation.verdict {
        expect::Verdict::Suppressed => Verdict::Suppressed,
        expect::Verdict::NotRepairable => Verdict::Left,
        expect::Verdict::Benign => Verdict::NotReproduced,
    }
}

fn as_expected(kernel: &Kernel, scored: &Scored) -> usize {
    trials(scored).filter(|trial| verdict(trial) == wanted(kernel)).count()
}

/// Seeds that lose an outcome, of those whose search was exhaustive and can tell.
fn losing(scored: &Scored) -> (usize, usize) {
    let exhaustive = || trials(scored).filter(|trial| trial.hardened.coverage == Coverage::All);
    (exhaustive().filter(|trial| !without(&scored.fixed, &trial.hardened).is_empty()).count(), exhaustive().count())
}

fn expected(kernel: &Kernel, failure: &Failure) -> bool {
    let Some(wanted) = &kernel.expectation.failure else { return false };
    let at = kernel.location.as_ref().is_none_or(|location| failure.location.contains(location.as_str()));
    failure.kind == wanted.kind && at
}

/// A table of what came out, one kernel a row.
#[must_use]
pub(super) fn table(rows: &[(Kernel, Option<Scored>)]) -> Table {
    let mut table = Table::new(["kernel", "plain runs pass", "expected", "seeds", "lose an outcome", "pairs", "least coverage, hardened"]);
    for (kernel, scored) in rows {
        let Some(scored) = scored else {
            table.row([kernel.name.clone(), Verdict::Error.to_string()]);
            continue;
        };
        let rate = |(some, all): (usize, usize)| if all == 0 { "-".to_owned() } else { format!("{some}/{all}") };
        let pairs: BTreeSet<_> = trials(scored).map(|trial| trial.pairs).collect();
        let searches = trials(scored).filter(|trial| verdict(trial) == wanted(kernel)).map(|trial| &trial.hardened);
        let coverage = match searches.min_by_key(|result| (result.coverage == Coverage::All, result.schedules)) {
            Some(least) if least.coverage == Coverage::All => "all schedules".to_owned(),
            Some(least) => format!("{} schedules ({})", least.schedules, least.coverage),
            None => String::new(),
        };
        table.row([
            kernel.name.clone(),
            format!("{}/{}", scored.passed.0, scored.passed.1),
            wanted(kernel).to_string(),
            rate((as_expected(kernel, scored), scored.trials.len())),
            rate(losing(scored)),
            pairs.iter().map(usize::to_string).collect::<Vec<_>>().join(", "),
            coverage,
        ]);
    }
    table
}

/// The rates over all kernels that have an atomicity bug.
#[must_use]
pub(super) fn summary(rows: &[(Kernel, Option<Scored>)]) -> String {
    let [mut bugs, mut always, mut suppressed, mut profiles, mut lost, mut exhaustive] = [0; 6];
    for (kernel, scored) in rows.iter().filter(|(kernel, _)| wanted(kernel) == Verdict::Suppressed) {
        bugs += 1;
        let Some(scored) = scored else { continue };
        let (good, (some, all)) = (as_expected(kernel, scored), losing(scored));
        always += usize::from(good == scored.trials.len());
        (suppressed, profiles) = (suppressed + good, profiles + scored.trials.len());
        (lost, exhaustive) = (lost + some, exhaustive + all);
    }
    format!(
        "{always} of {bugs} atomicity bugs are suppressed for every seed ({suppressed} of {profiles} profiles); \
         {lost} of {exhaustive} exhaustively explored builds lose an outcome"
    )
}

#[cfg(test)]
mod tests {
    use model::report::{Build, CheckResult, FailureKind, Outcome};

    use super::*;

    fn checked(build: Build, failures: Vec<Failure>) -> CheckResult {
        CheckResult {
            program: "app".to_owned(),
            build,
            strategy: "dfs".to_owned(),
            schedules: 10,
            complete: true,
            coverage: Coverage::All,
            abandoned: 0,
            cut: 0,
            diverged: 0,
            failures,
            seconds: 0.1,
            schedules_per_second: 100.0,
            estimate: None,
            outcomes: vec![Outcome { identity: 1, count: 1, text: String::new() }],
            reads_from: None,
            interleaved: Vec::new(),
            notes: Vec::new(),
        }
    }

    fn failure(kernel: &Kernel, kind: FailureKind) -> Failure {
        let location = kernel.location.clone().expect("a marked line");
        Failure { kind, message: String::new(), location, schedule: String::new(), violations: Vec::new(), count: 1, first: None }
    }

    /// Three good trials, after `change` was applied to so many of them.
    fn scored(changed: usize, change: fn(&mut Trial)) -> (Kernel, Scored) {
        let kernel = expect::kernel(&expect::programs().join("lost_update")).expect("a kernel");
        let original = checked(Build::Original, vec![failure(&kernel, FailureKind::Assert)]);
        let mut trials = vec![Trial { pairs: 1, disabled: 0, original, hardened: checked(Build::Hardened, Vec::new()) }; 3];
        trials.iter_mut().take(changed).for_each(change);
        let repaired = trials.iter().map(|trial| trial.hardened.clone()).collect();
        let (fixed, trials) = (checked(Build::Original, Vec::new()), trials.into_iter().map(Ok).collect());
        (kernel, Scored { passed: (1, 1), fixed, trials, repaired })
    }

    /// The number of problems, and the summary.
    fn check(changed: usize, change: fn(&mut Trial)) -> (usize, String) {
        let (kernel, scored) = scored(changed, change);
        (scored.problems(&kernel).len(), summary(&[(kernel, Some(scored))]))
    }

    #[test]
    fn one_seed_that_leaves_the_bug_is_a_problem() {
        let miss = |trial: &mut Trial| trial.hardened.failures = trial.original.failures.clone();
        assert!(matches!(check(0, miss), (0, summary) if summary.starts_with("1 of 1")));
        assert!(matches!(check(1, miss), (1, summary) if summary.starts_with("0 of 1") && summary.contains("2 of 3 profiles")));
    }

    #[test]
    fn suppressed_needs_a_failing_original_and_enough_schedules() {
        assert!(check(3, |trial| trial.original.failures.clear()).1.contains("0 of 3 profiles"));
        assert!(check(3, |trial| trial.hardened.coverage = Coverage::Sampled(10)).1.contains("0 of 3 profiles"));
    }

    #[test]
    fn one_unsafe_trial_is_a_problem() {
        let changes: [fn(&mut Trial); 5] = [
            |trial| trial.disabled = 1,
            |trial| trial.hardened.complete = false,
            |trial| trial.hardened.outcomes.push(Outcome { identity: 2, count: 1, text: String::new() }),
            |trial| trial.hardened.interleaved.push("x".to_owned()),
            |trial| trial.original.failures[0].kind = FailureKind::Signal,
        ];
        assert_eq!(changes.map(|change| check(1, change).0), [1; 5]);
    }

    #[test]
    fn a_new_failure_is_named_whatever_the_search() {
        let (mut kernel, scored) = scored(1, |trial| {
            trial.hardened.failures.push(Failure { kind: FailureKind::DeadlockLock, ..trial.original.failures[0].clone() });
        });
        for search in [Search::Exhaustive, Search::Sampled] {
            kernel.expectation.search = search;
            assert!(scored.problems(&kernel)[0].starts_with("only the hardened build"), "{search:?}");
        }
    }

    #[test]
    fn a_lost_outcome_is_a_problem_unless_only_precautions_lose_it() {
        let lose = |trial: &mut Trial| trial.hardened.outcomes.clear();
        assert!(matches!(check(1, lose), (1, summary) if summary.contains("1 of 3 exhaustively")));
        let (kernel, mut scored) = scored(1, lose);
        scored.repaired[0] = checked(Build::Hardened, Vec::new());
        assert_eq!(scored.problems(&kernel), [""; 0]);
    }
}
