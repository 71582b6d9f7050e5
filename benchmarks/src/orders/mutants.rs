//! Weakens one memory order or removes one fence at a time in the structures of `orders/`, and has each mutant found and repaired.
//!
//! `orders/verdicts.txt` has GenMC's verdict on each mutant. One without an error is spare, and must pass a complete search.
//! Plain payloads show a missing order only as a data race, so the searches have `--races`.

use std::fs;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result};
use model::report::CheckResult;

use crate::child::Child;
use crate::table::Table;

const STRUCTURES: [(&str, &str); 5] = [
    ("Chase-Lev deque", include_str!("../../orders/deque.c")),
    ("seqlock", include_str!("../../orders/seqlock.c")),
    ("MPSC queue", include_str!("../../orders/queue.c")),
    ("reference count", include_str!("../../orders/refcount.c")),
    ("ticket lock", include_str!("../../orders/ticket.c")),
];
const VERDICTS: &str = include_str!("../../orders/verdicts.txt");
const PREFIX: &str = "memory_order_";
const FENCE: &str = "atomic_thread_fence(";
const PATIENCE: Duration = Duration::from_secs(300);
const BUILD: &str = "cc -g -O2 -pthread app.c -o app";
const VERIFY: &str = "--memory-model c11 --races --timeout 10";
const SAMPLE: &str = "--strategy pos --max-schedules 50000 --memory-model";
/// A schedule may cost so many times what it does under sequential consistency.
const DEAREST: f64 = 2.0;

struct Mutant {
    name: String,
    source: String,
}

/// Each order one step weaker, and each fence removed.
fn mutants(source: &str) -> Vec<Mutant> {
    let mut all = Vec::new();
    for at in source.match_indices(PREFIX).map(|(at, _)| at + PREFIX.len()) {
        let (order, number) = (&source[at..at + "relaxed".len()], source[..at].lines().count());
        let weaker: &[&str] = match order {
            "seq_cst" => &["acq_rel"],
            "acq_rel" => &["acquire", "release"],
            "acquire" | "release" => &["relaxed"],
            _ => &[],
        };
        all.extend(weaker.iter().map(|weaker| Mutant {
            name: format!("line {number}, {order} to {weaker}"),
            source: [&source[..at], weaker, &source[at + order.len()..]].concat(),
        }));
    }
    all.extend(source.match_indices(FENCE).map(|(at, _)| Mutant {
        name: format!("line {}, fence removed", source[..at].lines().count()),
        source: [&source[..at], source[at..].trim_start_matches(|letter| letter != ';')].concat(),
    }));
    all
}

fn is_spare(structure: &str, mutant: &Mutant) -> Result<bool> {
    let name = format!("{structure}, {}: ", mutant.name);
    let verdict =
        VERDICTS.lines().find_map(|line| line.strip_prefix(&name)).with_context(|| format!("{name}verdicts.txt has no verdict"))?;
    Ok(verdict == "no error")
}

/// A program, built in a folder of its own.
struct Built<'a>(&'a Path, tempfile::TempDir);

impl<'a> Built<'a> {
    fn new(atomfix: &'a Path, source: &str) -> Result<Self> {
        let built = Self(atomfix, tempfile::tempdir()?);
        fs::write(built.1.path().join("app.c"), source)?;
        built.command(BUILD).run()?.succeeded().map(|_| built)
    }

    fn command(&self, line: &str) -> Child {
        Child::new(self.0, PATIENCE).within(self.1.path()).args(line.split(' '))
    }

    fn check(&self, line: &str) -> Result<CheckResult> {
        self.command(&format!("check {line}")).explore(&self.1.path().join("app.json"), &[])?.results.pop().context("a report has a result")
    }

    fn is_right(&self, program: &str) -> Result<bool> {
        self.check(&format!("{program} {VERIFY}")).map(|result| result.failures.is_empty() && result.complete)
    }

