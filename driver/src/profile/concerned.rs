//! Which of the profiled files have something to harden. A library is hardened by itself, and its program may have no shared data.

use std::path::PathBuf;

use super::options::Options;
use super::stage::Profiled;
use crate::project::Project;

/// The libraries and the program in whose own code threads conflicted, or in which a repair lies. If there is none, the profiled file.
#[must_use]
pub fn concerned(options: &Options, profiled: &Profiled) -> Vec<PathBuf> {
    let libraries = profiled.libraries.iter().filter(|library| options.program.canonicalize().ok() != library.canonicalize().ok());
    let is_concerned = |file: &&PathBuf| {
        let project = Project::of(file);
        project.has_conflicts() || project.constraints().is_ok_and(|stored| !stored.is_empty())
    };
    let mut files: Vec<PathBuf> = libraries.filter(is_concerned).cloned().collect();
    if files.is_empty() || is_concerned(&&options.program) {
        files.push(options.program.clone());
    }
    files
}
