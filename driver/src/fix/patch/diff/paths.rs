//! Which files a diff's names stand for. `patch` is told that by `-d` and `-p`; here the files that exist tell it.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use super::parts::{Action, Part};
use crate::fix::patch::workspace::real_path;

/// One way to read all names of a diff.
pub(super) struct Reading<'p> {
    pub(super) root: &'p Path,
    /// How many components to drop.
    strip: usize,
    /// Which of a part's two names is the project's file. The other may be a copy.
    side: usize,
}

impl<'p> Reading<'p> {
    /// The one that finds the most files, then that of the earliest root, then the one that finds the most `sources`.
    pub(super) fn best(parts: &[&Part<'_>], roots: &'p [PathBuf], sources: &[&Path]) -> Option<Self> {
        let has_prefixes = parts.iter().all(|part| part.action != Action::Edit || part.names[0] != part.names[1]);
        let of_root = |root: &'p PathBuf| [1, 0].into_iter().flat_map(move |strip| [1, 0].map(|side| Self { root, strip, side }));
        roots.iter().flat_map(of_root).min_by_key(|reading| {
            let old = parts.iter().filter(|part| part.action != Action::Create).map(|part| reading.paths(part, &[]));
            let found: Vec<PathBuf> = old.map(|[old, _]| old).filter(|old| old.exists()).collect();
            let compiled = found.iter().filter(|path| sources.contains(&path.as_path())).count();
            let keeps_names = !has_prefixes && reading.strip == 0 && !found.is_empty();
            (Reverse(found.len()), roots.iter().position(|root| root == reading.root), Reverse((compiled, keeps_names)))
        })
    }

    /// The file that a part reads and the one that it writes. Of two names, one of the `sources` wins on either side.
    pub(super) fn paths(&self, part: &Part<'_>, sources: &[&Path]) -> [PathBuf; 2] {
        let is_moved = matches!(part.action, Action::Rename | Action::Copy);
        let paths = part.names.each_ref().map(|name| {
            let strip = if is_moved || name.is_absolute() || name.components().count() == 1 { 0 } else { self.strip };
            real_path(&self.root.join(name.components().skip(strip).collect::<PathBuf>()))
        });
        if is_moved {
            return paths;
        }
        let side = [self.side, 1 - self.side].into_iter().find(|&side| sources.contains(&&*paths[side])).unwrap_or(self.side);
        [paths[side].clone(), paths[side].clone()]
    }
}

/// The folders that a diff of these sources may start from, the likeliest first: the current one, `top`, and those between `top` and a source.
pub(super) fn roots(top: &Path, sources: &[&Path]) -> Vec<PathBuf> {
    let below: BTreeSet<&Path> =
        sources.iter().flat_map(|source| source.ancestors().skip(1)).filter(|folder| folder.starts_with(top)).collect();
    std::env::current_dir().into_iter().chain([top].into_iter().chain(below).map(Path::to_owned)).collect()
}