    /// Whether the fixed binary is right, whether the patched source is, and the lines that the patch changes.
    fn repair(&self) -> Result<(bool, bool, usize)> {
        self.command("fix ./app -o app.fixed --patch app.patch").run()?;
        let in_binary = self.1.path().join("app.fixed").exists() && self.is_right("./app.fixed")?;
        let patch = fs::read_to_string(self.1.path().join("app.patch")).unwrap_or_default();
        let lines = patch.lines().filter(|line| line.starts_with("+ ")).count();
        Child::new("patch", PATIENCE).within(self.1.path()).args(["-p1", "-i", "app.patch"]).run()?;
        self.command(BUILD).run()?.succeeded()?;
        Ok((in_binary, self.is_right("./app")?, lines))
    }
}

/// The table, and what was missed, left unrepaired or wrongly reported.
pub(super) fn run(atomfix: &Path) -> Result<(Table, Vec<String>)> {
    let mut table = Table::new([
        "structure",
        "spare",
        "wrong",
        "found",
        "by default",
        "slowest, s",
        "binary",
        "patch",
        "one word",
        "cost of a schedule",
    ]);
    let mut problems = Vec::new();
    for (name, source) in STRUCTURES {
        let original = Built::new(atomfix, source)?;
        problems.extend((!original.is_right("./app")?).then(|| format!("{name}: the original fails, or its search is incomplete")));
        let rate = |model: &str| original.check(&format!("./app {SAMPLE} {model}")).map(|result| result.schedules_per_second);
        let rounds = (0..3).map(|_| Ok([rate("sc")?, rate("c11")?])).collect::<Result<Vec<_>>>()?;
        let [sequential, weak] = [0, 1].map(|model| rounds.iter().map(|round| round[model]).fold(0.0, f64::max));
        problems.extend((sequential / weak > DEAREST).then(|| format!("{name}: a schedule costs more than {DEAREST} times as much")));
        let (mut counts, mut slowest) = ([0; 7], 0.0_f64);
        for mutant in mutants(source) {
            let built = Built::new(atomfix, &mutant.source)?;
            let mut complain = |is_wrong: bool, what: &str| problems.extend(is_wrong.then(|| format!("{name}, {}: {what}", mutant.name)));
            if is_spare(name, &mutant)? {
                complain(!built.is_right("./app")?, "it is spare, but fails or is searched incompletely");
                counts[0] += 1;
                continue;
            }
            let by_default = !built.check("./app --until-failure --timeout 10")?.failures.is_empty();
            let result = built.check("./app --until-failure --timeout 10 --races")?;
            let (is_found, (in_binary, by_patch, lines)) = (!result.failures.is_empty(), built.repair()?);
            complain(!is_found, "not found");
            complain(!in_binary, "not repaired in the binary");
            complain(!by_patch, "not repaired by a patch");
            let each = [false, true, is_found, by_default, is_found && in_binary, is_found && by_patch, by_patch && lines == 1];
            counts.iter_mut().zip(each).for_each(|(count, holds)| *count += u32::from(holds));
            slowest = slowest.max(result.seconds);
        }
        let [spare, wrong, found, by_default, binary, patch, word] = counts;
        let [slowest, cost] = [slowest, sequential / weak].map(|number| format!("{number:.2}"));
        table.cells(&[&name, &spare, &wrong, &found, &by_default, &slowest, &binary, &patch, &word, &cost]);
    }
    Ok((table, problems))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_verdicts_are_those_of_the_mutants() {
        let names =
            STRUCTURES.iter().flat_map(|(name, source)| mutants(source).into_iter().map(move |one| format!("{name}, {}", one.name)));
        let judged = VERDICTS.lines().filter(|line| !line.starts_with('#')).filter_map(|line| Some(line.split_once(": ")?.0));
        assert_eq!(names.collect::<Vec<_>>(), judged.collect::<Vec<_>>());
    }
}
