//! Files that the user names.
//!
//! A device is refused: some have no end, and reading them would take all memory.

use std::fs;
use std::io::{self, Read, Write};
use std::os::unix::fs::{FileTypeExt, PermissionsExt};
use std::path::{Path, PathBuf};

use model::wire;

use super::error::Failure;

/// The whole content of a file, or of a pipe.
pub(crate) fn read(path: &Path) -> io::Result<Vec<u8>> {
    refuse_endless(path)?;
    fs::read(path)
}

/// A file that `model::wire` has framed; of anything else, only enough to tell that it is not.
pub(crate) fn read_framed(path: &Path) -> io::Result<Vec<u8>> {
    refuse_endless(path)?;
    let (mut file, mut bytes) = (fs::File::open(path)?, Vec::new());
    (&mut file).take(wire::HEADER as u64).read_to_end(&mut bytes)?;
    if let Some(length) = wire::body_length(&bytes) {
        file.take(length.saturating_add(1)).read_to_end(&mut bytes)?;
    }
    Ok(bytes)
}

/// A file of at most `mebibytes`.
pub(crate) fn read_at_most(path: &Path, mebibytes: u64) -> io::Result<Vec<u8>> {
    refuse_endless(path)?;
    let (file, limit, mut bytes) = (fs::File::open(path)?, mebibytes << 20, Vec::new());
    // A pipe has no length to ask for.
    let length = file.metadata()?.len();
    bytes.reserve_exact(usize::try_from(length).ok().filter(|_| length <= limit).map_or(0, |length| length + 1));
    if length > limit || file.take(limit + 1).read_to_end(&mut bytes)? as u64 > limit {
        return Err(io::Error::new(io::ErrorKind::FileTooLarge, format!("it is larger than the limit of {mebibytes} MiB")));
    }
    Ok(bytes)
}

/// The same without a byte order mark.
pub(crate) fn read_unmarked(path: &Path, mebibytes: u64) -> io::Result<Vec<u8>> {
    const MARK: &[u8] = "\u{feff}".as_bytes();
    let mut bytes = read_at_most(path, mebibytes)?;
    bytes.drain(..if bytes.starts_with(MARK) { MARK.len() } else { 0 });
    Ok(bytes)
}

/// The same as UTF-8 text, with `\n` for CRLF: builds and schedules are named by some of these texts.
pub(crate) fn read_text(path: &Path, mebibytes: u64) -> io::Result<String> {
    let text = String::from_utf8(read_unmarked(path, mebibytes)?);
    Ok(text.map_err(|_| io::Error::new(io::ErrorKind::InvalidData, "it is not UTF-8 text"))?.replace("\r\n", "\n"))
}

/// A log or a source file, without a byte order mark, in which bytes that are not UTF-8 are replaced.
pub(crate) fn read_lossy(path: &Path, mebibytes: u64) -> io::Result<String> {
    Ok(String::from_utf8_lossy(&read_unmarked(path, mebibytes)?).into_owned())
}

fn refuse_endless(path: &Path) -> io::Result<()> {
    let kind = fs::metadata(path)?.file_type();
    if kind.is_dir() {
        return Err(io::Error::new(io::ErrorKind::IsADirectory, "it is a folder, not a file"));
    }
    if kind.is_char_device() || kind.is_block_device() {
        return Err(io::Error::new(io::ErrorKind::InvalidInput, "it is a device, not a file"));
    }
    Ok(())
}

/// What helps who cannot write a file into its folder.
pub(crate) const NAME_ANOTHER: &str = "name a file in a folder that exists and can be written";

/// What helps who cannot write a file.
pub(crate) fn help_to_write(error: &io::Error) -> &'static str {
    match error.kind() {
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => "free some space, or name a file on another disk",
        _ => NAME_ANOTHER,
    }
}

/// Where the lines of a text end.
pub(crate) struct Lines(Vec<usize>);

impl Lines {
    pub(crate) fn of(text: &str) -> Self {
        Self(text.match_indices('\n').map(|(at, _)| at).collect())
    }

    /// The line of an offset, from 1.
    pub(crate) fn at(&self, offset: usize) -> usize {
        1 + self.0.partition_point(|&end| end < offset)
    }
}

/// A temporary folder that other users cannot enter.
pub(crate) fn scratch() -> Result<tempfile::TempDir, Failure> {
    let folder = tempfile::Builder::new().permissions(fs::Permissions::from_mode(0o700)).tempdir();
    folder.map_err(|error| Failure::usage(format!("no temporary folder: {error}"), "set TMPDIR to a writable folder"))
}

/// Writes a file that the user named, whole or not at all.
pub fn write(path: &Path, content: &[u8]) -> Result<(), Failure> {
    replace(path, content, 0o666)
        .map_err(|error| Failure::usage(format!("{}: cannot write: {error}", path.display()), help_to_write(&error)))
}

/// The same with at most this mode. A symbolic link stays one, and a device or pipe is written to as it is.
pub(crate) fn replace(path: &Path, content: &[u8], mode: u32) -> io::Result<()> {
    if fs::metadata(path).is_ok_and(|found| !found.is_file() && !found.is_dir()) {
        return fs::OpenOptions::new().write(true).open(path)?.write_all(content);
    }
    capture::replace_file(&path.canonicalize().unwrap_or_else(|_| path.to_owned()), content, mode)
}

/// The top of the current git work tree, or else the current folder. If that lacks one of these files, their work tree or common folder.
pub(crate) fn root(files: &[&Path]) -> PathBuf {
    let here = std::env::current_dir().unwrap_or_default();
    let tree = |path: &Path| path.ancestors().find(|folder| folder.join(".git").exists()).map(Path::to_owned);
    let own = tree(&here).unwrap_or_else(|| here.clone());
    let mut folders = [own.clone()].into_iter().chain(files.first().and_then(|file| tree(file))).chain(own.ancestors().map(Path::to_owned));
    folders.find(|folder| files.iter().all(|file| file.starts_with(folder))).unwrap_or(own)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_has_no_end_is_not_read() {
        assert!(read(Path::new("/dev/zero")).is_err());
        assert!(read(Path::new("/")).is_err());
    }
}
