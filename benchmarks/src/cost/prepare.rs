//! Builds, profiles and hardens one program, and skips each step that an earlier run has finished with the same inputs.
//!
//! A step leaves a stamp when it has succeeded. The profile does not depend on which `atomfix` made it, so another one only hardens again.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use model::hardening::Hardening;

use super::profiling;
use super::programs::{Compiler, Program};
use super::workload::Workload;
use crate::real::{Environment, session};

/// Both builds of a program.
pub(super) struct Prepared {
    pub original: PathBuf,
    pub hardened: PathBuf,
    pub plan: Hardening,
}

/// The stamps lie in the original's `.atomfix` folder, so they go with its profile.
pub(super) const PROFILED: &str = "profiled-by";
const HARDENED: &str = "hardened-by";

/// Deletes the profiles of a program and of its tests.
pub(super) fn forget(environment: &Environment, program: &Program, original: &Path) -> Result<()> {
    session::forget(original)?;
    session::forget(&program.folder(&environment.work, Compiler::Atomfix).join("build-tree"))
}

/// What `profile` and `harden` print is kept in `profile.log` and `harden.log` in the program's tree.
pub(super) fn prepare(environment: &Environment, program: &Program, original: PathBuf) -> Result<Prepared> {
    let (tree, own) = (program.folder(&environment.work, Compiler::Atomfix), original.with_added_extension("atomfix"));
    let test = Workload::profiled(program, &environment.work);
    let profiled_by = program.suite.map_or_else(|| format!("{} {}", program.arguments, program.size), str::to_owned);
    once(&own.join(PROFILED), &profiled_by, || {
        forget(environment, program, &original)?;
        let profile = match program.suite {
            Some(script) => session::shell(environment, &tree, script),
            None => profiling::command(environment, &test, &original, &[])?,
        };
        profile.stdout(&tree.join("profile.log")).run()?.succeeded().map(drop)
    })?;

    let hardened = original.with_added_extension("hard");
    let hardened_by = format!("{} {:?}", environment.atomfix.display(), fs::metadata(&environment.atomfix)?.modified()?);
    once(&own.join(HARDENED), &hardened_by, || {
        let harden = session::atomfix(environment, &tree, "harden").arg(&original).arg("-o").arg(&hardened);
        harden.stdout(&tree.join("harden.log")).run()?.succeeded().map(drop)
    })?;
    let path = own.join("plan.toml");
    let read = || Ok::<_, anyhow::Error>(toml::from_str(&fs::read_to_string(&path)?)?);
    let plan = read().with_context(|| path.display().to_string())?;
    Ok(Prepared { original, hardened, plan })
}

/// Does a step, unless its stamp says that it was last done with these inputs.
fn once(stamp: &Path, inputs: &str, step: impl FnOnce() -> Result<()>) -> Result<()> {
    if let Ok(earlier) = fs::read_to_string(stamp) {
        if earlier == inputs {
            return Ok(());
        }
        fs::remove_file(stamp)?;
    }
    step()?;
    fs::create_dir_all(stamp.parent().context("a stamp lies in a folder")?)?;
    fs::write(stamp, inputs).with_context(|| stamp.display().to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_step_is_done_again_after_a_change_of_inputs_or_a_failure() {
        let folder = tempfile::tempdir().expect("a folder");
        let steps = [("a", true), ("a", true), ("b", false), ("a", true), ("b", true), ("b", true)];
        let done = steps.map(|(inputs, succeeds)| {
            let mut done = false;
            let result = once(&folder.path().join("new/stamp"), inputs, || {
                done = true;
                succeeds.then_some(()).context("it fails")
            });
            assert_eq!(result.is_ok(), succeeds);
            done
        });
        assert_eq!(done, [true, false, true, true, true, false]);
    }
}
