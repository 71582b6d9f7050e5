//! Recording builds, kept in the project's `build` folder under a hash of all that went into them.

use std::path::{Path, PathBuf};

use model::abi::LIBRARY_FOLDER;
use model::ids::fnv1a;
use model::pass::Hooks;

use super::runtime::Runtime;
use super::units::own_version;
use super::variant::Instrumented;
use crate::base::error::Failure;
use crate::base::event::Observer;
use crate::project::Project;
use crate::project::linked::Linked;

/// Builds one for each of `linked`, unless that was done before. See [`Instrumented::in_place`].
pub(crate) fn recorded(
    project: &Project,
    linked: &[Linked],
    hooks: Hooks,
    in_place: bool,
    observer: Observer<'_>,
) -> Result<Vec<PathBuf>, Failure> {
    let outs = outputs(project, "record", &format!("{} {hooks:?} {in_place}", Runtime::Record.hash()), linked)?;
    // Another command may be building it, and a file that is still open for writing cannot be executed.
    let _locked = project.lock()?;
    if !outs.iter().all(|out| out.is_file()) {
        Instrumented { linked, outs: &outs, plan: None, hooks, in_place }.build(&project.cache(), observer)?;
    }
    Ok(outs)
}

/// Where the instrumented builds of one kind go: libraries into one folder, under the names that the loader looks for.
pub(super) fn outputs(project: &Project, kind: &str, made_with: &str, linked: &[Linked]) -> Result<Vec<PathBuf>, Failure> {
    let inputs: Vec<_> = linked.iter().map(|linked| (&linked.capture.build, linked.path.parent())).collect();
    let name = format!("{kind}-{:016x}", fnv1a(format!("{inputs:?} {made_with} {}", own_version()).as_bytes()));
    let mut outs: Vec<PathBuf> = Vec::new();
    for (n, linked) in linked.iter().enumerate() {
        let out = match linked.is_library() {
            true => project.subfolder(&format!("build/{name}{LIBRARY_FOLDER}"))?.join(linked.name()),
            false => project.subfolder("build")?.join(&name),
        };
        let out = std::path::absolute(&out).unwrap_or(out);
        outs.push(if outs.contains(&out) { out.with_added_extension(n.to_string()) } else { out });
    }
    Ok(outs)
}

/// A folder for recordings in the project's, removed at the end; what killed commands left there is removed first.
pub(crate) fn recordings(project: &Project) -> Result<tempfile::TempDir, Failure> {
    let inside = project.subfolder("recordings")?;
    let failed = |error: std::io::Error| {
        let what = format!("{}: cannot write: {error}", inside.display());
        Failure::usage(what, "make the folder writable, or free some space, and run this again")
    };
    for entry in std::fs::read_dir(&inside).map_err(failed)? {
        let path = entry.map_err(failed)?.path();
        if !is_in_use(&path) {
            std::fs::remove_dir_all(&path).map_err(failed)?;
        }
    }
    tempfile::Builder::new().prefix(&format!("{}-", std::process::id())).tempdir_in(&inside).map_err(failed)
}

/// Whether the process that a folder of recordings is named after still runs.
fn is_in_use(folder: &Path) -> bool {
    let name = folder.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    let process = name.split('-').next().unwrap_or_default();
    process.parse::<u32>().is_ok_and(|number| Path::new("/proc").join(number.to_string()).exists())
}
