//! Splits a diff into what it does to each file. Git's parts and plain ones may be mixed, with mail or commit messages between them.
//!
//! No line of a hunk is dropped silently. Not handled: context diffs, and the combined diffs of merges.

use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;

use diffy::patch_set::{FileMode, FileOperation, ParseOptions, PatchSet};

const GIT: &[u8] = b"diff --git ";

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Action {
    Edit,
    Create,
    Delete,
    Rename,
    Copy,
}

/// One file of a diff.
pub(super) struct Part<'d> {
    pub(super) action: Action,
    /// The old and the new one. Those of a rename or a copy have no prefix such as `a/`.
    pub(super) names: [PathBuf; 2],
    /// `None` for a binary file, a symbolic link or a submodule.
    pub(super) hunks: Option<diffy::Patch<'d, [u8]>>,
}

/// The parts of each commit of a series. Any other diff is one commit.
pub(super) fn commits(diff: &[u8]) -> Result<Vec<Vec<Part<'_>>>, String> {
    let lines: Vec<&[u8]> = diff.split_inclusive(|&byte| byte == b'\n').collect();
    let has_names = |at: usize| lines[at].starts_with(b"--- ") && lines.get(at + 1).is_some_and(|next| next.starts_with(b"+++ "));
    let (mut starts, mut offset, mut awaits_names) = (Vec::new(), 0, false);
    for (at, line) in lines.iter().enumerate() {
        if line.starts_with(GIT) || starts_commit(line) || (has_names(at) && !std::mem::take(&mut awaits_names)) {
            starts.push((at, offset));
            awaits_names = line.starts_with(GIT);
        }
        offset += line.len();
    }
    starts.push((lines.len(), offset));
    let (mut commits, mut parts) = (Vec::new(), Vec::new());
    for (&(first, from), &(end, to)) in starts.iter().zip(&starts[1..]) {
        match starts_commit(lines[first]) {
            true => commits.push(std::mem::take(&mut parts)),
            false => parts.push(part(&diff[from..to], &lines[first..end]).map_err(|why| format!("the part at line {}: {why}", first + 1))?),
        }
    }
    commits.push(parts);
    if commits.iter().all(Vec::is_empty) { Err("no lines `--- OLD` and `+++ NEW` name a file".to_owned()) } else { Ok(commits) }
}

fn starts_commit(line: &[u8]) -> bool {
    let hash = line.strip_prefix(b"From ").or(line.strip_prefix(b"commit ")).and_then(|rest| rest.get(..40));
    hash.is_some_and(|hash| hash.iter().all(u8::is_ascii_hexdigit))
}

fn part<'d>(text: &'d [u8], lines: &[&[u8]]) -> Result<Part<'d>, String> {
    let options = if text.starts_with(GIT) { ParseOptions::gitdiff() } else { ParseOptions::unidiff() };
    let file = PatchSet::parse_bytes(text, options).next().ok_or("it is empty")?.map_err(|error| error.to_string())?;
    let hunks = file.patch().as_text();
    if hunks.is_some_and(|hunks| !is_whole(hunks, lines)) {
        return Err("a hunk does not have the lines that its header `@@ -LINE,COUNT +LINE,COUNT @@` counts".to_owned());
    }
    let only = hunks.and_then(|hunks| hunks.hunks().first());
    let (action, names) = match file.operation() {
        FileOperation::Modify { original, modified } => match only {
            Some(hunk) if hunk.old_range().is_empty() && is_absent(lines[0]) => (Action::Create, [original, modified]),
            Some(hunk) if hunk.new_range().is_empty() && is_absent(lines[1]) => (Action::Delete, [original, modified]),
            _ => (Action::Edit, [original, modified]),
        },
        FileOperation::Create(name) => (Action::Create, [name; 2]),
        FileOperation::Delete(name) => (Action::Delete, [name; 2]),
        FileOperation::Rename { from, to } => (Action::Rename, [from, to]),
        FileOperation::Copy { from, to } => (Action::Copy, [from, to]),
    };
    // A mode that stays is at the end of the line `index`.
    let kept = lines.iter().find_map(|line| str::from_utf8(line.strip_prefix(b"index ")?).ok()?.split_whitespace().nth(1)?.parse().ok());
    let is_file = !matches!(file.new_mode().or(file.old_mode()).or(kept.as_ref()), Some(FileMode::Symlink | FileMode::Gitlink));
    Ok(Part { action, names: names.map(|name| OsStr::from_bytes(name).into()), hunks: hunks.filter(|_| is_file).cloned() })
}

/// `diff -N` dates a file that one side lacks at the epoch, in local time.
fn is_absent(header: &[u8]) -> bool {
    header.split(|&byte| byte == b'\t').nth(1).is_some_and(|date| date.starts_with(b"1970-01-01 ") || date.starts_with(b"1969-12-31 "))
}

/// The parser takes whatever follows the counted lines for a comment, also further edits.
fn is_whole(patch: &diffy::Patch<'_, [u8]>, lines: &[&[u8]]) -> bool {
    let counted = patch.hunks().iter().map(|hunk| 1 + hunk.lines().len()).sum();
    let mut rest = lines.iter().skip_while(|line| !line.starts_with(b"@@")).filter(|line| !line.starts_with(b"\\")).skip(counted);
    let is_signature = |line: &[u8]| matches!(line.trim_ascii_end(), b"--" | b"---");
    let goes_on =
        rest.clone().find(|line| !line.starts_with(b" ")).is_some_and(|line| matches!(line[0], b'+' | b'-') && !is_signature(line));
    (counted > 0 || patch.modified().is_none()) && !goes_on && !rest.any(|line| line.starts_with(b"@@"))
}
