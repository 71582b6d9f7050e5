//! The files that a program has changed, in a sandbox without overlays. They lie in a private folder, each under its whole path.
//!
//! A path is *taken* before its first change. From then on only its copy counts, with all that is below it, and a file without a copy
//! has been removed. All else in that folder is scaffolding: the folders that lead to copies, and empty entries that complete a listing.

use std::collections::BTreeSet;
use std::ffi::CString;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use rustix::fs::{CWD, FileType, Mode, Stat, lstat, mknodat, stat};

use crate::digest::Lines;
use crate::folders::{digest, remove, set_status};
use crate::layout::{Swap, is_of_kernel};

pub(crate) struct Copies {
    /// All of this lies in it.
    store: PathBuf,
    /// The copy of `/`.
    top: PathBuf,
    /// Where the program really writes.
    kept: Vec<PathBuf>,
    taken: BTreeSet<PathBuf>,
    /// Those that atomfix has put there.
    swapped: BTreeSet<PathBuf>,
    /// Those that the program's constructors have taken. Each execution begins with their copies, which are saved beside `top`.
    base: BTreeSet<PathBuf>,
    /// Whether anything may have changed since the last renewal.
    pub(super) is_dirty: bool,
    /// Whether anything ever has.
    pub(super) is_used: bool,
    /// Whether a file with several names was copied. The others still show the old file.
    pub(super) has_split_link: bool,
}

/// What a copy needs of a regular file.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Content {
    Whole,
    /// The call is going to drop it.
    None,
}

impl Copies {
    /// `store` is an empty folder. All paths are canonical.
    pub(crate) fn new(store: &Path, kept: &[PathBuf], swaps: &[Swap]) -> io::Result<Self> {
        let swapped: BTreeSet<PathBuf> = swaps.iter().map(|swap| swap.place.clone()).collect();
        let copies = Self {
            store: store.to_owned(),
            top: store.join("root"),
            kept: kept.iter().cloned().chain([store.to_owned()]).collect(),
            taken: swapped.clone(),
            is_used: !swapped.is_empty(),
            swapped,
            base: BTreeSet::new(),
            is_dirty: false,
            has_split_link: false,
        };
        for Swap { place, file } in swaps {
            fs::create_dir_all(copies.copy_of(place.parent().unwrap_or(place)))?;
            fs::copy(file, copies.copy_of(place))?;
            stat(place).map_or(Ok(()), |like| set_status(CWD, &copies.copy_of(place), &like))?;
        }
        Ok(copies)
    }

    pub(super) fn store(&self) -> &Path {
        &self.store
    }

    pub(super) fn is_taken(&self, path: &Path) -> bool {
        path.ancestors().any(|folder| self.taken.contains(folder))
    }

    /// Whether the program uses the file itself.
    pub(super) fn is_real(&self, path: &Path) -> bool {
        is_of_kernel(path) || self.kept.iter().any(|kept| path.starts_with(kept))
    }

    pub(super) fn copy_of(&self, path: &Path) -> PathBuf {
        self.top.join(path.strip_prefix("/").unwrap_or(path))
    }

    /// The other way round; `None` for a path that is not among the copies.
    pub(super) fn original_of(&self, copy: &Path) -> Option<PathBuf> {
        Some(Path::new("/").join(copy.strip_prefix(&self.top).ok()?))
    }

    /// Where the file is that the program is to find at a path.
    pub(super) fn current(&self, path: &Path) -> PathBuf {
        if self.is_taken(path) { self.copy_of(path) } else { path.to_owned() }
    }

    /// Makes the copy of a folder, without its files.
    pub(super) fn scaffold(&mut self, folder: &Path) -> io::Result<()> {
        (self.is_dirty, self.is_used) = (true, true);
        fs::create_dir_all(self.copy_of(folder))
    }

    /// Whether an entry of a folder has been made, changed or removed.
    pub(super) fn has_taken_in(&self, folder: &Path) -> bool {
        let below = self.taken.range(folder.to_owned()..).take_while(|path| path.starts_with(folder));
        below.into_iter().any(|path| path.parent() == Some(folder))
    }

