//! Puts a file in its place whole or not at all, and with no wider access than the file that it replaces.
//!
//! The new file has no name until it is complete, so a process that is killed leaves nothing beside it. Not covered: the instant between
//! the two calls that replace an existing file, and file systems without `O_TMPFILE`, such as NFS.

use std::fs::{self, File, Permissions};
use std::io::{self, Write};
use std::os::fd::AsRawFd;
use std::os::unix::fs::{MetadataExt, PermissionsExt, fchown};
use std::path::Path;

use rustix::fs::{AtFlags, CWD, Mode, OFlags, XattrFlags, fsetxattr, getxattr, linkat};
use rustix::io::Errno;

const ACCESS_LIST: &str = "system.posix_acl_access";

/// Writes a file with at most this `mode`. A symbolic link at `path` is replaced.
pub fn replace_file(path: &Path, content: &[u8], mode: u32) -> io::Result<()> {
    let fill = |mut file: &File| inherit(file, path, mode).and_then(|()| file.write_all(content)).and_then(|()| file.sync_all());
    let mut named = tempfile::Builder::new();
    named.prefix(".atomfix-").suffix(".part");
    let part = match rustix::fs::open(folder_of(path), OFlags::TMPFILE | OFlags::WRONLY | OFlags::CLOEXEC, Mode::from_raw_mode(mode)) {
        Ok(file) => {
            let file = File::from(file);
            fill(&file)?;
            let own = format!("/proc/self/fd/{}", file.as_raw_fd());
            let link = |name: &Path| linkat(CWD, &own, CWD, name, AtFlags::SYMLINK_FOLLOW).map_err(io::Error::from);
            match link(path) {
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => named.make_in(folder_of(path), link)?.into_temp_path(),
                linked => return linked,
            }
        }
        Err(Errno::OPNOTSUPP) => {
            let part = named.permissions(Permissions::from_mode(mode)).tempfile_in(folder_of(path))?;
            fill(part.as_file())?;
            part.into_temp_path()
        }
        Err(error) => return Err(error.into()),
    };
    part.persist(path).map_err(|error| error.error)
}

pub(super) fn folder_of(path: &Path) -> &Path {
    path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

/// Gives a file the owner and the access of the one at `path`, within `mode`. A program can be run by those who can read it.
fn inherit(file: &File, path: &Path, mode: u32) -> io::Result<()> {
    let Some(old) = fs::symlink_metadata(path).ok().filter(fs::Metadata::is_file) else { return Ok(()) };
    let has_group = fchown(file, Some(old.uid()), Some(old.gid())).or_else(|_| fchown(file, None, Some(old.gid()))).is_ok();
    let mut list = [0_u8; 4096];
    if let Ok(length) = getxattr(path, ACCESS_LIST, &mut list[..]) {
        fsetxattr(file, ACCESS_LIST, &list[..length], XattrFlags::empty())?;
    }
    let access = (old.mode() | ((old.mode() & 0o444) >> 2)) & mode & if has_group { 0o777 } else { 0o707 };
    if file.metadata()?.mode() & 0o777 == access { Ok(()) } else { file.set_permissions(Permissions::from_mode(access)) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_replaced_file_is_no_more_open_than_before_and_nothing_is_left_beside_it() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("file");
        for (old, most, new) in [(0o600, 0o666, 0o600), (0o664, 0o666, 0o664), (0o644, 0o600, 0o600), (0o640, 0o755, 0o750)] {
            replace_file(&path, b"old", 0o600).expect("written");
            fs::set_permissions(&path, Permissions::from_mode(old)).expect("set");
            replace_file(&path, b"new", most).expect("written");
            assert_eq!((fs::read(&path).expect("read"), fs::metadata(&path).expect("there").mode() & 0o7777), (b"new".into(), new));
        }
        assert_eq!(fs::read_dir(folder.path()).expect("a folder").count(), 1);
    }
}
