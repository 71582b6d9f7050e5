//! The time and memory of a plain build, and of each stage of atomfix.

use anyhow::Result;
use serde::{Deserialize, Serialize};

use super::catalog::Program;
use crate::journal::{kept, kept_under};
use crate::measure::Cost;
use crate::session::{LIMIT, remove};
use crate::shipped::catalog::PRELUDE;
use crate::shipped::tree::{Tree, Variant};

#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) struct Stages {
    pub(super) plain: Cost,
    pub(super) profile: Cost,
    pub(super) harden: Cost,
    /// `harden` again, after the program's edit.
    pub(super) edited: Cost,
}

/// Also leaves the hardened build of the program without a bug.
pub(super) fn stages(tree: &Tree<'_>, program: &Program) -> Result<Stages> {
    let plain = kept(&tree.folder.join("plain.json"), || plain_build(tree))?;
    kept_under(&tree.atomfix, &tree.folder.join("stages.json"), || {
        let (unmutated, edited) = (tree.unmutated()?, program.edit.variant(tree, "edits")?);
        let cost = |variant: &Variant, step| variant.step(step, LIMIT)?.succeeded().map(Cost::from);
        unmutated.plant()?;
        let (profile, harden) = (cost(&unmutated, "profile")?, cost(&unmutated, "harden")?);
        edited.plant()?;
        Ok(Stages { plain, profile, harden, edited: cost(&edited, "harden")? })
    })
}

/// With clang alone, and without the time of configuring.
fn plain_build(&Tree { package, environment, ref folder, .. }: &Tree<'_>) -> Result<Cost> {
    let (tree, prelude) = (folder.join("plain"), format!("{PRELUDE}\nexport CC=clang-22 CXX=clang++-22"));
    package.source.build(environment, &tree, &format!("{prelude}\n{}", package.configure))?;
    let cost = environment.shell(&tree, &format!("{prelude}\n{}", package.build)).cost()?;
    remove(&tree).map(|()| cost)
}
