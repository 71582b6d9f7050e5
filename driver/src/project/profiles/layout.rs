//! The files of an export. Its folder may have others, which are the user's.
//!
//! | in that folder | content |
//! |---|---|
//! | `export` | its version, and then each folder `PATH.atomfix` in a line |
//! | `profile` | the runs of the tree and of all its files, compressed |
//! | the other files of a project | those of the tree |
//! | `PATH.atomfix/` | those of the tree's file `PATH` |

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use crate::base::error::Failure;
use crate::project::{Project, functions, implicated};

/// The files of a project that inference reads beside the profile, and that may name source files.
pub(crate) const TEXTS: [&str; 4] = ["witnesses.toml", "constraints.toml", "memory-orders.toml", "collisions"];
/// The file that marks an export, with its version.
pub(crate) const MARK: (&str, &str) = ("export", "atomfix export 1");
pub(crate) const PROFILE: &str = "profile";

/// Whether a folder is an export. One of a later release is an error.
pub(crate) fn is_export(folder: &Path) -> Result<bool, Failure> {
    match fs::read_to_string(folder.join(MARK.0)) {
        Ok(text) if text.lines().next().map(str::trim) == Some(MARK.1) => Ok(true),
        Ok(text) if text.starts_with("atomfix export ") => {
            Err(Failure::usage(format!("{}: a later atomfix wrote this export", folder.display()), "use that release, or export again"))
        }
        _ => Ok(false),
    }
}

/// The text of the mark of an export with these files.
pub(crate) fn mark<'p>(files: impl Iterator<Item = &'p PathBuf>) -> String {
    let folders = BTreeSet::from_iter(files.filter_map(|file| file.ancestors().find(|folder| is_project(folder))));
    folders.iter().fold(format!("{}\n", MARK.1), |text, folder| format!("{text}{}\n", folder.display()))
}

/// Refuses an export that has lost one of its folders, as it does in a repository that ignores `*.atomfix`.
pub(crate) fn refuse_incomplete(export: &Path) -> Result<(), Failure> {
    let mark = read(&export.join(MARK.0))?;
    let mark = String::from_utf8_lossy(&mark);
    mark.lines().skip(1).map(|line| export.join(line)).find(|folder| !folder.is_dir()).map_or(Ok(()), |folder| {
        let what = format!("{}: this part of the export is missing", folder.display());
        Err(Failure::usage(what, "export again, and commit all of it; if git ignores that folder, use `git add --force`"))
    })
}

fn is_project(folder: &Path) -> bool {
    folder.extension().is_some_and(|extension| extension == "atomfix")
}

/// The names of the files in a project's folder that an export has beside the profile. Symbolic links count, also broken ones.
pub(crate) fn names_in(folder: &Path) -> Result<Vec<PathBuf>, Failure> {
    let is_ours = |name: &PathBuf| TEXTS.iter().chain(&["load", functions::NAME]).any(|own| name == Path::new(own));
    let is_pair = |name: &PathBuf| name.to_str().and_then(implicated::pair_of).is_some();
    let pairs = entries(&folder.join("implicated"))?.into_iter().filter(is_pair).map(|name| Path::new("implicated").join(name));
    Ok(entries(folder)?.into_iter().filter(is_ours).chain(pairs).collect())
}

/// The folders `PATH.atomfix` of an export. Those of a build or of another export within it are not its own, nor is what a link leads to.
pub(crate) fn folders_in(export: &Path) -> Result<Vec<PathBuf>, Failure> {
    let (mut found, mut left) = (Vec::new(), vec![export.to_owned()]);
    while let Some(parent) = left.pop() {
        for path in entries(&parent)?.into_iter().map(|name| parent.join(name)).filter(|path| path.is_dir() && !path.is_symlink()) {
            if !is_project(&path) {
                left.extend((!path.ends_with(".git") && !path.join(MARK.0).is_file()).then_some(path));
            } else if !path.with_extension("").exists() && !path.join("build").exists() {
                found.push(path);
            }
        }
    }
    Ok(found)
}

/// The projects of the files of those `named` folders that are exports, each with its path in the build.
pub(crate) fn exported_files(named: &[PathBuf]) -> Result<Vec<(PathBuf, Project)>, Failure> {
    let mut found = Vec::new();
    for export in named {
        if is_export(export)? {
            refuse_incomplete(export)?;
            let files = folders_in(export)?.into_iter().map(|folder| folder.with_extension(""));
            found.extend(files.map(|file| (file.strip_prefix(export).unwrap_or(&file).to_owned(), Project::of(&file))));
        }
    }
    Ok(found)
}

/// Those that stand for a file: of its namesakes, the ones whose path ends most like its own.
pub(crate) fn exported_as(project: &Project, named: &[PathBuf]) -> Result<Vec<Project>, Failure> {
    let (all, own) = (exported_files(named)?, project.program.canonicalize().unwrap_or_default());
    let likeness =
        |path: &Path| (path.iter().rev().zip(own.iter().rev()).take_while(|(one, other)| one == other).count(), own.ends_with(path));
    let best = all.iter().map(|(path, _)| likeness(path)).max().filter(|(names, _)| *names > 0);
    Ok(all.into_iter().filter(|(path, _)| Some(likeness(path)) == best).map(|(_, project)| project).collect())
}

/// Whether a project has more than its list of functions for an export.
pub(crate) fn has_repairs(project: &Project) -> Result<bool, Failure> {
    Ok(names_in(&project.folder)?.iter().any(|name| name != Path::new(functions::NAME)))
}

/// The names in a folder, sorted; none if nothing has its name.
pub(crate) fn entries(folder: &Path) -> Result<Vec<PathBuf>, Failure> {
    let read = fs::read_dir(folder).and_then(|all| all.map(|entry| Ok(entry?.file_name().into())).collect::<Result<Vec<PathBuf>, _>>());
    let mut names = match read {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound && !folder.is_symlink() => Vec::new(),
        read => read.map_err(|error| cannot_read(folder, &error))?,
    };
    names.sort();
    Ok(names)
}

pub(crate) fn read(path: &Path) -> Result<Vec<u8>, Failure> {
    crate::base::input::read(path).map_err(|error| cannot_read(path, &error))
}

fn cannot_read(path: &Path, error: &std::io::Error) -> Failure {
    Failure::usage(format!("{}: cannot read: {error}", path.display()), "make it readable")
}
