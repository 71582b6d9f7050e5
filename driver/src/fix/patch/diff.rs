//! Applies a unified diff that someone else wrote to the texts of its files. No file is written.

mod hunks;
mod parts;
mod paths;

use std::path::{Path, PathBuf};

use proposer::change::{decode, encode};

use self::parts::{Action, Part};
use self::paths::Reading;
use super::workspace::{DELETED, Overlay, Workspace};
use crate::base::error::Failure;
use crate::base::input;

const MOST_MEBIBYTES: u64 = 16;
const HOW: &str = "give a unified diff, as `git diff` or `diff -u` writes it";
const AS_BUILT: &str = "make the diff against the sources that the program was built from";

/// What is wrong with a diff, and what to do.
type Fault = (String, &'static str);

/// The text of each file with the diff in `file` applied, and those of its files that the program is not compiled from.
pub(super) fn applied(file: &Path, workspace: &Workspace) -> Result<(Overlay, Vec<PathBuf>), Failure> {
    let sources: Vec<&Path> = workspace.files().values().map(|source| Path::new(&source.path)).collect();
    let (overlay, mut unused) = texts(file, &paths::roots(&input::root(&sources), &sources), &sources)
        .map_err(|(what, next)| Failure::usage(format!("{}: {what}", file.display()), next))?;
    workspace.refuse_unrelated(file, &overlay)?;
    let new = workspace.new_files(&overlay)?;
    let is_used = |path: &String| workspace.files().values().chain(new.values()).any(|file| file.path == *path);
    unused.extend(overlay.keys().filter(|path| !is_used(path)).map(PathBuf::from));
    Ok((overlay, unused))
}

/// The new texts, and the changed files that have no text.
fn texts(file: &Path, roots: &[PathBuf], sources: &[&Path]) -> Result<(Overlay, Vec<PathBuf>), Fault> {
    let bytes = read(file).map_err(|error| (error.to_string(), HOW))?;
    let commits = parts::commits(&bytes).map_err(|why| (format!("not a unified diff: {why}"), HOW))?;
    let reading = Reading::best(&commits.iter().flatten().collect::<Vec<_>>(), roots, sources).expect("there is a root");
    let (mut overlay, mut opaque) = (Overlay::new(), Vec::new());
    for commit in &commits {
        let parent = overlay.clone();
        for part in commit {
            let (paths, name) = (reading.paths(part, sources), part.names[1].display());
            match &part.hunks {
                None if sources.contains(&&*paths[0]) => {
                    return Err((
                        format!("it changes {name} as a binary file or a link"),
                        "give the edits as text, as `git diff --text` does",
                    ));
                }
                None => opaque.push(paths[1].clone()),
                Some(_) if paths.iter().any(|path| roots.iter().all(|root| !path.starts_with(root))) => {
                    let what = format!("{name} lies outside the source tree {}", reading.root.display());
                    return Err((what, "a patch may only edit files below that folder"));
                }
                Some(hunks) => apply(&mut overlay, &parent, part, hunks, &paths)?,
            }
        }
    }
    // Only a mode has changed, or a later commit has undone the edit.
    overlay.retain(|path, text| *text != input::read(path.as_ref()).map_or_else(|_| DELETED.to_owned(), |old| decode(&old)));
    if overlay.is_empty() { Err(("it changes no line".to_owned(), HOW)) } else { Ok((overlay, opaque)) }
}

/// A rename or a copy starts from the file as the `parent` commit has it.
fn apply(
    overlay: &mut Overlay,
    parent: &Overlay,
    part: &Part<'_>,
    hunks: &diffy::Patch<'_, [u8]>,
    paths: &[PathBuf; 2],
) -> Result<(), Fault> {
    let name = part.names[0].display();
    let [Some(from), Some(to)] = paths.each_ref().map(|path| path.to_str()) else {
        return Err((format!("{name}: the name is not UTF-8"), "rename the file"));
    };
    let old = match part.action {
        Action::Create => Some(Vec::new()),
        Action::Rename | Action::Copy => content(parent, from)?,
        Action::Edit | Action::Delete => content(overlay, from)?,
    };
    let missing = || (format!("it edits {name}, which does not exist"), "run `atomfix fix` in the folder that the diff's paths start from");
    let old = old.ok_or_else(missing)?;
    if !matches!(part.action, Action::Edit | Action::Delete) && content(overlay, to)?.is_some() {
        return Err((format!("it creates {to}, which exists"), AS_BUILT));
    }
    let new = hunks::apply(&old, hunks).map_err(|error| match hunks::apply(&old, &hunks.reverse()) {
        Ok(_) if part.action == Action::Edit => (
            format!("it does not apply to {name}: it is applied already, or reversed"),
            "undo the patch with `git stash` or `patch -R`, and build the program again",
        ),
        _ => (format!("it does not apply to {name}: {error}"), AS_BUILT),
    })?;
    overlay.insert(to.to_owned(), decode(&new));
    if matches!(part.action, Action::Delete | Action::Rename) {
        overlay.insert(from.to_owned(), DELETED.to_owned());
    }
    Ok(())
}

/// `None` if there is no such file.
fn content(overlay: &Overlay, path: &str) -> Result<Option<Vec<u8>>, Fault> {
    match overlay.get(path) {
        Some(text) => Ok((text != DELETED).then(|| encode(text))),
        None => {
            Path::new(path).is_file().then(|| input::read(path.as_ref())).transpose().map_err(|error| (format!("{path}: {error}"), HOW))
        }
    }
}

/// With the last line end that editors drop.
fn read(file: &Path) -> std::io::Result<Vec<u8>> {
    let mut bytes = hunks::without_returns(&input::read_unmarked(file, MOST_MEBIBYTES)?);
    bytes.extend((!bytes.ends_with(b"\n")).then_some(b'\n'));
    Ok(bytes)
}

#[cfg(test)]
mod tests;
