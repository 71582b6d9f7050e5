//! Profiles and hardens one program with one seed, unless an earlier run has finished that with the same test and the same `atomfix`.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Result;
use model::plan::Plan;

use super::profiling;
use super::programs::{Compiler, Program};
use super::workload::Workload;
use crate::journal::once;
use crate::session;
use crate::session::Environment;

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

/// The folder of what one seed gave: the hardened build, its plan, and what `profile` and `harden` printed. Without it, [`prepare`] works again.
pub(super) fn results(environment: &Environment, program: &Program, seed: u16) -> PathBuf {
    program.folder(&environment.work, Compiler::Atomfix).join(format!("seed-{seed}"))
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
            Some(script) => environment.shell(&tree, script).env("SEED", seed.to_string()),
            None => profiling::command(environment, &Workload::profiled(program, &environment.work), original, seed, &[])?,
        };
        profile.stdout(&folder.join("profile.log")).succeed()?;
        let harden = environment.atomfix(&tree, "harden").arg(original).arg("-o").arg(&hardened);
        harden.stdout(&folder.join("harden.log")).succeed()?;
        Ok(fs::copy(original.with_added_extension("atomfix").join("plan.toml"), &plan).map(drop)?)
    })?;
    Ok(Prepared { hardened, plan: session::plan_in(&folder)? })
}