    /// Gives the copy of a folder an entry for each that the program is to see. Returns whether there is any.
    pub(super) fn list(&mut self, folder: &Path) -> io::Result<bool> {
        self.scaffold(folder)?;
        for entry in fs::read_dir(folder)?.flatten().filter(|entry| !self.taken.contains(&entry.path())) {
            let (copy, kind) = (self.copy_of(&entry.path()), entry.file_type()?);
            // It may be there from an earlier listing.
            let _ = match () {
                () if kind.is_dir() => fs::create_dir(copy),
                () if kind.is_symlink() => symlink(".", copy),
                () => File::create_new(copy).map(drop),
            };
        }
        Ok(fs::read_dir(self.copy_of(folder))?.next().is_some())
    }

    /// Copies what is at a path, if anything.
    pub(super) fn take(&mut self, path: &Path, content: Content) -> io::Result<()> {
        if self.is_taken(path) {
            return Ok(());
        }
        self.scaffold(path.parent().unwrap_or(path))?;
        let copy = self.copy_of(path);
        // An entry of a listing.
        let _ = fs::remove_file(&copy);
        if let Ok(status) = lstat(path) {
            let kind = FileType::from_raw_mode(status.st_mode);
            if kind.is_dir() {
                self.scaffold(path)?;
                fs::read_dir(path)?.try_for_each(|entry| self.take(&entry?.path(), Content::Whole))?;
            }
            self.has_split_link |= kind.is_file() && status.st_nlink > 1;
            copy_one(path, &status, &copy, content)?;
        }
        self.taken.insert(path.to_owned());
        Ok(())
    }

    /// The topmost paths at which a plain run would have left a change.
    fn changed(&self) -> impl Iterator<Item = &PathBuf> {
        let is_topmost = |path: &&PathBuf| !self.swapped.contains(*path) && !path.parent().is_some_and(|parent| self.is_taken(parent));
        self.taken.iter().filter(is_topmost).filter(|path| path.symlink_metadata().is_ok() || self.copy_of(path).symlink_metadata().is_ok())
    }

    pub(super) fn has_left_any(&self) -> bool {
        self.changed().next().is_some()
    }

    /// The [digest](crate::digest) of those changes.
    pub(super) fn digest(&self) -> u64 {
        let of = |path: &PathBuf| digest(CWD, &c_path(&self.copy_of(path)), Lines::of(path.as_os_str().as_encoded_bytes()));
        self.changed().map(of).fold(0, u64::wrapping_add)
    }

    /// Makes the changes so far the state at each renewal.
    pub(super) fn keep_changes(&mut self) -> io::Result<()> {
        self.base.clone_from(&self.taken);
        if self.base.is_empty() { Ok(()) } else { copy_tree(&self.top, &self.store.join("base")) }
    }

    /// Drops all other changes.
    pub(super) fn renew(&mut self) -> io::Result<()> {
        if !std::mem::take(&mut self.is_dirty) {
            return Ok(());
        }
        remove(CWD, &c_path(&self.top)).then_some(()).ok_or(io::ErrorKind::DirectoryNotEmpty)?;
        self.taken.clone_from(&self.base);
        self.has_split_link &= !self.base.is_empty();
        if self.base.is_empty() { Ok(()) } else { copy_tree(&self.store.join("base"), &self.top) }
    }
}

impl Drop for Copies {
    fn drop(&mut self) {
        remove(CWD, &c_path(&self.store));
    }
}

/// A folder's copy must be there already.
fn copy_one(from: &Path, status: &Stat, to: &Path, content: Content) -> io::Result<()> {
    match FileType::from_raw_mode(status.st_mode) {
        FileType::Directory => {}
        FileType::Symlink => return symlink(fs::read_link(from)?, to),
        FileType::RegularFile if content == Content::Whole => drop(fs::copy(from, to)?),
        kind @ (FileType::Fifo | FileType::Socket) => mknodat(CWD, to, kind, Mode::empty(), 0)?,
        _ => drop(File::create(to)?),
    }
    set_status(CWD, to, status)
}

fn copy_tree(from: &Path, to: &Path) -> io::Result<()> {
    let status = lstat(from)?;
    if FileType::from_raw_mode(status.st_mode).is_dir() {
        fs::create_dir(to)?;
        fs::read_dir(from)?.flatten().try_for_each(|entry| copy_tree(&entry.path(), &to.join(entry.file_name())))?;
    }
    copy_one(from, &status, to, Content::Whole)
}

fn c_path(path: &Path) -> CString {
    CString::new(path.as_os_str().as_encoded_bytes()).unwrap_or_default()
}
