//! Puts the instrumented program in the place of the original while something runs, and puts the original back.
//!
//! The original stays what it is, inode and time included, under a second name in `APP.atomfix/` (a hard link; a copy where links
//! cannot be made). Steps: link, journal, rename the instrumented program over the original. A process killed anywhere in
//! between leaves at most a journal, which the next command undoes (`recover`). The instrumented program gets the original's
//! time of change, so `make` does not build it anew.
//!
//! `swap.record` says where to record and how, for processes that somebody starts with an environment of his own (`model::abi::RECORD_BESIDE`).
//!
//! `swap.journal` is text: `atomfix swap 1`, then the hash of the instrumented program.

use std::ffi::OsStr;
use std::fs::{self, File};
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use model::abi::RECORD_BESIDE;
use model::ids::fnv1a;
use model::wire::write_atomically;
use rustix::fs::{FlockOperation, flock};

use crate::ProfileError;

/// What undoing a swap did.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Recovery {
    /// There was none.
    Nothing,
    /// The original is back in its place.
    Undone,
    /// Somebody had built the program anew in the meantime: that stays, and the older original is gone.
    Replaced,
}

/// A swap that is in effect.
#[derive(Debug)]
pub struct Swap {
    names: Names,
    /// Locked as long as the process lives.
    _lock: File,
}

#[derive(Clone, Debug)]
struct Names {
    program: PathBuf,
    journal: PathBuf,
    original: PathBuf,
    setting: PathBuf,
    lock: PathBuf,
}

const FIRST_LINE: &str = "atomfix swap 1";

impl Names {
    fn of(program: &Path, folder: &Path) -> Self {
        Self {
            program: program.to_owned(),
            journal: folder.join("swap.journal"),
            original: folder.join("original"),
            setting: folder.join(RECORD_BESIDE.rsplit('/').next().unwrap_or_default()),
            lock: folder.join("swap.lock"),
        }
    }

    /// Whoever holds it may swap, or undo.
    fn lock(&self) -> Result<File, ProfileError> {
        let file = File::options().create(true).append(true).open(&self.lock).map_err(ProfileError::write(&self.lock))?;
        match flock(&file, FlockOperation::NonBlockingLockExclusive) {
            Ok(()) => Ok(file),
            Err(rustix::io::Errno::WOULDBLOCK) => Err(ProfileError::Swapped { path: self.program.clone() }),
            Err(error) => Err(ProfileError::Write { path: self.lock.clone(), error: error.into() }),
        }
    }
}

/// Puts `instrumented` in the place of `program`, whose folder is `folder`, and says there how it is to record (`perturb::record_setting`).
pub fn swap(program: &Path, instrumented: &Path, folder: &Path, setting: &OsStr) -> Result<Swap, ProfileError> {
    let names = Names::of(program, folder);
    let lock = names.lock()?;
    undo(&names)?;
    keep(program, &names.original).map_err(ProfileError::write(&names.original))?;
    let hash = hash(instrumented).map_err(ProfileError::read(instrumented))?;
    let journal = format!("{FIRST_LINE}\n{hash:016x}\n");
    let placed = write_atomically(&names.journal, journal.as_bytes())
        .map_err(ProfileError::write(&names.journal))
        .and_then(|()| write_atomically(&names.setting, setting.as_bytes()).map_err(ProfileError::write(&names.setting)))
        .and_then(|()| place(instrumented, program).map_err(ProfileError::write(program)));
    if let Err(error) = placed {
        undo(&names)?;
        return Err(error);
    }
    Ok(Swap { names, _lock: lock })
}

impl Swap {
    /// Puts the original back.
    pub fn undo(self) -> Result<Recovery, ProfileError> {
        undo(&self.names)
    }
}

/// Undoes a swap that a killed process left. An error when one is in effect right now.
pub fn recover(program: &Path, folder: &Path) -> Result<Recovery, ProfileError> {
    let names = Names::of(program, folder);
    if !exists(&names.journal) {
        return Ok(Recovery::Nothing);
    }
    let _lock = names.lock()?;
    undo(&names)
}

fn exists(path: &Path) -> bool {
    fs::symlink_metadata(path).is_ok()
}

fn undo(names: &Names) -> Result<Recovery, ProfileError> {
    if !exists(&names.journal) {
        // Killed between link and journal: the program is the original still.
        remove(&names.original)?;
        return Ok(Recovery::Nothing);
    }
    let text = fs::read_to_string(&names.journal).map_err(ProfileError::read(&names.journal))?;
    let swapped = parse(&text).ok_or_else(|| ProfileError::Journal { path: names.journal.clone() })?;
    let recovery = match hash(&names.program) {
        Ok(found) if found != swapped && !same_file(&names.program, &names.original) => Recovery::Replaced,
        Ok(_) | Err(_) => Recovery::Undone,
    };
    if recovery == Recovery::Undone && exists(&names.original) {
        // Where both names are one file this does nothing, and is right.
        fs::rename(&names.original, &names.program).map_err(ProfileError::write(&names.program))?;
    }
    remove(&names.original)?;
    remove(&names.setting)?;
    remove(&names.journal)?;
    Ok(recovery)
}

fn parse(text: &str) -> Option<u64> {
    let digits = text.strip_prefix(FIRST_LINE)?.strip_prefix('\n')?.strip_suffix('\n')?;
    u64::from_str_radix(digits, 16).ok().filter(|_| digits.len() == 16)
}

fn remove(path: &Path) -> Result<(), ProfileError> {
    match fs::remove_file(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(ProfileError::Write { path: path.to_owned(), error }),
        _ => Ok(()),
    }
}

fn same_file(a: &Path, b: &Path) -> bool {
    use std::os::unix::fs::MetadataExt;
    matches!((fs::metadata(a), fs::metadata(b)), (Ok(a), Ok(b)) if (a.dev(), a.ino()) == (b.dev(), b.ino()))
}

/// A second name for a file, or a copy.
fn keep(file: &Path, name: &Path) -> io::Result<()> {
    // A symbolic link as program: what it points to is what is swapped in its place, so the link itself is kept.
    fs::hard_link(file, name).or_else(|_| copy_with_time(file, file, name))
}

/// A copy of `from`, with permissions and time of `like`, renamed over `to`.
fn place(from: &Path, to: &Path) -> io::Result<()> {
    let mut name = to.file_name().ok_or(io::ErrorKind::InvalidInput)?.to_os_string();
    name.push(format!(".{}.part", std::process::id()));
    let part = to.with_file_name(name);
    let placed = copy_with_time(from, to, &part).and_then(|()| fs::rename(&part, to));
    if placed.is_err() {
        // The copy's own error is the one to report.
        let _ = fs::remove_file(&part);
    }
    placed
}

fn copy_with_time(from: &Path, like: &Path, to: &Path) -> io::Result<()> {
    fs::copy(from, to)?;
    let like = fs::metadata(like)?;
    fs::set_permissions(to, like.permissions())?;
    let file = File::options().append(true).open(to)?;
    file.set_modified(like.modified()?)?;
    file.sync_all()
}

fn hash(path: &Path) -> io::Result<u64> {
    fs::read(path).map(|content| fnv1a(&content))
}

#[cfg(test)]
mod tests;
