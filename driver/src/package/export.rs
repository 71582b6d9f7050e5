//! Gathers what is known about the files of a build tree into one folder, which `--profile` reads.
//!
//! | in that folder | content |
//! |---|---|
//! | `profile` | the runs of the tree and of all its files, compressed |
//! | the other files of a project | those of the tree |
//! | `PATH.atomfix/` | those of the tree's file `PATH` |

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use model::observation::Observations;

use crate::base::error::Failure;
use crate::base::event::Observer;
use crate::infer;
use crate::project::linked::{Linked, paths_in_tree};
use crate::project::{Project, profiles};

/// The files of a project that inference reads beside the profile, as text.
const TEXTS: [&str; 4] = ["witnesses.toml", "constraints.toml", "memory-orders.toml", "collisions"];
/// The file that marks an export, with its version.
const MARK: (&str, &str) = ("export", "atomfix export 1\n");

/// The result of [`export`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Exported {
    /// The profiled processes.
    pub processes: usize,
    /// The size of all its files.
    pub bytes: u64,
    /// Source files that are known by an absolute path. Their `static` functions match only a build at the same place.
    pub absolute: BTreeSet<String>,
}

/// Writes what was learned in the folder `build` to the folder `output`, which must be new, empty or an earlier export.
pub fn export(build: &Path, output: &Path, observer: Observer<'_>) -> Result<Exported, Failure> {
    let is_empty = fs::read_dir(output).map_or(!output.exists(), |mut entries| entries.next().is_none());
    if !is_empty && !is_export(output)? {
        return Err(Failure::usage(format!("{}: already exists, and is no export", output.display()), "name a new folder with -o"));
    }
    let (build, files) = tree(build, None)?;
    repair_stored(&files, observer)?;
    let (mut folders, mut absolute) = (BTreeSet::from([build.clone()]), BTreeSet::new());
    for linked in files.iter().filter_map(|file| Linked::open(file).ok()) {
        folders.extend(linked.capture.source_folders());
        let modules = crate::build::units::extract(&Vec::from_iter(&linked.capture.units), &Project::of_tree(&build).cache())?;
        absolute.extend(modules.into_iter().map(|module| module.name).filter(|name| name.starts_with('/')));
    }
    folders.extend(absolute.iter().map(PathBuf::from).chain(std::env::current_dir()));
    let parent = std::path::absolute(output).ok().and_then(|path| Some(path.parent()?.to_owned())).unwrap_or_default();
    let staged = tempfile::Builder::new().prefix(".atomfix-").tempdir_in(&parent).map_err(|error| cannot_write(output, &error))?;
    let new = staged.path().join("new");
    let processes = gather((&build, &files), &new, &|text| without_folders(text, &folders), profiles::compressed)?;
    // The earlier export goes with the temporary folder.
    let old = staged.path().join("old");
    output.exists().then(|| fs::rename(output, &old)).transpose().map_err(|error| cannot_write(output, &error))?;
    fs::rename(&new, output).inspect_err(|_| _ = fs::rename(&old, output)).map_err(|error| cannot_write(output, &error))?;
    Ok(Exported { processes, bytes: files_below(output).iter().filter_map(|file| Some(fs::metadata(file).ok()?.len())).sum(), absolute })
}

/// Whether a folder is an export. One of a later release is an error.
pub(super) fn is_export(folder: &Path) -> Result<bool, Failure> {
    match fs::read_to_string(folder.join(MARK.0)) {
        Ok(text) if text.trim() == MARK.1.trim() => Ok(true),
        Ok(text) if text.starts_with("atomfix export ") => {
            Err(Failure::usage(format!("{}: a later atomfix wrote this export", folder.display()), "use that release, or export again"))
        }
        _ => Ok(false),
    }
}

/// The real path of a build folder, and its programs and libraries that lie outside of the folder `except`.
pub(super) fn tree(build: &Path, except: Option<&Path>) -> Result<(PathBuf, Vec<PathBuf>), Failure> {
    let real = build.canonicalize().unwrap_or_default();
    let mut files = paths_in_tree(&real);
    files.retain(|file| except.is_none_or(|folder| !file.starts_with(folder)));
    if files.is_empty() {
        let what = format!("{}: this folder has no program or library that was built with `atomfix cc`", build.display());
        return Err(Failure::usage(what, "name the build folder"));
    }
    Ok((real, files))
}

/// Makes repairs of the failures that `test` and `check` have stored.
pub(super) fn repair_stored(files: &[PathBuf], observer: Observer<'_>) -> Result<(), Failure> {
    let mut failed = files.iter().filter(|file| !Project::of(file).new_failures().is_empty());
    failed.try_for_each(|file| crate::fix::repair_stored(&infer::Options::new(file), || false, observer).map(drop))
}

