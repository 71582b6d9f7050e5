//! Explores a built program of a suite with `dpor`, and says how many executions that took.

use std::collections::BTreeMap;

use anyhow::Result;
use model::report::FailureKind;

use super::suite::{Count, Suite, Unit};
use crate::sct::Built;
use crate::session::{Environment, Problems, noted};
use crate::table::Table;

/// A program is given up after so many seconds.
const SECONDS: &str = "30";

/// What one program took.
#[derive(Clone, Debug, PartialEq)]
struct Explored {
    /// Executions that ran to their end.
    executions: u64,
    /// Those in which a thread waits for ever, as where an assumption does not hold.
    blocked: u64,
    /// Classes of both that differ in what reads read from, where these are to be counted.
    classes: Option<u64>,
    /// Whether all were explored.
    complete: bool,
    /// Seconds of the whole command, start included, when all is built.
    seconds: f64,
}

/// Prints a row for each count, how many are equal, explained and different, and how many programs agree in all their counts.
pub fn run(environment: &Environment, built: &Built, suite: Suite) -> Result<Problems> {
    let mut table = Table::new(["program", "published", "ours", "executions", "blocked", "seconds", ""]);
    let (counts, mut verdicts, mut agree, mut problems) = (suite.counts()?, Vec::new(), BTreeMap::new(), Vec::new());
    for count in &counts {
        let name = count.name();
        eprintln!("{name}");
        let found = noted(&mut problems, &name, explore(environment, built, suite, count));
        let verdict = found.as_ref().map_or(Verdict::Differs, |found| verdict(count, found));
        verdicts.push(verdict);
        *agree.entry(&count.path).or_insert(true) &= verdict == Verdict::Equal;
        let Some(found) = found else { continue };
        let word = match (verdict, &count.differs) {
            (Verdict::Equal, _) => "equal".to_owned(),
            (Verdict::Explained, Some(difference)) => format!("as atomfix counted before, not the published count: {}", difference.reason),
            _ => "DIFFERS".to_owned(),
        };
        let ours = found.count(count.unit).filter(|_| found.complete).map_or_else(|| "unfinished".to_owned(), |ours| ours.to_string());
        table.cells(&[&name, &count.published, &ours, &found.executions, &found.blocked, &format!("{:.2}", found.seconds), &word]);
        problems.extend((verdict == Verdict::Differs).then(|| format!("{name}: {ours}, not {}", count.published)));
    }
    let of = |wanted| verdicts.iter().filter(|verdict| **verdict == wanted).count();
    let [equal, explained, different] = [Verdict::Equal, Verdict::Explained, Verdict::Differs].map(of);
    let (all, programs, agree) = (counts.len(), agree.len(), agree.values().filter(|&&agrees| agrees).count());
    println!(
        "{table}\n{equal} of {all} counts are equal, {explained} match only atomfix's own recorded count, {different} match neither; \
         {agree} of {programs} programs agree in all"
    );
    Ok(problems)
}

fn explore(environment: &Environment, built: &Built, suite: Suite, count: &Count) -> Result<Explored> {
    let folder = built.copy(&format!("{}/{}", suite.folder(), count.executable()))?;
    let check = || {
        let check = environment.atomfix(folder.path(), "check").args(["./app", "--strategy", "dpor", "--timeout", SECONDS]);
        check.args((count.unit == Unit::ReadsFrom).then_some("--reads-from"))
    };
    // The first one builds what is explored.
    check().run()?;
    let (result, end) = check().search(&[])?;
    let waits = |kind: FailureKind| matches!(kind, FailureKind::DeadlockCondition | FailureKind::DeadlockJoin | FailureKind::Livelock);
    let blocked = result.failures.iter().filter(|failure| waits(failure.kind)).map(|failure| failure.count).sum();
    let (executions, seconds) = (result.schedules - blocked, end.wall.as_secs_f64());
    Ok(Explored { executions, blocked, classes: result.reads_from, complete: result.complete, seconds })
}

impl Explored {
    /// How many there are of a unit.
    #[must_use]
    fn count(&self, unit: Unit) -> Option<u64> {
        match unit {
            Unit::Ended => Some(self.executions),
            Unit::Executions => Some(self.executions + self.blocked),
            Unit::ReadsFrom => self.classes,
        }
    }
}

/// How a count compares.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Verdict {
    /// It is the published one.
    Equal,
    /// It is the one that a given reason explains.
    Explained,
    /// It is neither.
    Differs,
}

/// Judges what was found.
#[must_use]
fn verdict(count: &Count, explored: &Explored) -> Verdict {
    let ours = explored.count(count.unit).filter(|_| explored.complete);
    match &count.differs {
        _ if ours == Some(count.published) => Verdict::Equal,
        Some(difference) if ours == difference.ours => Verdict::Explained,
        _ => Verdict::Differs,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::counts::suite::Difference;

    #[test]
    fn a_count_is_equal_or_the_one_that_is_explained() {
        let found = |complete| Explored { executions: 6, blocked: 2, classes: Some(3), complete, seconds: 0.1 };
        let count = |published, unit, ours: Option<Option<u64>>| {
            let differs = ours.map(|ours| Difference { ours, reason: "because".to_owned() });
            Count { published, unit, path: "a.c".to_owned(), flags: Vec::new(), differs }
        };
        for (count, complete, expected) in [
            (count(6, Unit::Ended, None), true, Verdict::Equal),
            (count(8, Unit::Executions, None), true, Verdict::Equal),
            (count(3, Unit::ReadsFrom, None), true, Verdict::Equal),
            (count(6, Unit::Ended, None), false, Verdict::Differs),
            (count(5, Unit::Ended, None), true, Verdict::Differs),
            (count(5, Unit::Ended, Some(Some(6))), true, Verdict::Explained),
            (count(5, Unit::Ended, Some(Some(7))), true, Verdict::Differs),
            (count(5, Unit::Ended, Some(None)), true, Verdict::Differs),
            (count(5, Unit::Ended, Some(None)), false, Verdict::Explained),
            (count(6, Unit::Ended, Some(Some(7))), true, Verdict::Equal),
        ] {
            assert_eq!(verdict(&count, &found(complete)), expected, "{count:?}");
        }
    }
}
