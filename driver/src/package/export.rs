//! Gathers what is known about the files of a build tree into one folder, which `--profile` reads.
//!
//! Each file is replaced by itself, and those of an earlier export go last, so a command that is killed loses no repair.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use model::observation::Observations;

use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::input;
use crate::infer;
use crate::project::layout::{MARK, PROFILE, TEXTS, folders_in, is_export, mark, names_in, read};
use crate::project::linked::{Linked, paths_in_tree};
use crate::project::{Project, cannot_write, profiles};

/// The contents of an export's files beside its profile, by their paths in it.
pub(super) type Files = BTreeMap<PathBuf, Vec<u8>>;

/// The result of [`export`].
#[derive(Clone, Debug)]
pub struct Exported {
    /// The profiled processes.
    pub processes: usize,
    /// The size of all its files.
    pub bytes: u64,
    /// Source files that are known by an absolute path. Their `static` functions match only a build at the same place.
    pub absolute: BTreeSet<String>,
}

/// Writes what was learned in the folder `build` to the folder `output`, which must be new, empty or an earlier export.
/// Files in that which atomfix did not write stay.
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
    let (profile, mut new) = gather(&build, &files)?;
    for (_, content) in new.iter_mut().filter(|(path, _)| TEXTS.iter().any(|text| path.ends_with(text))) {
        *content = without_folders(&String::from_utf8_lossy(content), &folders).into_bytes();
    }
    let (packed, earlier) = (profiles::compressed(profiler::stored::encode(&profile)), folders_in(output)?);
    // The mark comes first, so that an unfinished export can be replaced.
    let mark = mark(new.keys());
    write(&output.join(MARK.0), mark.as_bytes())?;
    new.iter().try_for_each(|(path, content)| write(&output.join(path), content))?;
    write(&output.join(PROFILE), &packed)?;
    for folder in earlier.iter().map(PathBuf::as_path).chain([output]) {
        let paths = names_in(folder)?.into_iter().map(|name| folder.join(name));
        for stale in paths.filter(|path| path.strip_prefix(output).is_ok_and(|path| !new.contains_key(path))) {
            fs::remove_file(&stale).map_err(|error| cannot_write(&stale, &error))?;
            // Only empty folders go.
            let _ = stale.ancestors().skip(1).take_while(|folder| *folder != output).try_for_each(fs::remove_dir);
        }
    }
    let bytes = new.values().map(Vec::len).sum::<usize>() + packed.len() + mark.len();
    Ok(Exported { processes: profile.passing().count(), bytes: bytes as u64, absolute })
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

/// Makes repairs of the failures that `test` and `check` have stored, and names those that get none.
pub(super) fn repair_stored(files: &[PathBuf], observer: Observer<'_>) -> Result<(), Failure> {
    let mut failed = files.iter().filter(|file| !Project::of(file).new_failures().is_empty());
    failed.try_for_each(|file| {
        let left = crate::repair::repair_stored(&infer::Options::new(file), || false, observer)?.left;
        left.iter().for_each(|failure| observer(Event::Warning(&format!("{}: not repaired: {failure}", file.display()))));
        Ok(())
    })
}

/// What is known about a build folder and its files.
pub(super) fn gather(build: &Path, files: &[PathBuf]) -> Result<(Observations, Files), Failure> {
    let mut profile = Observations::default();
    for path in [Project::of_tree(build)].into_iter().chain(files.iter().map(|file| Project::of(file))).map(|own| own.profile_path()) {
        path.exists().then(|| profiles::read(&path)).transpose()?.into_iter().for_each(|more| profile.merge(more));
    }
    let found = collect([&Project::of_tree(build).folder, build], (build, files))?;
    if profile.passing().next().is_none() && found.is_empty() {
        let next = format!("run `atomfix profile --project {} -- COMMAND` with its tests", crate::base::wording::pasted(build));
        return Err(Failure::usage(format!("{}: nothing in this folder has been profiled", build.display()), next));
    }
    Ok((profile, found))
}

/// Reads the files of the whole tree from the folder `of_tree`, and those of each of a build's files from its folder below `root`.
pub(super) fn collect([of_tree, root]: [&Path; 2], (build, files): (&Path, &[PathBuf])) -> Result<Files, Failure> {
    let own = files.iter().map(|file| Project::of(file.strip_prefix(build).unwrap_or(file)).folder).map(|place| (root.join(&place), place));
    let mut found = Files::new();
    for (folder, place) in [(of_tree.to_owned(), PathBuf::new())].into_iter().chain(own) {
        for name in names_in(&folder)? {
            found.insert(place.join(&name), read(&folder.join(name))?);
        }
    }
    Ok(found)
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

/// Also makes its folder.
pub(super) fn write(path: &Path, bytes: &[u8]) -> Result<(), Failure> {
    let made = path.parent().map_or(Ok(()), fs::create_dir_all);
    made.and_then(|()| input::replace(path, bytes, 0o666)).map_err(|error| cannot_write(path, &error))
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
