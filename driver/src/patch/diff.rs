//! Applies a unified diff that someone else wrote to the texts of its files. No file is written.

use std::collections::BTreeSet;
use std::path::{Component, Path, PathBuf};

use diffy::patch_set::{FileOperation, ParseOptions, PatchSet};
use proposer::change::{decode, encode};

use super::workspace::Overlay;
use crate::base::error::Failure;
use crate::base::input;

const MOST_MEBIBYTES: usize = 16;
const HOW: &str = "give a unified diff, as `git diff` or `diff -u` writes it";

/// One file of a diff.
struct Part<'d> {
    /// As the diff names it.
    path: PathBuf,
    is_new: bool,
    hunks: diffy::Patch<'d, [u8]>,
}

/// The text of each file with the diff in `file` applied. Its paths are relative to the first of `roots` that has them all.
pub(super) fn applied(file: &Path, roots: &[PathBuf]) -> Result<Overlay, Failure> {
    let wrong = |what: String, next: &str| Failure::usage(format!("{}: {what}", file.display()), next);
    let bytes = read(file).map_err(|error| wrong(error.to_string(), HOW))?;
    let parts = parts(&bytes).map_err(|what| wrong(what, HOW))?;
    let (root, strip) =
        root(&parts, roots).map_err(|what| wrong(what, "run `atomfix fix` in the folder that the diff's paths start from"))?;
    let mut overlay = Overlay::new();
    for part in &parts {
        let path = root.join(part.path.components().skip(strip).collect::<PathBuf>());
        let outside = || {
            wrong(
                format!("{} lies outside the source tree {}", part.path.display(), root.display()),
                "a patch may only edit files below that folder",
            )
        };
        let real = real_path(&path).filter(|real| real.starts_with(&root)).ok_or_else(outside)?;
        let name = real.to_str().ok_or_else(|| wrong(format!("{}: the name is not UTF-8", path.display()), "rename the file"))?;
        let old = match overlay.get(name) {
            Some(text) => encode(text),
            None if part.is_new && real.exists() => {
                return Err(wrong(format!("it creates {name}, which exists"), "make the diff against the sources as they are"));
            }
            None if part.is_new => Vec::new(),
            None => input::read(&real).map_err(|error| wrong(format!("{name}: {error}"), HOW))?,
        };
        let new = with_hunks(&old, &part.hunks).map_err(|error| {
            wrong(
                format!("it does not apply to {}: {error}", part.path.display()),
                "make the diff against the sources that the program was built from",
            )
        })?;
        overlay.insert(name.to_owned(), decode(&new));
    }
    Ok(overlay)
}

/// Without a byte order mark, and with the last line end that editors drop.
fn read(file: &Path) -> std::io::Result<Vec<u8>> {
    let too_large = || std::io::Error::other(format!("it is larger than the limit of {MOST_MEBIBYTES} MiB"));
    if file.metadata()?.len() > (MOST_MEBIBYTES as u64) << 20 {
        return Err(too_large());
    }
    let bytes = input::read(file)?;
    if matches!(bytes[..], [0xff, 0xfe, ..] | [0xfe, 0xff, ..]) {
        return Err(std::io::Error::other("it is UTF-16 text; save it as UTF-8"));
    }
    let mut bytes = bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&bytes).to_vec();
    // A diff of files with such line ends has them only in its hunks.
    if bytes.split_inclusive(|&byte| byte == b'\n').any(|line| line.starts_with(b"+++ ") && line.ends_with(b"\r\n")) {
        bytes = without_returns(&bytes);
    }
    bytes.extend((!bytes.ends_with(b"\n")).then_some(b'\n'));
    Ok(bytes)
}

fn without_returns(text: &[u8]) -> Vec<u8> {
    text.split_inclusive(|&byte| byte == b'\n')
        .flat_map(|line| line.strip_suffix(b"\r\n").map_or([line, b""], |line| [line, b"\n"]))
        .flatten()
        .copied()
        .collect()
}

/// Line ends need not match: only the compiler reads the result.
fn with_hunks(old: &[u8], hunks: &diffy::Patch<'_, [u8]>) -> Result<Vec<u8>, diffy::ApplyError> {
    diffy::apply_bytes(old, hunks).or_else(|_| diffy::apply_bytes(&without_returns(old), hunks))
}

fn parts(diff: &[u8]) -> Result<Vec<Part<'_>>, String> {
    use std::os::unix::ffi::OsStrExt;
    let (path, mut parts) = (|name: &[u8]| PathBuf::from(std::ffi::OsStr::from_bytes(name)), Vec::new());
    for part in PatchSet::parse_bytes(diff, ParseOptions::unidiff()) {
        let part = part.map_err(|error| format!("not a unified diff: {error}"))?;
        let (path, is_new) = match part.operation() {
            FileOperation::Modify { modified, original } => {
                (path(if path(modified).exists() || !path(original).exists() { modified } else { original }), false)
            }
            FileOperation::Create(name) => (path(name), true),
            FileOperation::Delete(name) | FileOperation::Rename { from: name, .. } | FileOperation::Copy { from: name, .. } => {
                return Err(format!(
                    "it deletes or renames {}, and the program cannot be built again without its build system",
                    path(name).display()
                ));
            }
        };
        parts.extend(part.patch().as_text().cloned().map(|hunks| Part { path, is_new, hunks }));
    }
    if parts.iter().all(|part| part.hunks.hunks().is_empty()) { Err("it changes no line".to_owned()) } else { Ok(parts) }
}

/// The folder that the paths start from, and how many of their components to drop, as for `patch -p`.
fn root(parts: &[Part<'_>], roots: &[PathBuf]) -> Result<(PathBuf, usize), String> {
    if let Some(part) = parts.iter().find(|part| part.path.components().any(|component| component == Component::ParentDir)) {
        return Err(format!("{} lies outside the source tree", part.path.display()));
    }
    let has = |root: &Path, strip: usize, part: &Part<'_>| {
        part.is_new || root.join(part.path.components().skip(strip).collect::<PathBuf>()).is_file()
    };
    let strips: &[usize] = if parts.iter().any(|part| part.path.is_absolute()) { &[0] } else { &[1, 0] };
    let mut choices = roots.iter().flat_map(|root| strips.iter().map(move |&strip| (root, strip)));
    let found = choices.clone().find(|&(root, strip)| parts.iter().all(|part| has(root, strip, part)));
    found.map(|(root, strip)| (root.clone(), strip)).ok_or_else(|| {
        let missing = parts.iter().find(|part| !choices.by_ref().clone().any(|(root, strip)| has(root, strip, part))).unwrap_or(&parts[0]);
        format!("it edits {}, which does not exist", missing.path.display())
    })
}

/// A path without symbolic links, whose last components need not exist.
fn real_path(path: &Path) -> Option<PathBuf> {
    path.canonicalize().ok().or_else(|| Some(real_path(path.parent()?)?.join(path.file_name()?)))
}

/// The folders that a diff of these sources may start from, the likeliest first: `root`, the current one, and those between `root` and a source.
pub(super) fn roots<'p>(root: PathBuf, sources: impl Iterator<Item = &'p Path>) -> Vec<PathBuf> {
    let below: BTreeSet<&Path> = sources.flat_map(|source| source.ancestors().skip(1)).filter(|folder| folder.starts_with(&root)).collect();
    let here = std::env::current_dir().and_then(|here| here.canonicalize());
    here.into_iter().chain([root.clone()]).chain(below.into_iter().map(Path::to_owned)).collect()
}
