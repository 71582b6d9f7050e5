//! Lists processes from `/proc`. One that ends meanwhile is left out.

use std::fs;
use std::path::{Path, PathBuf};

/// The folder of each process, and some others.
pub(crate) fn processes() -> impl Iterator<Item = PathBuf> {
    folders(Path::new("/proc")).filter(|entry| !entry.is_symlink())
}

pub(crate) fn folders(path: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    fs::read_dir(path).into_iter().flatten().flatten().map(|entry| entry.path())
}

/// The numbers of a process and of its parent.
pub(crate) fn with_parent(process: &Path) -> Option<(u32, u32)> {
    Some((process.file_name()?.to_str()?.parse().ok()?, field(process, 1)?))
}

pub(crate) fn group_of(process: &Path) -> Option<u32> {
    field(process, 2)
}

/// A field of `stat`, counted from the one after the name.
fn field(process: &Path, number: usize) -> Option<u32> {
    fs::read_to_string(process.join("stat")).ok()?.rsplit_once(") ")?.1.split(' ').nth(number)?.parse().ok()
}