/// Writes an export to a new folder, and returns the number of its processes. Texts pass through `edit`, and the profile through `pack`.
pub(super) fn gather(
    (build, files): (&Path, &[PathBuf]),
    output: &Path,
    edit: &dyn Fn(&str) -> String,
    pack: fn(Vec<u8>) -> Vec<u8>,
) -> Result<usize, Failure> {
    let own = |file: &PathBuf| (Project::of(file), Project::of(&output.join(file.strip_prefix(build).unwrap_or(file))).folder);
    let (mut profile, mut is_known) = (Observations::default(), false);
    for (project, folder) in [(Project::of_tree(build), output.to_owned())].into_iter().chain(files.iter().map(own)) {
        let path = project.profile_path();
        path.exists().then(|| profiles::read(&path)).transpose()?.into_iter().for_each(|more| profile.merge(more));
        let others = files_below(&project.folder.join("implicated")).into_iter().chain([project.folder.join("load")]);
        for path in TEXTS.map(|name| project.folder.join(name)).into_iter().chain(others).filter(|path| path.is_file()) {
            let name = path.strip_prefix(&project.folder).unwrap_or(&path);
            let bytes = read(&path)?;
            let is_text = TEXTS.iter().any(|text| name == Path::new(text));
            write(&folder.join(name), &if is_text { edit(&String::from_utf8_lossy(&bytes)).into_bytes() } else { bytes })?;
            is_known = true;
        }
    }
    let processes = profile.passing().count();
    if processes == 0 && !is_known {
        let next = format!("run `atomfix profile --project {} -- COMMAND` with its tests", crate::base::wording::pasted(build));
        return Err(Failure::usage(format!("{}: nothing in this folder has been profiled", build.display()), next));
    }
    write(&output.join("profile"), &pack(profiler::stored::encode(&profile)))?;
    write(&output.join(MARK.0), MARK.1.as_bytes()).map(|()| processes)
}

/// Takes these folders, and those around them, out of the absolute paths in a text.
fn without_folders(text: &str, folders: &BTreeSet<PathBuf>) -> String {
    let around = folders.iter().flat_map(|folder| folder.ancestors()).filter(|folder| folder.parent().is_some());
    let prefixes = BTreeSet::from_iter(around.map(|folder| format!("{}/", folder.display())));
    let (mut rest, mut done) = (text, String::new());
    while let Some(letter) = rest.chars().next() {
        let begins_path = letter == '/' && !done.ends_with(|last: char| last.is_alphanumeric() || "._-/".contains(last));
        // Of those that match, the last is the longest.
        match begins_path.then(|| prefixes.iter().rev().find_map(|prefix| rest.strip_prefix(prefix.as_str()))).flatten() {
            Some(after) => rest = after,
            None => {
                done.push(letter);
                rest = &rest[letter.len_utf8()..];
            }
        }
    }
    done
}

/// The regular files in a folder and below, sorted. Symbolic links are not followed.
pub(super) fn files_below(folder: &Path) -> Vec<PathBuf> {
    let (mut found, mut folders) = (Vec::new(), vec![folder.to_owned()]);
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
            match entry.file_type() {
                Ok(kind) if kind.is_dir() => folders.push(entry.path()),
                Ok(kind) if kind.is_file() => found.push(entry.path()),
                _ => {}
            }
        }
    }
    found.sort();
    found
}

pub(super) fn read(path: &Path) -> Result<Vec<u8>, Failure> {
    fs::read(path).map_err(|error| Failure::usage(format!("{}: cannot read: {error}", path.display()), "make it readable"))
}

/// Also makes its folder.
pub(super) fn write(path: &Path, bytes: &[u8]) -> Result<(), Failure> {
    path.parent().map_or(Ok(()), fs::create_dir_all).and_then(|()| fs::write(path, bytes)).map_err(|error| cannot_write(path, &error))
}

pub(super) fn cannot_write(path: &Path, error: &std::io::Error) -> Failure {
    Failure::usage(format!("{}: cannot write: {error}", path.display()), "make its folder writable, or free some space, and run this again")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_longest_known_folder_leaves_each_absolute_path() {
        let folders = BTreeSet::from([PathBuf::from("/home/a b/lib/build")]);
        let text = "at /home/a b/lib/build/gen.c:1 (/home/a b/lib/src/x.c:2), ../home/y.c and /usr/include/z.h";
        assert_eq!(without_folders(text, &folders), "at gen.c:1 (src/x.c:2), ../home/y.c and /usr/include/z.h");
    }
}
