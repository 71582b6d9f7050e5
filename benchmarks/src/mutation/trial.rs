//! One failing mutant through `profile`, `harden` or `fix`, and `check`, once and with default flags.
//!
//! The mutant's folder keeps its diff, its executable, and the commands (`repair.sh`) with their output (`repair.log`).

use std::fs;

use anyhow::Result;
use model::report::Build;
use serde::{Deserialize, Serialize};

use super::build::Tree;
use super::operators;
use super::screen::{Candidate, with_frequent_cuts};
use crate::verdict::{Verdict, result, words};

/// The hardened build is explored for this many times the schedules within which the mutant failed.
const EFFORT: u64 = 5;

/// What came of a mutant.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Trial {
    pub verdict: Verdict,
    /// The coverage of the hardened build's search, or what failed.
    pub detail: String,
    /// Whether a patch brought the critical section back.
    #[serde(default)]
    pub restored: bool,
}

/// Builds a mutant on its own, and writes its `repair.sh`.
pub(super) fn prepare(tree: &Tree<'_>, candidate: &Candidate, test: &str, seed: u64, fix: bool) -> Result<()> {
    let text = operators::apply(&tree.read(candidate.file)?, &candidate.mutation);
    let folder = tree.variant(&candidate.name, &[(candidate.file, text)], "")?;
    let (arguments, schedules) = (tree.arguments(test).join(" "), EFFORT * tree.subject.schedules);
    let repair = if fix { format!("fix ./app -o app.hard -- {arguments} || [ $? = 1 ]") } else { "harden ./app -o app.hard".to_owned() };
    let script = format!(
        "set -ex\n\
         cd \"$(dirname \"$0\")\"\n\
         rm -rf app.atomfix app.hard app.hard.atomfix report.json\n\
         \"${{ATOMFIX:=atomfix}}\" profile ./app --seed {seed} -- {arguments}\n\
         \"$ATOMFIX\" {repair}\n\
         \"$ATOMFIX\" check ./app.hard --until-failure --max-schedules {schedules} --json report.json -- {arguments}\n"
    );
    Ok(fs::write(folder.join("repair.sh"), script)?)
}

/// Runs the `repair.sh` of a prepared mutant.
pub(super) fn run(tree: &Tree<'_>, candidate: &Candidate) -> Result<Trial> {
    let folder = tree.folder(&candidate.name);
    let end = tree.environment.shell(&folder, "sh repair.sh >repair.log 2>&1").run()?;
    let Ok(report) = end.report(&folder.join("report.json")) else {
        return Ok(Trial { verdict: Verdict::Error, detail: format!("see {}", folder.join("repair.log").display()), restored: false });
    };
    let (original, hardened) =
        (with_frequent_cuts(result(&report, Build::Original)?), with_frequent_cuts(result(&report, Build::Hardened)?));
    let coverage = || format!("{} schedules, {} cut, {}", hardened.schedules, hardened.cut, hardened.coverage);
    let detail = if hardened.failures.is_empty() { coverage() } else { words(&hardened) };
    Ok(Trial { verdict: Verdict::of(&original, &hardened, tree.subject.schedules), detail, restored: false })
}
