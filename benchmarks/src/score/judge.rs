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
mod tests;
