//! One failing mutant through `fix --patch`, once and with default flags.
//!
//! The mutant's folder keeps the patch (`app.patch`) and the command's output (`patch.log`).

use std::fs;

use anyhow::Result;

use super::build::Tree;
use super::operators;
use super::screen::Candidate;
use super::trial::Trial;
use crate::verdict::Verdict;

/// Builds a mutant on its own, patches it, and compares the result with the original.
pub(super) fn run(tree: &Tree<'_>, candidate: &Candidate, test: &str) -> Result<Trial> {
    let source = tree.read(candidate.file)?;
    let folder = tree.variant(&candidate.name, &[(candidate.file, operators::apply(&source, &candidate.mutation))], "")?;
    let (arguments, name) = (tree.arguments(test).join(" "), candidate.file.rsplit('/').next().unwrap_or(candidate.file));
    let script = format!("rm -rf app.atomfix app.patch patched; \"$ATOMFIX\" fix ./app --patch app.patch -- {arguments} >patch.log 2>&1");
    let status = tree.environment.shell(&folder, &script).run()?.status.code();
    let patch = fs::read_to_string(folder.join("app.patch")).unwrap_or_default();
    let verdict = match status {
        Some(0) if patch.is_empty() => Verdict::NotReproduced,
        Some(0) => Verdict::Suppressed,
        Some(1) => Verdict::Left,
        _ => Verdict::Error,
    };
    if verdict != Verdict::Suppressed {
        return Ok(Trial { verdict, detail: format!("see {}", folder.join("patch.log").display()), restored: false });
    }
    // A patch that changes another file too does not apply to this one alone, and restores nothing.
    let applies = tree.environment.shell(&folder, &format!("cp {name} patched; patch -sf -r - patched <app.patch")).run()?.status.success();
    let restored =
        applies && operators::is_restored(&source, &candidate.mutation, &String::from_utf8_lossy(&fs::read(folder.join("patched"))?));
    let title = patch.lines().next().unwrap_or_default();
    Ok(Trial { verdict, detail: format!("{title}{}", if restored { "; restored" } else { "" }), restored })
}
