//! Caches the failures that the last `profile` found and could not repair, so that `infer` and `harden` can report them again. The file may
//! be missing.

use std::fs;
use std::path::Path;

use super::{Project, profiles};
use crate::base::error::Failure;

const FILE: &str = "build/unrepaired.json";

/// Notes the failures that the experiments after a `profile` have left, in place of earlier ones.
/// `profiled` is a program, or with `is_tree` a build folder.
pub fn store_unrepaired(profiled: &Path, is_tree: bool, failures: &[&String]) -> Result<(), Failure> {
    let project = if is_tree { Project::of_tree(profiled) } else { Project::of(profiled) };
    project.subfolder("build")?;
    project.store_text(FILE, &serde_json::to_string(failures).expect("strings have a JSON form")).map(drop)
}

/// Those of a program or of its build tree that no constraint was stored for since.
#[must_use]
pub fn unrepaired_failures(program: &Path) -> Vec<String> {
    let own = Project::of(program);
    let read = |project: Project| serde_json::from_slice::<Vec<String>>(&fs::read(project.folder.join(FILE)).ok()?).ok();
    let (repaired, tree) = (own.constraints().unwrap_or_default(), profiles::owners(&own, &[]));
    let mut left = [own].into_iter().chain(tree).find_map(read).unwrap_or_default();
    left.retain(|failure| repaired.iter().all(|known| known.failure != *failure));
    left
}
