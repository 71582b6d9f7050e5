//! Profiles and hardens one program with one seed, unless an earlier run has finished that with the same test and the same `atomfix`.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use model::plan::Plan;

use super::profiling;
use super::programs::{Compiler, Program};
use super::workload::Workload;
use crate::real::{Environment, session};

/// The hardened build that one profile gave.
pub(super) struct Prepared {
    pub hardened: PathBuf,
    pub plan: Plan,
}

impl Prepared {
    /// Whether both inject the same, and so differ only in their counts.
    pub(super) fn is_like(&self, other: &Self) -> bool {
        self.plan.locks.len() == other.plan.locks.len() && self.plan.locks.iter().zip(&other.plan.locks).all(|(a, b)| a.is_like(b))
    }
}

/// The folder of what one seed gave: the hardened build, its plan, and what `profile` and `harden` printed.
fn results(environment: &Environment, program: &Program, seed: u16) -> PathBuf {
    program.folder(&environment.work, Compiler::Atomfix).join(format!("seed-{seed}"))
}

/// Has [`prepare`] do its work again.
pub(super) fn forget(environment: &Environment, program: &Program, seed: u16) -> Result<()> {
    let folder = results(environment, program, seed);
    if folder.exists() { fs::remove_dir_all(&folder).with_context(|| folder.display().to_string()) } else { Ok(()) }
}

/// Makes a new profile with this seed, and hardens the program by it. Profiles share the build cache.
pub(super) fn prepare(environment: &Environment, program: &Program, original: &Path, seed: u16) -> Result<Prepared> {
    let (tree, folder) = (program.folder(&environment.work, Compiler::Atomfix), results(environment, program, seed));
    let (hardened, plan) = (folder.join("hardened"), folder.join("plan.toml"));
    let test = program.suite.map_or_else(|| format!("{} {}", program.arguments, program.size), str::to_owned);
    let made_by = format!("{} {:?}\n{test}", environment.atomfix.display(), fs::metadata(&environment.atomfix)?.modified()?);
    once(&folder.join("made-by"), &made_by, || {
        fs::create_dir_all(&folder)?;
        [original, &tree.join("build-tree")].into_iter().try_for_each(session::forget_results)?;
        let profile = match program.suite {
            Some(script) => session::shell(environment, &tree, script).env("SEED", seed.to_string()),
            None => profiling::command(environment, &Workload::profiled(program, &environment.work), original, seed, &[])?,
        };
        profile.stdout(&folder.join("profile.log")).run()?.succeeded()?;
        let harden = session::atomfix(environment, &tree, "harden").arg(original).arg("-o").arg(&hardened);
        harden.stdout(&folder.join("harden.log")).run()?.succeeded()?;
        Ok(fs::copy(original.with_added_extension("atomfix").join("plan.toml"), &plan).map(drop)?)
    })?;
    let read = || Ok::<_, anyhow::Error>(toml::from_str(&fs::read_to_string(&plan)?)?);
    Ok(Prepared { hardened, plan: read().with_context(|| plan.display().to_string())? })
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
