//! Caches the failures that the last `profile` found and could not repair, and the searches that it cut short, so that later commands can
//! report them again. The files may be missing.

use std::path::Path;

use super::{Project, profiles};
use crate::base::error::Failure;

const FILE: &str = "build/unrepaired.json";
const CUT_SHORT: &str = "build/cut-short.json";

/// Notes the failures that the experiments after a `profile` have left, in place of earlier ones.
/// `profiled` is a program, or with `is_tree` a build folder.
pub fn store_unrepaired(profiled: &Path, is_tree: bool, failures: &[&String]) -> Result<(), Failure> {
    let project = if is_tree { Project::of_tree(profiled) } else { Project::of(profiled) };
    project.store_note(FILE, failures)
}

/// Those of a program or of its build tree that no constraint was stored for since.
#[must_use]
pub fn unrepaired_failures(program: &Path) -> Vec<String> {
    let own = Project::of(program);
    let read = |project: Project| project.note::<Vec<String>>(FILE);
    let (repaired, tree) = (own.constraints().unwrap_or_default(), profiles::owners(&own, &[]));
    let mut left = [own].into_iter().chain(tree).find_map(read).unwrap_or_default();
    left.retain(|failure| repaired.iter().all(|known| known.failure != *failure));
    left
}

/// Notes what the experiments after a `profile` did not finish, a sentence each, in place of earlier ones.
pub fn store_cut_short(profiled: &Path, is_tree: bool, sentences: &[String]) -> Result<(), Failure> {
    let project = if is_tree { Project::of_tree(profiled) } else { Project::of(&capture::find::real_file(profiled)) };
    project.store_note(CUT_SHORT, sentences)
}

/// Those of a program, and of the `named` profiles or else its build tree.
#[must_use]
pub fn cut_short(program: &Path, named: &[std::path::PathBuf]) -> Vec<String> {
    let own = Project::of(&capture::find::real_file(program));
    let read = |project: Project| project.note::<Vec<String>>(CUT_SHORT);
    profiles::owners(&own, named).into_iter().chain([own]).filter_map(read).flatten().collect()
}
